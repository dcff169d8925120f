/**
 * Decides which of its bound pods a board admits, with a kubelet's rules and messages. Pure. The scheduler binds only
 * pods that fit, but a user (`spec.nodeName`) or another scheduler can bind any pod.
 */

import { isBoardResource } from "#api/board-resources.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { hostWideSysctls } from "#api/kinds/pod-sysctls.ts";
import { parseTime } from "#api/meta/time.ts";
import { hasHostPortConflict } from "#api/rules/scheduling/host-port-conflict.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { findShortages, type Shortage } from "#api/rules/scheduling/shortages.ts";
import { ownValue } from "#lib/own-value.ts";
import { appArmorOf } from "../pod/container-security.ts";
import type { BoardFacts } from "../ports/machine.ts";

/** Why a pod is refused: `OutOfcpu` and `Node didn't have enough resource: cpu, requested: 500, …`. */
export interface Refusal {
  readonly reason: string;
  readonly message: string;
}

export type BoardAbilities = Pick<BoardFacts, "hasAppArmor">;

/**
 * Returns the refusals of the `arrived` pods, by uid. `taken` are the unfinished pods that were admitted earlier. Pods
 * are checked in order of creation, so the older pod gets a port or memory that two pods need.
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
    const refusal = findRefusal(pod, node, others, board);
    if (refusal === undefined) others = [...others, pod];
    else refusals.set(pod.metadata.uid ?? "", refusal);
  }
  return refusals;
}

const isNamedProfile = (profile: string | undefined): boolean => profile !== undefined && profile !== "unconfined";

/** Returns the first reason to refuse the pod, checking in the same order as a kubelet. */
function findRefusal(
  pod: Pod,
  node: Node,
  others: readonly Pod[],
  { hasAppArmor }: BoardAbilities,
): Refusal | undefined {
  const { securityContext } = pod.spec;
  const [sysctl] = hostWideSysctls(securityContext.sysctls, pod.spec);
  if (sysctl !== undefined)
    return { reason: "SysctlForbidden", message: `forbidden sysctl: "${sysctl}" belongs to the whole board` };
  // Without AppArmor, refuse a named profile, which the engine would ignore. The default profile is not required.
  const profile = hasAppArmor
    ? undefined
    : containersOf(pod)
        .map((container) => appArmorOf(pod, container))
        .find(isNamedProfile);
  if (profile !== undefined)
    return {
      reason: "AppArmor",
      message: `Cannot enforce AppArmor: AppArmor is not enabled on the host, and a container needs the profile ${profile}. Remove the profile from the pod, or switch AppArmor on in the board's kernel, install the package apparmor, and reboot`,
    };
  // A pod that lacks one of Bramble's board resources waits instead of failing: its replacement would be refused too.
  const shortage = findShortages(pod, node, others).find(
    ({ name }) => !isUnknownDevice(name, node) && !isBoardResource(name),
  );
  if (shortage !== undefined) return { reason: `OutOf${shortage.name}`, message: describeShortage(shortage) };
  if (!matchesNodeSelectorAndAffinity(pod.spec, node))
    return predicateRefusal("NodeAffinity", "node(s) didn't match Pod's node affinity/selector");
  if (hasHostPortConflict(pod, others))
    return predicateRefusal("NodePorts", "node(s) didn't have free ports for the requested pod ports");
  return undefined;
}

/** Returns why a running pod cannot be resized: it never fits (`Infeasible`), or only after `others` end (`Deferred`). */
export function planResize(node: Node, others: readonly Pod[], pod: Pod): Refusal | undefined {
  const shortage = findShortages(pod, node, others).find(({ name }) => !isBoardResource(name));
  if (shortage === undefined) return undefined;
  const isHopeless = findShortages(pod, node, []).length > 0;
  return { reason: isHopeless ? "Infeasible" : "Deferred", message: describeShortage(shortage) };
}

/** Devices that nobody advertises on a node may belong to the whole cluster, so a kubelet does not count them. */
function isUnknownDevice(name: string, { status }: Node): boolean {
  return name.includes("/") && ownValue(status.allocatable, name) === undefined;
}

function describeShortage({ name, requested, used, capacity }: Shortage): string {
  return `Node didn't have enough resource: ${name}, requested: ${requested}, used: ${used}, capacity: ${capacity}`;
}

function predicateRefusal(predicate: string, why: string): Refusal {
  return { reason: predicate, message: `Predicate ${predicate} failed: ${why}` };
}
