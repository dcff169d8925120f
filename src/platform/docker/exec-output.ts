/**
 * Saves the end of a command's output from a slow reader. Two seconds after the command's exit, Docker drops the output
 * that it could not pass on, and reports no error. Until the reader goes on, no other command of that container ends.
 */
import type { Readable } from "node:stream";
import { UsageError } from "#lib/errors.ts";
import type { ExecExit } from "./exec-exit.ts";

const checkEveryMs = 200;
/** More than the engine's buffers hold. A limit is needed because a child of the command may go on writing. */
const aheadBytesMax = 8 * 1024 * 1024;

/**
 * Reads the socket at the caller's pace while the command runs, and at once after its exit. Throws `UsageError` at the
 * end if that came too late.
 */
export async function* readExecOutput(socket: Readable, exit: ExecExit): AsyncGenerator<Uint8Array> {
  const chunks: AsyncIterator<Uint8Array, undefined> = socket[Symbol.asyncIterator]();
  const ahead: ReturnType<typeof chunks.next>[] = [];
  let aheadBytes = 0;
  let hasOutput = false;
  let isReadingAhead = false;
  const read = async () => {
    const result = await chunks.next();
    const length = result.value?.length ?? 0;
    hasOutput = true;
    aheadBytes += length;
    exit.noteRead(length);
    return result;
  };
  const readAhead = async () => {
    isReadingAhead = true;
    // Half of the limit is kept for the time after an exit that is certain.
    while (exit.isPossible && aheadBytes < (exit.isCertain ? aheadBytesMax : aheadBytesMax / 2)) {
      const next = read();
      ahead.push(next);
      if ((await next).done) return clearInterval(checks);
    }
    isReadingAhead = false;
    // A child of the command is still writing. Docker cuts that off anyway, but first waits for this reader.
    if (exit.isCertain && exit.dropsLateOutput) socket.destroy(cutOutputError());
  };
  const checks = setInterval(() => {
    exit.check(hasOutput || socket.readableLength > 0);
    // A failed read reaches the caller through `ahead`.
    if (!isReadingAhead) readAhead().catch(() => clearInterval(checks));
  }, checkEveryMs).unref();
  try {
    for (;;) {
      const { done, value } = await (ahead.shift() ?? read());
      if (done) break;
      aheadBytes -= value.length;
      yield value;
    }
    if (exit.mayHaveCutOutput) throw cutOutputError();
  } finally {
    clearInterval(checks);
    socket.destroy();
  }
}

function cutOutputError(): UsageError {
  return new UsageError(
    "the end of the command's output may be missing, because the board could not take it from Docker within 2 s of the command's exit: run the command again, or let it write to a file",
  );
}
