/** Connects a command in a container to the streams of this process. */
import { once } from "node:events";
import type { RuntimeSession } from "#agent/ports/runtime.ts";
import type { LocalCommand } from "#cli/local/local-pods.ts";
import { UsageError } from "#lib/errors.ts";
import type { Terminal } from "#platform/host/clients/exec-client.ts";

const closeTimeoutMs = 3_000;

/** Resolves with the command's exit code. Kills the command and rejects if `signal` aborts. */
export async function connectTerminal(
  session: RuntimeSession,
  terminal: Terminal,
  { stdin, tty }: LocalCommand,
  signal: AbortSignal,
): Promise<number> {
  const restore = tty ? shareTerminal(session, terminal, stdin) : () => {};
  const aborted = Promise.withResolvers<never>();
  const abort = (reason: unknown) => aborted.reject(reason);
  signal.addEventListener("abort", () => abort(signal.reason), { once: true });
  if (signal.aborted) abort(signal.reason);
  // Standard output may close early, as with `| head`.
  terminal.stdout.on("error", (cause) =>
    abort(new UsageError("the output was closed, so the command was ended", { cause })),
  );
  // It is not an error if the command stops reading its input.
  if (stdin) sendInput(session, terminal).catch(() => {});
  try {
    return await Promise.race([printOutput(session, terminal), aborted.promise]);
  } catch (error) {
    // Ignore errors while closing, and limit the wait, so that a frozen engine cannot block the terminal.
    await Promise.race([session.close().catch(() => {}), once(AbortSignal.timeout(closeTimeoutMs), "abort")]);
    throw error;
  } finally {
    restore();
  }
}

async function printOutput(session: RuntimeSession, { stdout, stderr }: Terminal): Promise<number> {
  for await (const { channel, bytes } of session.output) {
    const stream = channel === 1 ? stdout : stderr;
    if (!stream.write(bytes)) await once(stream, "drain");
  }
  return session.exitCode();
}

async function sendInput(session: RuntimeSession, { stdin }: Terminal): Promise<void> {
  for await (const chunk of stdin) await session.write(chunk);
  session.endInput();
}

/** Forwards the terminal's size, and each key as it is typed. Returns a function that restores the terminal. */
function shareTerminal(session: RuntimeSession, { stdin, stdout }: Terminal, isTyped: boolean): () => void {
  // Without input, Ctrl-C must stay a signal: nothing else could end the command.
  stdin.setRawMode?.(isTyped);
  // Errors are ignored: a lost engine is noticed when the output ends.
  const resize = () => void session.resize(stdout.columns || 80, stdout.rows || 24).catch(() => {});
  stdout.on("resize", resize);
  resize();
  return () => {
    stdout.off("resize", resize);
    stdin.setRawMode?.(false);
  };
}
