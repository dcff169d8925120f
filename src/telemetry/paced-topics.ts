/**
 * Limits how often a long payload is published. A DaemonSet's topic lists every board, and changes with each of them, so
 * a rollout would otherwise publish an amount that grows with the square of the fleet.
 */
import type { Clock } from "#lib/clock.ts";
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";

/** Shorter payloads, such as those of about 50 boards, are published at once. */
const pacedLengthMin = 4_000;
/** A topic gets at most 10 kB a second, whatever the size of the fleet. */
const lengthPerMs = 10;

interface Rest {
  readonly cancel: () => void;
  hasChanged: boolean;
}

export class PacedTopics {
  readonly #clock: Clock;
  readonly #onDue: (topic: TelemetryTopic) => void;
  /** The topics that must wait, by name. */
  readonly #rests = new Map<string, Rest>();

  /** `onDue` gets a topic that was put off, when its wait has ended. */
  constructor(clock: Clock, onDue: (topic: TelemetryTopic) => void) {
    this.#clock = clock;
    this.#onDue = onDue;
  }

  /** Puts a topic off if it must wait, and returns whether it must. */
  putOff(name: string): boolean {
    const rest = this.#rests.get(name);
    if (rest !== undefined) rest.hasChanged = true;
    return rest !== undefined;
  }

  notePublished(name: string, topic: TelemetryTopic, { length }: string): void {
    if (!["workload", "boardJob"].includes(topic.about) || length < pacedLengthMin) return;
    const cancel = this.#clock.after(length / lengthPerMs, () => {
      this.#rests.delete(name);
      if (rest.hasChanged) this.#onDue(topic);
    });
    const rest: Rest = { cancel, hasChanged: false };
    this.#rests.set(name, rest);
  }

  clear(): void {
    for (const { cancel } of this.#rests.values()) cancel();
    this.#rests.clear();
  }
}
