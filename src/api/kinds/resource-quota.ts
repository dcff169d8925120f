import { z } from "zod";
import { ownValue } from "#lib/own-value.ts";
import { defineResource } from "../define-resource.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { compareQuantities, quantityMilliValue } from "../meta/quantity.ts";
import { atomic, choice, define, definitionPrefix, textList } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { type Cause, forbidden, invalid, markAsWarnings, notSupported, required } from "../validation/cause.ts";
import { labelKey } from "../validation/names.ts";
import { validateUnchanged } from "../validation/object-meta.ts";
import { resourceList } from "./resource-requirements.ts";

const prefix = definitionPrefix.core;

const scopeNames = [
  "BestEffort",
  "CrossNamespacePodAffinity",
  "NotBestEffort",
  "NotTerminating",
  "PriorityClass",
  "Terminating",
  "VolumeAttributesClass",
];

const scopeSelectorSchema = atomic(
  define(`${prefix}.ScopeSelector`, "Which objects count; all conditions must hold.", {
    matchExpressions: z
      .array(
        define(
          `${prefix}.ScopedResourceSelectorRequirement`,
          "One condition on a pod.",
          {
            scopeName: choice(scopeNames, z.string().min(1)),
            operator: z.enum(["In", "NotIn", "Exists", "DoesNotExist"]),
            values: textList,
          },
          {
            scopeName:
              "Terminating, NotTerminating, BestEffort, NotBestEffort, PriorityClass or CrossNamespacePodAffinity.",
          },
        ),
      )
      .optional(),
  }),
);

const resourceQuotaSchema = define(
  `${prefix}.ResourceQuota`,
  "How much the objects of a namespace may ask for together.",
  {
    ...typeMeta("v1", "ResourceQuota"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.ResourceQuotaSpec`,
      "The bounds.",
      {
        hard: resourceList,
        scopes: z.array(choice(scopeNames)).optional(),
        scopeSelector: scopeSelectorSchema.optional(),
      },
      { hard: "The maximum amount of each resource.", scopes: "Which objects count; all of them where absent." },
    ).default({}),
    status: define(
      `${prefix}.ResourceQuotaStatus`,
      "How much is used.",
      { hard: resourceList, used: resourceList },
      { hard: "The bounds that are enforced.", used: "How much is used of each resource." },
    ).default({}),
  },
  { spec: "The bounds.", status: "How much is used; written by the fleet." },
);
export type ResourceQuota = z.infer<typeof resourceQuotaSchema>;

export const resourceQuotaResource: Resource<ResourceQuota> = defineResource<ResourceQuota>({
  group: "",
  version: "v1",
  kind: "ResourceQuota",
  plural: "resourcequotas",
  shortNames: ["quota"],
  namespaced: true,
  schema: resourceQuotaSchema,
  columns: [
    nameColumn,
    {
      name: "Request",
      description: "The used and allowed totals of resource requests.",
      cell: (quota) => formatUsage(quota, false),
    },
    {
      name: "Limit",
      description: "The used and allowed totals of resource limits.",
      cell: (quota) => formatUsage(quota, true),
    },
    ageColumn,
  ],
  initialStatus: () => ({}),
  answersWithDeleted: true,
  validate: validateResourceQuota,
  validateSubmitted: validateSelectedScopes,
  validateUpdate: validateResourceQuotaUpdate,
});

function formatUsage({ status: { hard = {}, used } }: ResourceQuota, ofLimits: boolean): string {
  const names = Object.keys(hard).filter((name) => name.startsWith("limits") === ofLimits);
  return names
    .sort()
    .map((name) => `${name}: ${ownValue(used, name) ?? "0"}/${ownValue(hard, name) ?? "0"}`)
    .join(", ");
}

/** The resources that scopes apply to: pods, and their requests and limits. */
const computeResources = ["pods", "cpu", "memory", "ephemeral-storage"];

function validateResourceQuota({ spec: { hard = {}, scopes = [], scopeSelector } }: ResourceQuota): Cause[] {
  const causes: Cause[] = [];
  for (const [name, amount] of Object.entries(hard))
    causes.push(...validateHardLimit(name, amount, `spec.hard[${name}]`));
  for (const scope of scopes) {
    if (!scopeNames.includes(scope)) causes.push(notSupported("spec.scopes", scope, scopeNames));
    else if (!Object.keys(hard).every((name) => isValidForScope(name, scope)))
      causes.push(invalid("spec.scopes", scopes, `unsupported scope applied to resource`));
  }
  for (const [first, second] of contradictions)
    if (scopes.includes(first) && scopes.includes(second))
      causes.push(invalid("spec.scopes", scopes, "conflicting scopes"));
  for (const [index, expression] of (scopeSelector?.matchExpressions ?? []).entries())
    causes.push(...validateExpression(expression, `spec.scopeSelector.matchExpressions[${index}]`));
  return causes;
}

/** Refuses resources that do not fit a selected scope. Only warns if the quota also limits resources that fit. */
function validateSelectedScopes({ spec: { hard = {}, scopeSelector } }: ResourceQuota): Cause[] {
  const names = Object.keys(hard);
  return (scopeSelector?.matchExpressions ?? []).flatMap(({ scopeName }) => {
    const unfit = names.filter(
      (name) => isStandardResource(name) && !name.includes("hugepages-") && !isValidForScope(name, scopeName),
    );
    if (unfit.length === 0 || !scopeNames.includes(scopeName)) return [];
    const detail = `unsupported scope applied to resource ${unfit.join(", ")}`;
    const causes = [invalid("spec.scopeSelector.matchExpressions", scopeName, detail)];
    const isOfPods = (name: string) => scopeName !== "VolumeAttributesClass" && isValidForScope(name, "Terminating");
    return unfit.length < names.length || unfit.some(isOfPods) ? markAsWarnings(causes) : causes;
  });
}

function validateHardLimit(name: string, amount: string, path: string): Cause[] {
  const causes: Cause[] = [];
  const wrong = labelKey(name);
  if (wrong !== undefined) causes.push(invalid(path, name, wrong));
  else if (!name.includes("/") && !isStandardResource(name))
    causes.push(invalid(path, name, "must be a standard resource for quota"));
  if (compareQuantities(amount, "0") < 0) causes.push(invalid(path, amount, "must be greater than or equal to 0"));
  const isCounted = countedKinds.has(name) || name.startsWith("count/");
  if (isCounted && quantityMilliValue(amount) % 1000 !== 0) causes.push(invalid(path, amount, "must be an integer"));
  return causes;
}

/** Kinds whose objects are counted under their own names; `count/<kind>.<group>` counts any kind. */
const countedKinds = new Set([
  "configmaps",
  "persistentvolumeclaims",
  "pods",
  "replicationcontrollers",
  "resourcequotas",
  "secrets",
  "services",
  "services.loadbalancers",
  "services.nodeports",
]);
const amounts = new Set(["cpu", "memory", "ephemeral-storage", "requests.storage"]);

function isStandardResource(name: string): boolean {
  const amount = name.replace(/^(requests|limits)\./, "");
  return countedKinds.has(name) || amounts.has(name) || amounts.has(amount) || amount.startsWith("hugepages-");
}

const contradictions = [
  ["BestEffort", "NotBestEffort"],
  ["Terminating", "NotTerminating"],
] as const;

function isValidForScope(name: string, scope: string): boolean {
  if (scope === "BestEffort") return name === "pods";
  if (scope === "VolumeAttributesClass") return name === "persistentvolumeclaims" || name === "requests.storage";
  return computeResources.includes(name.replace(/^(requests|limits)\./, "")) || name === "count/pods";
}

type Expression = NonNullable<NonNullable<ResourceQuota["spec"]["scopeSelector"]>["matchExpressions"]>[number];

function validateExpression({ scopeName, operator, values = [] }: Expression, path: string): Cause[] {
  const causes: Cause[] = [];
  const isKnown = scopeNames.includes(scopeName);
  if (!isKnown) causes.push(notSupported(`${path}.scopeName`, scopeName, scopeNames));
  const isPriority = scopeName === "PriorityClass" || scopeName === "VolumeAttributesClass";
  if (isKnown && !isPriority && operator !== "Exists")
    causes.push(
      invalid(
        `${path}.operator`,
        operator,
        "must be 'Exist' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity",
      ),
    );
  const takesValues = operator === "In" || operator === "NotIn";
  if (takesValues && values.length === 0)
    causes.push(
      required(`${path}.values`, "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector"),
    );
  if (!takesValues && values.length > 0)
    causes.push(
      forbidden(`${path}.values`, "must be no value when `operator` is 'Exists' or 'DoesNotExist' for scope selector"),
    );
  return causes;
}

function validateResourceQuotaUpdate(next: ResourceQuota, current: ResourceQuota): Cause[] {
  return validateUnchanged("spec.scopes", (next.spec.scopes ?? []).toSorted(), (current.spec.scopes ?? []).toSorted());
}
