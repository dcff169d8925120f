/**
 * With `matchPolicy: Equivalent`, a rule for a removed API version has guarded its kind in all versions. The guard would end
 * silently, so it gets a further rule for the successor.
 */
import type { AdmissionRule } from "#api/kinds/admissionregistration/admission-rule.ts";
import type { MatchResources } from "#api/kinds/admissionregistration/match-resources.ts";
import type { AnyWebhook } from "#api/kinds/admissionregistration/webhook.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { removedVersions } from "#api/removed-versions.ts";
import type { AnyResource } from "#api/resource.ts";
import { kubernetesKinds } from "#api/resources.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ObjectStep } from "../step.ts";

interface Guard extends ApiObject {
  webhooks?: AnyWebhook[];
  spec?: { matchConstraints?: MatchResources; matchResources?: MatchResources };
}

export const admissionRuleVersions: ObjectStep = {
  format: 7,
  kinds: ["WebhookConfiguration", "AdmissionPolicy", "AdmissionPolicyBinding"].flatMap((kind) => [
    `Mutating${kind}`,
    `Validating${kind}`,
  ]),
  migrateObject(object) {
    const { webhooks, spec }: Guard = object;
    const { matchConstraints, matchResources } = spec ?? {};
    const migrated = {
      ...object,
      ...(webhooks && { webhooks: webhooks.map((webhook) => withSuccessors(webhook, "rules")) }),
      ...(matchConstraints && { spec: { ...spec, matchConstraints: migrateMatch(matchConstraints) } }),
      ...(matchResources && { spec: { ...spec, matchResources: migrateMatch(matchResources) } }),
    };
    return sameJson(migrated, object) ? object : migrated;
  },
};

function migrateMatch(match: MatchResources): MatchResources {
  return withSuccessors(withSuccessors(match, "resourceRules"), "excludeResourceRules");
}

type WithRules<Field extends string> = { matchPolicy: string } & {
  [Key in Field]?: readonly AdmissionRule[] | undefined;
};

function withSuccessors<Field extends string, Match extends WithRules<Field>>(match: Match, field: Field): Match {
  const written: readonly AdmissionRule[] | undefined = match[field];
  if (written === undefined || match.matchPolicy !== "Equivalent") return match;
  const rules = [...written];
  for (const { apiVersion, kind, successor } of removedVersions) {
    const stored = kubernetesKinds.findKind(successor, kind);
    if (stored === undefined) continue;
    const removed = { ...stored, version: apiVersion.slice(apiVersion.indexOf("/") + 1) };
    const orphans = written.filter((rule) => listEntries(rule, removed).length > 0);
    const served = kubernetesKinds.resources.filter((each) => (each.conversion?.stored ?? each) === stored);
    if (rules.some((rule) => served.some((each) => listEntries(rule, each).length > 0))) continue;
    for (const rule of orphans)
      rules.push({
        ...rule,
        apiGroups: [stored.group],
        apiVersions: [stored.version],
        resources: listEntries(rule, removed),
      });
  }
  return { ...match, [field]: rules };
}

/** Returns the rule's entries for one version of a kind, with the kind's name in place of a wildcard. */
function listEntries({ apiGroups, apiVersions, resources = [] }: AdmissionRule, resource: AnyResource): string[] {
  const names = (list: readonly string[] | undefined, name: string) => list?.includes("*") || list?.includes(name);
  if (!names(apiGroups, resource.group) || !names(apiVersions, resource.version)) return [];
  return resources
    .map((entry) => entry.replace(/^\*/, resource.plural))
    .filter((entry) => entry.split("/")[0] === resource.plural);
}
