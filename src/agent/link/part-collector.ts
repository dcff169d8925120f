/** Joins the parts of a slice message (`protocol/slice-parts.ts`). */
import { decodePart, type PartQuestion } from "#protocol/slice-parts.ts";

export type Collected =
  /** The complete message. */
  | { readonly type: "whole"; readonly text: string }
  | { readonly type: "partial"; readonly next: PartQuestion }
  /** The received part is not the one that was requested. */
  | { readonly type: "outOfTurn" };

export class PartCollector {
  #next: PartQuestion | undefined;
  #decoder = new TextDecoder();
  #text = "";

  /** Adds one part of a split message, ignoring parts of other sessions. Throws if `payload` cannot be decoded. */
  addPart(payload: Uint8Array, session: string): Collected {
    const { head, bytes } = decodePart(payload);
    const { sequence, index, count } = head;
    const isAsked = index === 0 || (this.#next?.sequence === sequence && this.#next.index === index);
    if (head.session !== session || !isAsked) return { type: "outOfTurn" };
    if (index === 0) this.forget();
    const isLast = index === count - 1;
    // A character may be split between two parts.
    this.#text += this.#decoder.decode(bytes, { stream: !isLast });
    if (!isLast) {
      this.#next = { session, sequence, index: index + 1 };
      return { type: "partial", next: this.#next };
    }
    const text = this.#text;
    this.forget();
    return { type: "whole", text };
  }

  forget(): void {
    this.#next = undefined;
    this.#decoder = new TextDecoder();
    this.#text = "";
  }
}
