/**
 * Items that the board must report and that are not acknowledged yet. Only the newest item about each object is kept.
 */

import { lifetimes } from "#lib/lifetimes.ts";
import type { ReportItem } from "#protocol/board-link.ts";

/** While the board is disconnected, the oldest events are dropped, but never a status. */
const eventsMax = lifetimes.events.waitingMax;
const itemsPerReport = 200;
/** The maximum size of a report with several items. Third-party brokers accept a megabyte or more. */
const charactersPerReport = 128 * 1_024;

export class ReportQueue {
  readonly #waiting = new Map<string, ReportItem>();
  #inFlight = new Map<string, ReportItem>();

  add(item: ReportItem): void {
    const key = keyOf(item);
    // Deleted first, so that a newer item about the same object moves to the end.
    this.#waiting.delete(key);
    if (item.type === "podGone") this.#waiting.delete(`status ${item.uid}`);
    if (item.type === "event") this.#dropOldestEvents();
    this.#waiting.set(key, item);
  }

  #dropOldestEvents(): void {
    const events = [...this.#waiting.keys()].filter((key) => key.startsWith("event "));
    for (const key of events.slice(0, Math.max(0, events.length - eventsMax + 1))) this.#waiting.delete(key);
  }

  /** The items of the next report; undefined while one is in transit, or if there are none. */
  take(): readonly ReportItem[] | undefined {
    if (this.#inFlight.size > 0 || this.#waiting.size === 0) return undefined;
    let characters = 0;
    for (const [key, item] of this.#waiting) {
      characters += JSON.stringify(item).length;
      if (this.#inFlight.size === itemsPerReport) break;
      if (this.#inFlight.size > 0 && characters > charactersPerReport) break;
      this.#inFlight.set(key, item);
      this.#waiting.delete(key);
    }
    return [...this.#inFlight.values()];
  }

  /** Drops the items in transit, after the voter has committed their report. */
  acknowledge(): void {
    this.#inFlight.clear();
  }

  /** Queues the items in transit again, since their report may be lost. Newer items about the same objects win. */
  restore(): void {
    const later = [...this.#waiting];
    this.#waiting.clear();
    for (const [key, item] of this.#inFlight) this.#waiting.set(key, item);
    this.#inFlight = new Map();
    for (const [, item] of later) this.add(item);
  }

  /** Whether there are items beside those in transit. */
  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  get size(): number {
    return this.#waiting.size + this.#inFlight.size;
  }
}

function keyOf(item: ReportItem): string {
  switch (item.type) {
    case "node":
      return "node";
    case "podStatus":
      return `status ${item.uid}`;
    case "podGone":
      return `gone ${item.uid}`;
    case "volumeGone":
      return `volume ${item.uid}`;
    case "event":
      return `event ${JSON.stringify(item.event["metadata"] ?? item.event)}`;
  }
}
