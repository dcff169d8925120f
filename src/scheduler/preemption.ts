/** Chooses the pods to end so that a more important pod can run. Pure; follows Kubernetes' default preemption. */
import type { Pod } from "#api/kinds/pod.ts";
import type { PodDisruptionBudget } from "#api/kinds/policy/pod-disruption-budget.ts";
import { affectsScheduling } from "#api/rules/scheduling/other-pods.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import type { Candidate, Placement } from "./candidate.ts";
import { fitsOnBoard } from "./plan.ts";

export interface Preemption {
  readonly nodeName: string;
  /** The pods to end, including those that are already being deleted. */
  readonly victims: readonly Pod[];
}

interface Choice extends Preemption {
  /** The number of victims whose eviction would violate a PodDisruptionBudget. */
  readonly violations: number;
}

export function priorityOf({ spec }: Pod): number {
  return spec.priority ?? 0;
}

/** Largest number of boards that are compared, as in Kubernetes. */
const choicesMax = 100;

/** Chooses a board and the pods to evict there; undefined if evicting lower-priority pods would not help. */
export function planPreemption(
  placement: Placement,
  fleet: readonly Candidate[],
  budgets: readonly PodDisruptionBudget[],
): Preemption | undefined {
  if (placement.pod.spec.preemptionPolicy === "Never") return undefined;
  // On other boards, only pods with anti-affinity rules can matter, and they are few.
  const related = fleet.map(({ node, pods }) => ({
    node,
    pods: pods.filter((other) => affectsScheduling(placement.pod, other, placement.namespaceLabels)),
  }));
  const choices: Choice[] = [];
  for (const [index, candidate] of fleet.entries()) {
    const choice = findVictimsOnBoard(placement, candidate, related, index, budgets);
    if (choice !== undefined) choices.push(choice);
    if (choices.length === choicesMax) break;
  }
  return choices.toSorted(compareChoices)[0];
}

/** Finds the pods to evict on one board: removes all of lower priority, then puts back as many as fit, highest first. */
function findVictimsOnBoard(
  placement: Placement,
  { node, pods }: Candidate,
  related: readonly Candidate[],
  index: number,
  budgets: readonly PodDisruptionBudget[],
): Choice | undefined {
  const isLess = (other: Pod) => priorityOf(other) < priorityOf(placement.pod);
  const less = pods.filter(isLess).toSorted(compareImportance);
  if (less.length === 0) return undefined;
  const fitsInFleet = (beside: readonly Pod[]) => {
    const candidate = { node, pods: beside };
    return fitsOnBoard(placement, candidate, related.with(index, candidate));
  };
  let staying = pods.filter((other) => !isLess(other));
  if (!fitsOnBoard(placement, { node, pods: staying }) || !fitsInFleet(staying)) return undefined;
  const relatedHere = new Set(related[index]?.pods);
  const kept = podsProtectedByBudgets(less, budgets);
  const victims: Pod[] = [];
  for (const one of [...kept, ...less.filter((other) => !kept.has(other))]) {
    const beside = [...staying, one];
    const mayStay = relatedHere.has(one) ? fitsInFleet(beside) : fitsOnBoard(placement, { node, pods: beside });
    if (mayStay) staying = beside;
    else victims.push(one);
  }
  const violations = victims.filter((victim) => kept.has(victim)).length;
  return { nodeName: node.metadata.name, victims: victims.toSorted(compareImportance), violations };
}

/** Returns the pods whose eviction would violate a PodDisruptionBudget, if the pods are evicted in this order. */
function podsProtectedByBudgets(pods: readonly Pod[], budgets: readonly PodDisruptionBudget[]): ReadonlySet<Pod> {
  const allowed = new Map(budgets.map((budget) => [budget, budget.status.disruptionsAllowed]));
  const kept = new Set<Pod>();
  for (const pod of pods) {
    const { namespace, labels, name } = pod.metadata;
    for (const [budget, left] of allowed) {
      const { metadata, spec, status } = budget;
      if (metadata.namespace !== namespace || !matchesLabelSelector(spec.selector, labels)) continue;
      // The budget already counts this pod's eviction.
      if (Object.hasOwn(status.disruptedPods ?? {}, name)) continue;
      allowed.set(budget, left - 1);
      if (left <= 0) kept.add(pod);
    }
  }
  return kept;
}

/** Sorts the more important pod first: by priority, then the one that has run longer. */
function compareImportance(one: Pod, other: Pod): number {
  return priorityOf(other) - priorityOf(one) || startMs(one) - startMs(other);
}

function startMs({ status }: Pod): number {
  return status.startTime === undefined ? Number.MAX_SAFE_INTEGER : Date.parse(status.startTime);
}

/** Prefers fewer violated budgets, then less important victims, then fewer victims, then those that started last. */
function compareChoices(one: Choice, other: Choice): number {
  const sum = ({ victims }: Choice) => victims.reduce((total, victim) => total + priorityOf(victim), 0);
  const highest = ({ victims: [first] }: Choice) =>
    first === undefined ? Number.NEGATIVE_INFINITY : priorityOf(first);
  const began = ({ victims: [first] }: Choice) => (first === undefined ? 0 : startMs(first));
  return (
    one.violations - other.violations ||
    highest(one) - highest(other) ||
    sum(one) - sum(other) ||
    one.victims.length - other.victims.length ||
    began(other) - began(one) ||
    (one.nodeName < other.nodeName ? -1 : 1)
  );
}
