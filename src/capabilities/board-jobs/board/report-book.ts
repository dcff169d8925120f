/** The board's reports about its BoardJobs, and when each part of them has last changed. Pure. */
import { sameJson } from "#lib/same-json.ts";
import type { HandedReports } from "../contract/handed-reports.ts";
import type { JobReport, Run } from "../contract/run.ts";

/** A voter reads an answer of up to 1 MiB. The rest is for the uids of the other jobs. */
const reportsBytesMax = 800_000;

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
    for (const [uid, report] of changed) {
      this.#serial += 1;
      this.#changedAt.set(report, this.#serial);
      // Voters have dropped the runs of a job that was away.
      for (const run of report.runs)
        if (!this.#changedAt.has(run) || !before.has(uid)) this.#changedAt.set(run, this.#serial);
    }
    // The reports stay in the order of their changes.
    const unchanged = before.entries().filter(([uid]) => reports.has(uid) && !changed.has(uid));
    this.#reports = new Map([...unchanged, ...changed]);
  }

  /**
   * Returns the JSON for a voter that has the mark `known`. The mark of a partial answer has two serial numbers: that of the
   * voter's last whole answer, and that of the last report which has fitted.
   */
  handIn(known: string | undefined): string {
    const [process, ...serials] = known?.split(".") ?? [];
    const [wholeSerial = 0, partialSerial = wholeSerial] = process === this.#process ? serials.map(Number) : [];
    const serialOf = (part: JobReport | Run) => this.#changedAt.get(part) ?? 0;
    const handed: HandedReports = { mark: this.mark ?? "", jobs: [] };
    let freeBytes = reportsBytesMax;
    let sentSerial = partialSerial;
    for (const [uid, whole] of this.#reports) {
      const isDue = serialOf(whole) > partialSerial;
      const report = { ...whole, runs: whole.runs.map((run) => (serialOf(run) > wholeSerial ? run : run.number)) };
      // A character takes up to three bytes.
      if (isDue) freeBytes -= JSON.stringify(report).length * 3;
      const isSent = isDue && freeBytes >= 0;
      if (isSent) sentSerial = serialOf(whole);
      handed.jobs.push(isSent ? { uid, report } : { uid });
    }
    return JSON.stringify(
      freeBytes >= 0 ? handed : { ...handed, mark: `${this.#process}.${wholeSerial}.${sentSerial}` },
    );
  }
}
