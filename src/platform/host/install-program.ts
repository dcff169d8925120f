/** Installs programs from Debian's packages when they are first needed. */

import { once } from "node:events";
import { messageOf, UsageError } from "#lib/errors.ts";
import { startProcess } from "./child-process.ts";
import { proxyEnvironment } from "./proxy-environment.ts";
import { isInstalled, searchPath } from "./run-command.ts";

const timeoutMs = 15 * 60_000;

/** Installs the Debian `packages` that provide a program. On failure, throws `UsageError` with advice. */
export async function installProgram(program: string, packages = program): Promise<void> {
  if (!isInstalled("apt-get")) throw new UsageError(`The program ${program} is missing: install it on this board`);
  const install = `install -y --no-install-recommends ${packages}`;
  const first = await runAptGet(install);
  if (first === undefined) return;
  // Update the package lists, which may be outdated, and try again.
  const failure = (await runAptGet("update")) ?? (await runAptGet(install));
  if (failure === undefined) return;
  throw new UsageError(
    `The program ${program} is missing, and could not be installed (${failure}): connect the board to the internet, or install it with: apt-get install ${packages}`,
  );
}

/** Runs apt-get. Returns the error message, or undefined on success. */
function runAptGet(command: string): Promise<string | undefined> {
  const options = "-qq -o DPkg::Lock::Timeout=300";
  // The service's own umask would make files that other users cannot read.
  const { child, stderr } = startProcess(["sh", "-c", `umask 022; exec apt-get ${options} ${command}`], {
    stdio: ["ignore", "ignore", "pipe"],
    env: { ...proxyEnvironment(), PATH: searchPath(), LC_ALL: "C", DEBIAN_FRONTEND: "noninteractive" },
    timeoutMs,
    stopSignal: "SIGTERM",
    keepsStderrEnd: true,
  });
  const reason = () => /^E: .*/m.exec(stderr())?.[0] ?? "apt-get failed";
  // Waits for the exit, not for `ended`: a service that the package starts may keep the pipe open.
  return once(child, "exit").then(([status]) => (status === 0 ? undefined : reason()), messageOf);
}
