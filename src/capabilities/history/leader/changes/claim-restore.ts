/** The entry of a claim's restore. It comes from the leader's own write, because a claim does not show who annotated it. Pure. */

import { isClaim } from "#api/kinds/kind-guards.ts";
import { findGroup } from "#api/rules/applications/application-ref.ts";
import type { ObjectWrite } from "#apiserver/api-plugin.ts";
import { restoredAnnotation, restoreFailureAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import type { HistoryDraft } from "../../contract/draft.ts";

/** A restore is tried until it succeeds, so only its first failure is recorded. */
export function describeRestore({ before: old, after: claim }: ObjectWrite): HistoryDraft | undefined {
  if (old === undefined || claim === undefined || !isClaim(claim)) return undefined;
  const { namespace, name, uid, resourceVersion, annotations = {} } = claim.metadata;
  const { annotations: before = {} } = old.metadata;
  const result =
    annotations[restoredAnnotation] === before[restoredAnnotation] ? undefined : annotations[restoredAnnotation];
  const failure = before[restoreFailureAnnotation] === undefined ? annotations[restoreFailureAnnotation] : undefined;
  if (result === undefined && failure === undefined) return undefined;
  return {
    id: `restore:${uid}.${resourceVersion}`,
    type: "restore",
    severity: result === undefined ? "warning" : "info",
    title: `The claim ${namespace}/${name} ${result === undefined ? "could not be restored" : "was restored"}`,
    detail: result ?? failure,
    namespace,
    application: findGroup(claim.metadata)?.name,
    kind: claim.kind,
    name,
    page: "#/storage",
  };
}
