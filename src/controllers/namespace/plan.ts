/** Decides the next step in deleting a namespace: first its pods, then its other objects, then the namespace. Pure. */

import { isPod } from "#api/kinds/kind-guards.ts";
import type { Namespace } from "#api/kinds/namespace.ts";
import type { Node } from "#api/kinds/node.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { describeWaitForWriters, listBoardsOfPods } from "#api/rules/unheard-boards.ts";
import { endsOnAwayBoard } from "../pod-gc/plan.ts";

export interface NamespaceContent<Kind> {
  readonly kind: Kind;
  /** The resource's plural name with its group, such as `pods` or `deployments.apps`. */
  readonly plural: string;
  readonly objects: readonly ApiObject[];
}

/** Errors of aggregated APIs. While there are any, the namespace may still contain objects. */
export interface UnknownContent {
  /** Errors for API groups whose discovery failed. */
  readonly discovery: readonly string[];
  /** Errors for kinds whose objects could not be listed. */
  readonly content: readonly string[];
}

export type NamespaceStep<Kind> =
  | { readonly step: "none" }
  | { readonly step: "empty"; readonly remove: readonly { readonly kind: Kind; readonly object: ApiObject }[] }
  /** Waits for objects that are already being deleted. The conditions describe what remains. */
  | { readonly step: "wait"; readonly conditions: readonly WaitingCondition[] }
  | { readonly step: "finalize" };

export interface WaitingCondition {
  readonly type: string;
  readonly status: "True" | "False";
  readonly reason: string;
  readonly message: string;
}

export const namespaceFinalizer = "kubernetes";
const podsPlural = "pods";

export function awaitsNamespaceCleanup(namespace: Namespace): boolean {
  return (
    namespace.metadata.deletionTimestamp !== undefined &&
    namespace.spec.finalizers?.includes(namespaceFinalizer) === true
  );
}

export function planNamespace<Kind>(
  namespace: Namespace,
  content: readonly NamespaceContent<Kind>[],
  failures: UnknownContent = { discovery: [], content: [] },
  findNode: (name: string) => Node | undefined = () => undefined,
): NamespaceStep<Kind> {
  if (!awaitsNamespaceCleanup(namespace)) return { step: "none" };
  const left = content.filter(({ objects }) => objects.length > 0);
  const isKnown = failures.discovery.length === 0 && failures.content.length === 0;
  if (left.length === 0 && isKnown) return { step: "finalize" };
  // Delete pods first, because a running pod needs its ConfigMaps, Secrets, volumes, quotas and limits.
  const pods = left.filter(({ plural }) => plural === podsPlural);
  const allPods = pods.flatMap(({ objects }) => objects);
  // A board that is away keeps what its pods need.
  const away = allPods.filter(isPod).filter((pod) => endsOnAwayBoard(pod, findNode(pod.spec.nodeName ?? "")));
  const remove = (allPods.length > away.length ? pods : left).flatMap(({ kind, objects }) =>
    objects.filter(({ metadata }) => metadata.deletionTimestamp === undefined).map((object) => ({ kind, object })),
  );
  return remove.length === 0
    ? {
        step: "wait",
        conditions: waitingConditions(
          left,
          failures,
          listBoardsOfPods(away.filter(({ metadata }) => metadata.deletionGracePeriodSeconds !== 0)),
        ),
      }
    : { step: "empty", remove };
}

/** The conditions of Kubernetes' own namespace controller, with the same reasons and messages. */
function waitingConditions(
  left: readonly NamespaceContent<unknown>[],
  { discovery, content }: UnknownContent,
  awayBoards: readonly string[],
): WaitingCondition[] {
  return [
    discoveryCondition(discovery),
    {
      type: "NamespaceDeletionGroupVersionParsingFailure",
      status: "False",
      reason: "ParsedGroupVersions",
      message: "All legacy kube types successfully parsed",
    },
    contentCondition(content),
    remainingCondition(left, awayBoards),
    finalizersCondition(left.flatMap(({ objects }) => objects)),
  ];
}

function discoveryCondition(failures: readonly string[]): WaitingCondition {
  const type = "NamespaceDeletionDiscoveryFailure";
  if (failures.length === 0) {
    const message = "All resources successfully discovered";
    return { type, status: "False", reason: "ResourcesDiscovered", message };
  }
  const why = `unable to retrieve the complete list of server APIs: ${failures.join(", ")}`;
  const message = `Discovery failed for some groups, ${failures.length} failing: ${why}`;
  return { type, status: "True", reason: "DiscoveryFailed", message };
}

function contentCondition(failures: readonly string[]): WaitingCondition {
  const type = "NamespaceDeletionContentFailure";
  if (failures.length === 0) {
    const message = "All content successfully deleted, may be waiting on finalization";
    return { type, status: "False", reason: "ContentDeleted", message };
  }
  const message = `Failed to delete all resource types, ${failures.length} remaining: ${failures.join(", ")}`;
  return { type, status: "True", reason: "ContentDeletionFailed", message };
}

function remainingCondition(
  left: readonly NamespaceContent<unknown>[],
  awayBoards: readonly string[],
): WaitingCondition {
  const type = "NamespaceContentRemaining";
  if (left.length === 0)
    return { type, status: "False", reason: "ContentRemoved", message: "All content successfully removed" };
  const cause = awayBoards.length === 0 ? "" : `. They stay because ${describeWaitForWriters(awayBoards)}`;
  const message = `Some resources are remaining: ${describeRemainingObjects(left)}${cause}`;
  return { type, status: "True", reason: "SomeResourcesRemain", message };
}

function describeRemainingObjects(left: readonly NamespaceContent<unknown>[]): string {
  const named = (plural: string) => (plural.includes(".") ? plural : `${plural}.`);
  const texts = left.map(({ plural, objects }) => `${named(plural)} has ${objects.length} resource instances`);
  return texts.sort().join(", ");
}

function finalizersCondition(objects: readonly ApiObject[]): WaitingCondition {
  const type = "NamespaceFinalizersRemaining";
  const counts = new Map<string, number>();
  for (const { metadata } of objects)
    for (const finalizer of metadata.finalizers ?? []) counts.set(finalizer, (counts.get(finalizer) ?? 0) + 1);
  if (counts.size === 0) {
    const message = "All content-preserving finalizers finished";
    return { type, status: "False", reason: "ContentHasNoFinalizers", message };
  }
  const texts = [...counts].map(([finalizer, count]) => `${finalizer} in ${count} resource instances`).sort();
  const message = `Some content in the namespace has finalizers remaining: ${texts.join(", ")}`;
  return { type, status: "True", reason: "SomeFinalizersRemain", message };
}
