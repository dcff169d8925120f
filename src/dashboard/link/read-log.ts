/** A container's log, line by line as it is written. */

import { ApiError } from "#api/api-error.ts";
import { apiPath } from "#api/api-path.ts";
import { splitLines } from "#lib/line-splitter.ts";
import { type LogRun, type LogRuns, logRunsPath, logRunsSchema } from "#protocol/log-runs.ts";
import {
  type MergedLogMessage,
  type MergedLogQuery,
  mergedLogMessageSchema,
} from "#protocol/merged-logs/merged-log-messages.ts";
import type { KubeApi } from "./kube-api.ts";
import { pause } from "./pause.ts";

export interface LogSource {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  /** Whether to read the log of the container's previous run. */
  readonly isPrevious: boolean;
  /** A past container run whose log a board has kept. If set, it is read instead of the pod's container. */
  readonly run?: LogRun | undefined;
}

const tailLines = 1000;
const retryMs = 2_000;
const runsMsMax = 60_000;
const wholeLogMsMax = 5 * 60_000;
/** Longer lines are shown in pieces. */
const lineLengthMax = 16 * 1024;

/** Yields batches of lines until the container ends; the first is empty. Throws `ApiError` or a network error. */
export async function* readLog(
  api: KubeApi,
  source: LogSource,
  signal: AbortSignal,
): AsyncGenerator<readonly string[]> {
  const stream = await api.stream(
    logPath(source, { tailLines: String(tailLines), ...(!source.isPrevious && { follow: "true" }) }),
    signal,
  );
  yield [];
  for await (const lines of splitLines(readChunks(stream), lineLengthMax))
    if (lines.length > 0) yield lines.map(stripControlSequences);
}

/** Resolves when the voter has answered. Throws `ApiError` or a network error, as the messages do. */
export async function readMergedLogs(
  api: KubeApi,
  namespace: string,
  query: MergedLogQuery,
  signal: AbortSignal,
): Promise<AsyncIterable<MergedLogMessage>> {
  const given = Object.entries(query).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]]));
  return parseMessages(await api.stream(`${logRunsPath(namespace)}?${new URLSearchParams(given)}`, signal));
}

async function* parseMessages(stream: ReadableStream<Uint8Array>): AsyncGenerator<MergedLogMessage> {
  for await (const lines of splitLines(readChunks(stream), Number.POSITIVE_INFINITY))
    for (const json of lines.filter(Boolean)) {
      const message = mergedLogMessageSchema.parse(JSON.parse(json));
      if (message.type === "trouble") yield message;
      else
        yield { ...message, lines: message.lines.map((line) => ({ ...line, text: stripControlSequences(line.text) })) };
    }
}

/** Safari cannot iterate over a stream. */
async function* readChunks(stream: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = stream.getReader();
  for (let read = await reader.read(); !read.done; read = await reader.read()) yield read.value;
}

/**
 * Calls `read` until it ends by itself: connections break when the browser changes networks, and a board may be briefly
 * offline. `tell` gets the words for each break. Throws `ApiError` if the voter refuses.
 */
export async function keepReading(read: () => Promise<void>, tell: (words: string) => void, signal: AbortSignal) {
  while (!signal.aborted) {
    try {
      return await read();
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof ApiError && error.code < 429) throw error;
      tell(`${error instanceof ApiError ? error.message : "The connection broke."} Trying again…`);
      await pause(retryMs);
    }
  }
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is removed
const sequences = /\u001b\[[0-9;?]*[ -/]*[@-~]|\u001b\][^\u0007\u001b]*(?:\u0007|\u001b\\)/g;
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is removed
const controls = /[\u0000-\u0008\u000b-\u001f\u007f]/g;

/** Removes colours and other terminal control sequences. */
function stripControlSequences(line: string): string {
  return line.replace(sequences, "").replace(controls, "");
}

/** The last lines of a container's log, shortened for a notice. Throws `ApiError`. */
export async function readLastLines(api: KubeApi, source: Omit<LogSource, "isPrevious">): Promise<readonly string[]> {
  const path = logPath({ ...source, isPrevious: false }, { tailLines: "3" });
  const text = await new Response(await api.stream(path, AbortSignal.timeout(runsMsMax))).text();
  return text.split("\n").flatMap((line) => stripControlSequences(line).slice(0, 300) || []);
}

/** The complete log that the node has, unchanged. Throws `ApiError`. */
export async function readWholeLog(api: KubeApi, source: LogSource): Promise<Blob> {
  return new Response(await api.stream(logPath(source, {}), AbortSignal.timeout(wholeLogMsMax))).blob();
}

/** Lists the past container runs whose logs boards have kept. Throws `ApiError`. */
export async function readRuns(
  api: KubeApi,
  namespace: string,
  query: Readonly<Record<string, string>>,
): Promise<LogRuns> {
  return logRunsSchema.parse(
    (await api.request({ method: "GET", path: logRunsPath(namespace), query, timeoutMs: runsMsMax })).body,
  );
}

function logPath(
  { namespace, pod, container, isPrevious, run }: LogSource,
  options: Readonly<Record<string, string>>,
): string {
  if (run !== undefined)
    return `${logRunsPath(namespace)}?${new URLSearchParams({ ...options, pod, node: run.node, run: run.run })}`;
  const path = apiPath({ resource: "pods", namespace, name: pod }, "log");
  return `${path}?${new URLSearchParams({ ...options, container, ...(isPrevious && { previous: "true" }) })}`;
}
