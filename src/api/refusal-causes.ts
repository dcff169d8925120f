/** Builds the causes for a refused object: the mistakes and their consequences, with Kubernetes' field paths. */
import { withReportedFields } from "./reported-fields.ts";
import type { AnyResource } from "./resource.ts";
import { type Cause, type CauseReason, reportAt } from "./validation/cause.ts";

/** Builds the full error list for a refused `object`, parsed or not. One of `causes` must be more than a warning. */
export function refusalCauses(resource: AnyResource, object: unknown, causes: readonly Cause[]): readonly Cause[] {
  const refused = causes.filter(({ isTolerated }) => isTolerated !== true);
  const tolerated = causes
    .filter(({ isTolerated }) => isTolerated === true)
    .map((cause) => ({ ...cause, message: `${cause.message} (only a warning here)` }));
  const following =
    resource.isCustom === true ? uncheckedRulesErrors(resource, refused) : selectorFollowUpErrors(resource, refused);
  return withReportedFields(resource, object, [...refused, ...following, ...tolerated]);
}

/** The selectors for which Kubernetes adds one more cause: the whole selector is invalid. */
const selectors: Readonly<Record<string, RegExp>> = {
  ClusterRole: /^aggregationRule\.clusterRoleSelectors\[\d+\](?=\.)/,
  Deployment: /^spec\.selector(?=\.)/,
  ReplicaSet: /^spec\.selector(?=\.)/,
  StatefulSet: /^spec\.selector(?=\.)/,
};
const workloads = new Set(["DaemonSet", "Deployment", "Job", "ReplicaSet", "StatefulSet"]);

function selectorFollowUpErrors({ kind }: AnyResource, causes: readonly Cause[]): readonly Cause[] {
  const broken = new Set(causes.flatMap(({ field }) => selectors[kind]?.exec(field)?.[0] ?? []));
  const following = Array.from(broken, (field) => followUpError(field, "invalid label selector"));
  const labels = "spec.template.metadata.labels";
  const isMissing = causes.some(({ field, reason }) => field === "spec.selector" && reason === "FieldValueRequired");
  if (!workloads.has(kind) || !isMissing) return following;
  return [...following, reportAt(followUpError(labels, "`selector` does not match template `labels`"))];
}

/** The kinds of errors that prevent CEL validation, because CEL rules assume valid types, sizes and required fields. */
const blockingReasons: ReadonlySet<CauseReason> = new Set([
  "FieldValueNotSupported",
  "FieldValueRequired",
  "FieldValueTooLong",
  "FieldValueTooMany",
  "FieldValueTypeInvalid",
]);

/** Adds a cause for CEL rules that were not checked yet. `<nil>` is Kubernetes' path for no field. */
function uncheckedRulesErrors({ rules }: AnyResource, causes: readonly Cause[]): readonly Cause[] {
  if (rules === undefined || !causes.some(({ reason }) => blockingReasons.has(reason))) return [];
  const detail =
    "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation";
  return [followUpError("<nil>", detail)];
}

function followUpError(field: string, detail: string): Cause {
  return { reason: "FieldValueInvalid", message: `Invalid value: ${detail}`, field };
}
