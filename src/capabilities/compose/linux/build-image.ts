/** Builds an image with this machine's engine, whose progress goes to standard error. */

import { UsageError } from "#lib/errors.ts";
import { finishProcess, startProcess } from "#platform/host/child-process.ts";
import { localEngine } from "#platform/host/local-engine.ts";

export async function buildImage(
  args: readonly string[],
  input: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const engine = localEngine();
  if (engine === undefined) throw new UsageError("this machine has neither docker nor podman; install one of them");
  const started = startProcess([engine, "build", ...args], { stdio: ["pipe", 2, 2], signal, stopSignal: "SIGTERM" });
  const { status, error } = await finishProcess(started, input);
  signal.throwIfAborted();
  if (error !== undefined) throw error;
  if (status !== 0) throw new UsageError(`\`${engine} build\` failed; its output above has the cause`);
}
