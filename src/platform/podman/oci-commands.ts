/**
 * Runs probes and hooks without Podman, which would keep its service running and write half a megabyte for each. Where that
 * cannot work, Podman runs them, and the board has a fault that says why.
 */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { type Runtime, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { engines } from "#lib/engines.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { unusableProgram } from "../docker/docker-container.ts";
import { isFrozen } from "./container-freezer.ts";
import { findOciContainer, hasPlainRuntime, type OciContainer } from "./oci-container.ts";
import { type OciCommand, runInOciContainer } from "./oci-runner.ts";

type CommandResult = Awaited<ReturnType<Runtime["exec"]>>;

export class OciCommands {
  readonly #socketPath: () => string;
  readonly #onFaults: (faults: readonly Fault[]) => void;
  /** Why the latest command of a container did not run here, by its id. */
  readonly #obstacles = new Map<string, { readonly fault: Fault; readonly isRepeated: boolean }>();

  constructor(socketPath: () => string, onFaults: (faults: readonly Fault[]) => void) {
    this.#socketPath = socketPath;
    this.#onFaults = onFaults;
  }

  /** Like `Runtime.exec`. Resolves with undefined if Podman must run the command. */
  async run(container: OciContainer, command: OciCommand, signal?: AbortSignal): Promise<CommandResult | undefined> {
    const { id, pid, runtime } = container;
    if (!hasPlainRuntime(container)) return this.#note(id, otherRuntimeFault(runtime));
    if (!existsSync(runtime)) {
      this.#note(id, missingRuntimeFault(runtime));
      // This is no failure of the probe: a container that was restarted for it could not start again.
      throw new RuntimeUnavailableError(`${runtime} is missing`);
    }
    const running = runInOciContainer(this.#socketPath(), container, command);
    const outcome = await (signal === undefined ? running : untilAborted(running, signal));
    if (outcome.type === "noRunner") return this.#note(id, noRunnerFault);
    if (outcome.type === "refused" && !unusableProgram.test(outcome.reason)) {
      if (findOciContainer(id, pid) === undefined) throw new Error("the container is not running");
      if (isFrozen(container)) throw new Error("the container is paused");
      return this.#note(id, refusalFault(runtime, outcome.reason));
    }
    this.forget(id);
    if (outcome.type === "timedOut") throw new Error(`command timed out after ${command.timeoutMs} ms`);
    if (outcome.type === "exited") return { exitCode: outcome.exitCode, output: outcome.output };
    // The exit codes of a shell for a program that it cannot run or find.
    return { exitCode: /permission denied|not permitted/i.test(outcome.reason) ? 126 : 127, output: outcome.reason };
  }

  /** Ends the fault of a container, as when it no longer runs. */
  forget(id: string): void {
    if (this.#obstacles.delete(id)) this.#report();
  }

  /** A single obstacle is not shown, because the unit may just restart. The first text stays, because others may differ in a date. */
  #note(id: string, fault: Fault): undefined {
    const known = this.#obstacles.get(id);
    const isSame = known?.fault.remedy === fault.remedy;
    this.#obstacles.set(id, { fault: isSame ? known.fault : fault, isRepeated: known !== undefined });
    this.#report();
  }

  #report(): void {
    this.#onFaults([...this.#obstacles.values()].filter(({ isRepeated }) => isRepeated).map(({ fault }) => fault));
  }
}

function writingFault(cause: string, remedy: string): Fault {
  return {
    reason: "ProbesWriteToDisk",
    message: `Podman runs the commands of probes, and writes to the disk for each, because ${cause}`,
    remedy,
    condition: "Degraded",
  };
}

const noRunnerFault = writingFault(
  "its service lacks the helper that runs them directly",
  "on the board, run: bramble engine podman (no pod restarts)",
);

function otherRuntimeFault(runtime: string): Fault {
  return writingFault(
    `a pod has the runtime ${basename(runtime)}`,
    "give the pods of that RuntimeClass probes with httpGet or tcpSocket",
  );
}

function refusalFault(runtime: string, reason: string): Fault {
  return writingFault(
    `${basename(runtime)} cannot be run directly (${reason})`,
    `on the board, run: systemctl restart ${engines.podman.service} (no pod restarts)`,
  );
}

function missingRuntimeFault(runtime: string): Fault {
  return {
    reason: "ProgramMissing",
    message: `the board lacks ${runtime}, so no container starts, and the commands of probes do not run`,
    remedy: `on the board, run: apt-get install --reinstall ${basename(runtime)}`,
    condition: "Degraded",
  };
}
