/** The pod's bound volumes must be usable on the board. A local volume is usable only on its own board. */
import { isVolumeReachable } from "#api/rules/volumes/volume-board.ts";
import type { Filter } from "../candidate.ts";

export const volumesReachable: Filter = {
  name: "volumes-reachable",
  check: ({ volumes }, { node }) => volumes.every((volume) => isVolumeReachable(volume, node)),
  explain: (placement, candidate) =>
    volumesReachable.check(placement, candidate) ? [] : ["node(s) had volume node affinity conflict"],
};
