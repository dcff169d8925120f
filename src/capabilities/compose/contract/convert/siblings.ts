/** Finds the global services that have a copy of another one on each of their boards, and so need no other board's. */
import { type LabelRequirement, matchesRequirement } from "#api/selectors/label-selector.ts";
import type { Conversion } from "./conversion.ts";
import { DraftPod } from "./draft-pod.ts";
import { listBoardRequirements } from "./placement.ts";

/**
 * Whether both are global, and the file puts `target` on every board of `caller`. The boards' present labels do not count:
 * otherwise one new board could send the calls of all others elsewhere.
 */
export function isOnBoardsOf(target: DraftPod, caller: DraftPod): boolean {
  if (!target.isGlobal || !caller.isGlobal) return false;
  const given = listBoardRequirements(caller);
  return listBoardRequirements(target).every((needed) => given.some((each) => implies(each, needed)));
}

function implies(given: LabelRequirement, needed: LabelRequirement): boolean {
  const { key, operator, values } = given;
  if (key !== needed.key) return false;
  if (operator === "In") return values.every((value) => matchesRequirement(needed, { [key]: value }));
  if (operator === "DoesNotExist") return matchesRequirement(needed, {});
  return operator === needed.operator && needed.values.every((value) => values.includes(value));
}

/** Whether each board's copy answers for itself. With an `endpoint_mode`, the file asks for Swarm's spreading. */
export function servesOwnBoard(pod: DraftPod): boolean {
  return pod.isGlobal && pod.main.get("deploy", "endpoint_mode") === undefined;
}

/** Lists the pods whose calls to `target` stay on their board. Those of profiles that are not chosen may still run. */
export function listLocalCallers(target: DraftPod, pods: readonly DraftPod[], conversion: Conversion): DraftPod[] {
  if (!servesOwnBoard(target)) return [];
  const inactive = conversion.project.inactiveServices.map(
    (each) => new DraftPod(each, conversion.nameService(each.key)),
  );
  return [...pods, ...inactive].filter((caller) => isOnBoardsOf(target, caller));
}
