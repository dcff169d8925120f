/** Limits how many requests are served at a time, and how much memory their bodies take, so that none queue in memory. */
import type { IncomingMessage } from "node:http";
import { ApiError } from "#api/api-error.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { nextTurn } from "../next-turn.ts";

const retrySeconds = 1;

export interface InFlight {
  /** Takes a slot, and returns the function that releases it; undefined if no slot is free. */
  enter(): (() => void) | undefined;
}

export function createInFlightLimit(inFlightMax: number): InFlight {
  let current = 0;
  return {
    enter() {
      if (current >= inFlightMax) return undefined;
      current += 1;
      let left = false;
      return () => {
        if (!left) current -= 1;
        left = true;
      };
    },
  };
}

/** Wraps a limit so that a request can release its slot before it has been answered. */
export function makeReleasable(bound: InFlight): InFlight & { leave(): void } {
  let leave: (() => void) | undefined;
  return {
    enter() {
      leave = bound.enter();
      return leave;
    },
    leave: () => leave?.(),
  };
}

/** Runs `action` while it counts towards all `bounds`. Throws `ApiError` (429) at the limit of any. */
export async function runWithinLimits<T>(bounds: readonly InFlight[], action: () => Promise<T>): Promise<T> {
  const leaving: (() => void)[] = [];
  try {
    for (const bound of bounds) {
      const leave = bound.enter();
      if (leave === undefined) throw ApiError.tooManyRequests("too many requests at once; try again", retrySeconds);
      leaving.push(leave);
    }
    return await action();
  } finally {
    for (const leave of leaving) leave();
  }
}

/** The largest body that is read. */
export const bodyBytesMax = 3 * 1024 * 1024;
/** Bodies of at least this size count towards one shared memory limit. */
export const largeBytesMin = 64 * 1024;
/** The limit for all large bodies together. Until a body is parsed, it takes ten times its size. */
const largeBytesMax = 4 * bodyBytesMax;

/** Limits the bytes of all large bodies together, and parses one of them at a time. */
export class LargeBodies {
  readonly #turns = new KeyedMutex();
  #underWayBytes = 0;

  /** The limit for the request's body; undefined for a small one. */
  inFlightLimitOf({ headers }: IncomingMessage): InFlight | undefined {
    const { "content-length": length, "transfer-encoding": coding } = headers;
    // A body of unknown size counts as the largest.
    const bytes = coding === undefined ? Math.min(Number(length ?? 0), bodyBytesMax) : bodyBytesMax;
    if (bytes < largeBytesMin) return undefined;
    return {
      enter: () => {
        if (this.#underWayBytes + bytes > largeBytesMax) return undefined;
        this.#underWayBytes += bytes;
        return () => {
          this.#underWayBytes -= bytes;
        };
      },
    };
  }

  /**
   * Runs `action` on a large body that has arrived completely, one at a time: a slow sender must not delay the others.
   * The next action begins when this one ends or calls `endTurn`, which it does if it only has to wait from then on.
   */
  async runExclusively<T>(action: (endTurn: () => void) => Promise<T>): Promise<T> {
    const work = Promise.withResolvers<T>();
    await this.#turns.run("", async () => {
      // Yield to the event loop between two bodies, above all for heartbeats.
      await nextTurn();
      const turn = Promise.withResolvers<void>();
      action(turn.resolve).then(work.resolve, work.reject).finally(turn.resolve);
      await turn.promise;
    });
    return work.promise;
  }
}

/** Frees a large body's memory at once. V8 lets garbage outside its heap grow to 64 MB before it collects any. */
export function freeBuffer({ buffer, length }: Buffer): void {
  if (length >= largeBytesMin && buffer.byteLength === length && buffer instanceof ArrayBuffer) buffer.transfer(0);
}
