/** As many series as a fleet may have. A series takes all its memory with its first sample. */
import { chartRanges } from "#capabilities/history/contract/charts.ts";
import { applicationSeriesKey, boardKey, SeriesTable } from "#capabilities/history/leader/charts/series-table.ts";
import { seededRandom } from "#lib/random.ts";

export class FullCharts {
  readonly table: SeriesTable;
  /** The usual value of each measure, by series. */
  readonly #levels = new Map<string, readonly number[]>();
  readonly #random = seededRandom(1);

  constructor(boards: number, nowMs: number) {
    this.table = new SeriesTable(() => boards);
    for (let index = 0; index < boards; index += 1) this.#levels.set(boardKey(`board-${index}`), [20, 50, 55, 0.6, 30]);
    for (let index = 0; index < this.table.applicationsMax; index += 1) {
      const key = applicationSeriesKey(crypto.randomUUID(), { type: "deployments", name: `application-${index}` });
      this.#levels.set(key, [0.1 * this.#random.next(), 300 * this.#random.next()]);
    }
    this.measure(nowMs);
  }

  /** Fills every step of all ranges with noisy samples. */
  fill(nowMs: number): void {
    for (const { steps, stepSeconds } of [chartRanges.month, chartRanges.day, chartRanges.hour])
      for (let step = steps - 1; step >= 0; step -= 1) this.measure(nowMs - step * stepSeconds * 1_000);
  }

  get count(): number {
    return this.#levels.size;
  }

  /** Adds two samples to each series, so that means and peaks differ. They vary by a tenth of their level. */
  measure(nowMs: number): void {
    for (const [key, levels] of this.#levels) {
      const sample = () => levels.map((level) => level * (0.95 + 0.1 * this.#random.next()));
      this.table.open(key)?.add(sample(), nowMs);
      this.table.open(key)?.add(sample(), nowMs);
    }
  }
}
