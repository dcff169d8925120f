import { quotePath } from "../../../board/transfer/volume-path.ts";

const examplesMax = 3;

/** Counts the findings of a check, and names the first few. */
export class Findings {
  readonly #examples: string[] = [];
  #count = 0;

  /** Adds a finding. `what` is the text after the path, such as "is missing". */
  add(path: string, what: string): void {
    this.addText(`${quotePath(path)} ${what}`);
  }

  addText(text: string): void {
    if (this.#examples.includes(text)) return;
    this.#count += 1;
    if (this.#examples.length < examplesMax) this.#examples.push(text);
  }

  get text(): string | undefined {
    const more = this.#count - this.#examples.length;
    return [...this.#examples, ...(more > 0 ? [`and ${more} more`] : [])].join(", ") || undefined;
  }
}
