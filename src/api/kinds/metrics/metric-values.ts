/**
 * Answers of add-ons at `custom.metrics.k8s.io` and `external.metrics.k8s.io`, with the fields that autoscalers read.
 */
import { z } from "zod";
import { quantitySchema } from "../../meta/quantity.ts";

export const metricValuesSchema = z.object({
  items: z.array(
    z.object({
      /** For custom metrics: the pod or other object that was measured. */
      describedObject: z.object({ name: z.string().optional() }).optional(),
      timestamp: z.string().optional(),
      value: quantitySchema,
    }),
  ),
});
