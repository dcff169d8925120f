/** The voters currently connected to the shared broker that have shown a voter's certificate. */
import { X509Certificate } from "node:crypto";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { type PresentVoter, readVoter } from "./announcement.ts";

export class PresentVoters {
  readonly #authority: X509Certificate;
  readonly #clock: Clock;
  readonly #voters = new Map<string, PresentVoter>();

  constructor(fleetCaPem: string, clock: Clock) {
    this.#authority = new X509Certificate(fleetCaPem);
    this.#clock = clock;
  }

  get all(): readonly PresentVoter[] {
    return [...this.#voters.values()];
  }

  findVoter(node: string): PresentVoter | undefined {
    return this.#voters.get(node);
  }

  /** Records a node's announcement. An empty payload, or one without a valid voter certificate, removes the node. */
  recordAnnouncement(node: string, payload: Uint8Array): void {
    const voter = readVoter(payload, node, this.#authority, epochMs(this.#clock.now()));
    if (voter === undefined) this.#voters.delete(node);
    else this.#voters.set(node, voter);
  }

  /** Forgets all voters. Call this when the connection to the broker is lost. */
  clear(): void {
    this.#voters.clear();
  }
}
