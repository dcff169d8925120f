/** Records an event once when a state begins or changes, instead of at every reconcile. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { EventDetails, EventRecorder } from "#client/event-recorder.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";

const statesMax = 1000;

export class LastingEvents {
  readonly #recorder: EventRecorder;
  /** The last recorded message, by object uid and event reason. */
  readonly #messages = new Map<string, string>();

  constructor(recorder: EventRecorder) {
    this.#recorder = recorder;
  }

  /** Records an event if `message` has changed. Pass undefined when the state has ended. */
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
