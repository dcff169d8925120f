/** Writes log lines directly to the DOM, once per frame, because they may arrive faster than components render. */
import { keepFairly } from "../state/keep-fairly.ts";

export interface ShownLine {
  readonly text: string;
  /** In merged logs: the board and container, which are shown and searched too, and the time. */
  readonly origin?: string;
  readonly timeMs?: number;
  /** Lines sort by this. It is the newest time of their log so far, so a log keeps its order if its clock goes back. */
  readonly orderMs?: number;
}

const keptMax = 25_000;
/** Of the kept lines, only the last ones that match are in the page. */
const shownMax = 1_000;
/** New lines scroll into view only if the log is within this distance of its end. */
const nearEndPixels = 40;
const timeFormat = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const dayFormat = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });

export class LogOutput {
  readonly #place: HTMLElement;
  #kept: ShownLine[] = [];
  #fresh: ShownLine[] = [];
  #isUnsorted = false;
  #frame = 0;
  #wanted = "";
  #matching = 0;
  readonly #onCount: (matching: number, kept: number) => void;

  /** `onCount` receives the numbers of matching and of all lines. */
  constructor(place: HTMLElement, onCount: (matching: number, kept: number) => void) {
    this.#place = place;
    this.#onCount = onCount;
  }

  /** With `areOld`, the lines are sorted in among the others by their time. */
  add(lines: readonly ShownLine[], { areOld = false } = {}): void {
    this.#fresh = this.#fresh.concat(lines);
    // A tab in the background draws no frames.
    if (this.#fresh.length > 2 * keptMax) this.#fresh = keepFairly(this.#fresh, keptMax);
    this.#isUnsorted ||= areOld && (lines[0]?.orderMs ?? 0) < (this.#kept.at(-1)?.orderMs ?? Number.POSITIVE_INFINITY);
    if (this.#frame === 0) this.#frame = requestAnimationFrame(() => this.#renderFresh());
  }

  /** Shows only lines that contain the text, ignoring case; an empty text shows all. */
  search(text: string): void {
    this.#wanted = text.toLowerCase();
    const lines = this.#kept.filter((line) => this.#matchesSearch(line));
    this.#matching = lines.length;
    this.#place.replaceChildren(...createBlocks(lines));
    this.#place.scrollTop = this.#place.scrollHeight;
    this.#onCount(lines.length, this.#kept.length);
  }

  /** All matching lines, as a file has them. */
  toText(): string {
    const format = ({ timeMs, origin, text }: ShownLine) =>
      [...(timeMs === undefined ? [] : [new Date(timeMs).toISOString(), origin]), `${text}\n`].join(" ");
    return this.#kept.flatMap((line) => (this.#matchesSearch(line) ? format(line) : [])).join("");
  }

  clear(): void {
    cancelAnimationFrame(this.#frame);
    this.#frame = 0;
    this.#kept = [];
    this.#fresh = [];
    this.search(this.#wanted);
  }

  #renderFresh(): void {
    this.#frame = 0;
    const { scrollHeight, scrollTop, clientHeight } = this.#place;
    const isFollowed = scrollHeight - scrollTop - clientHeight < nearEndPixels;
    const lines = this.#fresh.filter((line) => this.#matchesSearch(line));
    this.#kept = this.#kept.concat(this.#fresh);
    this.#fresh = [];
    this.#matching += lines.length;
    if (this.#kept.length > keptMax) {
      this.#kept = keepFairly(this.#kept, keptMax * 0.9);
      this.#matching = this.#kept.filter((line) => this.#matchesSearch(line)).length;
    }
    if (this.#isUnsorted && isFollowed) {
      this.#isUnsorted = false;
      this.#kept.sort((one, other) => (one.orderMs ?? 0) - (other.orderMs ?? 0));
      this.search(this.#wanted);
      return;
    }
    this.#isUnsorted = false;
    this.#place.append(...createBlocks(lines));
    this.#dropOldest();
    if (isFollowed) this.#place.scrollTop = this.#place.scrollHeight;
    if (this.#wanted !== "") this.#onCount(this.#matching, this.#kept.length);
  }

  /** Removes old lines in blocks. */
  #dropOldest(): void {
    let count = Array.from(this.#place.children, countBlockLines).reduce((sum, lines) => sum + lines, 0);
    while (count > shownMax && this.#place.childElementCount > 1) {
      const { firstElementChild: oldest } = this.#place;
      count -= countBlockLines(oldest);
      oldest?.remove();
    }
  }

  #matchesSearch({ origin, text }: ShownLine): boolean {
    return (
      this.#wanted === "" || (origin === undefined ? text : `${origin} ${text}`).toLowerCase().includes(this.#wanted)
    );
  }
}

/** Blocks are small, so that dropping one leaves the page nearly full. */
function createBlocks(all: readonly ShownLine[]): HTMLElement[] {
  const lines = all.slice(-shownMax);
  const today = new Date().setHours(0, 0, 0, 0);
  return Array.from(Map.groupBy(lines, (_, index) => Math.floor(index / 100)).values(), (some) => {
    const block = document.createElement("span");
    block.className = "log-block";
    block.dataset["lines"] = String(some.length);
    block.append(...some.flatMap((line) => [...createLabel(line, today), `${line.text}\n`]));
    return block;
  });
}

function createLabel({ origin, timeMs }: ShownLine, todayMs: number): (Node | string)[] {
  if (origin === undefined || timeMs === undefined) return [];
  const name = document.createElement("b");
  name.textContent = origin;
  const time = document.createElement("time");
  time.textContent = `${timeMs < todayMs ? `${dayFormat.format(timeMs)} ` : ""}${timeFormat.format(timeMs)} `;
  return [time, name, " "];
}

function countBlockLines(block: Element | null): number {
  return block instanceof HTMLElement ? Number(block.dataset["lines"]) : 0;
}
