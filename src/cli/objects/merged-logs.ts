/** Prints the logs of many containers as one, for `bramble logs` and `bramble compose logs`. */

import pLimit from "p-limit";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { findLogFailure, jsonFailureParameter } from "#protocol/merged-logs/log-failure.ts";
import type { LogLine, LogListing, LogRead, LogSource } from "#protocol/merged-logs/log-source.ts";
import { type MergeOutcome, mergeLogs } from "#protocol/merged-logs/merge-logs.ts";
import type { CliContext } from "../cli-actions.ts";
import type { LogsFlags } from "./logs-command.ts";
import type { ObjectSession } from "./object-session.ts";
import { writeLogText } from "./write-log-text.ts";

export interface MergedLogs {
  list(): Promise<LogListing>;
  /** Returns the words before a line; empty for none. */
  formatPrefix(source: LogSource): string;
}

/** A voter has 128 streams for all clients. */
const liveStreamsMax = 48;
const readsMax = 64;
const readsWhileFollowingMax = 16;
const batchLengthMax = 32 * 1024 * 1024;
const lineLengthMax = 1024 * 1024;

/** Warns of each board whose logs cannot be read, and goes on. */
export async function printMergedLogs(
  session: ObjectSession,
  logs: MergedLogs,
  flags: LogsFlags,
): Promise<MergeOutcome> {
  const { io } = session;
  const { previous, tail: tailLines, sinceMs, search, limitBytes } = flags;
  const follow = flags.follow && !previous;
  const options = {
    follow,
    previous,
    tailLines,
    sinceSeconds: sinceMs && Math.ceil(sinceMs / 1000),
    search,
    limitBytes,
    lineLengthMax,
    liveStreams: pLimit(liveStreamsMax),
    readsMax: follow ? readsWhileFollowingMax : readsMax,
    batchLengthMax,
  };
  const port = {
    nowMs: () => io.nowMs(),
    pause: (delayMs: number) => io.pause(delayMs),
    list: logs.list,
    read: (source: LogSource, read: LogRead, signal: AbortSignal) => readLog(session, source, read, signal),
  };
  const output = {
    lines(lines: readonly LogLine[]) {
      const named = lines.map((line) => ({ ...line, prefix: logs.formatPrefix(line.source) }));
      printLines(io, named, flags);
    },
    trouble(board: string, message: string) {
      const plan = follow ? "; they follow when it answers" : "";
      io.err(`warning: the logs of ${board} are missing: ${toOneLine(message)}${plan}\n`);
    },
    troubleEnded(board: string, hasAnswered: boolean) {
      if (hasAnswered) io.err(`${board} answers again\n`);
    },
  };
  return mergeLogs(port, options, output, io.signal);
}

function printLines(io: CliContext, lines: readonly (LogLine & { readonly prefix: string })[], flags: LogsFlags): void {
  const text = lines
    .map(({ prefix, time, text }) => `${prefix}${flags.timestamps && time !== "" ? `${time} ` : ""}${text}\n`)
    .join("");
  const hasPrefixes = lines.some(({ prefix }) => prefix !== "");
  writeLogText(io, text, hasPrefixes);
}

async function* readLog({ fleet }: ObjectSession, source: LogSource, read: LogRead, signal: AbortSignal) {
  const { follow, previous, tailLines, sinceMs, sinceSeconds, fromLine } = read;
  const path = `/api/v1/namespaces/${encodeURIComponent(source.namespace)}/pods/${encodeURIComponent(source.pod)}/log`;
  const query = {
    container: source.container,
    timestamps: "true",
    [jsonFailureParameter]: "true",
    ...(follow && { follow: "true" }),
    ...(previous && { previous: "true" }),
    ...(tailLines !== undefined && { tailLines: String(tailLines) }),
    ...(sinceMs !== undefined && { sinceTime: new Date(sinceMs).toISOString() }),
    ...(fromLine !== undefined && { fromLine }),
    ...(sinceSeconds !== undefined && { sinceSeconds: String(sinceSeconds) }),
  };
  // A signal of its own, because there are more requests than one signal should have listeners.
  for await (const chunk of fleet.text(path, query, AbortSignal.any([signal]))) {
    const end = findLogFailure(chunk);
    if (end === undefined) yield chunk;
    else {
      yield chunk.subarray(0, end.start);
      throw new UsageError(end.message);
    }
  }
}
