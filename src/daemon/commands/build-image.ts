/** Builds an image with this machine's engine, whose progress goes to standard error. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { localEngine } from "../../capabilities/images/linux/open-images.ts";
import { UsageError } from "../../lib/errors.ts";

export async function buildImage(
  args: readonly string[],
  input: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const engine = localEngine();
  if (engine === undefined) throw new UsageError("this machine has neither docker nor podman; install one of them");
  const child = spawn(engine, ["build", ...args], { stdio: ["pipe", 2, 2], signal });
  // Its exit status says why it does not read.
  child.stdin?.on("error", () => {}).end(input);
  const [status] = await once(child, "exit");
  if (status !== 0) throw new UsageError(`\`${engine} build\` failed; its output above has the cause`);
}
