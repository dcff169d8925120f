/** Reads the choice of boards from an existing workload, and writes another one into it. */
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";
import { type LabelRequirement, labelSelectorText } from "#api/selectors/label-selector.ts";
import { hostnameLabel } from "#capabilities/rollouts/contract/values/variant.ts";
import type { BoardChoice } from "./image-form.ts";
import { buildPlacementFields, type Placement } from "./placement.ts";

/** Returns the pod's spec within the `spec` of a workload that the server has validated. It is not copied. */
export function findPodSpec(spec: unknown): PodSpec {
  const template = isPlainObject(spec) ? (spec["template"] ?? spec["jobTemplate"]) : undefined;
  return isPlainObject(template) ? findPodSpec(template["spec"]) : (spec as PodSpec);
}

/** Returns the form's input for the pod's rule; undefined if the form cannot express that rule. */
export function readBoardChoice(spec: PodSpec, kind: Placement["kind"]): BoardChoice | undefined {
  const { [stoppedLabel]: _stopped, ...matchLabels } = spec.nodeSelector ?? {};
  const terms = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const { matchExpressions: given = [], matchFields = [] } = terms?.[0] ?? {};
  const matchExpressions = given.flatMap(({ operator, ...rest }) =>
    operator === "Gt" || operator === "Lt" ? [] : [{ ...rest, operator }],
  );
  const isOneSelector =
    terms?.length === 1 && matchFields.length === 0 && given.length > 0 && given.length === matchExpressions.length;
  if (spec.nodeName || (terms !== undefined && !isOneSelector)) return undefined;
  const exact = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: "In", values: [value] }));
  const [first, ...others] = [...exact, ...matchExpressions];
  if (first === undefined) return { placement: kind === "DaemonSet" ? "all" : "anywhere", boards: [], selector: "" };
  if (others.length === 0 && first.key === hostnameLabel && first.operator === "In")
    return { placement: "chosen", boards: first.values ?? [], selector: "" };
  return { placement: "label", boards: [], selector: labelSelectorText({ matchLabels, matchExpressions }) };
}

/** Replaces the pod's rule in place. Preferences and rules about other pods stay, and a stopped DaemonSet stays stopped. */
export function setPlacement(spec: PodSpec, requirements: readonly LabelRequirement[]): void {
  const fields = buildPlacementFields({ requirements });
  const nodeAffinity = omitEmpty({
    ...spec.affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: undefined,
    ...fields.affinity?.nodeAffinity,
  });
  const changed = {
    nodeSelector: omitEmpty({ ...fields.nodeSelector, [stoppedLabel]: spec.nodeSelector?.[stoppedLabel] }),
    affinity: omitEmpty({ ...spec.affinity, nodeAffinity }),
  };
  for (const [field, value] of Object.entries(changed)) {
    if (value === undefined) Reflect.deleteProperty(spec, field);
    else Reflect.set(spec, field, value);
  }
}

/** Leaves out the undefined fields. Returns undefined if no field remains. */
function omitEmpty(fields: object): object | undefined {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
