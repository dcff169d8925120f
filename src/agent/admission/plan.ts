/**
 * Decides which of the pods that were bound to a board the board takes, by a kubelet's rules and in its words. Pure.
 *
 * The scheduler binds only pods that fit. Pods that do not fit were bound by a person (`spec.nodeName`) or by another
 * scheduler.
 */

import { isBoardResource } from "../../api/board-resources.ts";
import type { Node } from "../../api/kinds/node.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { containersOf } from "../../api/kinds/pod-state.ts";
import { hostWideSysctls } from "../../api/kinds/pod-sysctls.ts";
import { parseTime } from "../../api/meta/time.ts";
import { hasHostPortConflict } from "../../api/rules/scheduling/host-port-conflict.ts";
import { matchesNodeSelectorAndAffinity } from "../../api/rules/scheduling/node-affinity.ts";
import { findShortages, type Shortage } from "../../api/rules/scheduling/shortages.ts";
import { ownValue } from "../../lib/own-value.ts";
import { appArmorOf } from "../pod/container-security.ts";
import type { BoardFacts } from "../ports/machine.ts";

/** Why a pod is refused: `OutOfcpu` and `Node didn't have enough resource: cpu, requested: 500, …`. */
export interface Refusal {
  readonly reason: string;
  readonly message: string;
}

export type BoardAbilities = Pick<BoardFacts, "hasAppArmor">;

/**
 * `taken` are the unfinished pods that the board has taken before. The pods that have `arrived` are considered in order
 * of creation, so that an older pod gets the port or the memory that both want. Returns the refusals by uid.
 */
export function planAdmission(
  node: Node,
  taken: readonly Pod[],
  arrived: readonly Pod[],
  board: BoardAbilities,
): ReadonlyMap<string, Refusal> {
  let others = taken;
  const refusals = new Map<string, Refusal>();
  const createdMs = ({ metadata }: Pod) => parseTime(metadata.creationTimestamp ?? "") ?? 0;
  for (const pod of arrived.toSorted((one, other) => createdMs(one) - createdMs(other))) {
    const refusal = refusalOf(pod, node, others, board);
    if (refusal === undefined) others = [...others, pod];
    else refusals.set(pod.metadata.uid ?? "", refusal);
  }
  return refusals;
}

const isNamed = (profile: string | undefined): boolean => profile !== undefined && profile !== "unconfined";

/** The first reason in a kubelet's order. */
function refusalOf(pod: Pod, node: Node, others: readonly Pod[], { hasAppArmor }: BoardAbilities): Refusal | undefined {
  const { securityContext } = pod.spec;
  const [sysctl] = hostWideSysctls(securityContext.sysctls, pod.spec);
  if (sysctl !== undefined)
    return { reason: "SysctlForbidden", message: `forbidden sysctl: "${sysctl}" belongs to the whole board` };
  // The engine would ignore the profile. A pod that asks for the engine's own one gets what there is: none.
  const profile = hasAppArmor
    ? undefined
    : containersOf(pod)
        .map((container) => appArmorOf(pod, container))
        .find(isNamed);
  if (profile !== undefined)
    return {
      reason: "AppArmor",
      message: `Cannot enforce AppArmor: AppArmor is not enabled on the host, and a container needs the profile ${profile}`,
    };
  // The pod waits instead of failing when the board lacks resources: a replacement pod would be refused too.
  const shortage = findShortages(pod, node, others).find(
    ({ name }) => !isUnknownDevice(name, node) && !isBoardResource(name),
  );
  if (shortage !== undefined) return { reason: `OutOf${shortage.name}`, message: shortageText(shortage) };
  if (!matchesNodeSelectorAndAffinity(pod.spec, node))
    return failed("NodeAffinity", "node(s) didn't match Pod's node affinity/selector");
  if (hasHostPortConflict(pod, others))
    return failed("NodePorts", "node(s) didn't have free ports for the requested pod ports");
  return undefined;
}

/**
 * Why a running pod cannot get its new requests beside `others`: never (`Infeasible`), or not until others leave
 * (`Deferred`).
 */
export function planResize(node: Node, others: readonly Pod[], pod: Pod): Refusal | undefined {
  const shortage = findShortages(pod, node, others).find(({ name }) => !isBoardResource(name));
  if (shortage === undefined) return undefined;
  const isHopeless = findShortages(pod, node, []).length > 0;
  return { reason: isHopeless ? "Infeasible" : "Deferred", message: shortageText(shortage) };
}

/** Devices that nobody advertises on a node may belong to the whole cluster, so a kubelet does not count them. */
function isUnknownDevice(name: string, { status }: Node): boolean {
  return name.includes("/") && ownValue(status.allocatable, name) === undefined;
}

function shortageText({ name, requested, used, capacity }: Shortage): string {
  return `Node didn't have enough resource: ${name}, requested: ${requested}, used: ${used}, capacity: ${capacity}`;
}

function failed(predicate: string, why: string): Refusal {
  return { reason: predicate, message: `Predicate ${predicate} failed: ${why}` };
}
