/**
 * Records whether a container ended by itself or was stopped. The engine cannot show that: a script that has finished and
 * a server that was stopped for a reboot both have the status 0. The records are files in the pod's directory.
 */

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { AgentContext } from "#agent/agent-context.ts";
import { findLatestContainer, type ObservedPod } from "#agent/pod/observed-pod.ts";
import { podDirectory } from "#agent/pod/pod-mounts.ts";
import { messageOf } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import { type ContainerEnd, containerEndSchema } from "./plan.ts";

/** The record of a container that has never ended. */
const noEnd: ContainerEnd = { id: "", cause: "stopped", exitCode: 0, failures: 0 };

export class ContainerEnds {
  readonly #uid: string;
  readonly #context: AgentContext;
  /** The last end of each container, by its name. */
  readonly byName = new Map<string, ContainerEnd>();

  constructor(uid: string, context: AgentContext) {
    this.#uid = uid;
    this.#context = context;
  }

  /** Records the container's exit, if it has ended by itself. An end together with the sandbox or the board is not recorded. */
  async recordExit(name: string, observed: ObservedPod): Promise<void> {
    const container = findLatestContainer(observed, "app", name);
    if (container?.state !== "exited") return;
    const before = await this.#read(name);
    const { id, exitCode, sandboxId, bootId } = container;
    const hasSandbox = observed.sandboxes.some((sandbox) => sandbox.id === sandboxId && sandbox.state === "running");
    if (before.id === id || !hasSandbox || bootId !== this.#context.board().bootId) return;
    await this.#write(name, { id, cause: "exited", exitCode, failures: before.failures + (exitCode === 0 ? 0 : 1) });
  }

  async recordStop(name: string, id: string): Promise<void> {
    await this.#write(name, { ...(await this.#read(name)), id, cause: "stopped" });
  }

  /** A user's start gives the container all its retries again, as in Docker. */
  async forgetExits(name: string, id: string): Promise<void> {
    const end = { ...noEnd, id };
    if (!sameJson(end, await this.#read(name))) await this.#write(name, end);
  }

  async wasStopped(name: string, id: string): Promise<boolean> {
    const end = await this.#read(name);
    return end.id === id && end.cause === "stopped";
  }

  /** A missing or damaged record counts as a stop, so that a server is started again in case of doubt. */
  async #read(name: string): Promise<ContainerEnd> {
    const text = this.byName.has(name) ? "" : await readFile(this.#path(name), "utf8").catch(() => "");
    // A halt records its stop beside the pod's steps, so a newer record may have come during the read.
    return this.byName.getOrInsertComputed(name, () => jsonAs(containerEndSchema, text) ?? noEnd);
  }

  async #write(name: string, end: ContainerEnd): Promise<void> {
    this.byName.set(name, end);
    // A full disk must not prevent a stop. The record in memory serves until the agent restarts.
    await writeFile(this.#path(name), JSON.stringify(end), { flush: true }).catch((thrown: unknown) =>
      this.#context.log.warn("cannot record the end of a container", { pod: this.#uid, error: messageOf(thrown) }),
    );
  }

  #path(name: string): string {
    return join(podDirectory(this.#uid, this.#context), `end-of-${name}.json`);
  }
}
