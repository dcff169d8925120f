/** A Standby as the boards of its site get it in their slices. */
import { z } from "zod";
import { containerPortSchema } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { stringMap } from "#api/meta/schema.ts";
import { standbySpecSchema } from "./standby.ts";

/** Read the orders with `view.list(standbyOrderSchema, standbyOrderKind)`. */
export const standbyOrderKind = "Standby";

export const standbyOrderSchema = z.object({
  /** The pod's name and namespace. */
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: standbySpecSchema,
  /** The fields of the pod that Services and NetworkPolicies need. */
  pod: z.object({
    labels: stringMap,
    hostname: z.string().optional(),
    subdomain: z.string().optional(),
    hostNetwork: z.boolean().optional(),
    ports: z.array(containerPortSchema),
    /** The pod's address on the holder, as last reported. */
    podIP: z.string().optional(),
  }),
});
export type StandbyOrder = z.infer<typeof standbyOrderSchema>;

/**
 * Returns the pod as the standby runs it. The standby's slice has the pod as it is stored, bound to the holder, so
 * that the agent ignores it. When the fleet adopts a takeover, it changes the stored pod in the same way.
 */
export function bindToStandby(pod: Pod, standby: string): Pod {
  return { ...pod, spec: { ...pod.spec, nodeName: standby }, status: { phase: "Pending" } };
}
