/** The data that capabilities keep on boards outside of volumes. A drain names it, and the trash gives it back. */

import { jobFolders } from "#capabilities/board-jobs/contract/run-data.ts";
import { backlogData } from "#capabilities/bridges/contract/backlog-data.ts";
import type { OtherData } from "#capabilities/volumes/contract/volume-additions.ts";

export const otherData: readonly OtherData[] = [backlogData, jobFolders];
