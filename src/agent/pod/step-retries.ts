/** The failed steps of a pod, and when each can be repeated. */
import { type BackoffLimits, backoffMs, doublingMs } from "#lib/backoff.ts";
import type { Random } from "#lib/random.ts";
import type { Problem } from "./container-status.ts";

const image: BackoffLimits = { delayMsMin: 10_000, delayMsMax: 300_000 };
const other: BackoffLimits = { delayMsMin: 1_000, delayMsMax: 60_000 };
/** Failure reasons that a change of the slice can fix. Such steps are retried at once after a change. */
const slicesFault = new Set([
  "CreateContainerConfigError",
  "FailedMount",
  "NetworkNotReady",
  "ErrImageNeverPull",
  "InvalidImageName",
  "ErrImagePull",
  "ImagePullBackOff",
]);

function pullBackOffProblem({ message }: Problem, withinSeconds: number): Problem {
  return { reason: "ImagePullBackOff", message: `${message}; next attempt within ${withinSeconds}s` };
}

export class StepRetries {
  readonly #random: Random;
  readonly #attempts = new Map<string, number>();
  readonly #problems = new Map<string, Problem>();
  readonly #retryAtMs = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** The latest failure of each container, by name; the empty name stands for the pod. */
  get problems(): ReadonlyMap<string, Problem> {
    return this.#problems;
  }

  /** In monotonic time. */
  get retryAtMs(): ReadonlyMap<string, number> {
    return this.#retryAtMs;
  }

  /** How often in a row the step has failed. */
  countFailures(name: string): number {
    return this.#attempts.get(name) ?? 0;
  }

  /** Records a failure and schedules the retry. Returns the maximum delay, in seconds. */
  recordFailure(name: string, problem: Problem, nowMs: number): number {
    const attempt = this.#attempts.get(name) ?? 0;
    this.#attempts.set(name, attempt + 1);
    const isPull = problem.reason === "ErrImagePull";
    const limits = isPull ? image : other;
    // Shows an upper bound, because the exact delay would change the status with each attempt.
    const withinSeconds = doublingMs(limits, attempt) / 1_000;
    this.#problems.set(name, isPull && attempt > 0 ? pullBackOffProblem(problem, withinSeconds) : problem);
    this.#retryAtMs.set(name, nowMs + backoffMs(limits, attempt, this.#random));
    return withinSeconds;
  }

  /** Records that the retried step makes progress. Returns whether it had a problem until now. */
  recordProgress(name: string): boolean {
    return this.#problems.delete(name);
  }

  recordSuccess(name: string): void {
    this.#attempts.delete(name);
    this.#problems.delete(name);
    this.#retryAtMs.delete(name);
  }

  sliceChanged(): void {
    for (const [name, { reason }] of this.#problems) if (slicesFault.has(reason)) this.#retryAtMs.delete(name);
  }
}
