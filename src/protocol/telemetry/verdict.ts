/** The verdict on an application. The dashboard, the topics, alerts and `bramble status` all show the same one. */
import { z } from "zod";
import { formatLocalTime } from "#lib/local-time.ts";

/** The states of an application, from worst to best. */
export const verdictStates = ["Down", "Degraded", "Unknown", "Updating", "Running", "Stopped"] as const;

export const verdictSchema = z.object({
  state: z.enum(verdictStates).meta({ description: "See [verdicts](guides/monitoring.md#verdicts)." }),
  reason: z.string().optional().meta({ description: "Why, in a few words, such as `shed is offline`." }),
  since: z.iso.datetime().optional().meta({ description: "Only with `Unknown`: the time of the last news." }),
});
export type Verdict = z.infer<typeof verdictSchema>;

/** Formats a verdict, such as `Down: shed is offline`. With the reader's `nowMs`, it includes the local time of `since`. */
export function verdictText(verdict: Verdict, nowMs?: number): string {
  const state = nowMs === undefined ? verdict.state : formatVerdictState(verdict, nowMs);
  return verdict.reason === undefined ? state : `${state}: ${verdict.reason}`;
}

/** Formats a verdict without its reason, such as `Unknown since 14:02`. */
export function formatVerdictState({ state, since }: Verdict, nowMs: number): string {
  return since === undefined ? state : `${state} since ${formatLocalTime(since, nowMs)}`;
}

export function isFailingVerdict({ state }: Verdict): boolean {
  return state === "Down" || state === "Degraded";
}

/** Compares two verdicts, to sort the worst first. */
export function compareVerdicts(one: Verdict, other: Verdict): number {
  return verdictStates.indexOf(one.state) - verdictStates.indexOf(other.state);
}

interface Judged {
  readonly resource: string;
  readonly name: string;
  readonly verdict: Verdict;
}

/**
 * Returns the verdict on an application: the worst of its workloads'. If the others differ, it names that workload. It is
 * Unknown only if no workload is known to run.
 */
export function combineVerdicts(workloads: readonly Judged[]): Verdict {
  const [worst, ...others] = workloads.toSorted((one, other) => compareVerdicts(one.verdict, other.verdict));
  if (worst === undefined) return { state: "Stopped" };
  const { resource, name, verdict } = worst;
  const isCommon = others.every((each) => verdictText(each.verdict) === verdictText(verdict));
  if (isCommon) return verdict;
  if (verdict.state === "Running" || verdict.state === "Stopped") {
    const counted = [worst, ...others].find((each) => countsBoards(each) && each.verdict.state === "Running");
    return counted?.verdict ?? { state: verdict.state };
  }
  const known = others.find((each) => each.verdict.state === "Updating" || each.verdict.state === "Running");
  if (verdict.state === "Unknown" && known !== undefined)
    return { state: known.verdict.state, reason: `${name} is out of reach: ${verdict.reason}` };
  // A Project's reason names the service itself.
  if (resource === "projects") return verdict;
  return { ...verdict, reason: verdict.reason === undefined ? name : `${name}: ${verdict.reason}` };
}

function countsBoards({ resource }: Judged): boolean {
  return resource === "projects" || resource === "daemonsets";
}
