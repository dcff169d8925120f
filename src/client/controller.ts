/** Runs one controller: takes keys from its queue, reconciles each, and schedules the next try from the outcome. */

import type { Counter } from "@prometheus-io/client";
import type { AnyResource } from "#api/resource.ts";
import { AssertionError, unreachable } from "#lib/assert.ts";
import type { BackoffLimits } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf, TerminalError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { Random } from "#lib/random.ts";
import type { Work } from "#lib/work-times.ts";
import { parseObjectKey } from "./object-cache.ts";
import { isAlreadyExists, isConflict, isMissing, isNamespaceTerminating } from "./refusal.ts";
import { WorkQueue } from "./work-queue.ts";

/** The result of one reconcile. */
export type Outcome =
  | { readonly kind: "done" }
  /** Reconcile again after this time, even if nothing has changed. */
  | { readonly kind: "after"; readonly delayMs: number }
  /** Try again with back-off, for example after a conflict. This is not logged as a failure. */
  | { readonly kind: "retry"; readonly why: string };

/** The minimum requeue delay, so that a reconcile that keeps requeueing itself cannot starve other work. */
const afterMsMin = 10;

export const done: Outcome = { kind: "done" };

/** Clock, randomness, log and metrics. They are handed in, so that tests control them. */
export interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Counts reconciles, if given. */
  readonly metrics?: MetricRegistry;
}

export interface ControllerOptions extends Environment {
  readonly name: string;
  /**
   * Moves the object `key` toward its desired state, based on the current state rather than on an event. API errors
   * caused by stale caches need no handling: see `outcomeOfRefusal`.
   */
  readonly reconcile: (key: string, signal: AbortSignal) => Promise<Outcome>;
  /** Number of keys reconciled at the same time; 1 by default. */
  readonly concurrency?: number;
  readonly backoff?: BackoffLimits;
  /** The kind of the objects that the keys name, if they name objects. */
  readonly for?: Pick<AnyResource, "group" | "plural">;
}

export class Controller {
  readonly #options: ControllerOptions;
  readonly #log: Logger;
  readonly #queue: WorkQueue;
  readonly #counters: Readonly<Record<"done" | "retried" | "failed", Counter.Internal>> | undefined;
  readonly #work: Work = () => `the ${this.#options.name} controller`;
  #wake: () => void = () => {};

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#log = options.log.with({ controller: options.name });
    this.#counters = options.metrics && createCounters(options.metrics, options.name);
    this.#queue = new WorkQueue({
      clock: options.clock,
      random: options.random,
      ...(options.backoff && { backoff: options.backoff }),
      onReady: () => this.#wake(),
    });
  }

  enqueue(key: string): void {
    this.#queue.add(key);
  }

  enqueueAfter(key: string, delayMs: number): void {
    this.#queue.addAfter(key, delayMs);
  }

  /** Runs until the signal aborts and all started reconciles have ended. Rejects on a bug: the process must end. */
  run(signal: AbortSignal): Promise<void> {
    const concurrency = this.#options.concurrency ?? 1;
    let active = 0;
    return new Promise((resolve, reject) => {
      const finishWhenIdle = () => {
        if (signal.aborted && active === 0) resolve();
      };
      this.#wake = () => {
        while (active < concurrency && !signal.aborted) {
          const key = this.#queue.take();
          if (key === undefined) return;
          active += 1;
          const endWork = this.#options.metrics?.work?.begin(this.#work);
          this.#reconcileKey(key, signal)
            .catch(reject)
            .finally(() => {
              endWork?.();
              active -= 1;
              this.#queue.done(key);
              if (signal.aborted) finishWhenIdle();
              else this.#wake();
            });
        }
      };
      signal.addEventListener(
        "abort",
        () => {
          this.#queue.stop();
          finishWhenIdle();
        },
        { once: true },
      );
      if (signal.aborted) this.#queue.stop();
      this.#wake();
      finishWhenIdle();
    });
  }

  async #reconcileKey(key: string, signal: AbortSignal): Promise<void> {
    const pause = this.#options.clock.pauseIfBusy?.();
    if (pause !== undefined) await pause;
    if (signal.aborted) return;
    try {
      this.#applyOutcome(key, await this.#options.reconcile(key, signal));
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof AssertionError) throw error;
      const outcome = outcomeOfRefusal(error, key, this.#options.for);
      if (outcome !== undefined) {
        this.#applyOutcome(key, outcome);
        return;
      }
      this.#counters?.failed.inc();
      if (error instanceof TerminalError) {
        this.#queue.forget(key);
        this.#log.error("reconcile failed, giving up", { key, reason: messageOf(error) });
        return;
      }
      const delayMs = Math.round(this.#queue.retry(key));
      this.#log.warn("reconcile failed, will retry", { key, delayMs, reason: messageOf(error) });
    }
  }

  #applyOutcome(key: string, outcome: Outcome): void {
    this.#counters?.[outcome.kind === "retry" ? "retried" : "done"].inc();
    switch (outcome.kind) {
      case "done":
        this.#queue.forget(key);
        break;
      case "after":
        this.#queue.forget(key);
        this.#queue.addAfter(key, Math.max(outcome.delayMs, afterMsMin));
        break;
      case "retry": {
        const delayMs = Math.round(this.#queue.retry(key));
        this.#log.debug("reconcile postponed", { key, delayMs, reason: outcome.why });
        break;
      }
      default:
        unreachable(outcome);
    }
  }
}

/**
 * Maps an API error caused by a stale cache to a retry, or to `done` if the reconciled object is gone or its namespace
 * is being deleted. Returns undefined for any other error.
 */
function outcomeOfRefusal(error: unknown, key: string, resource: ControllerOptions["for"]): Outcome | undefined {
  const isGone = resource !== undefined && isMissing(error, resource, parseObjectKey(key).name);
  if (isGone || isNamespaceTerminating(error)) return done;
  const isBehind = isConflict(error) || isAlreadyExists(error) || isMissing(error);
  return isBehind ? { kind: "retry", why: messageOf(error) } : undefined;
}

function createCounters(metrics: MetricRegistry, controller: string) {
  const counter = (outcome: string) =>
    metrics.counter("bramble_reconciles_total", "Reconciles by controllers, by outcome.", {
      controller,
      outcome,
    });
  return { done: counter("done"), retried: counter("retried"), failed: counter("failed") };
}
