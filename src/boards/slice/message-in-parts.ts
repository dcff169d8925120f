/** Sends one slice message to a board in parts, each when the board requests it (`protocol/slice-parts.ts`). */
import type { Clock } from "#lib/clock.ts";
import { encodePart, type PartQuestion, type Pieces, partCount } from "#protocol/slice-parts.ts";

/** The time after which the first part is sent again. A board asks for the next part at once, so something was lost. */
const repeatMs = 60_000;

export class MessageInParts {
  readonly #message: Pieces;
  readonly #first: PartQuestion;
  readonly #send: (part: Uint8Array) => void;
  readonly #clock: Clock;
  #cancelRepeat = () => {};

  /** Sends the first part. */
  constructor(
    message: Pieces,
    place: { readonly session: string; readonly sequence: number },
    send: (part: Uint8Array) => void,
    clock: Clock,
  ) {
    this.#message = message;
    this.#first = { ...place, index: 0 };
    this.#send = send;
    this.#clock = clock;
    this.#sendFirstPart();
  }

  /** Sends the requested part. Returns whether it is the last one. */
  sendPart(question: PartQuestion): boolean {
    const { session, sequence } = this.#first;
    const count = partCount(this.#message);
    if (question.session !== session || question.sequence !== sequence || question.index >= count) return false;
    this.end();
    this.#send(encodePart(this.#message, question));
    return question.index === count - 1;
  }

  end(): void {
    this.#cancelRepeat();
  }

  #sendFirstPart(): void {
    this.#send(encodePart(this.#message, this.#first));
    this.#cancelRepeat = this.#clock.after(repeatMs, () => this.#sendFirstPart());
  }
}
