/** Events about states that last: each is recorded when the state begins, not at every look at it. */
import type { ApiObject } from "../api/meta/object-meta.ts";
import type { EventDetails, EventRecorder } from "../client/event-recorder.ts";
import { forgetOldest } from "../lib/forget-oldest.ts";

const statesMax = 1000;

export class LastingEvents {
  readonly #recorder: EventRecorder;
  /** The message of each state that lasts, by its object's uid and reason. */
  readonly #messages = new Map<string, string>();

  constructor(recorder: EventRecorder) {
    this.#recorder = recorder;
  }

  /** `message` describes the state; undefined once it is over. */
  report(object: ApiObject, { type, reason }: Omit<EventDetails, "message">, message: string | undefined): void {
    const key = `${object.metadata.uid} ${reason}`;
    if (this.#messages.get(key) === message) return;
    this.#messages.delete(key);
    if (message === undefined) return;
    this.#messages.set(key, message);
    forgetOldest(this.#messages, statesMax);
    this.#recorder.record(object, { type, reason, message });
  }
}
