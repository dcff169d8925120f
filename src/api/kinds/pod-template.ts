import type { z } from "zod";
import { templateMetaSchema } from "../meta/object-meta.ts";
import { define, definitionPrefix } from "../meta/schema.ts";
import { podSpecSchema } from "./pod-spec.ts";

/** The template from which workload controllers create pods. */
export const podTemplateSpecSchema = define(
  `${definitionPrefix.core}.PodTemplateSpec`,
  "What pods are made from.",
  { metadata: templateMetaSchema.default({}), spec: podSpecSchema.prefault({ containers: [] }) },
  { metadata: "Labels and annotations of the pods.", spec: "The desired state of the pods." },
);
export type PodTemplateSpec = z.infer<typeof podTemplateSpecSchema>;
