/** Records the values, claims and tokens of each board that is not Ready, in case it was stolen, until it is back. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import { standbyResource } from "#capabilities/sites/contract/standby.ts";
import { done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import { holdingsOfPods, uniqueHoldings } from "../contract/holding.ts";
import { selectJobPods } from "../contract/holdings/board-job-holdings.ts";
import { selectStandbyPods } from "../contract/holdings/standby-holdings.ts";
import { lostBoardNote, lostBoardNoteName, readLostBoardNote } from "../contract/lost-board-note.ts";
import { stolenValueReadersController } from "./stolen-value-readers.ts";

export function theftLeader(context: ControllerContext): ControllerExtension {
  const { client, informers } = context;
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const standbys = informers.for(standbyResource);
  const jobs = informers.for(boardJobResource);
  const maps = informers.for(configMapResource);

  async function reconcile(board: string, signal: AbortSignal): Promise<Outcome> {
    const node = nodes.cache.get(board);
    // Keep the record after the Node is deleted: a board may be removed first and reported as stolen later.
    if (node === undefined) return done;
    const note = maps.cache.get(objectKey({ metadata: lostBoardNoteName(board) }));
    if (isNodeReady(node)) {
      if (note !== undefined) await client.remove(configMapResource, note, {}, signal);
      return done;
    }
    const noted = note === undefined ? [] : readLostBoardNote(note);
    if (noted === undefined) return done;
    const own = pods.cache.list().filter(({ spec }) => spec.nodeName === board);
    const ofStandbys = selectStandbyPods(board, standbys.cache.values(), pods.cache.list());
    const held = holdingsOfPods([...own, ...ofStandbys, ...selectJobPods(board, jobs.cache.list())]);
    const isNew = held.some(({ id, advice }) => advice !== undefined && !noted.some((each) => each.id === id));
    if (!isNew) return done;
    const next = lostBoardNote(board, uniqueHoldings([...noted, ...held]));
    if (note === undefined) await client.create(configMapResource, next, signal);
    else await client.update(configMapResource, { ...next, metadata: note.metadata }, signal);
    return done;
  }

  const lostBoard = defineController(context, { name: "lost-board", for: nodeResource, reconcile });
  return { controllers: [lostBoard, stolenValueReadersController(context)] };
}
