/**
 * Decides when a message that fails has held up the others for long enough, and is parked.
 *
 * A bad link, a rate limit and a message at which the destination disconnects all look alike. So the unanswered messages
 * are repeated one at a time, and the first one keeps its place for a while. Parking it too early costs only the order.
 */
import type { Clock } from "#lib/clock.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";
import { type Failure, isLimit, isPlainRefusal, isRefusal } from "./failure-codes.ts";
import type { StoredMessage } from "./stored-group.ts";

const failuresMin = 3;
const waitMs = 10_000;
/** Many limits count the messages of a minute. */
const limitWaitMs = 70_000;
const suspectsMax = 200;

interface Suspect {
  /** How often it has failed on its own, and since when. */
  failures: number;
  sinceMs: number;
}

export class Setbacks {
  readonly #clock: Clock;
  /** By the message's number. */
  readonly #suspects = new Map<number, Suspect>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  mustTravelAlone({ number }: StoredMessage): boolean {
    return this.#suspects.has(number);
  }

  /** Notes a message that must be repeated, although it may not be the cause. */
  suspect({ number }: StoredMessage): Suspect {
    const suspect = this.#suspects.getOrInsertComputed(number, () => ({ failures: 0, sinceMs: 0 }));
    forgetOldest(this.#suspects, suspectsMax);
    return suspect;
  }

  /** Notes a failure that belongs to this message alone. Returns whether it is to be parked now. */
  noteFailure(message: StoredMessage, failure: Failure): boolean {
    if (isPlainRefusal(failure)) return true;
    const nowMs = this.#clock.monotonicMs();
    const suspect = this.suspect(message);
    if (suspect.failures === 0) suspect.sinceMs = nowMs;
    suspect.failures += 1;
    // The reason in a DISCONNECT may be about the connection, such as an expired login.
    if (isRefusal(failure.code)) return suspect.failures > 1;
    return suspect.failures >= failuresMin && nowMs - suspect.sinceMs >= (isLimit(failure.code) ? limitWaitMs : waitMs);
  }

  forget({ number }: StoredMessage): void {
    this.#suspects.delete(number);
  }
}

/** Messages with the same topic and about the same size are likely to meet the same answer. */
export function classifyMessage({ topic, payload }: StoredMessage): string {
  return `${Math.clz32(payload.length)} ${topic}`;
}
