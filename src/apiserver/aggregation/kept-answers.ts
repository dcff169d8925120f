/**
 * Caches the responses of extensions to one query, and refreshes them in the background on use. A slow or failed
 * extension only delays callers until its first response, and only briefly.
 */
import { isConditionTrue } from "#api/meta/condition.ts";
import type { Clock } from "#lib/clock.ts";
import type { AggregatedApi } from "./aggregated-apis.ts";

export interface KeptAnswersOptions<Answer> {
  readonly clock: Clock;
  readonly renewMs: number;
  /** Queries the extension; `before` is its previous response. Returns undefined without a response; never throws. */
  read(api: AggregatedApi, before: Answer | undefined): Promise<Answer | undefined>;
  /** Whether the cached response is still used after the extension becomes unavailable. */
  readonly outlivesExtension: boolean;
}

interface Known<Answer> {
  readonly resourceVersion: string;
  readonly answer: Answer | undefined;
  readonly atMs: number;
  reading: Promise<void> | undefined;
}

/** The longest wait for the first response of an available extension. */
const waitMsMax = 2_000;

export class KeptAnswers<Answer> {
  readonly #options: KeptAnswersOptions<Answer>;
  /** The cached responses, by APIService name. */
  readonly #known = new Map<string, Known<Answer>>();

  constructor(options: KeptAnswersOptions<Answer>) {
    this.#options = options;
  }

  /** Returns the responses in the order of `apis`, and drops all other APIs from the cache. */
  async answersFor(apis: readonly AggregatedApi[]): Promise<readonly (Answer | undefined)[]> {
    const names = new Set(apis.map(({ name }) => name));
    for (const name of this.#known.keys()) if (!names.has(name)) this.#known.delete(name);
    return Promise.all(apis.map((api) => this.#getAnswer(api)));
  }

  async #getAnswer(api: AggregatedApi): Promise<Answer | undefined> {
    const { clock, renewMs, outlivesExtension } = this.#options;
    const { name, resourceVersion } = api;
    const before = this.#known.get(name);
    const isSame = before?.resourceVersion === resourceVersion;
    if (!isSame || (isAvailable(api) && clock.monotonicMs() - before.atMs > renewMs && before.reading === undefined)) {
      const answer = isSame || outlivesExtension || isAvailable(api) ? before?.answer : undefined;
      const known: Known<Answer> = { resourceVersion, answer, atMs: clock.monotonicMs(), reading: undefined };
      this.#known.set(name, known);
      if (isAvailable(api)) known.reading = this.#renew(api, known);
    }
    const known = this.#known.get(name);
    if (known?.answer === undefined && known?.reading !== undefined) await this.#waitAtMost(waitMsMax, known.reading);
    return this.#known.get(name)?.answer;
  }

  async #renew(api: AggregatedApi, known: Known<Answer>): Promise<void> {
    const answer = await this.#options.read(api, known.answer);
    if (this.#known.get(api.name) === known) this.#known.set(api.name, { ...known, answer, reading: undefined });
  }

  async #waitAtMost(delayMs: number, work: Promise<void>): Promise<void> {
    const late = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(delayMs, late.resolve);
    await Promise.race([work, late.promise]);
    cancel();
  }
}

function isAvailable({ status }: AggregatedApi): boolean {
  return isConditionTrue(status.conditions, "Available");
}
