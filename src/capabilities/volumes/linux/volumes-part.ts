/** Starts the board's care of its volumes' directories when it has some: a volume in its slice, or their directory. */
import { existsSync } from "node:fs";
import { volumeDisksAnnotation } from "../../../api/volume-names.ts";
import type { BoardPartContext, RunningPart } from "../../../daemon/board/board-part.ts";
import { volumeReportAnnotation } from "../contract/volume-names.ts";

export function startVolumes(context: BoardPartContext): RunningPart {
  const { node, directories, desired, onError } = context;
  const hasDirectory = existsSync(directories.volumesDirectory);
  let work: Promise<RunningPart> | undefined;
  let isStopped = false;
  const start = () => {
    if (work !== undefined || isStopped) return;
    work = import("./volume-work.ts").then(({ startVolumeWork }) => startVolumeWork(context));
    work.catch(onError);
  };
  directories.changes.subscribe(start);
  desired.followSlice(({ view }) => {
    const { annotations = {} } = view.node(node)?.metadata ?? {};
    const isAsked = Boolean(annotations[volumeReportAnnotation] || annotations[volumeDisksAnnotation]);
    if (hasDirectory || isAsked || view.persistentVolumes.length > 0) start();
  });
  return {
    async stop() {
      isStopped = true;
      await (await work?.catch(() => undefined))?.stop();
    },
  };
}
