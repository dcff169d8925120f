/** Stops, starts and restarts the containers of a Compose service. Its pods stay, so that the containers keep their files. */
import { z } from "zod";
import { type AnnotatedObject, defineJsonAnnotation } from "../meta/json-annotation.ts";

const orderSchema = z.object({
  /** `stop` holds until the next order. The others are carried out once. */
  action: z.enum(["stop", "start", "restart"]),
  /** Tells the order from an earlier one with the same action. */
  serial: z.string(),
  /** Replaces the pod's grace period. */
  graceSeconds: z.int().min(0).optional(),
  /** The start also repeats a script that has completed. */
  repeats: z.boolean().optional(),
  /** The start follows an apply, so a stopped pod of an earlier version waits for its replacement instead. */
  followsApply: z.boolean().optional(),
});

export type ContainerOrder = z.infer<typeof orderSchema>;

/** On a Compose service's workload and its pods: the last order to stop, start or restart its containers. */
export const containerOrderAnnotation = defineJsonAnnotation("bramble.io/container-order", orderSchema);

export function hasStopOrder(object: AnnotatedObject): boolean {
  return containerOrderAnnotation.read(object).value?.action === "stop";
}
