/** None of the host ports that the pod asks for may be in use on the board. */
import { hasHostPortConflict } from "#api/rules/scheduling/host-port-conflict.ts";
import type { Filter } from "../candidate.ts";

export const hostPortsFree: Filter = {
  name: "host-ports-free",
  check: ({ pod }, { pods }) => !hasHostPortConflict(pod, pods),
  explain: (placement, candidate) =>
    hostPortsFree.check(placement, candidate) ? [] : ["node(s) didn't have free ports for the requested pod ports"],
};
