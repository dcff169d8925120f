/** Set-up of the files with labs: if anything in a file fails, the logs of its labs are kept. */
import { afterAll, type RunnerTask } from "vitest";
import { holdLogs } from "./kept-logs.ts";

const hasFailed = (task: RunnerTask): boolean =>
  task.result?.state === "fail" || ("tasks" in task && task.tasks.some(hasFailed));

const settleLogs = holdLogs();
// The first hook that is declared runs last, when the file has removed its labs.
// biome-ignore lint/correctness/noEmptyPattern: vitest requires a pattern here
afterAll(({}, file) => settleLogs(hasFailed(file) ? "failed" : "passed"));
