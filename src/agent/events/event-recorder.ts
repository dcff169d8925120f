/** Records events about pods and other objects. Repetitions are counted, and reported less and less often. */
import type { Pod } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { forgetOldest, forgetWhile } from "#lib/forget-oldest.ts";
import type { ReportItem } from "#protocol/board-link.ts";

const rememberedMax = 300;
/** By then the event has expired on the voters, so a repetition is a new one. */
const rememberedMsMax = 3_600_000;
/** The rate limit per pod: this many events at once, then one a minute. Every event is written to the voters' flash. */
const burst = 25;
const refillMs = 60_000;

interface Remembered {
  readonly id: string;
  readonly firstMs: number;
  count: number;
  /** The last repetition, by the monotonic clock. */
  seenMs: number;
}

interface Allowance {
  tokens: number;
  atMs: number;
}

export type EventType = "Normal" | "Warning";

/** The object that an event is about. */
export interface EventSubject {
  readonly apiVersion?: string;
  readonly kind: string;
  /** Undefined for cluster-scoped objects, because `kubectl describe` then looks for events without a namespace. */
  readonly namespace?: string;
  readonly name: string;
  readonly uid: string;
}

export class EventRecorder {
  readonly #node: string;
  readonly #clock: Clock;
  readonly #report: (item: ReportItem) => void;
  readonly #seen = new Map<string, Remembered>();
  readonly #allowances = new Map<string, Allowance>();
  readonly #listeners: ((subject: EventSubject, reason: string) => void)[] = [];
  #lastId = 0;

  constructor(node: string, clock: Clock, report: (item: ReportItem) => void) {
    this.#node = node;
    this.#clock = clock;
    this.#report = report;
  }

  /** The listener hears of every event, also of those that are not reported. */
  onRecord(listener: (subject: EventSubject, reason: string) => void): void {
    this.#listeners.push(listener);
  }

  /** `container` is the container's name; empty if the event concerns the whole pod. */
  record(pod: Pod, type: EventType, reason: string, message: string, container = ""): void {
    const { uid = "", name, namespace = "default" } = pod.metadata;
    this.recordForSubject({ kind: "Pod", namespace, name, uid }, type, reason, message, container);
  }

  recordForSubject(subject: EventSubject, type: EventType, reason: string, message: string, container = ""): void {
    const { apiVersion = "v1", kind, namespace, name, uid } = subject;
    for (const listener of this.#listeners) listener(subject, reason);
    const nowMs = epochMs(this.#clock.now());
    const key = [uid, container, reason, message].join("\0");
    const seenMs = this.#clock.monotonicMs();
    forgetWhile(this.#seen, (each) => seenMs - each.seenMs > rememberedMsMax);
    const known = this.#seen.get(key) ?? { id: this.#nextId(nowMs), firstMs: nowMs, count: 0, seenMs };
    known.count += 1;
    known.seenMs = seenMs;
    this.#remember(key, known);
    // Reports the 1st, 2nd, 4th, 8th … repetition.
    if ((known.count & (known.count - 1)) !== 0 || !this.#mayReport(uid)) return;
    const fieldPath = container === "" ? undefined : `spec.containers{${container}}`;
    this.#report({
      type: "event",
      event: {
        apiVersion: "v1",
        kind: "Event",
        metadata: { name: `${name}.${known.id}`, namespace: namespace ?? "default" },
        involvedObject: {
          apiVersion,
          kind,
          name,
          ...(namespace && { namespace }),
          uid,
          ...(fieldPath && { fieldPath }),
        },
        type,
        reason,
        message,
        // Tools select the events of a node by this name.
        source: { component: "kubelet", host: this.#node },
        reportingComponent: "kubelet",
        reportingInstance: this.#node,
        firstTimestamp: formatTime(known.firstMs),
        lastTimestamp: formatTime(nowMs),
        count: known.count,
      },
    });
  }

  forget(podUid: string): void {
    this.#allowances.delete(podUid);
    for (const key of this.#seen.keys()) if (key.startsWith(`${podUid}\0`)) this.#seen.delete(key);
  }

  /** Clients sort events of the same second by name, so the names contain the order of the events. */
  #nextId(nowMs: number): string {
    this.#lastId = Math.max(this.#lastId + 1, nowMs);
    return this.#lastId.toString(16).padStart(12, "0");
  }

  #remember(key: string, known: Remembered): void {
    this.#seen.delete(key);
    this.#seen.set(key, known);
    forgetOldest(this.#seen, rememberedMax);
  }

  #mayReport(uid: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    const { tokens, atMs } = this.#allowances.get(uid) ?? { tokens: burst, atMs: nowMs };
    const available = Math.min(burst, tokens + (nowMs - atMs) / refillMs);
    this.#allowances.set(uid, { tokens: Math.max(0, available - 1), atMs: nowMs });
    return available >= 1;
  }
}
