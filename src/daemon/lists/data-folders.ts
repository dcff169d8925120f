/** The folders of the data directory with users' data, which `--keep-data` keeps. */
import type { LocalDirectory } from "#capabilities/volumes/linux/local-directories.ts";
import { type Loss, toBacklogLoss } from "#protocol/telemetry/data-losses.ts";

export const dataFolders: readonly string[] = ["volumes", "copies", "bridges"];

export interface LocalData {
  readonly directories: readonly LocalDirectory[];
  readonly backlogs: readonly Loss[];
}

/** Reads from the disk which data these folders have. `keepsVolumes` leaves out the folder `volumes`. */
export async function readLocalData(dataDir: string, keepsVolumes: boolean): Promise<LocalData> {
  const { listLocalDirectories, listLocalTrash } = await import("#capabilities/volumes/linux/local-directories.ts");
  const { readLocalBridges } = await import("#capabilities/bridges/linux/monitor/local-summaries.ts");
  const { describeLocalBacklog } = await import("#capabilities/bridges/cli/protect-backlogs.ts");
  const ofVolumes = keepsVolumes ? [] : await listLocalDirectories(`${dataDir}/volumes`);
  const bridges = await readLocalBridges(dataDir);
  return {
    directories: [...ofVolumes, ...(await listLocalTrash(`${dataDir}/bridges`))],
    backlogs: bridges.flatMap((bridge) => toBacklogLoss(bridge, describeLocalBacklog(bridge))),
  };
}
