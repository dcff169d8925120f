/** The logs of current and past containers, even of deleted pods. A run is one container from start to end. */
import { z } from "zod";

/**
 * GET, with the right to read `pods/log`. Lists the runs that `RunFilter`'s fields in the query select. With `node`, `run` and
 * `pod`, answers with the log of that run. With `workloads`, answers with merged logs: see `merged-log-messages.ts`.
 */
export function logRunsPath(namespace: string): string {
  return `/bramble/v1/namespaces/${encodeURIComponent(namespace)}/logs`;
}

/** Extracts the namespace from a `logRunsPath`. Returns undefined for any other path. */
export function namespaceOfLogRuns(path: string): string | undefined {
  return /^\/bramble\/v1\/namespaces\/([a-z0-9-]{1,63})\/logs$/.exec(path)?.[1];
}

/** The maximum number of runs, for one board and for the fleet. The newest are kept. */
export const runsMax = 2_000;

const name = z.string().max(253);

export const runFilterSchema = z.object({
  pod: name.optional(),
  /** The workload's resource, such as `deployments`. Used together with `name`. */
  resource: name.optional(),
  name: name.optional(),
  /** The start of the time range, in milliseconds since 1970 by the clock of the container's board. */
  sinceMs: z.coerce.number().optional(),
  untilMs: z.coerce.number().optional(),
  /** In their place: the range as ages, which a board can judge with a wrong clock too. */
  sinceAgeMs: z.coerce.number().optional(),
  untilAgeMs: z.coerce.number().optional(),
});
export type RunFilter = z.infer<typeof runFilterSchema>;

/** The `answerMs` that boards get before the logs of the others are shown. */
export const promptAnswerMs = 1_000;

/** `answerMs` shortens the wait for each board. */
export const runQuerySchema = runFilterSchema.extend({ answerMs: z.coerce.number().int().positive().optional() });

export const boardRunSchema = z.object({
  /** A prefix of the container's id. */
  run: z.string(),
  pod: z.string(),
  container: z.string(),
  startMs: z.number(),
  /** The time when the container ended; absent while it runs. */
  endMs: z.number().optional(),
  exitCode: z.int().optional(),
  /** The pod's creation time, by a voter's clock. Absent if the container's labels lack it. */
  podCreatedMs: z.number().optional(),
  /** The hash of the pod's template, if its workload has revisions. */
  version: z.string().optional(),
  /** The time since the start. A board that reports it judges the ages of a filter. */
  ageMs: z.number().optional(),
});
export type BoardRun = z.infer<typeof boardRunSchema>;

/**
 * Whether a run belongs to the namespace that was created at this time, and not to a deleted one of the same name. A board's
 * clock may be wrong, so the start of the run counts only if the pod's creation is unknown.
 */
export function isRunOfNamespace({ podCreatedMs, startMs }: BoardRun, namespaceCreatedMs = 0): boolean {
  return (podCreatedMs ?? startMs) >= namespaceCreatedMs;
}

/** The container runs that one board reports, oldest first. */
export const boardRunsSchema = z.array(boardRunSchema);

export const logRunsSchema = z.object({
  /** The runs of all boards, oldest first. `shiftMs` was added to the dates of a wrong clock; the run's lines lack it. */
  runs: z.array(boardRunSchema.extend({ node: z.string(), shiftMs: z.number().optional() })),
  /** Boards that have not answered. */
  missing: z.array(z.string()),
  /** Those of `missing` that may still answer, with more time than `answerMs`. */
  slow: z.array(z.string()).optional(),
  /** Whether there are older runs, beyond the limit. */
  isCut: z.boolean(),
});
export type LogRuns = z.infer<typeof logRunsSchema>;
export type LogRun = LogRuns["runs"][number];

/** The owner's resource if only the pod's name is known. The owner's name is then the pod's. */
export const unknownOwner = "unknown";

/** The suffix that follows a workload's name in the names of its pods. */
const podSuffixes: ReadonlyMap<string, RegExp> = new Map([
  ["deployments", /^-\w{6,10}-\w{5}$/],
  ["statefulsets", /^-\d+$/],
  ["cronjobs", /^-\d{5,}-\w{5}$/],
]);

/** Whether pods of `owner` belong to the filter's workload. Boards match a CronJob only by the names of its Jobs. */
export function isOfWorkload(
  { resource, name = "" }: RunFilter,
  owner: { readonly resource: string; readonly name: string },
): boolean {
  if (resource === undefined) return true;
  const continuesWith = (suffix: RegExp) => owner.name.startsWith(name) && suffix.test(owner.name.slice(name.length));
  if (owner.resource === unknownOwner) return continuesWith(podSuffixes.get(resource) ?? /^-\w{5}$/);
  if (resource === "cronjobs") return owner.resource === "jobs" && continuesWith(/^-(\d{5,}|manual-\w+)$/);
  return owner.resource === resource && owner.name === name;
}
