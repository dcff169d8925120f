/** Runs a program in a pod over a WebSocket, connected to a process's own streams (`v5.channel.k8s.io`). */
import { Readable, Writable } from "node:stream";
import type WebSocket from "ws";
import { z } from "zod";
import type { CommandOutput } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import type { KubeconfigUser } from "./read-kubeconfig.ts";
import { openVoterSocket } from "./voter-socket.ts";

export interface PodCommand {
  readonly namespace: string;
  readonly pod: string;
  readonly container?: string;
  readonly command: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
}

/** The standard streams of a process. On a terminal, `stdout` also has the window size. */
export interface Terminal {
  readonly stdin: Readable & { readonly isTTY?: boolean; setRawMode?(raw: boolean): unknown };
  readonly stdout: Writable & { readonly columns?: number; readonly rows?: number };
  readonly stderr: Writable;
}

/** The channel numbers. The first byte of each message selects the channel. */
const channel = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;
const protocol = "v5.channel.k8s.io";
const bufferedBytesMax = 1024 * 1024;

/** Runs a command in a pod and returns its exit code. Throws `ApiError` if refused, `UsageError` without an answer. */
export async function executeInPod(user: KubeconfigUser, command: PodCommand, terminal: Terminal): Promise<number> {
  const { stdin, stdout, stderr } = terminal;
  requireTerminal(command.tty, terminal);
  return new Promise((resolve, reject) => {
    const socket = openVoterSocket(user, buildExecPath(command), [protocol], reject);
    let restore = () => {};
    let outcome: number | Error | undefined;
    // As with a local program, the output ends when its reader has gone.
    stdout.once("error", () => {
      outcome ??= 0;
      socket.terminate();
    });
    socket.on("open", () => {
      if (command.tty) restore = attachTerminal(socket, terminal);
      if (command.stdin) sendInput(socket, stdin);
    });
    socket.on("message", (data: Buffer) => {
      const bytes = data.subarray(1);
      switch (data[0]) {
        case channel.stdout:
          writeWithBackpressure(socket, stdout, bytes);
          break;
        case channel.stderr:
          writeWithBackpressure(socket, stderr, bytes);
          break;
        case channel.error:
          outcome = parseExitStatus(bytes.toString());
          break;
        default:
          break;
      }
    });
    socket.on("close", () => {
      restore();
      stdin.destroy();
      if (typeof outcome === "number") resolve(outcome);
      else
        reject(
          outcome ?? new UsageError("the connection was lost before the program ended: check whether it still runs"),
        );
    });
  });
}

/** Streams without input, whose output goes to `output`. */
export function toTerminal(output: CommandOutput): Terminal {
  const toStream = (take: (bytes: Uint8Array) => void) =>
    new Writable({
      write(bytes: Buffer, _, done) {
        take(bytes);
        done();
      },
    });
  return { stdin: Readable.from([]), stdout: toStream(output.out), stderr: toStream(output.err) };
}

/** Throws `UsageError` if `tty` is asked for without a terminal. */
export function requireTerminal(tty: boolean, { stdin }: Terminal): void {
  if (tty && stdin.isTTY !== true)
    throw new UsageError("-t needs a terminal: omit it if the input is a file or a pipe");
}

function buildExecPath({ namespace, pod, container, command, stdin, tty }: PodCommand): string {
  const query = new URLSearchParams(command.map((word): [string, string] => ["command", word]));
  if (container !== undefined) query.set("container", container);
  query.set("stdin", String(stdin));
  query.set("stdout", "true");
  query.set("stderr", String(!tty));
  query.set("tty", String(tty));
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/exec?${query}`;
}

/** Switches the terminal to raw mode and forwards size changes. Returns a function that restores the terminal. */
function attachTerminal(socket: WebSocket, { stdin, stdout }: Terminal): () => void {
  stdin.setRawMode?.(true);
  const tellSize = () => {
    const size = { Width: stdout.columns || 80, Height: stdout.rows || 24 };
    socket.send(encodeFrame(channel.resize, Buffer.from(JSON.stringify(size))));
  };
  stdout.on("resize", tellSize);
  tellSize();
  return () => {
    stdout.off("resize", tellSize);
    stdin.setRawMode?.(false);
  };
}

/** Writes the pod's output, and pauses the socket while the output stream is full. */
export function writeWithBackpressure(socket: WebSocket, to: Writable, bytes: Buffer): void {
  const isFull = !to.write(bytes, () => {
    // Also called when the write has failed, after which the stream never drains.
    if (isFull) socket.resume();
  });
  if (isFull) socket.pause();
}

/** Sends a stream on channel 0, and then closes that channel. */
export function sendInput(socket: WebSocket, stdin: Readable): void {
  stdin.on("data", (chunk: Buffer) => {
    socket.send(encodeFrame(channel.stdin, chunk), () => {
      if (socket.bufferedAmount < bufferedBytesMax) stdin.resume();
    });
    if (socket.bufferedAmount >= bufferedBytesMax) stdin.pause();
  });
  stdin.on("end", () => socket.send(Buffer.of(channel.close, channel.stdin)));
}

function encodeFrame(to: number, bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.of(to), bytes]);
}

/** The final message on the error channel: a `Status` without its `kind`. */
const outcomeSchema = z.object({
  status: z.string(),
  message: z.string().optional(),
  details: z
    .object({ causes: z.array(z.object({ reason: z.string().optional(), message: z.string().optional() })).optional() })
    .optional(),
});

/** Parses the final status into the exit code, or into an error if it has none. */
function parseExitStatus(text: string): number | Error {
  const parsed = outcomeSchema.safeParse(JSON.parse(text));
  if (!parsed.success) return new UsageError(`the server ended the program with ${text}`);
  const { status, message, details } = parsed.data;
  if (status === "Success") return 0;
  const code = details?.causes?.find(({ reason }) => reason === "ExitCode")?.message;
  return code === undefined ? new UsageError(message ?? "the program could not be run") : Number(code);
}
