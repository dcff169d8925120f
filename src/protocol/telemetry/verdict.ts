/** The verdict on an application. The dashboard, the topics, alerts and `bramble status` all show the same one. */
import { z } from "zod";

/** The states of an application, from worst to best. */
export const verdictStates = ["Down", "Degraded", "Updating", "Running", "Stopped"] as const;

export const verdictSchema = z.object({
  state: z.enum(verdictStates).meta({ description: "See [verdicts](guides/monitoring.md#verdicts)." }),
  reason: z.string().optional().meta({ description: "Why, in a few words, such as `shed is offline`." }),
});
export type Verdict = z.infer<typeof verdictSchema>;

/** Formats a verdict, such as `Down: shed is offline`. */
export function verdictText({ state, reason }: Verdict): string {
  return reason === undefined ? state : `${state}: ${reason}`;
}

export function isFailingVerdict({ state }: Verdict): boolean {
  return state === "Down" || state === "Degraded";
}

/** Compares two verdicts, to sort the worst first. */
export function compareVerdicts(one: Verdict, other: Verdict): number {
  return verdictStates.indexOf(one.state) - verdictStates.indexOf(other.state);
}
