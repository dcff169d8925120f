/** Keeps the board's Services and endpoints current: applies the voter's messages in order, and requests missing ones. */
import pLimit from "p-limit";
import { type BackoffLimits, backoffMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import type { AgentLink, FleetHeld } from "#protocol/board-link.ts";
import { type FleetChange, type FleetMessage, type FleetQuestion, fleetMessageSchema } from "#protocol/fleet-part.ts";
import type { FleetHolder } from "./fleet-holder.ts";

/** Interval between repeated requests: messages may be lost, and the voter may be waiting for its own state. */
const askAgain: BackoffLimits = { delayMsMin: 15_000, delayMsMax: 300_000 };

export interface FleetSessionOptions {
  readonly link: Pick<AgentLink, "send" | "onMessage" | "onConnection">;
  readonly holder: FleetHolder;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly onChange: (change: FleetChange) => void;
  /** Called when the board has all Services and endpoints of its voter. Follows `onChange`, and may be repeated. */
  readonly onInStep?: () => void;
}

export class FleetSession {
  readonly #options: FleetSessionOptions;
  readonly #inTurn = pLimit(1);
  #asked: FleetQuestion | undefined;
  #cancelTimer = () => {};
  /** True from sending `hello` until the connection is lost. */
  #isOpen = false;

  constructor(options: FleetSessionOptions) {
    this.#options = options;
    options.link.onMessage((kind, payload) => {
      // One message at a time: changes are on the disk before the next message is processed.
      if (kind === "fleet") void this.#inTurn(() => this.#handleMessage(payload));
    });
    options.link.onConnection((connected) => {
      if (!connected) this.end();
    });
  }

  /** Returns the state to send in the `hello` message. */
  stateForHello(): FleetHeld {
    this.end();
    this.#isOpen = true;
    return this.#options.holder.stateForHello();
  }

  end(): void {
    this.#isOpen = false;
    this.#cancelTimer();
    this.#asked = undefined;
  }

  async #handleMessage(payload: Uint8Array): Promise<void> {
    const { holder, log, onChange, onInStep } = this.#options;
    try {
      const change = holder.applyMessage(this.#readMessage(payload));
      if (holder.question !== this.#asked) this.#sendRequest(0);
      const isNew = change.upserts.length + change.removes.length > 0;
      // Notifies before the disk write, which may be slow and only matters for the next start.
      if (isNew) onChange(change);
      if (holder.isInStep) onInStep?.();
      if (isNew) await holder.save(change);
    } catch (error) {
      log.error("cannot process the Services and endpoints from the voter", { error: messageOf(error) });
    }
  }

  #readMessage(payload: Uint8Array): FleetMessage {
    const { holder } = this.#options;
    try {
      return fleetMessageSchema.parse(JSON.parse(new TextDecoder().decode(payload)));
    } catch (error) {
      holder.noteUnreadable();
      if (holder.question !== this.#asked) this.#sendRequest(0);
      throw error;
    }
  }

  #sendRequest(attempt: number): void {
    const { holder, link, clock, random, log } = this.#options;
    const { question } = holder;
    this.#cancelTimer();
    this.#asked = question;
    if (question === undefined || !this.#isOpen) return;
    link.send("fleet", new TextEncoder().encode(JSON.stringify(question))).catch((error: unknown) => {
      log.debug("cannot request the Services and endpoints from the voter", { error: messageOf(error) });
    });
    this.#cancelTimer = clock.after(backoffMs(askAgain, attempt, random), () => this.#sendRequest(attempt + 1));
  }
}
