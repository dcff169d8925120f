import { expect, it } from "vitest";
import { kernelDate, kernelMs } from "#lib/dates.ts";
import { filesOverBudget } from "./plan.ts";

const file = (name: string, bytes: number, keptMs: number, resource = "deployments") => ({
  namespace: "shop",
  owner: { resource, name },
  bytes,
  keptMs: kernelDate(keptMs),
});
const dropped = (files: readonly ReturnType<typeof file>[], bytesMax: number) =>
  filesOverBudget(files, { bytesMax, ageMsMax: 100 }, (date) => 100 - kernelMs(date)).map(
    ({ owner, keptMs }) => `${owner.name} ${keptMs}`,
  );

it("drops logs that are too old, and none within the budget", () => {
  expect(dropped([file("web", 5, 0), file("web", 5, 1)], 10)).toEqual(["web 0"]);
});

it("takes from the workload that has the most, its oldest first", () => {
  const talker = [2, 3, 4].map((keptMs) => file("talker", 40, keptMs));
  expect(dropped([file("quiet", 5, 1), ...talker], 50)).toEqual(["talker 3", "talker 2"]);
});

it("counts the Jobs of a CronJob together", () => {
  const runs = [2, 3, 4].map((keptMs) => file(`backup-2900000${keptMs}`, 10, keptMs, "jobs"));
  expect(dropped([file("web", 15, 1), ...runs], 25)).toEqual(["backup-29000003 3", "backup-29000002 2"]);
});

it("keeps a new log rather than those from the time when the clock was ahead", () => {
  const hourMs = 3_600_000;
  const misdated = Array.from({ length: 200 }, (_, run) => file("tick", 1, 1_000 * hourMs + run));
  const budget = { bytesMax: 1_000, ageMsMax: 24 * hourMs };
  const surplus = filesOverBudget([...misdated, file("tick", 1, 0)], budget, (date) =>
    kernelMs(date) > 0 ? hourMs : 0,
  );
  expect(surplus).toEqual([misdated[0]]);
});
