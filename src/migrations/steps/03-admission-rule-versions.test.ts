import { expect, it } from "vitest";
import { admissionRuleVersions } from "./03-admission-rule-versions.ts";

const { migrateObject } = admissionRuleVersions;
const rule = (groups: string, versions: string, resources: string) => ({
  operations: ["CREATE"],
  apiGroups: groups.split(" "),
  apiVersions: versions.split(" "),
  resources: resources.split(" "),
  scope: "*",
});
const named = (kind: string) => ({ apiVersion: "admissionregistration.k8s.io/v1", kind, metadata: { name: "guard" } });
const configuration = (rules: readonly object[], matchPolicy = "Equivalent") => ({
  ...named("ValidatingWebhookConfiguration"),
  webhooks: [{ name: "guard.example.com", matchPolicy, rules }],
});
const cronJobs = rule("batch", "v1beta1", "cronjobs");

it.each([
  [cronJobs, rule("batch", "v1", "cronjobs")],
  // Jobs had no such version, so the rule has never guarded them.
  [rule("batch", "v1beta1", "* */status"), rule("batch", "v1", "cronjobs cronjobs/status")],
  [rule("*", "v1beta1 v1beta2", "statefulsets pods"), rule("apps", "v1", "statefulsets")],
])("a webhook with the rule %j also gets %j, once", (written, added) => {
  const migrated = migrateObject(configuration([written]));
  expect(migrated).toEqual(configuration([written, added]));
  expect(migrateObject(migrated)).toBe(migrated);
});

it.each([
  ["only exact versions", configuration([cronJobs], "Exact")],
  ["the successor in another rule", configuration([cronJobs, rule("batch", "v1", "*")])],
  ["another version that is served", configuration([rule("extensions networking.k8s.io", "v1beta1", "ingresses")])],
  ["a custom kind", configuration([rule("example.com", "v1beta1", "cronjobs")])],
  ["nothing", named("MutatingWebhookConfiguration")],
])("a configuration that matches %s stays as it is", (_, object) => {
  expect(migrateObject(object)).toBe(object);
});

it.each([
  ["ValidatingAdmissionPolicy", "matchConstraints", "resourceRules"],
  ["MutatingAdmissionPolicyBinding", "matchResources", "excludeResourceRules"],
])("a %s gets the rule in spec.%s.%s", (kind, match, field) => {
  const policy = (rules: readonly object[]) => ({
    ...named(kind),
    spec: { failurePolicy: "Fail", [match]: { matchPolicy: "Equivalent", [field]: rules } },
  });
  const written = { ...cronJobs, resourceNames: ["backup"] };
  expect(admissionRuleVersions.kinds).toContain(kind);
  expect(migrateObject(policy([written]))).toEqual(policy([written, { ...written, apiVersions: ["v1"] }]));
});
