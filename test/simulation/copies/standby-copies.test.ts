/** Claims that come along with a standby, through cuts, splits, power cuts, moves and promotions. */

import { expect, it } from "vitest";
import { holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { Sightings } from "../sometimes.ts";
import { CarelessSite } from "./careless-site.ts";

const seeds = repetitions({ usual: 8, long: 1_000, variable: "BRAMBLE_COPY_SEEDS" });
/** A seed only computes, for less than a second on an idle core. */
const timeoutMs = seeds * 30_000;
const claims = ["db", "files"];
const settings = { copies: 1, intervalMs: 10_000, promoteAfterMs: 20_000, boards: [], mayBeEmpty: false };

/** Lets the time pass. The application writes every seventh second, to its claims in turn. */
async function run(site: CarelessSite, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second += 1) {
    await site.second();
    const turn = site.clock.monotonicMs() / 7_000;
    if (Number.isInteger(turn)) site.writes.write(claims[turn % claims.length] ?? "");
  }
}

async function startSite(random = seededRandom(1), copies = 1): Promise<CarelessSite> {
  const site = new CarelessSite(random, { ...settings, copies }, claims);
  await site.heal();
  await run(site, 70);
  expect([site.runners, site.volumes.findProblem("b", "pod-0")]).toEqual([["a"], undefined]);
  return site;
}

/** Ends all faults, and checks that the fleet comes to rest with one pod and every write. */
async function recover(site: CarelessSite): Promise<void> {
  const { volumes } = site;
  await site.heal();
  await run(site, 170);
  for (let second = 0; second < 30; second += 1) await site.second();
  expect(volumes.listConditions(site.leaderView).map((one) => one?.reason)).toEqual(["Copied", "Copied"]);
  expect([...site.runners, ...site.runners]).toEqual(volumes.sources);
  site.writes.requireAllWrites();
  expect(volumes.boards.flatMap(({ records }) => [...records.values()].filter(({ promoted }) => promoted))).toEqual([]);
  const before = volumes.boards.map(({ diskWrites }) => diskWrites);
  for (let second = 0; second < 30; second += 1) await site.second();
  expect(volumes.boards.map(({ diskWrites }) => diskWrites)).toEqual(before);
}

function cutOffAndKillHolder(site: CarelessSite): void {
  site.connect(1, "a", "b", "c");
  site.volumes.board("a").losePower();
}

function readWrites({ volumes }: CarelessSite, board: string, name: string): readonly number[] | undefined {
  return volumes.board(board).directories.get(`/volumes/${name}`)?.writes;
}

function listAsideBoards({ volumes }: CarelessSite): readonly string[] {
  return [...volumes.asides].map((text) => text.split(" ")[0] ?? "").sort();
}

it("the standby promotes its copies without a voter, and the leader adopts that while the pod runs on", async () => {
  const site = await startSite(seededRandom(1), 2);
  expect(site.volumes.claims[0]?.plan?.keepers).toEqual(["b", "home"]);
  cutOffAndKillHolder(site);
  await run(site, 20);
  expect(site.runners).toEqual(["b"]);
  await run(site, 400);
  expect(site.volumes.sources).toEqual(["a", "a"]);
  expect(site.volumes.listConditions(site.leaderView)[0]?.message).toContain("the standby b takes the pod over");

  const old = readWrites(site, "a", "db");
  await site.volumes.start("a");
  await run(site, 60);
  expect([site.runners, readWrites(site, "a", "db")]).toEqual([["b"], old]);
  expect(readWrites(site, "a", ".copy-db")?.at(-1)).toBeGreaterThan(old?.at(-1) ?? Number.POSITIVE_INFINITY);

  await site.heal();
  for (let second = 0; second < 60; second += 1) {
    await run(site, 1);
    expect(site.runners).toEqual(["b"]);
  }
  await recover(site);
  expect([site.order?.uid, listAsideBoards(site)]).toEqual(["pod-0", ["a", "a"]]);
});

it("a promotion ends with both claims, whichever of its writes the power cut follows", async () => {
  const interruptedAfter = new Set<number>();
  for (let seed = 1; seed <= 40; seed += 1) {
    const site = await startSite(seededRandom(seed));
    const standby = site.volumes.board("b");
    cutOffAndKillHolder(site);
    await run(site, 5);
    const before = standby.diskWrites;
    standby.powerFailsAtWrite = before + seed;
    await run(site, 20);
    if (standby.copies !== undefined) break;
    interruptedAfter.add(standby.diskWrites - before);
    await site.volumes.start("b");
    await run(site, 10);
    expect(site.runners, `write ${seed}`).toEqual(["b"]);
    await recover(site);
  }
  expect(interruptedAfter.size).toBeGreaterThanOrEqual(7);
});

it("when two boards that are split have both written, the former holder's data is put aside", async () => {
  const site = await startSite();
  site.connect(1, "b");
  await run(site, 60);
  expect(site.runners).toEqual(["a", "b"]);
  await recover(site);
  expect([site.runners, listAsideBoards(site)]).toEqual([["b"], ["a", "a"]]);
});

it("a copy of the former holder's data does not replace the standby's volume by itself", async () => {
  const site = await startSite(seededRandom(1), 2);
  site.connect(1, "b");
  await run(site, 100);
  site.connect(2, "home", "a", "c");
  site.connect(0, "b");
  for (let second = 0; second < 30 && site.volumes.sources.includes("a"); second += 1) await run(site, 1);
  site.volumes.board("b").losePower();
  site.connect(0, "home");
  await run(site, 80);
  expect(site.volumes.sources).toEqual(["b", "b"]);
  expect(site.volumes.listConditions(site.leaderView)[0]?.message).toContain("the copy was stale already");
  await recover(site);
});

it("a copy that got stale while the holder ran is not promoted, also after a restart", async () => {
  const site = await startSite();
  site.connect(1, "a", "b", "c");
  site.volumes.board("a").disk = "bare";
  await run(site, 100);
  site.volumes.board("a").losePower();
  site.volumes.board("b").losePower();
  await site.volumes.start("b");
  await run(site, 40);
  expect([site.runners, site.volumes.findProblem("b", "pod-0")]).toEqual([[], "CopyStale"]);
});

it("damage that the last check finds in one copy keeps both from being promoted", async () => {
  const site = await startSite();
  cutOffAndKillHolder(site);
  const { directories } = site.volumes.board("b");
  directories.set("/volumes/.copy-files", {
    writes: [],
    time: 0,
    ...directories.get("/volumes/.copy-files"),
    damage: "hidden",
  });
  await run(site, 40);
  expect([site.runners, site.volumes.findProblem("b", "pod-0")]).toEqual([[], "CopyDamaged"]);
  expect([...directories.keys()].sort()).toEqual(["/volumes/.copy-db", "/volumes/.copy-files"]);
  await recover(site);
  expect(site.runners).toEqual(["a"]);
});

it.each<[string, (site: CarelessSite) => unknown]>([
  [
    "ClaimBusy",
    ({ volumes }) => volumes.claims.map(({ asked }) => Object.assign(asked, { hold: { text: "restoring" } })),
  ],
  ["CopyFailing", ({ volumes }) => Object.assign(volumes.board("b"), { disk: "missing" })],
  ["OldDataInPlace", ({ volumes }) => volumes.board("b").directories.set("/volumes/db", { writes: [-1], time: 0 })],
])("a standby with the problem %s promotes nothing", async (reason, causeProblem) => {
  const site = await startSite();
  causeProblem(site);
  await run(site, 30);
  const before = new Map(site.volumes.board("b").directories);
  cutOffAndKillHolder(site);
  await run(site, 40);
  expect([site.runners, site.volumes.findProblem("b", "pod-0")]).toEqual([[], reason]);
  expect(site.volumes.board("b").directories).toEqual(before);
});

it("the claims come along with only one of the pods that share them", async () => {
  expect((await startSite()).volumes.findProblem("b", "another-pod")).toBe("ClaimShared");
});

it("a person's promotion while the site is away stays, and the standby's data is put aside too", async () => {
  const site = await startSite(seededRandom(1), 2);
  cutOffAndKillHolder(site);
  await run(site, 60);
  for (const claim of site.volumes.claims) claim.asked = { promoteTo: "home" };
  await run(site, 60);
  expect(site.runners).toEqual(["b", "home"]);
  await recover(site);
  expect([site.runners, listAsideBoards(site)]).toEqual([["home"], ["a", "a", "b", "b"]]);
});

it("a move that was asked for while the site was away takes the standby's data", async () => {
  const site = await startSite();
  cutOffAndKillHolder(site);
  for (const claim of site.volumes.claims) claim.asked = { moveTo: "home", moveWith: claims };
  await run(site, 60);
  await site.heal();
  await run(site, 40);
  expect(site.volumes.sources).toEqual(["b", "b"]);
  for (const { asked } of site.volumes.claims) asked.hold = holdReasons.move("home");
  site.order = undefined;
  await run(site, 60);
  for (const claim of site.volumes.claims) claim.asked = {};
  await recover(site);
  expect([site.runners, listAsideBoards(site)]).toEqual([["home"], ["a", "a"]]);
});

// The seeds vary whether the leader sees the standby as Ready before or after its report.
it.each([1, 2, 3, 4])(
  "the standby's data stays the volume if the pod was deleted meanwhile (seed %i)",
  async (seed) => {
    const site = await startSite(seededRandom(seed), 2);
    cutOffAndKillHolder(site);
    await run(site, 60);
    site.order = undefined;
    await run(site, 60);
    site.connect(0, "b");
    await run(site, 30);
    await recover(site);
    expect([site.runners, listAsideBoards(site)]).toEqual([["b"], ["a", "a"]]);
  },
);

it.each([1, 2, 3, 4])("no new pod starts on the holder that returns before its standby (seed %i)", async (seed) => {
  const site = await startSite(seededRandom(seed));
  cutOffAndKillHolder(site);
  await run(site, 60);
  site.order = undefined;
  await run(site, 10);
  site.connect(0, "a");
  await site.volumes.start("a");
  await run(site, 60);
  expect(site.runners).toEqual(["b"]);
  await recover(site);
  expect([site.runners, listAsideBoards(site)]).toEqual([["b"], ["a", "a"]]);
});

it("a pod that is replaced while all is well starts on the same board", async () => {
  const site = await startSite();
  site.order = undefined;
  await run(site, 25);
  expect([site.order, site.runners]).toMatchObject([{ uid: "pod-1" }, ["a"]]);
});

it("the leader promotes a copy when the pod is deleted, its board is dead, and the standby has not acted", async () => {
  const site = await startSite();
  site.volumes.board("a").losePower();
  site.order = undefined;
  await run(site, 60);
  expect([site.runners, site.volumes.sources]).toEqual([["b"], ["b", "b"]]);
});

async function strike(site: CarelessSite, random: Random): Promise<void> {
  const { volumes, order } = site;
  const any = volumes.boards[random.below(volumes.boards.length)];
  if (any === undefined) return;
  const holder = volumes.board(order?.holder ?? "a");
  const faults = [
    () => holder.losePower(),
    () => any.losePower(),
    () => Object.assign(volumes.board(order?.standby ?? "b"), { isDoomed: true }),
    () => site.connect(1, "a", "b", "c"),
    () => site.connect(0, "a", "b", "c"),
    () => site.connect(random.below(3), any.name),
    () => site.connect(2, holder.name),
  ];
  if (random.below(20) === 0) faults[random.below(faults.length)]?.();
  if (any.copies === undefined && random.below(15) === 0) await volumes.start(any.name);
}

async function playStory(seed: number): Promise<Sightings> {
  const random = seededRandom(seed);
  const site = await startSite(random, 1 + random.below(3));
  for (let second = 0; second < 400; second += 1) {
    await strike(site, random);
    await run(site, 1);
    if (site.runners.length > 1) site.volumes.sightings.sometimes("two boards write");
  }
  await recover(site);
  return site.volumes.sightings;
}

it(
  "whatever happens, a pod lacks no more than the age of its copies, and every write ends in a claim",
  async () => {
    const sightings = new Sightings();
    for (let seed = 1; seed <= seeds; seed += 1)
      sightings.add(await playStory(seed).catch((cause) => Promise.reject(new Error(`seed ${seed} fails`, { cause }))));
    expect([...sightings.counts.keys()]).toEqual(expect.arrayContaining(["PromotedByStandby", "two boards write"]));
  },
  timeoutMs,
);
