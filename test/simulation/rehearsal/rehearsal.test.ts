/** Runs `scripts/rehearse.ts`, which needs a process of its own: it replaces Node's file functions for the simulated boards. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repetitions } from "#test/support/repetitions.ts";
import { knownFaults, substitutionsOf } from "./known-faults.ts";

const seeds = repetitions({ usual: 8, long: 2_000, variable: "BRAMBLE_REHEARSAL_SEEDS" });
const from = process.env["BRAMBLE_REHEARSAL_FROM"] || "1";
const script = join(import.meta.dirname, "../../../scripts/rehearse.ts");
const seedMsMax = 10_000;

/** With fewer seeds, some of these may not occur. */
const manySeeds = 200;
const alwaysSeen = ["a copy is stated"];
const seenInMany = [
  "a Deployment is renamed",
  "a board leaves with its data",
  "a board leaves without data",
  "a claim is read",
  "a cloned card",
  "a command is killed",
  "a damaged marker",
  "a lost majority",
  "a new card",
  "a promotion is reported",
  "a restore of the fleet",
  "a second attempt",
  "a service is renamed",
  "a standby takes over without the leader",
  "advice is typed",
  "an accident in the middle of a step",
  "an application is restored",
  "an update is undone",
  "an update of one service is undone",
  "data put aside is read",
  "drain",
  "earlier data is offered",
  "older data is reported",
  "suspend",
  "two commands at once",
  "volume adopt",
  "volume move",
  "volume promote",
  "volume restore",
  "volume save",
  "volume start-empty",
  "volume trash empty",
  "volume trash restore",
];

function rehearse(args: string): Promise<{ readonly isOk: boolean; readonly text: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [script, ...args.split(" ")], { maxBuffer: 2 ** 26 }, (error, out, err) =>
      resolve({ isOk: error === null, text: out + err }),
    );
  });
}

it("no command and no accident loses data", { timeout: 300_000 + seeds * seedMsMax }, async () => {
  const { isOk, text } = await rehearse(`--seeds ${seeds} --from ${from} --stop`);
  expect(isOk, text).toBe(true);
  for (const what of seeds < manySeeds ? alwaysSeen : [...alwaysSeen, ...seenInMany])
    expect(text).toContain(` ${what}\n`);
});

it("promotes the copy of a retained volume that was created again without its finalizers", {
  tags: ["long"],
}, async () => {
  const { isOk, text } = await rehearse("--seeds 1 --from 570 --tell");
  expect(isOk, text).toBe(true);
  expect(text, "the seed still tells that story").toMatch(/again as they were.*The volumes of db, files are on/s);
});

it("warns when a restore parts the claims of a pod, and names a command that joins them", async () => {
  const { isOk, text } = await rehearse("--seeds 1 --from 562 --tell");
  expect(isOk, text).toBe(true);
  expect(text).toMatch(/its pods wait, because they also need files.*bramble volume move db/s);
});

it.for(Object.entries(knownFaults))(
  "finds the fault %s when it is put back",
  { tags: ["long"], timeout: manySeeds * seedMsMax },
  async ([name, { story, firstSeed = 1 }]) => {
    const count = firstSeed <= manySeeds ? manySeeds + 1 - firstSeed : manySeeds;
    const { text } = await rehearse(`--seeds ${count} --from ${firstSeed} --fault ${name} --stop`);
    console.log(text.slice(text.indexOf("Seed ")).split("\n\n", 2).join("\n\n"));
    expect(text).toMatch(story);
  },
);

it("the known faults still fit the source", () => {
  for (const name of Object.keys(knownFaults)) expect(substitutionsOf(name)).not.toEqual([]);
});
