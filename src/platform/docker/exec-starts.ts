/**
 * Creates execs, and tracks those that have not started. A pause must wait for them: it would freeze runc halfway, and
 * Docker would then hang on every request for that container, even to resume it.
 */
import { setTimeout as pause } from "node:timers/promises";
import type Dockerode from "dockerode";
import type { Exec, ExecCreateOptions } from "dockerode";
import { httpStatusOf } from "./docker-errors.ts";

const askEveryMs = 20;
/** How long to wait for an exec to start. It never starts if its client disconnects after creating it. */
const unstartedMsMax = 2_000;

export class ExecStarts {
  readonly #docker: Dockerode;
  readonly #creations = new Set<{ readonly id: string; readonly exec: Promise<Exec> }>();

  constructor(docker: Dockerode) {
    this.#docker = docker;
  }

  create(id: string, options: ExecCreateOptions): Promise<Exec> {
    const creation = { id, exec: this.#docker.getContainer(id).exec(options) };
    this.#creations.add(creation);
    return creation.exec.finally(() => this.#creations.delete(creation));
  }

  /** Resolves when the container's current execs have started, including those of other clients. */
  async whenStarted(id: string): Promise<void> {
    await Promise.allSettled([...this.#creations].filter((one) => one.id === id).map(({ exec }) => exec));
    const { ExecIDs: execs } = await this.#docker.getContainer(id).inspect();
    await Promise.all((execs ?? []).map((exec) => waitForExecStart(this.#docker.getExec(exec))));
  }
}

async function waitForExecStart(exec: Exec): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += askEveryMs) {
    const state = await exec.inspect().catch((thrown: unknown) => {
      if (httpStatusOf(thrown) !== 404) throw thrown;
    });
    if (state === undefined || state.Pid > 0 || state.ExitCode !== null) return;
    if (!state.Running && waitedMs >= unstartedMsMax) return;
    await pause(askEveryMs);
  }
}
