/** The board's reports about its BoardJobs, and when each part of them has last changed. Pure. */
import { sameJson } from "../../../lib/same-json.ts";
import type { HandedReports } from "../contract/handed-reports.ts";
import type { JobReport, Run } from "../contract/run.ts";

/** A voter reads no longer answer. */
const answerBytesMax = 1_000_000;

export class ReportBook {
  readonly #process: string;
  readonly #changedAt = new WeakMap<JobReport | Run, number>();
  #reports: ReadonlyMap<string, JobReport> = new Map();
  #serial = 0;

  constructor(process: string) {
    this.#process = process;
  }

  /** Undefined while the board has no job. */
  get mark(): string | undefined {
    return this.#reports.size === 0 ? undefined : `${this.#process}.${this.#serial}`;
  }

  /** Takes the present reports, by the uids of their jobs. */
  update(reports: ReadonlyMap<string, JobReport>): void {
    const before = this.#reports;
    const changed = new Map(reports.entries().filter(([uid, report]) => !sameJson(report, before.get(uid))));
    if (changed.size === 0 && reports.size === before.size) return;
    this.#serial += 1;
    for (const report of changed.values())
      for (const part of [report, ...report.runs])
        if (!this.#changedAt.has(part)) this.#changedAt.set(part, this.#serial);
    this.#reports = new Map([...before.entries().filter(([uid]) => reports.has(uid)), ...changed]);
  }

  /** Returns the JSON for a voter that has the mark `known`. */
  handIn(known: string | undefined): string {
    const [process, serial] = known?.split(".") ?? [];
    const isKnown = (part: JobReport | Run) =>
      process === this.#process && (this.#changedAt.get(part) ?? 0) <= Number(serial);
    const jobs = Array.from(this.#reports, ([uid, report]) => {
      if (isKnown(report)) return { uid };
      return { uid, report: { ...report, runs: report.runs.map((run) => (isKnown(run) ? run.number : run)) } };
    });
    const handed: HandedReports = { mark: this.mark ?? "", jobs };
    const text = JSON.stringify(handed);
    // A character takes up to three bytes.
    if (text.length * 3 <= answerBytesMax) return text;
    return JSON.stringify(handed, (key, value: unknown) => (key === "log" ? undefined : value));
  }
}
