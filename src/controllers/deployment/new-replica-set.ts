/** Creates the ReplicaSet for a Deployment's new template. */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { templateHashLabel } from "#api/rules/deployment/names.ts";
import { canonicalTemplateText } from "#api/rules/deployment/template-text.ts";
import { hashName } from "#lib/hash-name.ts";
import { controllerReference } from "../pod-from-template.ts";

const nameLengthMax = 253;

/** Builds a ReplicaSet with no replicas or annotations. The name is derived from the template, to avoid duplicates. */
export function newReplicaSet(deployment: Deployment): ReplicaSet {
  const { metadata, spec, status } = deployment;
  const { template, selector, minReadySeconds } = spec;
  // `collisionCount` changes the hash when a ReplicaSet with another template already has the name.
  const text = `${canonicalTemplateText(template)}${status.collisionCount ?? ""}`;
  const hash = hashName(text);
  const hashed = { [templateHashLabel]: hash };
  const labels = { ...template.metadata.labels, ...hashed };
  return {
    apiVersion: "apps/v1",
    kind: "ReplicaSet",
    metadata: {
      name: `${metadata.name.slice(0, nameLengthMax - hash.length - 1)}-${hash}`,
      ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
      labels,
      ownerReferences: [controllerReference(deployment)],
    },
    spec: {
      replicas: 0,
      ...(minReadySeconds !== undefined && { minReadySeconds }),
      selector: { ...selector, matchLabels: { ...selector.matchLabels, ...hashed } },
      template: { ...template, metadata: { ...template.metadata, labels } },
    },
    status: { replicas: 0 },
  };
}
