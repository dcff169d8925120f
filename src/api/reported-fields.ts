/**
 * The field paths that Kubernetes reports for mistakes, where they differ from those in the manifest. Kubernetes
 * validates internal types, and often omits list indexes. Programs that read a cause's `field` expect these paths.
 */
import { sameJson } from "#lib/same-json.ts";
import { isPlainObject } from "./meta/schema.ts";
import type { AnyResource } from "./resource.ts";
import type { Cause, CauseReason } from "./validation/cause.ts";

/** Rewrites a field path that matches `place` to `reported`, unless the cause has one of the reasons in `except`. */
type Rule = readonly [place: RegExp, reported: string, except?: readonly CauseReason[]];

/** Rules for fields that several kinds share. */
const sharedRules: readonly Rule[] = [
  [/^(metadata\.ownerReferences)\[\d+\]/, "$1"],
  [/\b(template)\.metadata\.(labels|annotations)$/, "$1.$2"],
  [/\.(accessModes|envFrom)\[\d+\]$/, ".$1"],
  [/\.(resizePolicy|httpHeaders)\[\d+\]\.\w+$/, ".$1"],
  [/\.((?:schedulingGates|resources\.claims)\[\d+\])\.name$/, ".$1", ["FieldValueForbidden"]],
  [/\.volumeMounts\[\d+\]\.(subPath|subPathExpr|mountPropagation|recursiveReadOnly)$/, ".volumeMounts.$1"],
  [/\.downwardAPI\.items\[\d+\]/, ".downwardAPI"],
  [/\.projected\.sources\[\d+\]\.serviceAccountToken\.path$/, ".projected.path"],
  [/\.csi\.nodePublishSecretRef\.name$/, ".csi.name", ["FieldValueRequired"]],
  [/\bspec\.shareProcessNamespace$/, "spec.securityContext.shareProcessNamespace"],
  [/(Execution\[\d+\](?:\.podAffinityTerm)?)\.namespaces\[\d+\]$/, "$1.namespace"],
  [/^spec\.updateStrategy\.type$/, "spec.updateStrategy"],
];

const rulesByKind: Readonly<Record<string, readonly Rule[]>> = {
  CustomResourceDefinition: [[/(\.additionalPrinterColumns\[\d+\])\.jsonPath$/, "$1.JSONPath"]],
  Node: [[/^spec\.taints\b/, "metadata.taints"]],
  PersistentVolume: [[/^spec\.(nodeAffinity|volumeMode)$/, "$1", ["FieldValueRequired", "FieldValueNotSupported"]]],
  ResourceQuota: [[/^(spec\.scopeSelector\.matchExpressions)\[\d+\]/, "$1"]],
  RuntimeClass: [[/^scheduling\.tolerations\[/, "scheduling.tolerations.tolerations["]],
  Service: [[/^spec\.loadBalancerSourceRanges\b/, "spec.LoadBalancerSourceRanges"]],
};

/** Adds to each error the field path that Kubernetes would report. Errors of custom kinds stay unchanged. */
export function withReportedFields(resource: AnyResource, object: unknown, causes: readonly Cause[]): readonly Cause[] {
  if (resource.isCustom === true) return causes;
  const rules = [
    ...sharedRules,
    ...(resource.kind === "CustomResourceDefinition" ? commonPartRules(object) : []),
    ...(rulesByKind[resource.kind] ?? []),
  ];
  return causes.map((cause) => {
    if (cause.reportedField !== undefined) return cause;
    const reportedField = rules.reduce(
      (field, [place, reported, except]) => (except?.includes(cause.reason) ? field : field.replace(place, reported)),
      cause.field,
    );
    return reportedField === cause.field ? cause : { ...cause, reportedField };
  });
}

const versionParts = {
  schema: "validation",
  subresources: "subresources",
  additionalPrinterColumns: "additionalPrinterColumns",
  selectableFields: "selectableFields",
};

/** Path rules for parts that are equal in all versions of a CRD. Kubernetes reports those directly under `spec`. */
function commonPartRules(definition: unknown): readonly Rule[] {
  const member = (value: unknown, name: string) => (isPlainObject(value) ? value[name] : undefined);
  const versions = member(member(definition, "spec"), "versions");
  if (!Array.isArray(versions)) return [];
  return Object.entries(versionParts)
    .filter(([part]) => versions.every((version) => sameJson(member(version, part), member(versions[0], part))))
    .map(([part, name]): Rule => [new RegExp(`^spec\\.versions\\[\\d+\\]\\.${part}\\b`), `spec.${name}`]);
}
