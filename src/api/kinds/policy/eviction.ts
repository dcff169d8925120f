import { z } from "zod";
import { deleteOptionsSchema } from "../../meta/delete-options.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define } from "../../meta/schema.ts";

/** The body of `POST …/pods/<name>/eviction`. */
export const evictionSchema = define(
  "io.k8s.api.policy.v1.Eviction",
  "Evicts a pod from its node, if its disruption budgets allow it.",
  {
    // Kubernetes still accepts v1beta1 in this body, where it means the same.
    apiVersion: z.enum(["policy/v1", "policy/v1beta1"]),
    kind: z.literal("Eviction"),
    metadata: objectMetaSchema.prefault({}),
    deleteOptions: deleteOptionsSchema.optional(),
  },
  { deleteOptions: "How the pod is to be deleted." },
);
export type Eviction = z.infer<typeof evictionSchema>;
