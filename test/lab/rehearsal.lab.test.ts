/**
 * The rehearsal of `test/simulation/rehearsal` on real boards: three voters, Docker and Podman, and backups by restic. One
 * story follows another in the same fleet, until the time is up.
 *
 * @module-tag long
 */
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { inventStory } from "#test/simulation/rehearsal/invent-story.ts";
import { outcomeText, rehearse } from "#test/simulation/rehearsal/rehearse.ts";
import { Sightings } from "#test/simulation/sometimes.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { testRandom } from "#test/support/test-random.ts";
import { type Lab, upLab } from "./lab.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { LabStage } from "./rehearsal-stage.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-rehearsal";
const seconds = repetitions({ usual: 1, long: 1_800, variable: "BRAMBLE_REHEARSAL_SECONDS" });
const firstSeed = Number(process.env["BRAMBLE_REHEARSAL_FROM"] || 1 + testRandom("stories").below(1e6));
/** The last story may begin right before the end. */
const storyMsMax = 1_200_000;
let lab: Lab;
let stage: LabStage;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({
    name,
    boards: 4,
    voters: 3,
    engines: ["b3=podman"],
    bramble: true,
    shared: [join(labDirectory(name), "witness")],
    say: () => {},
  });
  stage = new LabStage(lab);
  await lab.kubectl(["cordon", "b1"]);
  for (const board of stage.boards) await stage.mountSsd(board);
  const repository = join(boardPaths(name, "b1").directory, "backups");
  await lab.kubectl("create secret generic backups -n kube-system --from-literal=password=rehearsal".split(" "));
  const spec = { repository, board: "b1", secretName: "backups", allowSystemDisk: true, keep: { last: 20 } };
  const schedule = { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec };
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify(schedule));
  // A story takes a command that fails for a refusal, so this one must be seen to work.
  expect(await stage.bramble("backup now")).toMatchObject({ isOk: true });
}, 600_000);
afterAll(() => removeLab(name));

it("no command and no accident loses data", { timeout: seconds * 1_000 + storyMsMax }, async () => {
  const endMs = Date.now() + seconds * 1_000;
  const sightings = new Sightings();
  const say = (line: string) => void process.stdout.write(`${line}\n`);
  for (let seed = firstSeed; seed === firstSeed || Date.now() < endMs; seed += 1) {
    say(`\nSeed ${seed}; begin with it by BRAMBLE_REHEARSAL_FROM=${seed}`);
    const steps = inventStory(seed, { hasBackups: true, suffix: `-${seed}` });
    const outcome = await rehearse(stage, steps, say);
    if (outcome.violation !== undefined) expect.fail(`Seed ${seed} fails:\n${outcomeText(outcome)}`);
    sightings.add(outcome.sightings);
    const namespaces = new Set(steps.map(({ app }) => app.name));
    await stage.kubectl(`delete namespace ${[...namespaces].join(" ")} --ignore-not-found`);
    await waitUntilReady(lab.record, lab.record.boards);
  }
  for (const [what, times] of [...sightings.counts].sort()) say(`${String(times).padStart(6)} ${what}`);
});
