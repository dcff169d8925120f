/** What other capabilities add to the controllers of volumes. Commands need only `other-data.ts`. */

import { backupReader } from "#capabilities/backups/contract/backup-reader.ts";
import { standbyReader } from "#capabilities/sites/contract/standby-reader.ts";
import { otherData } from "./other-data.ts";

export const volumeAdditions = { backups: backupReader, standbys: standbyReader, otherData };
