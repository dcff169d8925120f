/** Answers for a demo's board whether its lost neighbours are alive. Without that, the fleet would wait for their whole site. */
import { lostBoardKind, lostBoardSchema, observerReport } from "#capabilities/sites/contract/observers.ts";
import { definePart } from "#platform/board/board-part.ts";

export const simulatedObserverPart = definePart({
  name: "observer",
  start({ desired, reporter }) {
    desired.followSlice(({ view }) => {
      // In the demo, a board is lost only if its plug is pulled.
      const sightings = view
        .list(lostBoardSchema, lostBoardKind)
        .map(({ metadata, spec }) => ({ board: metadata.name, lostTime: spec.lostTime, isAlive: false }));
      if (sightings.length > 0) reporter.node.annotate(observerReport.entry(sightings));
    });
    return { stop() {} };
  },
});
