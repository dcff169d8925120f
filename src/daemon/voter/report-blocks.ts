/** Reports the blocks of a voter's event loop: all in its metrics, and long ones in its log and as events of its Node. */
import type { EventRecorder } from "#client/event-recorder.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import { type Block, type BlockCause, blockCauses, type LoopWatch } from "#platform/host/measurements/loop-watch.ts";

export interface BlockReportOptions {
  readonly node: string;
  readonly events: Pick<EventRecorder, "record">;
  /** Whether the voter has written nothing lately. */
  readonly isIdle: () => boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

/** The shortest election timeout. */
const reportedMsMin = 1_000;
/** An idle voter logs no shorter blocks, because the log is written to the card. */
const loggedWhenIdleMsMin = 5_000;
/** For this long after a report, only a block of twice its length is reported. */
const quietMs = 60_000;

const descriptions: Readonly<Record<BlockCause, string>> = {
  code: "running its own code",
  garbage: "collecting garbage",
  processor: "waiting for a processor",
  disk: "waiting for the disk or for paging",
};

const remedies: Readonly<Record<BlockCause, string>> = {
  code: "report it as a bug, with this message",
  garbage: "delete objects that you do not need, or make a board with more memory a voter",
  processor: "limit the CPU of this board's pods, check its cooling and power supply, or make a faster board a voter",
  disk: "free some of this board's memory, or replace its card with a faster one or an SSD",
};

export function registerBlockMetrics(
  metrics: MetricRegistry,
  loop: Pick<LoopWatch, "longestMs" | "mostRunningMs" | "onBlock">,
): void {
  const longest = "The longest turn of the event loop since the voter's start.";
  metrics.collect("bramble_event_loop_longest_block_seconds", longest, () => loop.longestMs / 1_000);
  const most = "The most processor time of the main thread in one turn since the voter's start.";
  metrics.collect("bramble_event_loop_longest_turn_cpu_seconds", most, () => loop.mostRunningMs / 1_000);
  for (const cause of blockCauses) {
    const help = "Turns of the event loop of 250 ms or more, by their main cause.";
    const counter = metrics.counter("bramble_event_loop_blocks_total", help, { cause });
    loop.onBlock((block) => mainCauseOf(block) === cause && counter.inc());
  }
}

export function reportBlocks(loop: Pick<LoopWatch, "onBlock">, options: BlockReportOptions): void {
  const { node, events, isIdle, clock, log } = options;
  let last = { atMs: Number.NEGATIVE_INFINITY, durationMs: 0 };
  loop.onBlock((block) => {
    const { durationMs } = block;
    const atMs = clock.monotonicMs();
    if (durationMs < reportedMsMin || (atMs - last.atMs < quietMs && durationMs < 2 * last.durationMs)) return;
    last = { atMs, durationMs };
    const cause = mainCauseOf(block);
    const message = `${describeBlock(block)}. If this happens often, ${remedies[cause]}.`;
    const subject = { apiVersion: "v1", kind: "Node", metadata: { name: node } };
    events.record(subject, { type: "Warning", reason: "VoterBlocked", message });
    if (isIdle() && durationMs < loggedWhenIdleMsMin) return;
    log.warn("the event loop was blocked", { durationMs: Math.round(durationMs), cause, details: message });
  });
}

function mainCauseOf({ spentMs }: Block): BlockCause {
  return blockCauses.reduce((main, cause) => (spentMs[cause] > spentMs[main] ? cause : main));
}

function describeBlock({ durationMs, spentMs, work }: Block): string {
  const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;
  const parts = blockCauses
    .filter((cause) => spentMs[cause] >= 50)
    .sort((one, other) => spentMs[other] - spentMs[one])
    .map((cause) => `${seconds(spentMs[cause])} ${descriptions[cause]}`);
  return `The voter was blocked for ${seconds(durationMs)} in ${work ?? "background work"}: ${parts.join(", ")}`;
}
