/** Records Kubernetes events about objects. It counts repeated events and limits their rate. */

import type { Event } from "#api/kinds/event.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { forgetOldest, forgetWhile } from "#lib/forget-oldest.ts";
import type { ApiClient } from "./api-client.ts";
import type { Environment } from "./controller.ts";

export interface EventDetails {
  readonly type: "Normal" | "Warning";
  /** A short identifier for programs, such as `SuccessfulCreate`. */
  readonly reason: string;
  readonly message: string;
}

type RecorderContext = Environment & { readonly client: ApiClient };
type Subject = Pick<ApiObject, "apiVersion" | "kind" | "metadata">;

interface Known {
  readonly name: string;
  readonly count: number;
  readonly firstTimestamp: string;
  /** When it was last recorded, by the monotonic clock. */
  readonly seenMs: number;
}

interface Allowance {
  readonly left: number;
  readonly sinceMs: number;
}

/** An object may cause this many events at once, and one more after each `refillMs`. */
const burst = 25;
const refillMs = 300_000;
const knownMax = 2000;
/** By then the event has expired, so a repetition makes a new one. */
const knownMsMax = 3_600_000;
const waitingMax = 500;

/** Records the events of one component. Never throws; an event that cannot be written is lost. */
export class EventRecorder {
  readonly #component: string;
  readonly #context: RecorderContext;
  /** Both maps have the entry first that was used longest ago. */
  readonly #known = new Map<string, Known>();
  readonly #allowances = new Map<string, Allowance>();
  readonly #waiting: { readonly subject: Subject; readonly details: EventDetails; readonly atMs: number }[] = [];
  #writing = false;
  #lastNameMs = 0;

  constructor(context: RecorderContext, component: string) {
    this.#context = context;
    this.#component = component;
  }

  record(subject: Subject, details: EventDetails): void {
    if (this.#waiting.length >= waitingMax || !this.#takeRateLimitToken(subjectId(subject))) return;
    this.#waiting.push({ subject, details, atMs: epochMs(this.#context.clock.now()) });
    if (!this.#writing) void this.#writeAll();
  }

  /** For a rare event that must be there before the caller's next write. It has no rate limit. */
  recordNow(subject: Subject, details: EventDetails): Promise<void> {
    return this.#write(subject, details, epochMs(this.#context.clock.now()));
  }

  async #writeAll(): Promise<void> {
    this.#writing = true;
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      await this.#write(next.subject, next.details, next.atMs);
    }
    this.#writing = false;
  }

  async #write(subject: Subject, details: EventDetails, atMs: number): Promise<void> {
    const key = JSON.stringify([subjectId(subject), details.type, details.reason, details.message]);
    const now = formatTime(atMs);
    const seenMs = this.#context.clock.monotonicMs();
    forgetWhile(this.#known, (each) => seenMs - each.seenMs > knownMsMax);
    const earlier = this.#known.get(key);
    const known: Known =
      earlier === undefined
        ? { name: `${subject.metadata.name}.${this.#nextNameSuffix(atMs)}`, count: 1, firstTimestamp: now, seenMs }
        : { ...earlier, count: earlier.count + 1, seenMs };
    setNewest(this.#known, key, known);
    try {
      await this.#context.client.recordEvent(this.#buildEvent(subject, details, known, now));
    } catch (error) {
      this.#context.log.debug("event not written", { reason: details.reason, cause: messageOf(error) });
    }
  }

  #buildEvent(
    subject: Subject,
    { type, reason, message }: EventDetails,
    { name, count, firstTimestamp }: Known,
    lastTimestamp: string,
  ): Event {
    const { apiVersion, kind, metadata } = subject;
    // kubectl finds a node's events by the node's name in place of its uid.
    const uid = kind === "Node" ? metadata.name : metadata.uid;
    return {
      apiVersion: "v1",
      kind: "Event",
      metadata: { name, namespace: metadata.namespace ?? "default" },
      involvedObject: {
        apiVersion,
        kind,
        name: metadata.name,
        ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
        ...(uid !== undefined && { uid }),
        ...(metadata.resourceVersion !== undefined && { resourceVersion: metadata.resourceVersion }),
      },
      type,
      reason,
      message,
      source: { component: this.#component },
      reportingComponent: this.#component,
      firstTimestamp,
      lastTimestamp,
      count,
    };
  }

  /** Returns an increasing suffix for an event's name, because clients sort events of the same second by name. */
  #nextNameSuffix(atMs: number): string {
    this.#lastNameMs = Math.max(this.#lastNameMs + 1, atMs);
    const chance = this.#context.random.below(0x100000);
    return `${this.#lastNameMs.toString(16).padStart(12, "0")}${chance.toString(16).padStart(5, "0")}`;
  }

  #takeRateLimitToken(id: string): boolean {
    const nowMs = this.#context.clock.monotonicMs();
    forgetWhile(this.#allowances, ({ left, sinceMs }) => left + (nowMs - sinceMs) / refillMs >= burst);
    const allowance = this.#allowances.get(id) ?? { left: burst, sinceMs: nowMs };
    const earned = Math.floor((nowMs - allowance.sinceMs) / refillMs);
    const left = Math.min(burst, allowance.left + earned);
    setNewest(this.#allowances, id, { left: Math.max(0, left - 1), sinceMs: allowance.sinceMs + earned * refillMs });
    return left > 0;
  }
}

function setNewest<T>(entries: Map<string, T>, key: string, value: T): void {
  entries.delete(key);
  entries.set(key, value);
  forgetOldest(entries, knownMax);
}

function subjectId({ kind, metadata }: Subject): string {
  return `${kind} ${metadata.namespace ?? ""}/${metadata.name} ${metadata.uid ?? ""}`;
}
