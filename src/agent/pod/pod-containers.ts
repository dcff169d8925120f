/**
 * A pod's containers as the engine last showed them. The engine's events name those that have changed, and only these
 * are inspected again.
 */
import type { ContainerChange, Runtime, RuntimeContainer } from "../ports/runtime.ts";
import { label } from "./observed-pod.ts";

export class PodContainers {
  readonly #uid: string;
  readonly #runtime: Pick<Runtime, "list" | "inspect">;
  readonly #known = new Map<string, RuntimeContainer>();
  #changed = new Set<string>();
  #isOutdated = true;
  #isReading = false;

  constructor(uid: string, runtime: Pick<Runtime, "list" | "inspect">) {
    this.#uid = uid;
    this.#runtime = runtime;
  }

  /** Changes may have been missed: the next `read` lists all containers. */
  forget(): void {
    this.#isOutdated = true;
  }

  /** The agent has started, stopped or removed these containers. */
  changed(...ids: readonly string[]): void {
    for (const id of ids) this.#changed.add(id);
  }

  /** Returns false for the start of a container that was seen running already, because the agent has started it. */
  note({ id, hasStarted }: ContainerChange): boolean {
    // While the engine is asked, its answer may be older than the start.
    const isCurrent = !this.#isReading && !this.#changed.has(id);
    if (hasStarted && isCurrent && this.#known.get(id)?.state === "running") return false;
    this.#changed.add(id);
    return true;
  }

  async read(): Promise<readonly RuntimeContainer[]> {
    // What changes from here on is read by the next call.
    const changed = this.#changed;
    const isOutdated = this.#isOutdated;
    this.#changed = new Set();
    this.#isOutdated = false;
    this.#isReading = true;
    try {
      if (isOutdated) await this.#list();
      else for (const id of changed) this.#keep(id, await this.#runtime.inspect(id));
    } catch (thrown) {
      this.#isOutdated = true;
      throw thrown;
    } finally {
      this.#isReading = false;
    }
    return [...this.#known.values()];
  }

  async #list(): Promise<void> {
    const listed = await this.#runtime.list(`${label.uid}=${this.#uid}`);
    this.#known.clear();
    for (const container of listed) this.#known.set(container.id, container);
  }

  #keep(id: string, container: RuntimeContainer | undefined): void {
    if (container === undefined) this.#known.delete(id);
    else this.#known.set(id, container);
  }
}
