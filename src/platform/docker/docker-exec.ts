/** Runs non-interactive commands in containers, such as probes and hooks. */

import { addAbortSignal } from "node:stream";
import type { Container, Exec } from "dockerode";
import { type ExecSettings, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { messageOf } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { demultiplex } from "./demultiplex.ts";
import { httpStatusOf, lostContainerd } from "./docker-errors.ts";
import { killExec } from "./docker-session.ts";
import type { ExecStarts } from "./exec-starts.ts";

const outputBytesMax = 10_240;
/** An engine that takes longer to answer a simple question counts as hanging. */
const answerMsMax = 2_000;

/** Runs a command in a container, and returns the beginning of its output. Throws when it takes longer than `timeoutMs`. */
export async function runInContainer(
  starts: ExecStarts,
  container: Container,
  command: readonly string[],
  timeoutMs: number,
  signal?: AbortSignal,
  { user, workingDir, env }: ExecSettings = {},
) {
  const abort = new AbortController();
  const timer = Number.isFinite(timeoutMs) ? setTimeout(() => abort.abort(), timeoutMs) : undefined;
  const abortSignal = signal === undefined ? abort.signal : AbortSignal.any([abort.signal, signal]);
  let exec: Exec | undefined;
  try {
    exec = await starts.create(container.id, {
      Cmd: [...command],
      ...(user !== undefined && { User: user }),
      ...(workingDir !== undefined && { WorkingDir: workingDir }),
      ...(env !== undefined && { Env: [...env] }),
      AttachStdout: true,
      AttachStderr: true,
      abortSignal,
    });
    // The start is never aborted: if its client disconnects, Podman runs the command but records no pid to kill.
    const starting = exec.start({ hijack: true, stdin: false }).then((stream) => {
      stream.on("error", () => {});
      return addAbortSignal(abortSignal, stream);
    });
    const parts: Uint8Array[] = [];
    let length = 0;
    for await (const { bytes } of demultiplex(await untilAborted(starting, abortSignal))) {
      if (length < outputBytesMax) parts.push(bytes);
      length += bytes.length;
    }
    const output = Buffer.concat(parts).subarray(0, outputBytesMax).toString("utf8");
    const { ExitCode: exitCode, Pid: pid } = await exec.inspect({ abortSignal });
    // Docker gives its own failure as the command's output. A command that has run may print the same words.
    if (exitCode === 126 && pid === 0 && lostContainerd.test(output))
      throw new RuntimeUnavailableError(`the container engine does not answer: ${output.trim()}`);
    return { exitCode: exitCode ?? -1, output };
  } catch (thrown) {
    if (!abortSignal.aborted) throw thrown;
    signal?.throwIfAborted();
    // The engine does not kill a command when its client disconnects. Kill it without waiting: the engine may hang.
    if (exec !== undefined) killExec(exec).catch(() => {});
    if (exec === undefined || !(await isEngineResponsive(container, exec)))
      throw new RuntimeUnavailableError(
        `the container engine does not answer: command timed out after ${timeoutMs} ms`,
      );
    throw new Error(`command timed out after ${timeoutMs} ms`);
  } finally {
    clearTimeout(timer);
  }
}

/** Whether the engine still answers questions about a command that has timed out: if so, only the command hangs. */
async function isEngineResponsive(container: Container, exec: Exec): Promise<boolean> {
  const abortSignal = AbortSignal.timeout(answerMsMax);
  try {
    const { Pid: pid } = await exec.inspect({ abortSignal });
    // The command has not begun. Docker may be waiting for containerd, which this question needs, too.
    if (pid === 0) await container.top({ abortSignal });
    return true;
  } catch (thrown) {
    return httpStatusOf(thrown) !== undefined && !lostContainerd.test(messageOf(thrown));
  }
}
