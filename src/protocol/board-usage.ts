/** Resource usage of a board and its containers: the answer to a `usage` stream, one JSON document on channel 1. */
import { z } from "zod";

const usageSchema = z.object({
  /** Billionths of a processor, on average over the window. */
  cpuNanoCores: z.number().nonnegative(),
  /** Memory in use, without the page cache that the kernel can drop. */
  memoryBytes: z.number().nonnegative(),
});
export type Usage = z.infer<typeof usageSchema>;

const containerSchema = usageSchema.extend({ name: z.string() });
const podSchema = z.object({
  namespace: z.string(),
  name: z.string(),
  uid: z.string(),
  containers: z.array(containerSchema),
});

export const boardUsageSchema = z.object({
  /** The time of the measurement, in milliseconds since 1970 by the board's clock. */
  measuredMs: z.number(),
  windowMs: z.number().positive(),
  board: usageSchema,
  pods: z.array(podSchema),
});
export type BoardUsage = z.infer<typeof boardUsageSchema>;

/** The processor time that has been used so far. */
const cpuNs = z.number().nonnegative();

/** The answer to a request `withCounters`. Autoscalers ask often, and get the shorter one above. */
export const boardCountersSchema = boardUsageSchema.extend({
  board: usageSchema.extend({ cpuNs }),
  pods: z.array(
    podSchema.extend({
      /** Includes the pod's ended containers, as far as they were measured. */
      cpuNs,
      containers: z.array(
        containerSchema.extend({ cpuNs, id: z.string(), image: z.string(), startedMs: z.number().optional() }),
      ),
    }),
  ),
});
export type BoardCounters = z.infer<typeof boardCountersSchema>;
