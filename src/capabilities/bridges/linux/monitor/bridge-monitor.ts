/** Checks the board's bridges at intervals. Reports changes of their state to the fleet, and their figures to local commands. */
import { formatTime } from "#api/meta/time.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { MetricFamily } from "#lib/metrics.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";
import type { BridgeSummary, BridgeTelemetry } from "#protocol/telemetry/bridge-telemetry.ts";
import { buildBridgeMetrics } from "../../board/bridge-metrics.ts";
import { ProblemTracker } from "../../board/problem-tracker.ts";
import type { RunningBridge } from "../../board/running-bridge.ts";
import { bridgeSummariesReport, summarizeLiveFigures } from "../../contract/bridge-summary.ts";
import type { BridgeRecord } from "../bridge-directories.ts";
import type { writeLocalSummaries } from "./local-summaries.ts";

const checkMs = 3 * pulseMs;

const failure: Fault = {
  reason: "BridgesNotRecorded",
  message: "bramble status on the board does not show the backlogs of its MqttBridges",
  remedy: "free space in /run on the board",
  condition: "Degraded",
};

interface Watched {
  /** The bridge's latest instance. One that has stopped still gives its last figures. */
  readonly bridge: RunningBridge;
  readonly tracker: ProblemTracker;
  readonly isRunning: boolean;
}

export class BridgeMonitor {
  readonly #context: BoardPartContext;
  readonly #writeLocally: typeof writeLocalSummaries;
  readonly #loop: PartLoop;
  readonly #watched = new Map<string, Watched>();
  /** The summaries that the fleet should have, by the bridge's id. */
  readonly #reported: Map<string, BridgeSummary>;
  #reportedText: string | undefined;
  #recordedFigures: unknown;

  constructor(context: BoardPartContext, writeLocally: typeof writeLocalSummaries) {
    const node = context.desired.slice.value.view.node(context.node);
    this.#context = context;
    this.#writeLocally = writeLocally;
    this.#reported = new Map(Object.entries((node && bridgeSummariesReport.read(node).value) ?? {}));
    this.#loop = new PartLoop({ name: "bridge-monitor", failure, reconcile: () => this.#check() }, context);
  }

  /** Sets the running bridges, and forgets those whose data the board no longer has. */
  update(running: readonly RunningBridge[], records: ReadonlyMap<string, BridgeRecord>): void {
    for (const [id, watched] of this.#watched) {
      if (records.has(id)) this.#watched.set(id, { ...watched, isRunning: false });
      else this.#watched.delete(id);
    }
    for (const [id, summary] of this.#reported) {
      const record = records.get(id);
      if (record === undefined) this.#reported.delete(id);
      // An idle bridge does not run after a restart, so nothing else would end the problems of the earlier process.
      else if (record.isIdle && !this.#watched.has(id)) this.#reported.set(id, withoutProblems(summary));
    }
    for (const bridge of running) {
      const { id } = bridge.order;
      const tracker = this.#watched.get(id)?.tracker ?? new ProblemTracker(this.#reported.get(id));
      this.#watched.set(id, { bridge, tracker, isRunning: true });
    }
    this.#loop.wake();
  }

  /** Returns the live figures of the running bridges. */
  measure(): BridgeTelemetry[] {
    return Array.from(this.#watched.values())
      .filter(({ isRunning }) => isRunning)
      .map(({ bridge, tracker }) => ({
        namespace: bridge.order.metadata.namespace,
        name: bridge.order.metadata.name,
        problems: tracker.problems,
        ...bridge.readFigures(),
      }));
  }

  buildMetrics(): MetricFamily[] {
    return buildBridgeMetrics(this.measure());
  }

  /** Call this after the bridges have closed, so that `bramble reset` finds their final backlogs. */
  async stop(): Promise<void> {
    await this.#loop.stop();
    await this.#recordLocally().catch((error: unknown) => this.#context.log.warn(failure.message, { err: error }));
  }

  async #check(): Promise<Outcome> {
    const { clock, isConnected, reporter } = this.#context;
    const moment = { time: formatTime(clock.now()), monotonicMs: clock.monotonicMs() };
    for (const [id, { bridge, tracker, isRunning }] of this.#watched) {
      const figures = isRunning ? bridge.readFigures() : withPastError(bridge.readFigures());
      const observation = { ...moment, figures, keep: bridge.keep, isBoardConnected: isConnected.value };
      this.#reported.set(id, tracker.observe(observation));
    }
    const text = this.#reported.size === 0 ? "" : bridgeSummariesReport.text(Object.fromEntries(this.#reported));
    if (text !== this.#reportedText) reporter.node.annotate({ [bridgeSummariesReport.key]: text });
    this.#reportedText = text;
    await this.#recordLocally();
    const isActive = this.#watched.values().some(({ isRunning, tracker }) => isRunning || tracker.problems.length > 0);
    return { againMs: isActive ? msUntilNextInterval(clock, checkMs) : undefined };
  }

  async #recordLocally(): Promise<void> {
    const time = formatTime(this.#context.clock.now());
    const summaries = Array.from(this.#watched, ([id, { bridge, tracker }]) => ({
      id,
      ...summarizeLiveFigures(bridge.readFigures(), tracker.problems, time),
    }));
    const figures = summaries.map(({ time: _, ...rest }) => rest);
    if (sameJson(figures, this.#recordedFigures)) return;
    await this.#writeLocally(summaries);
    this.#recordedFigures = figures;
  }
}

/** A bridge that has stopped no longer tries its destination, so its last error would never end. */
function withPastError({ lastError, ...figures }: BridgeFigures): BridgeFigures {
  return { ...figures, lastError: lastError && { ...lastError, isCurrent: false } };
}

/** Keeps the drops, so that the next run does not report them as new. */
function withoutProblems({ time, dropped }: BridgeSummary): BridgeSummary {
  return { problems: [], time, backlogMessages: 0, backlogBytes: 0, dropped };
}
