/** Streams a container's logs from the engine, without holding a whole log in memory. */
import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import type { RuntimeLogOptions } from "#agent/ports/runtime.ts";
import { FrameReader } from "./demultiplex.ts";
import { dial } from "./dial.ts";
import { translateError } from "./docker-errors.ts";
import { LogLines } from "./log-lines.ts";
import { RotationWatch } from "./rotation-watch.ts";

/** Opens a container's log as a stream. Rejects with the engine's error if the container does not exist. */
export async function openLogs(
  docker: Dockerode,
  id: string,
  options: RuntimeLogOptions,
  abortSignal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const { Config: config, LogPath: path } = await docker.getContainer(id).inspect();
  const query = {
    stdout: true,
    stderr: true,
    follow: options.follow,
    // `LogLines` needs the timestamps to separate the lines.
    timestamps: options.timestamps || !config.Tty,
    ...(options.tailLines !== undefined && { tail: options.tailLines }),
    ...(options.sinceMs !== undefined && { since: (options.sinceMs / 1_000).toFixed(3) }),
  };
  const answer = await requestLogStream(docker, { path: `/containers/${id}/logs?`, query, abortSignal });
  const chunks = translateStreamErrors(answer);
  return config.Tty ? chunks : decodeLogLines(chunks, options, path);
}

/** Passes the stream through, and converts a lost connection to `RuntimeUnavailableError`. */
async function* translateStreamErrors(answer: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* answer;
  } catch (thrown) {
    throw translateError(thrown);
  }
}

async function* decodeLogLines(
  answer: AsyncIterable<Uint8Array>,
  options: RuntimeLogOptions,
  path: string,
): AsyncGenerator<Uint8Array> {
  const reader = new FrameReader();
  using watch = options.follow ? new RotationWatch(path) : undefined;
  const lines = new LogLines({ ...options, isAfterGap: watch && ((time) => watch.isAfterGap(time)) });
  for await (const chunk of answer) {
    const parts = reader.addChunk(chunk).flatMap((frame) => lines.convertFrame(frame));
    if (parts.length > 0) yield Buffer.concat(parts);
  }
}

interface Question {
  readonly path: string;
  readonly query: object;
  readonly abortSignal: AbortSignal;
}

/** Requests the log as a stream. `Container.logs` would buffer the whole response unless `follow` is set. */
async function requestLogStream(
  docker: Dockerode,
  { path, query, abortSignal }: Question,
): Promise<AsyncIterable<Uint8Array>> {
  const request = { path, method: "GET", isStream: true, statusCodes: { 200: true }, options: query, abortSignal };
  const answer = await dial(docker, request);
  if (answer instanceof Readable) return answer;
  throw new Error("the engine answered without a stream");
}
