/**
 * Connects a client's channels with a process on a board, until the process has ended and all of its output is sent.
 */
import type { BoardStream, StreamChannel } from "#protocol/board-stream.ts";
import { LinkClosedError } from "../byte-link.ts";
import { type Channel, forwardToBoard } from "../channel.ts";
import { type EndForm, encodeExitStatus } from "./command-end.ts";
import { terminalSizes } from "./terminal-sizes.ts";

export interface CommandChannels {
  /** The standard input. Each optional channel is absent if the client did not ask for it. */
  readonly stdin?: Channel | undefined;
  readonly stdout?: Channel | undefined;
  readonly stderr?: Channel | undefined;
  readonly resize?: Channel | undefined;
  /** The channel on which the command's exit status is sent. */
  readonly error: Channel;
  readonly endForm: EndForm;
  /** Aborts when the client is gone. */
  readonly gone: AbortSignal;
}

/** Relays a command's input and output until all is written or the client is gone; never rejects. */
export async function runRemoteCommand(stream: BoardStream, channels: CommandChannels): Promise<void> {
  const { stdin, stdout, stderr, resize, error, endForm, gone } = channels;
  const abandon = () => stream.close();
  gone.addEventListener("abort", abandon, { once: true });
  if (gone.aborted) abandon();
  try {
    if (stdin !== undefined) void forwardToBoard(stream, stdin);
    if (resize !== undefined) void forwardTerminalSizes(stream, resize);
    error.discardInput();
    await Promise.all([forwardOutput(stream, 1, stdout), forwardOutput(stream, 2, stderr)]);
    const end = await stream.ended;
    // Finish the output first, because clients treat the end of the error stream as the end of the command.
    stdout?.finish();
    stderr?.finish();
    await error.write(encodeExitStatus(end, endForm));
    error.finish();
  } catch (reason) {
    // Ignore errors caused by a client that has closed its streams.
    if (!gone.aborted && !(reason instanceof LinkClosedError)) throw reason;
  } finally {
    gone.removeEventListener("abort", abandon);
    stdin?.discardInput();
    resize?.discardInput();
    stream.close();
  }
}

async function forwardTerminalSizes(stream: BoardStream, resize: Channel): Promise<void> {
  for await (const { columns, rows } of terminalSizes(resize.read())) stream.resize(columns, rows);
}

async function forwardOutput(stream: BoardStream, channel: StreamChannel, output: Channel | undefined): Promise<void> {
  if (output === undefined) return;
  output.discardInput();
  for await (const bytes of stream.read(channel)) await output.write(bytes);
}
