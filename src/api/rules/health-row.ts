/** A row of a board's health table, as it appears on Nodes, in topics and in the board's own record. */
import { z } from "zod";
import { faultConditions, type HealthRow } from "#lib/parts/fault.ts";

export const healthRowSchema = z.object({
  part: z.string().meta({ description: "The part of the board, such as mesh, services, names or hardware." }),
  reason: z.string().meta({ description: "The kind of fault, such as TunnelBlocked; the same in every release." }),
  message: z.string().meta({ description: "What does not work, and why." }),
  remedy: z.string().meta({ description: "What to do." }),
  // An unknown condition, which a later release may add, is read as Degraded.
  condition: z.enum(faultConditions).catch("Degraded").meta({ description: "The Node's condition that shows it." }),
  subjects: z.array(z.string()).optional().meta({ description: "The names of the objects that it concerns." }),
  isCritical: z.boolean().optional().meta({ description: "Whether the board loses data, or is about to." }),
  since: z.iso.datetime().meta({ description: "When the fault began, by the board's clock." }),
}) satisfies z.ZodType<HealthRow>;
