/** The leader records problems and absences. It takes over the entries that an earlier leader has left open. */
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { type Problems, trackProblems } from "#telemetry/attention/lasting-problems.ts";
import { describeBoards } from "#telemetry/attention/problem-absence.ts";
import type { LeaderContext, TelemetryExtension } from "#telemetry/extension.ts";
import type { FleetHistory } from "../record/fleet-history.ts";
import { isOpenKey, parseStoredEntry } from "../record/stored-entry.ts";
import { listEntryKeys } from "../record/stored-history.ts";
import { findProblemKey } from "./describe-entry.ts";
import { type Incident, type Incidents, type IncidentView, planIncidents } from "./plan.ts";

type Context = Pick<LeaderContext, "clock" | "log" | "fail"> & {
  readonly telemetry: Pick<LeaderContext["telemetry"], "watchAttention">;
};

const retryMs = 5_000;

export function problemsRecorder(history: FleetHistory): TelemetryExtension {
  return ({ clock }) => {
    const startedMs = clock.monotonicMs();
    return { lead: (context, signal) => void recordProblems(history, context, startedMs, signal).catch(context.fail) };
  };
}

/** Resolves once it watches. `startedMs` is the voter's start, and the signal aborts when the term ends. */
async function recordProblems(
  history: FleetHistory,
  context: Context,
  startedMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { clock, telemetry } = context;
  const writer = history.forThisTerm();
  let incidents = await waitForOpenIncidents(history, context, signal);
  if (signal.aborted) return;
  const beganMs = clock.monotonicMs();
  let problems: Problems | undefined;
  let cancelTimer = () => {};

  function act(seen: Pick<IncidentView, "problems" | "presence" | "isReporting" | "caughtUpMs">): void {
    cancelTimer();
    const times = { startedMs, beganMs, monotonicMs: clock.monotonicMs(), nowMs: epochMs(clock.now()) };
    const plan = planIncidents(incidents, { ...seen, ...times });
    incidents = plan.incidents;
    for (const end of plan.ends) writer.end(end);
    for (const draft of plan.drafts) writer.record(draft);
    if (Number.isFinite(plan.againMs)) cancelTimer = clock.after(plan.againMs, () => act(seen));
  }

  const unwatch = telemetry.watchAttention(
    (attentions, view, held) => {
      problems = trackProblems(problems, new Map([...held, ...attentions]), view, clock.monotonicMs());
      act({ problems, ...describeBoards(view, clock.monotonicMs() - beganMs) });
    },
    { isPatient: true },
  );
  const stop = () => {
    unwatch();
    cancelTimer();
  };
  signal.addEventListener("abort", stop, { once: true });
}

async function waitForOpenIncidents(history: FleetHistory, { clock, log }: Context, signal: AbortSignal) {
  while (!signal.aborted) {
    try {
      return await readOpenIncidents(history, signal);
    } catch (error) {
      if (!signal.aborted) log.warn("cannot read the history, retrying", { reason: messageOf(error) });
      await delay(clock, retryMs, signal).catch(() => {});
    }
  }
  return new Map<string, Incident>();
}

async function readOpenIncidents({ store }: FleetHistory, signal: AbortSignal): Promise<Incidents> {
  await store.readBarrier(signal);
  const incidents = new Map<string, Incident>();
  for (const storeKey of (await listEntryKeys(store)).filter(isOpenKey)) {
    const entry = parseStoredEntry((await store.reader.get(storeKey))?.value ?? "");
    const key = entry && findProblemKey(entry.id);
    if (entry === undefined || key === undefined) continue;
    const { id, namespace, count, severity, boards = [] } = entry;
    incidents.set(key, {
      id,
      namespace,
      boards,
      count,
      turn: 1,
      isCritical: severity === "critical",
      isOpen: true,
      isInherited: true,
    });
  }
  return incidents;
}
