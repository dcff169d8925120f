/**
 * Manages the service account tokens of the board's pods: requests them when needed, and replaces them before they
 * expire.
 */
import type { Pod } from "#api/kinds/pod.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { msUntilRenewal, newTokenFreshMs, signingKeyId } from "./token-life.ts";
import type { TokenRequester } from "./token-requester.ts";

/** The delay before a failed token request is retried. */
const retryMs = 10_000;

/** A `serviceAccountToken` source of a projected volume. */
export interface TokenSource {
  readonly path: string;
  readonly audience?: string | undefined;
  readonly expirationSeconds: number;
}

interface Held {
  readonly token: string | undefined;
  /** When to renew the token. Monotonic time, so that changes of the wall clock do not matter. */
  readonly renewAtMs: number;
  /** Whether the last request failed. */
  readonly hasFailed?: boolean;
}

export interface PodTokensOptions {
  readonly questions: Pick<TokenRequester, "requestToken">;
  /** After a rekey, the id of the new signing key. Tokens of other keys are replaced at once. */
  readonly keyId?: string | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

export class PodTokens {
  readonly #options: PodTokensOptions;
  /** The tokens by pod uid, then by volume and path. After a restart, they are read from the pods' files. */
  readonly #held = new Map<string, Map<string, Held>>();

  constructor(options: PodTokensOptions) {
    this.#options = options;
  }

  /**
   * Returns the token for `source.path`. `published` is the current one, which stays if no newer one is available.
   * Never throws: a disconnected board runs its pods with old tokens, or without any.
   */
  async tokenFor(
    pod: Pod,
    volume: string,
    source: TokenSource,
    published: string | undefined,
  ): Promise<string | undefined> {
    const { clock, questions, log } = this.#options;
    const { uid = "", name, namespace = "" } = pod.metadata;
    const key = `${volume} ${source.path}`;
    const held = this.#held.get(uid)?.get(key) ?? this.#adoptPublishedToken(published);
    if (clock.monotonicMs() < held.renewAtMs) {
      this.#storeToken(uid, key, held);
      return held.token;
    }
    const serviceAccount = pod.spec.serviceAccountName ?? "default";
    const { audience = "", expirationSeconds } = source;
    try {
      const token = await questions.requestToken({ namespace, name, uid, serviceAccount, audience, expirationSeconds });
      const renewAtMs = clock.monotonicMs() + Math.max(retryMs, newTokenFreshMs(token));
      this.#storeToken(uid, key, { token, renewAtMs });
      return token;
    } catch (error) {
      log.debug("cannot renew a pod's token, will retry", { pod: `${namespace}/${name}`, reason: messageOf(error) });
      this.#storeToken(uid, key, { token: held.token, renewAtMs: clock.monotonicMs() + retryMs, hasFailed: true });
      return held.token;
    }
  }

  /** Makes failed requests due at once. Call it when a voter is connected again. */
  voterIsBack(): void {
    this.#makeDue(({ hasFailed }) => hasFailed === true);
  }

  /** Makes the tokens due that are old by a voter's time. When its clock is set forward, they expire at once. */
  judgeByVoterTime(timeMs: number): void {
    this.#makeDue(({ token }) => token !== undefined && msUntilRenewal(token, timeMs) === 0);
  }

  #makeDue(isDue: (held: Held) => boolean): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const ofPod of this.#held.values()) {
      for (const [key, held] of ofPod) if (isDue(held)) ofPod.set(key, { ...held, renewAtMs: nowMs });
    }
  }

  isRenewalDue(uid: string): boolean {
    return this.renewalDelayMs(uid) === 0;
  }

  /** Milliseconds until the first of the pod's tokens should be replaced; undefined if it has none. */
  renewalDelayMs(uid: string): number | undefined {
    const held = [...(this.#held.get(uid)?.values() ?? [])];
    if (held.length === 0) return undefined;
    const first = Math.min(...held.map(({ renewAtMs }) => renewAtMs));
    return Math.max(0, first - this.#options.clock.monotonicMs());
  }

  forget(uid: string): void {
    this.#held.delete(uid);
  }

  #adoptPublishedToken(published: string | undefined): Held {
    const { clock, keyId } = this.#options;
    const isUsable = published !== undefined && (keyId === undefined || signingKeyId(published) === keyId);
    const freshMs = isUsable ? msUntilRenewal(published, epochMs(clock.now())) : 0;
    return { token: published, renewAtMs: clock.monotonicMs() + freshMs };
  }

  #storeToken(uid: string, key: string, held: Held): void {
    this.#held.getOrInsert(uid, new Map()).set(key, held);
  }
}
