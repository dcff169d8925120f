/** Starts the board's work with copies of volumes when there is some: a plan in its slice, or a record on its disk. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { BoardPartContext, RunningPart } from "../../../daemon/board/board-part.ts";
import { hasDuty } from "../board/copies/plan.ts";
import { copyPlanOf } from "../contract/copy-plan.ts";
import { copyReportsAnnotation } from "../contract/volume-names.ts";

export async function startCopies(context: BoardPartContext): Promise<RunningPart> {
  const { node, board, desired, onError } = context;
  const recordsDirectory = join(board.directory.path, "copies");
  const hasRecords = (await readdir(recordsDirectory).catch(() => [])).length > 0;
  let work: Promise<RunningPart> | undefined;
  let isStopped = false;
  desired.followSlice(({ view }) => {
    if (work !== undefined || isStopped) return;
    const isAsked = view.persistentVolumes.map(copyPlanOf).some((plan) => plan !== undefined && hasDuty(plan, node));
    if (!isAsked && !hasRecords && !view.node(node)?.metadata.annotations?.[copyReportsAnnotation]) return;
    work = import("./copy-work.ts").then(({ CopyWork }) => new CopyWork(context, recordsDirectory));
    work.catch(onError);
  });
  return {
    async stop() {
      isStopped = true;
      await (await work?.catch(() => undefined))?.stop();
    },
  };
}
