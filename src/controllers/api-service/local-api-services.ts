/** Plans the APIServices of the APIs that the API server itself serves, which tools list to see what a cluster offers. */

import type { KindTable } from "#api/kind-table.ts";
import type { CustomResourceDefinition } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import type { ApiService } from "#api/kinds/apiregistration/api-service.ts";
import { isConditionTrue } from "#api/meta/condition.ts";

/** The label of automatically managed APIServices: `onstart` for built-in kinds, `true` for custom kinds. */
const managedLabel = "kube-aggregator.kubernetes.io/automanaged";

/** The `groupPriorityMinimum` of each built-in API group, as in Kubernetes. */
const groupPriorities: Readonly<Record<string, number>> = {
  "": 18_000,
  "events.k8s.io": 17_750,
  "authentication.k8s.io": 17_700,
  "authorization.k8s.io": 17_600,
  apps: 17_800,
  autoscaling: 17_500,
  batch: 17_400,
  "certificates.k8s.io": 17_300,
  "networking.k8s.io": 17_200,
  policy: 17_100,
  "rbac.authorization.k8s.io": 17_000,
  "storage.k8s.io": 16_800,
  "apiextensions.k8s.io": 16_700,
  "admissionregistration.k8s.io": 16_700,
  "scheduling.k8s.io": 16_600,
  "coordination.k8s.io": 16_500,
  "node.k8s.io": 16_300,
  "discovery.k8s.io": 16_200,
};
const otherGroupPriority = 16_000;
const customPriorities = { groupPriorityMinimum: 1_000, versionPriority: 100 };

/**
 * Groups that get no APIService: `apiregistration.k8s.io`, as in Kubernetes, and the metrics API, because an add-on's
 * chart creates that APIService and would fail if it existed.
 */
const unlisted = new Set(["apiregistration.k8s.io", "metrics.k8s.io"]);

/** Returns the APIServices of the built-in kinds, one per kind, so the result may have duplicates. */
function builtInApiServices({ resources }: KindTable): readonly ApiService[] {
  return resources
    .filter(({ group, isHidden }) => !isHidden && !unlisted.has(group))
    .map(({ group, version }) =>
      buildLocalApiService(group, version, "onstart", {
        groupPriorityMinimum: groupPriorities[group] ?? otherGroupPriority,
        versionPriority: version.includes("alpha") ? 1 : version.includes("beta") ? 9 : 15,
      }),
    );
}

export interface LocalPlan {
  readonly create: readonly ApiService[];
  readonly remove: readonly ApiService[];
}

/** Plans which local APIServices to create and delete. Never changes an APIService that a user wrote. Pure. */
export function planLocalApiServices(
  existing: ReadonlyMap<string, ApiService>,
  definitions: Iterable<CustomResourceDefinition>,
  kinds: KindTable,
): LocalPlan {
  const custom = Array.from(definitions)
    .filter(({ metadata, status }) => !metadata.deletionTimestamp && isConditionTrue(status.conditions, "Established"))
    .flatMap(({ spec: { group, versions } }) =>
      versions
        .filter(({ served }) => served)
        .map(({ name }) => buildLocalApiService(group, name, "true", customPriorities)),
    );
  const wanted = new Map([...builtInApiServices(kinds), ...custom].map((each) => [each.metadata.name, each]));
  return {
    create: wanted
      .values()
      .filter(({ metadata }) => !existing.has(metadata.name))
      .toArray(),
    remove: existing
      .values()
      .filter(
        ({ metadata, spec }) => isManaged(metadata.labels) && spec.service === undefined && !wanted.has(metadata.name),
      )
      .toArray(),
  };
}

function isManaged(labels: Readonly<Record<string, string>> = {}): boolean {
  return labels[managedLabel] !== undefined;
}

function buildLocalApiService(
  group: string,
  version: string,
  managed: string,
  priorities: Pick<ApiService["spec"], "groupPriorityMinimum" | "versionPriority">,
): ApiService {
  return {
    apiVersion: "apiregistration.k8s.io/v1",
    kind: "APIService",
    metadata: { name: `${version}.${group}`, labels: { [managedLabel]: managed } },
    spec: { ...(group !== "" && { group }), version, ...priorities },
    status: {},
  };
}
