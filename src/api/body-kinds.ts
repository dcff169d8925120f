/** Finds the schema of a request body by its kind, for both resources and subresources. */
import type { z } from "zod";
import { tokenRequestSchema } from "./kinds/authentication/token-request.ts";
import { scaleSchema } from "./kinds/autoscaling/scale.ts";
import { evictionSchema } from "./kinds/policy/eviction.ts";
import { deleteOptionsSchema } from "./meta/delete-options.ts";
import { apiVersionOf } from "./meta/type-meta.ts";
import { kubernetesKinds } from "./resources.ts";

export interface BodyKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly schema: z.ZodType;
}

/** Kinds that are only sent to subresources and cannot be listed. */
export const bodyKinds: readonly BodyKind[] = [
  { group: "authentication.k8s.io", version: "v1", kind: "TokenRequest", schema: tokenRequestSchema },
  { group: "autoscaling", version: "v1", kind: "Scale", schema: scaleSchema },
  { group: "policy", version: "v1", kind: "Eviction", schema: evictionSchema },
  { group: "policy", version: "v1beta1", kind: "Eviction", schema: evictionSchema },
];

const schemas = new Map(
  bodyKinds.map(({ group, version, kind, schema }) => [`${apiVersionOf(group, version)}/${kind}`, schema]),
);

export function findBodySchema(apiVersion: string, kind: string): z.ZodType | undefined {
  // DeleteOptions may have any apiVersion, because clients use the one of the deleted object.
  if (kind === "DeleteOptions") return deleteOptionsSchema;
  return kubernetesKinds.findKind(apiVersion, kind)?.schema ?? schemas.get(`${apiVersion}/${kind}`);
}
