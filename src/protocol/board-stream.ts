/**
 * Byte streams between a voter and a board, over the board's MQTT connection. They carry `kubectl logs`, `exec`,
 * `attach`, `port-forward` and proxied requests. Many run at once, each with its own flow control.
 */
import { z } from "zod";
import { runFilterSchema } from "./log-runs.ts";

/** A PersistentVolume, and its `spec.local.path`. */
const volumeTarget = { volume: z.string(), path: z.string() };
const podTarget = { namespace: z.string(), pod: z.string(), uid: z.string() };
const portNumber = z.int().min(1).max(65_535);

/** A voter's request to open a stream on a board. */
export const streamRequestSchema = z.discriminatedUnion("type", [
  z.object({
    type: z.literal("log"),
    ...podTarget,
    container: z.string(),
    follow: z.boolean(),
    previous: z.boolean(),
    timestamps: z.boolean(),
    tailLines: z.int().nonnegative().optional(),
    /** The earliest time of the lines to send, in milliseconds since 1970. */
    sinceMs: z.number().optional(),
    /** The greatest age of the lines to send. The board judges it, because lines have the date of the board's kernel. */
    sinceSeconds: z.number().optional(),
    /** In place of `sinceMs`: the timestamp of the first line. A log without such a line is sent from its start. */
    fromLine: z.string().optional(),
    limitBytes: z.int().positive().optional(),
  }),
  /** Lists the container runs whose logs the board has, as JSON on channel 1; see `log-runs.ts`. */
  z.object({ type: z.literal("logRuns"), namespace: z.string(), filter: runFilterSchema }),
  /** Reads the log of one container run. */
  z.object({
    type: z.literal("logRun"),
    namespace: z.string(),
    pod: z.string(),
    run: z.string(),
    /** The namespace's creation time. Logs of older pods, from a deleted namespace of that name, are refused. */
    namespaceCreatedMs: z.number().optional(),
    timestamps: z.boolean(),
    tailLines: z.int().nonnegative().optional(),
    ...runFilterSchema.pick({ sinceMs: true, sinceAgeMs: true, untilAgeMs: true }).shape,
  }),
  z.object({
    type: z.literal("exec"),
    ...podTarget,
    container: z.string(),
    command: z.array(z.string()).min(1),
    stdin: z.boolean(),
    stdout: z.boolean(),
    stderr: z.boolean(),
    tty: z.boolean(),
  }),
  z.object({
    type: z.literal("attach"),
    ...podTarget,
    container: z.string(),
    stdin: z.boolean(),
    stdout: z.boolean(),
    stderr: z.boolean(),
    tty: z.boolean(),
  }),
  /** A TCP connection to the pod's own address; channel 0 carries the bytes both ways. */
  z.object({ type: z.literal("connect"), ...podTarget, port: portNumber }),
  /** One route of a connection to the board's sshd or to a device on its LAN; see `resumable-connection.ts`. */
  z.object({
    type: z.literal("remoteAccess"),
    target: z.discriminatedUnion("type", [
      z.object({ type: z.literal("ssh") }),
      z.object({ type: z.literal("tunnel"), host: z.string().regex(/^[\w.:-]{1,253}$/), port: portNumber }),
    ]),
    /** `check` only asks whether the board would allow the connection. */
    action: z.enum(["check", "open", "resume"]),
    /** The client's random name for the connection. */
    id: z.string().regex(/^[\w-]{16,64}$/),
    /** The authorized user, and the address of their request. The voter sets both. */
    user: z.string(),
    from: z.string(),
  }),
  /** Resource usage of the board and its containers; see `board-usage.ts`. */
  z.object({ type: z.literal("usage"), withCounters: z.boolean().optional() }),
  /** The board's own metrics, in Prometheus text format on channel 1. */
  z.object({ type: z.literal("metrics") }),
  /** The board's hardware, as JSON on channel 1; see `board-hardware.ts`. */
  z.object({ type: z.literal("hardware") }),
  /** The board's devices, as JSON on channel 1; see `board-devices.ts`. */
  z.object({ type: z.literal("devices") }),
  /** The board's uplink traffic, as JSON on channel 1; see `uplinkRecordSchema`. */
  z.object({ type: z.literal("uplink") }),
  /** The space that the trash has on each disk, as JSON on channel 1; see `trashSpaceSchema`. */
  z.object({ type: z.literal("trashSpace") }),
  /** The live messages of the MqttBridge with this uid, as lines of JSON on channel 1; see `watched-message.ts`. */
  z.object({ type: z.literal("bridgeMessages"), uid: z.string(), topic: z.string() }),
  /** What has changed in the runs of BoardJobs since the mark `known`, as JSON on channel 1; see `handed-reports.ts`. */
  z.object({ type: z.literal("boardJobRuns"), known: z.string().optional() }),
  /** Uploads an image: requests on channel 0, answers on channel 1; see `image-upload.ts`. */
  z.object({ type: z.literal("imageUpload") }),
  /** One connection of the board `from` to this board's blob service, on channel 0; see `blob-relay.ts`. */
  z.object({ type: z.literal("blobs"), from: z.string() }),
  /** Runs a backup job; see `backup-jobs.ts`. */
  z.object({ type: z.literal("backup") }),
  /** Reads a volume: a tar archive on channel 1, status messages on channel 2. With `live`, pods may be using it. */
  z.object({ type: z.literal("volumeRead"), ...volumeTarget, partial: z.boolean(), live: z.boolean() }),
  /** Replaces a volume with a tar archive from channel 0. Status messages use channels 1 (board) and 2 (voter). */
  z.object({ type: z.literal("volumeWrite"), ...volumeTarget, sizeBytes: z.number().nonnegative() }),
  /** Removes the data of a volume that has moved away. The board accepts the stream once that is done. */
  z.object({ type: z.literal("volumeRemove"), ...volumeTarget }),
  /** Reads or changes the files of a claim's volume. `request` is JSON; see `file-messages.ts`. */
  z.object({ type: z.literal("volumeFiles"), volume: z.string(), claimUid: z.string(), request: z.string() }),
]);
export type StreamRequest = z.infer<typeof streamRequestSchema>;

/** Channels as in Kubernetes' remote command protocol: 0 is stdin (or a connection's bytes), 1 stdout, 2 stderr. */
export type StreamChannel = 0 | 1 | 2;

const streamFailureSchema = z.object({
  type: z.literal("failed"),
  reason: z.enum(["NotFound", "BadRequest", "Unavailable", "Internal"]),
  /** The error message for the user. */
  message: z.string().max(8_192),
});
export type StreamFailure = Readonly<z.infer<typeof streamFailureSchema>>;

/** How a stream ended: a container's exit code, an orderly end, or what went wrong. */
export const streamEndSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("exited"), code: z.int() }),
  z.object({ type: z.literal("closed") }),
  streamFailureSchema,
]);
export type StreamEnd = Readonly<z.infer<typeof streamEndSchema>>;

/** The error for a stream that could not be opened, or that ended abnormally. */
export class BoardStreamError extends Error {
  override readonly name = "BoardStreamError";
  readonly reason: StreamFailure["reason"];
  constructor(reason: StreamFailure["reason"], message: string) {
    super(message);
    this.reason = reason;
  }
}

/** One end of an open stream. Backpressure: `write` resolves when the other end may be sent more. */
export interface BoardStream {
  /** Sends bytes on a channel. Rejects with `BoardStreamError` if the stream has ended. */
  write(channel: StreamChannel, bytes: Uint8Array): Promise<void>;
  /** Half-closes the channel: no more data will be written to it. */
  finish(channel: StreamChannel): void;
  /** Sends the terminal's new size. */
  resize(columns: number, rows: number): void;
  /**
   * The other end's bytes on a channel, until it finishes the channel or the stream ends. Read each channel at most
   * once.
   */
  read(channel: StreamChannel): AsyncIterable<Uint8Array>;
  /** Resolves once, when the stream has ended and every `read` that was begun has been read to its end; never rejects. */
  readonly ended: Promise<StreamEnd>;
  /** Ends the stream from this side, at once. */
  close(): void;
}

/** Opens streams from any voter to any board, even if the board is connected to another voter. */
export interface BoardStreams {
  /** Opens a stream to a board. Throws `BoardStreamError`. The signal ends the stream, before or after it opens. */
  open(node: string, request: StreamRequest, signal: AbortSignal): Promise<BoardStream>;
}
