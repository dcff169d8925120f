/** Prefetches the images of pods that have not started, and retries after failures. */

import type { Pod } from "#api/kinds/pod.ts";
import { type ImageUse, imageUsesOf, rolloutKeyOf } from "#api/rules/images/pod-images.ts";
import { type BackoffLimits, backoffMs } from "#lib/backoff.ts";
import { messageOf } from "#lib/errors.ts";
import type { AgentContext } from "../agent-context.ts";
import type { LocalImage } from "./image.ts";
import { assignedBuild, ensurePodImage } from "./pod-image.ts";
import { isFaultOfImage } from "./pull-failure.ts";
import { sliceFingerprint } from "./references.ts";
import { StepError } from "./step-error.ts";

const retry: BackoffLimits = { delayMsMin: 10_000, delayMsMax: 300_000 };
const mustWait = new Error("the board may not fetch now");

/** `unknown` until the engine has been checked; `waiting` if an image is missing and the board may not fetch yet. */
export type FetchState = "unknown" | "waiting" | "there" | FetchProgress;

interface FetchProgress {
  /** `FetchDelayed` may pass by itself, as a lost link does. `FetchFailed` needs a person, as a wrong name does. */
  readonly reason: "Fetching" | "FetchDelayed" | "FetchFailed";
  readonly message: string;
}

export class ImagePrefetch {
  /** The images that the engine already has, by the names that the pod uses. */
  readonly images = new Map<string, LocalImage>();
  /** By pod and image, because two pods may get different builds of one name. */
  readonly #ids = new Map<string, string>();
  readonly #context: AgentContext;
  readonly #nextVersion: string | undefined;
  readonly #onChange: () => void;
  #state: FetchState = "unknown";
  #fingerprint = "";
  /** The attempt that is queued behind the current one. */
  #due: { readonly pods: readonly Pod[]; readonly mayFetch: boolean } | undefined;
  #attempt: AbortController | undefined;
  #mayFetch = true;
  #failures = 0;
  #cancelRetry = () => {};

  /** `nextVersion` is set when the images are for a future pod that does not exist yet. */
  constructor(context: AgentContext, nextVersion: string | undefined, onChange: () => void) {
    this.#context = context;
    this.#nextVersion = nextVersion;
    this.#onChange = onChange;
  }

  get state(): FetchState {
    return this.#state;
  }

  get imageIds(): readonly string[] {
    return [...this.#ids.values()];
  }

  /** Starts the prefetch, and repeats it when image digests or Secrets change. Downloads pause unless `mayFetch`. */
  update(pods: readonly Pod[], mayFetch: boolean): void {
    const builds = (pod: Pod) => imageUsesOf(pod).map((use) => assignedBuild(pod, use, this.#context)?.digest);
    const fingerprint = pods.flatMap((pod) => [sliceFingerprint(pod, this.#context), ...builds(pod)]).join(" ");
    const haveHoursChanged = mayFetch !== this.#mayFetch && this.#state !== "there";
    if (!mayFetch && this.#mayFetch) this.#attempt?.abort(mustWait);
    const isInterrupted = this.#attempt?.signal.aborted === true;
    this.#mayFetch = mayFetch;
    if (fingerprint === this.#fingerprint && !haveHoursChanged && !isInterrupted) return;
    this.#fingerprint = fingerprint;
    this.#queueAttempt(pods);
  }

  end(): void {
    this.#due = undefined;
    this.#cancelRetry();
    this.#attempt?.abort(new Error("the images are no longer needed"));
  }

  #queueAttempt(pods: readonly Pod[]): void {
    this.#cancelRetry();
    this.#due = { pods, mayFetch: this.#mayFetch };
    if (this.#attempt === undefined) void this.#runQueuedAttempts();
  }

  async #runQueuedAttempts(): Promise<void> {
    while (this.#due !== undefined) {
      const { pods, mayFetch } = this.#due;
      this.#due = undefined;
      this.#attempt = new AbortController();
      const { signal } = this.#attempt;
      try {
        for (const pod of pods) for (const use of imageUsesOf(pod)) await this.#fetch(pod, use, mayFetch, signal);
        this.#failures = 0;
        if (this.#due === undefined && !signal.aborted) this.#setState("there");
      } catch (thrown) {
        if (signal.aborted) continue;
        if (thrown === mustWait) this.#setState("waiting");
        else this.#handleFailure(pods, thrown);
      }
    }
    this.#attempt = undefined;
  }

  async #fetch(pod: Pod, { image, policy }: ImageUse, mayFetch: boolean, signal: AbortSignal): Promise<void> {
    const fetching: FetchProgress = { reason: "Fetching", message: `fetching ${image}` };
    const ahead = {
      nextVersion: this.#nextVersion,
      beforePull: () => {
        if (!mayFetch) throw mustWait;
        // After a failure, report only real progress: each change of the state causes a write on the voters.
        if (this.#failures === 0 && !signal.aborted) this.#setState(fetching);
      },
    };
    const onBytes = () => {
      if (!signal.aborted) this.#setState(fetching);
    };
    const wanted = {
      name: "",
      image,
      imagePullPolicy: policy === "Always" || policy === "Never" ? policy : undefined,
    } as const;
    const local = await ensurePodImage(pod, wanted, { isRestart: false, ahead, onBytes }, this.#context, signal);
    this.images.set(image, local);
    this.#ids.set(`${rolloutKeyOf(pod)} ${image}`, local.id);
    if (local.isPulled === true) this.#context.events.record(pod, "Normal", "Pulled", local.message);
  }

  #handleFailure(pods: readonly Pod[], thrown: unknown): void {
    const { clock, random, events } = this.#context;
    const isLasting = thrown instanceof StepError && (thrown.reason !== "ErrImagePull" || isFaultOfImage(thrown.cause));
    const reason = isLasting ? "FetchFailed" : "FetchDelayed";
    const message = messageOf(thrown);
    if (pods[0] !== undefined) events.record(pods[0], "Warning", reason, message);
    // Compare reasons, not messages: the message for one cause may differ between attempts.
    if (typeof this.#state === "string" || this.#state.reason !== reason) this.#setState({ reason, message });
    if (this.#due === undefined)
      this.#cancelRetry = clock.after(backoffMs(retry, this.#failures, random), () => this.#queueAttempt(pods));
    this.#failures += 1;
  }

  #setState(state: FetchState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#onChange();
  }
}
