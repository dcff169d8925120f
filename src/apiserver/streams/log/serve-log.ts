/** Serves `…/pods/<pod>/log`: a container's output as text, optionally followed live. */

import { ApiError } from "#api/api-error.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Clock } from "#lib/clock.ts";
import type { BoardStream, BoardStreams, StreamRequest } from "#protocol/board-stream.ts";
import { formatLogFailure, jsonFailureParameter } from "#protocol/merged-logs/log-failure.ts";
import { boardErrorToApi, toApiError } from "../board-refusal.ts";
import { containerStatus, findContainer, requirePodBoard } from "../find-container.ts";
import type { FleetObjects } from "../fleet-objects.ts";
import { parseLogOptions } from "./log-options.ts";

export interface LogSources {
  readonly objects: FleetObjects;
  readonly boards: BoardStreams;
  readonly clock: Clock;
}

export interface LogRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly query: URLSearchParams;
  readonly signal: AbortSignal;
}

/** A client that reads a log, over HTTP or a WebSocket. */
export interface LogClient {
  readonly isGone: boolean;
  /** Sends bytes, and resolves when more may be written. */
  write(bytes: Uint8Array): Promise<void>;
  end(): void;
  /** Ends the log with an error message, in a way that programs can distinguish from a normal end. */
  fail(lastWords: string): void;
}

/** Opens a container's log, and returns a function that streams it to a client. Throws `ApiError`. */
export async function openLog(
  { objects, boards }: LogSources,
  { namespace, pod: name, query, signal }: LogRequest,
): Promise<(client: LogClient) => Promise<void>> {
  const { container: asked, ...options } = parseLogOptions(query);
  const pod = await objects.getPod({ namespace, name }, signal);
  const board = requirePodBoard(pod);
  const container = findContainer(pod, asked);
  const why = explainMissingLog(pod, container, options.previous);
  if (why !== undefined) throw ApiError.badRequest(why);
  const { uid = "" } = pod.metadata;
  const request = { type: "log", namespace, pod: name, uid, container, ...options } as const;
  return openBoardLog(boards, board, request, signal, query.has(jsonFailureParameter));
}

/** Opens a log whose board is already known. */
export async function openBoardLog(
  boards: BoardStreams,
  board: string,
  request: Extract<StreamRequest, { readonly type: "log" | "logRun" }>,
  signal: AbortSignal,
  isFailureJson = false,
): Promise<(client: LogClient) => Promise<void>> {
  const stream = await boards.open(board, request, signal).catch((thrown: unknown) => {
    throw toApiError(thrown);
  });
  // Close the stream on abort, even if the log is never sent.
  signal.addEventListener("abort", () => stream.close(), { once: true });
  const chunks = stream.read(1)[Symbol.asyncIterator]();
  // Read the first chunk before responding, so that a missing log can still get an HTTP error code.
  const first = request.type === "log" && request.follow ? undefined : await chunks.next();
  if (first?.done === true) {
    const end = await stream.ended;
    if (end.type === "failed") throw boardErrorToApi(end);
  }
  return async (client) => {
    try {
      await writeLog(client, stream, first, chunks, isFailureJson);
    } finally {
      stream.close();
    }
  };
}

async function writeLog(
  client: LogClient,
  stream: BoardStream,
  first: IteratorResult<Uint8Array> | undefined,
  chunks: AsyncIterator<Uint8Array>,
  isFailureJson: boolean,
): Promise<void> {
  for (let chunk = first ?? (await chunks.next()); chunk.done !== true; chunk = await chunks.next()) {
    if (client.isGone) return;
    await client.write(chunk.value);
  }
  if (client.isGone) return;
  const end = await stream.ended;
  if (end.type === "failed") client.fail(formatLogFailure(end.message, isFailureJson));
  else client.end();
}

const waitingWords: Readonly<Record<string, string>> = {
  ErrImagePull: "image can't be pulled",
  ImagePullBackOff: "trying and failing to pull image",
};

/** Explains why the container has no log to read; undefined if it has one. */
function explainMissingLog(pod: Pod, container: string, previous: boolean): string | undefined {
  const { name } = pod.metadata;
  const status = containerStatus(pod, container);
  const what = `container "${container}" in pod "${name}"`;
  if (status === undefined) return `${what} is not available`;
  const { waiting, running, terminated } = status.state;
  const last = status.lastState.terminated;
  if (previous) {
    return hasContainerId(last?.containerID)
      ? undefined
      : `previous terminated container "${container}" in pod "${name}" not found`;
  }
  if (running !== undefined || hasContainerId(terminated?.containerID) || hasContainerId(last?.containerID))
    return undefined;
  const reason = waiting?.reason ?? terminated?.reason;
  if (reason === undefined) return `${what} is waiting to start - no logs yet`;
  return `${what} is waiting to start: ${waitingWords[reason] ?? reason}`;
}

function hasContainerId(containerId: string | undefined): boolean {
  return containerId !== undefined && containerId !== "";
}
