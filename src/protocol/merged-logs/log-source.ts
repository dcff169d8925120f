/** The logs that are merged, and what merging needs from the machine: a command's laptop, or a voter for a page. */
import type { Pod } from "#api/kinds/pod.ts";

/** The log of one container of one pod, across the container's restarts. */
export interface LogSource {
  readonly board: string;
  readonly namespace: string;
  readonly pod: string;
  readonly uid: string;
  readonly container: string;
  /** Changes with each restart. */
  readonly run: string;
  readonly isRunning: boolean;
}

export interface LogLine {
  readonly source: LogSource;
  /** RFC 3339 in UTC with nanoseconds, by the board's clock. It sorts as text. */
  readonly time: string;
  readonly text: string;
}

export interface LogRead {
  readonly follow: boolean;
  readonly previous: boolean;
  readonly tailLines?: number | undefined;
  /** By the board's clock. At most one of the two is set. */
  readonly sinceMs?: number | undefined;
  readonly sinceSeconds?: number | undefined;
  /** In place of `sinceMs`: the timestamp of the first line. A log without such a line is read from its start. */
  readonly fromLine?: string | undefined;
}

export interface LogListing {
  readonly sources: readonly LogSource[];
  /** No further container will run, so following ends. */
  readonly isOver: boolean;
}

export interface Timer {
  nowMs(): number;
  pause(delayMs: number): Promise<void>;
}

export interface LogPort extends Timer {
  /** Lists the logs as they are now. */
  list(): Promise<LogListing>;
  /** Reads a log with timestamps. Throws if it is refused or cut short. */
  read(source: LogSource, read: LogRead, signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** Lists the logs of a pod. A container that has never started has none. */
export function listLogSources({ metadata, spec, status }: Pod): LogSource[] {
  const { namespace = "", name: pod, uid = "" } = metadata;
  const statuses = [
    ...(status.initContainerStatuses ?? []),
    ...(status.containerStatuses ?? []),
    ...(status.ephemeralContainerStatuses ?? []),
  ];
  return statuses.flatMap(({ name: container, state, lastState, containerID, restartCount }) => {
    const isRunning = state.running !== undefined;
    const ended = state.terminated ?? lastState.terminated;
    if (!isRunning && ended === undefined) return [];
    // A Compose service's container keeps its id when it starts again.
    const run = `${(isRunning ? containerID : ended?.containerID) ?? ""} ${restartCount}`;
    return { board: spec.nodeName ?? "", namespace, pod, uid, container, run, isRunning };
  });
}
