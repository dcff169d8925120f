/** The leader records problems and absences. It takes over the entries that an earlier leader has left open. */
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { type Problems, trackProblems } from "#telemetry/attention/lasting-problems.ts";
import { describeBoards } from "#telemetry/attention/problem-absence.ts";
import type { ExtensionContext, LeaderContext, TelemetryExtension } from "#telemetry/extension.ts";
import type { FleetHistory } from "../record/fleet-history.ts";
import { isOpenKey, parseStoredEntry } from "../record/stored-entry.ts";
import { listEntryKeys } from "../record/stored-history.ts";
import { findProblemKey } from "./describe-entry.ts";
import { type Incident, type Incidents, type IncidentView, planIncidents } from "./plan.ts";

type Context = Pick<LeaderContext, "clock" | "log" | "fail"> & {
  readonly telemetry: Pick<LeaderContext["telemetry"], "watchAttention">;
  readonly problemAges: ExtensionContext["problemAges"];
};

const retryMs = 5_000;

export function problemsRecorder(history: FleetHistory): TelemetryExtension {
  return ({ clock, informers, problemAges }) => {
    const startedMs = clock.monotonicMs();
    return {
      lead(context, signal) {
        // Before the caches are synced, every problem would seem to have ended.
        informers.whenSynced(signal).then(
          () => recordProblems(history, { ...context, problemAges }, startedMs, signal).catch(context.fail),
          // The term is over.
          () => {},
        );
      },
    };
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

async function waitForOpenIncidents(history: FleetHistory, context: Context, signal: AbortSignal) {
  const { clock, log } = context;
  while (!signal.aborted) {
    try {
      return await readOpenIncidents(history, context, signal);
    } catch (error) {
      if (!signal.aborted) log.warn("cannot read the history, retrying", { reason: messageOf(error) });
      await delay(clock, retryMs, signal).catch(() => {});
    }
  }
  return new Map<string, Incident>();
}

async function readOpenIncidents(
  history: FleetHistory,
  { problemAges }: Context,
  signal: AbortSignal,
): Promise<Incidents> {
  const { store } = history;
  await store.readBarrier(signal);
  const now = await history.now();
  const incidents = new Map<string, Incident>();
  for (const storeKey of (await listEntryKeys(store)).filter(isOpenKey)) {
    const entry = parseStoredEntry((await store.reader.get(storeKey))?.value ?? "");
    const key = entry && findProblemKey(entry.id);
    if (entry === undefined || key === undefined) continue;
    const { id, namespace, count, severity, boards = [] } = entry;
    if (count === 1) problemAges.recall(key, now.ms - entry.startMs);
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
