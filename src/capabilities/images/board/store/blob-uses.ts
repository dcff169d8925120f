/** Tracks which blobs are in use and how long the others are idle. Not persisted: a board's clock may be wrong. */
import type { Clock } from "#lib/clock.ts";

export class BlobUses {
  /** Uploaded blobs that no LoadedImage refers to yet. */
  readonly uploaded = new Set<string>();
  readonly #clock: Clock;
  readonly #startMs: number;
  readonly #protections = new Set<Set<string>>();
  readonly #usedAtMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
  }

  /** Returns a set of digests whose blobs are protected from removal until the set is disposed of. */
  protectBlobs(): Set<string> & Disposable {
    const digests = new Set<string>();
    this.#protections.add(digests);
    return Object.assign(digests, {
      [Symbol.dispose]: () => {
        this.#protections.delete(digests);
        for (const digest of digests) this.touch(digest);
      },
    });
  }

  get isIdle(): boolean {
    return this.#protections.size === 0;
  }

  isProtected(digest: string): boolean {
    return this.#protections.values().some((digests) => digests.has(digest));
  }

  touch(digest: string): void {
    this.#usedAtMs.set(digest, this.#clock.monotonicMs());
  }

  idleMs(digest: string): number {
    return this.#clock.monotonicMs() - (this.#usedAtMs.get(digest) ?? this.#startMs);
  }

  forget(digest: string): void {
    this.#usedAtMs.delete(digest);
    this.uploaded.delete(digest);
  }
}
