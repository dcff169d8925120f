/**
 * The last wills of the clients that were connected when the broker stopped. Such a client has usually done nothing
 * wrong, so its will is published only if it does not come back.
 */
import type { Clock } from "#lib/clock.ts";
import type { BridgeMessage } from "../../board/forwarder.ts";

export interface LastWill {
  readonly message: BridgeMessage;
  readonly delaySeconds: number;
}

export interface ClientWill extends LastWill {
  readonly clientId: string;
  readonly pod: string;
}

export class OrphanedWills {
  readonly #clock: Clock;
  readonly #publish: (will: ClientWill) => void;
  /** Each will, with the function that cancels its timer. */
  readonly #wills = new Map<ClientWill, () => void>();
  readonly #onChange: () => void;

  constructor(clock: Clock, publish: (will: ClientWill) => void, onChange: () => void) {
    this.#clock = clock;
    this.#publish = publish;
    this.#onChange = onChange;
  }

  get all(): Iterable<ClientWill> {
    return this.#wills.keys();
  }

  /** Publishes the will after `waitMs` or its own delay, whichever is longer. */
  add(will: ClientWill, waitMs: number): void {
    const delayMs = Math.max(waitMs, will.delaySeconds * 1_000);
    const publish = () => {
      this.#wills.delete(will);
      this.#publish(will);
    };
    if (delayMs === 0) publish();
    else this.#wills.set(will, this.#clock.after(delayMs, publish));
  }

  /** Forgets the will of a client that is back. Many clients choose a new id each time, so the same will counts too. */
  noteClient(clientId: string, will: BridgeMessage | undefined): void {
    this.#forget((each) => each.clientId === clientId || (will !== undefined && replaces(will, each.message)));
  }

  /** A late will must not replace a newer retained message. */
  noteRetained(message: BridgeMessage): void {
    this.#forget((each) => each.message.retain && each.message.topic === message.topic);
  }

  /** Takes over the wills of a broker that stops, and publishes nothing from now on. */
  stop(wills: readonly ClientWill[]): void {
    for (const cancel of this.#wills.values()) cancel();
    for (const will of wills) this.#wills.set(will, () => {});
  }

  #forget(isOutdated: (will: ClientWill) => boolean): void {
    for (const [will, cancel] of this.#wills) {
      if (!isOutdated(will)) continue;
      cancel();
      this.#wills.delete(will);
      this.#onChange();
    }
  }
}

function replaces(newer: BridgeMessage, older: BridgeMessage): boolean {
  return newer.topic === older.topic && ((newer.retain && older.retain) || newer.payload.equals(older.payload));
}
