/** The reports about BoardJobs that a voter holds, set by a test in place of its boards. */
import type { JobReport } from "#capabilities/board-jobs/contract/run.ts";
import type { HeldReports } from "#capabilities/board-jobs/contract/run-table.ts";

export class TestJobReports implements HeldReports {
  readonly #reports = new Map<string, JobReport>();
  readonly #listeners = new Set<(jobUid: string, board: string) => void>();

  reportOf(board: string, jobUid: string): JobReport | undefined {
    return this.#reports.get(`${board} ${jobUid}`);
  }

  onChange(listener: (jobUid: string, board: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  set(board: string, jobUid: string, report: JobReport): void {
    this.#reports.set(`${board} ${jobUid}`, report);
    for (const listener of this.#listeners) listener(jobUid, board);
  }

  /** As after a restart of the voter. */
  forget(): void {
    this.#reports.clear();
  }
}
