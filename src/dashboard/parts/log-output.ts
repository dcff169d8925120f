/** Writes log lines directly to the DOM, once per frame, because they may arrive faster than components render. */

const linesMax = 5_000;
/** New lines scroll into view only if the log is within this distance of its end. */
const nearEndPixels = 40;

export class LogOutput {
  readonly #place: HTMLElement;
  /** All kept lines; only the matching ones are in the page. */
  #kept: string[] = [];
  #fresh: string[] = [];
  #frame = 0;
  #wanted = "";
  readonly #onCount: (matching: number, kept: number) => void;

  /** `onCount` receives the numbers of matching and of all lines. */
  constructor(place: HTMLElement, onCount: (matching: number, kept: number) => void) {
    this.#place = place;
    this.#onCount = onCount;
  }

  add(lines: readonly string[]): void {
    this.#fresh.push(...lines);
    if (this.#frame === 0) this.#frame = requestAnimationFrame(() => this.#renderLines());
  }

  /** Shows only lines that contain the text, ignoring case; an empty text shows all. */
  search(text: string): void {
    this.#wanted = text.toLowerCase();
    const lines = this.#kept.filter((line) => this.#matchesSearch(line));
    this.#place.replaceChildren(...(lines.length === 0 ? [] : [createLineBlock(lines)]));
    this.#place.scrollTop = this.#place.scrollHeight;
    this.#onCount(lines.length, this.#kept.length);
  }

  clear(): void {
    cancelAnimationFrame(this.#frame);
    this.#frame = 0;
    this.#kept = [];
    this.#fresh = [];
    this.#place.replaceChildren();
  }

  #renderLines(): void {
    this.#frame = 0;
    const { scrollHeight, scrollTop, clientHeight } = this.#place;
    const isFollowed = scrollHeight - scrollTop - clientHeight < nearEndPixels;
    const fresh = this.#fresh.slice(-linesMax);
    this.#fresh = [];
    this.#kept = [...this.#kept, ...fresh].slice(-linesMax);
    const lines = fresh.filter((line) => this.#matchesSearch(line));
    if (lines.length > 0) this.#place.append(createLineBlock(lines));
    this.#dropOldest();
    if (isFollowed) this.#place.scrollTop = this.#place.scrollHeight;
    if (this.#wanted !== "") this.#onCount(this.#linesInPage(), this.#kept.length);
  }

  /** Removes old lines in blocks. */
  #dropOldest(): void {
    let count = this.#linesInPage();
    while (count > linesMax && this.#place.childElementCount > 1) {
      const { firstElementChild: oldest } = this.#place;
      count -= countBlockLines(oldest);
      oldest?.remove();
    }
  }

  #linesInPage(): number {
    return Array.from(this.#place.children, countBlockLines).reduce((sum, lines) => sum + lines, 0);
  }

  #matchesSearch(line: string): boolean {
    return this.#wanted === "" || line.toLowerCase().includes(this.#wanted);
  }
}

function createLineBlock(lines: readonly string[]): HTMLElement {
  const block = document.createElement("span");
  block.textContent = `${lines.join("\n")}\n`;
  block.dataset["lines"] = String(lines.length);
  return block;
}

function countBlockLines(block: Element | null): number {
  return block instanceof HTMLElement ? Number(block.dataset["lines"]) : 0;
}
