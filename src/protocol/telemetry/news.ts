/** Events, and problems that need a person's attention. */
import { z } from "zod";
import { verdictSchema } from "./verdict.ts";

export const eventNewsSchema = z.object({
  time: z.iso.datetime(),
  type: z.string().meta({ description: "Normal or Warning." }),
  reason: z.string(),
  message: z.string(),
  kind: z.string().meta({ description: "The kind of the object concerned." }),
  name: z.string(),
  node: z.string().optional().meta({ description: "The board that reported the event." }),
  count: z.int().positive().meta({ description: "The number of occurrences so far." }),
});
export type EventNews = z.infer<typeof eventNewsSchema>;

/** A problem that needs a person. Its MQTT message is retained until it is solved; then an empty one follows. */
export const attentionSchema = z.object({
  severity: z.enum(["warning", "critical"]),
  title: z.string().meta({ description: "The problem, in a few words." }),
  advice: z.string().meta({ description: "How to solve it." }),
  command: z.string().optional().meta({ description: "The command to run, if `advice` ends with one." }),
  log: z.string().optional().meta({
    description:
      "Only in alerts that ask for them, never in this topic: the last log lines of a version that has failed.",
  }),
  node: z.string().optional(),
  nodes: z.array(z.string()).optional().meta({ description: "The boards of a site that is away." }),
  namespace: z.string().optional().meta({ description: "With `kind` and `name`, the object concerned." }),
  kind: z.string().optional(),
  name: z.string().optional(),
  ingresses: z.array(z.string()).optional().meta({ description: "The Ingresses in `namespace` whose sites fail." }),
  application: z
    .object({ resource: z.string(), name: z.string(), verdict: verdictSchema })
    .optional()
    .meta({ description: "The workload in `namespace` that has the problem." }),
  impact: z.string().optional().meta({
    description: "The verdicts of the applications concerned, such as `default/web is Down: shed is offline`.",
  }),
  since: z.iso.datetime(),
});
export type Attention = z.infer<typeof attentionSchema>;

/** Removes the log lines from a problem, for receivers that have not asked for them. */
export function withoutLogLines<T extends Pick<Attention, "log">>({ log: _, ...attention }: T): Omit<T, "log"> {
  return attention;
}
