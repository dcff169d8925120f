/** Answers a repeated question about one pod's containers without Podman, so that regular work such as a copy does not start it. */
import type { RuntimeContainer } from "#agent/ports/runtime.ts";
import { type LogPosition, mayMentionSince, readLogPosition } from "./podman-event-log.ts";

export interface ListChecks<Container> {
  readonly eventLogPath: () => string;
  /** False while Podman may be changing something that its log does not have yet. */
  readonly isQuiet: () => boolean;
  readonly isUnchanged: (container: Container) => boolean;
}

const listsMax = 128;

export class RememberedLists<Container extends RuntimeContainer> {
  readonly #checks: ListChecks<Container>;
  /** By `label=value`, the least recently used first. */
  readonly #lists = new Map<string, { readonly containers: readonly Container[]; readonly position: LogPosition }>();

  constructor(checks: ListChecks<Container>) {
    this.#checks = checks;
  }

  /** An answer holds until the log has an event with the label's value. Each event has all labels of its container. */
  async list(label: string, ask: () => Promise<readonly Container[]>): Promise<readonly Container[]> {
    const { eventLogPath, isQuiet, isUnchanged } = this.#checks;
    const value = /=([\w-]+)$/.exec(label)?.[1];
    const path = eventLogPath();
    // Read before the question, so that a change during it outdates the answer.
    const position = readLogPosition(path);
    if (value === undefined || position === undefined) return ask();
    const known = this.#lists.get(label);
    this.#lists.delete(label);
    const holds = known?.containers.every(isUnchanged) && isQuiet() && !mayMentionSince(path, known.position, value);
    const containers = known !== undefined && holds ? known.containers : await ask();
    if (containers.length > 0) this.#lists.set(label, { containers, position });
    for (const oldest of this.#lists.keys().take(Math.max(0, this.#lists.size - listsMax))) this.#lists.delete(oldest);
    return containers;
  }

  /** Drops the answers that have this container. */
  forget(id: string): void {
    for (const [label, { containers }] of this.#lists)
      if (containers.some((container) => container.id === id)) this.#lists.delete(label);
  }
}
