/** The status and the reports of the BoardJob `water`, as a leader and its boards would have made them. */
import type { BoardGroup, BoardJobStatus } from "#capabilities/board-jobs/contract/board-job-status.ts";
import type { JobReport, Run } from "#capabilities/board-jobs/contract/run.ts";

export const jobsPath = "/apis/bramble.io/v1/namespaces/default/boardjobs";

const template = { spec: { restartPolicy: "Never", containers: [{ name: "valve", image: "farm/valve:1" }] } };

export function makeJob(name: string, spec: object = { schedule: "0 6 * * *" }): object {
  return { apiVersion: "bramble.io/v1", kind: "BoardJob", metadata: { name }, spec: { ...spec, template } };
}

/** Six o'clock in the reader's time zone, on a day of March 2027. */
export function sixOClockMs(day: number): number {
  return new Date(2027, 2, day, 6).getTime();
}

export function makeRun(day: number, fields: Partial<Run> = {}): Run {
  const log = `valve open\nwatered on day ${day}\n`;
  return {
    number: day,
    version: "v",
    outcome: "Succeeded",
    startedMs: sixOClockMs(day),
    durationMs: 9_000,
    log,
    ...fields,
  };
}

export function makeReport(...runs: Run[]): JobReport {
  const count = (outcome: string) => runs.filter((run) => run.outcome === outcome).length;
  const totals = { succeeded: count("Succeeded"), failed: count("Failed"), missed: count("Missed") };
  return { revision: 1, timeZone: "Europe/Berlin", nextMs: sixOClockMs(7), totals, runs };
}

export const hostileLine = "<img src=x> \u001b]0;title\u0007\u009b2J no water";

const failure = {
  outcome: "Failed",
  exitCode: 1,
  message: "exit code 1",
  log: `valve open\n${hostileLine}\n`,
} as const;
const miss = { number: 1, version: "v", outcome: "Missed", scheduledMs: sixOClockMs(1), missed: 3 } as const;

/** pi-4 has no report. */
export const sampleReports: ReadonlyMap<string, JobReport> = new Map([
  ["pi-1", makeReport({ ...miss, message: "the board was off" }, ...[2, 3, 4, 5, 6].map((day) => makeRun(day)))],
  ["pi-2", makeReport(makeRun(5), makeRun(6, failure))],
  ["pi-3", { ...makeReport(makeRun(4, { isDateUnsure: true })), isDateUnsure: true }],
]);

export const isSampleOnline = (board: string) => board !== "pi-3" && board !== "pi-4";

const boards: BoardGroup[] = [
  { state: "Failed", message: "exit code 1", names: ["pi-2"] },
  { state: "Refused", message: "the namespace's quota has no room for its run", names: ["pi-5"] },
  { state: "Ready", names: ["pi-1", "pi-3", "pi-4"] },
];

export const sampleJobStatus: BoardJobStatus = { observedGeneration: 1, phase: "Scheduled", boards };
