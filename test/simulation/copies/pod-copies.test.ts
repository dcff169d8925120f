/** The claims of one pod through power cuts, partitions, moves and promotions: one moment, and one board. */

import { expect, it } from "vitest";
import { holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { Sightings } from "../sometimes.ts";
import { PodFleet } from "./pod-fleet.ts";

const seeds = repetitions({ usual: 15, long: 1_000, variable: "BRAMBLE_COPY_SEEDS" });
/** A seed only computes, for less than a second on an idle core. */
const timeoutMs = seeds * 30_000;

async function run(fleet: PodFleet, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second += 1) {
    await fleet.second();
    const [source, other] = fleet.sources;
    const isSettled = fleet.claims.every(({ plan }) => plan?.takeover === undefined);
    if (isSettled && source !== other) throw new Error(`the claims are on ${source} and ${other}`);
    const board = fleet.boards.find(({ name }) => name === source);
    if (isSettled && board !== undefined && fleet.showsOneMoment(board, "") === false)
      throw new Error(`the volumes on ${source} are from two moments`);
  }
}

/** `files` gets its copies later than `db`, and asks for a longer interval. */
async function copiedFleet(random: Random): Promise<PodFleet> {
  const copies = 1 + random.below(2);
  const settings = { copies, intervalMs: 10_000, promoteAfterMs: 20_000, boards: [], mayBeEmpty: false };
  const fleet = new PodFleet(random, settings);
  const [, files] = fleet.claims;
  files.settings = { ...settings, copies: 0 };
  for (const board of fleet.boards) await fleet.start(board);
  await run(fleet, random.below(25));
  files.settings = { ...settings, intervalMs: 300_000 };
  await run(fleet, 60);
  expect(fleet.reasons).toEqual(["Copied", "Copied"]);
  return fleet;
}

async function strike(fleet: PodFleet, random: Random): Promise<void> {
  const { boards, claims } = fleet;
  const any = boards[random.below(boards.length)];
  const board = random.below(2) === 0 ? boards.find(({ name }) => name === fleet.sources[0]) : any;
  if (board === undefined || any === undefined) return;
  const claim = claims[random.below(2) === 0 ? 0 : 1];
  // A person promotes only copies of which the command says that they show one moment.
  const isOffered = claims.every(({ name }) => any.copies?.reports.get(name)?.sameMoment !== undefined);
  const faults = [
    () => board.losePower(),
    () => Object.assign(any, { isDoomed: true }),
    () => Object.assign(board, { isCutOff: true }).dropLinks(),
    () => any.dropLinks(),
    () =>
      isOffered &&
      claims.every(({ plan }) => plan?.group?.keepers.includes(any.name)) &&
      Object.assign(claim.asked, { promoteTo: any.name }),
    () => claims.map(({ asked }) => Object.assign(asked, { moveTo: any.name, moveWith: ["db", "files"] })),
  ];
  if (random.below(20) === 0) faults[random.below(faults.length)]?.();
  // The command of a move treats one claim after the other, and may be interrupted at any time.
  const { asked } = claim;
  if (asked.moveTo !== undefined && random.below(4) === 0) asked.hold = holdReasons.move(asked.moveTo);
  if (random.below(100) === 0) asked.moveTo = undefined;
  if (asked.moveTo === undefined && random.below(3) === 0) asked.hold = undefined;
  if (any.isCutOff && random.below(20) === 0) Object.assign(any, { isCutOff: false }).dropLinks();
  if (any.copies === undefined && random.below(15) === 0) await fleet.start(any);
}

async function story(seed: number): Promise<Sightings> {
  const random = seededRandom(seed);
  const fleet = await copiedFleet(random);
  for (let second = 0; second < 500; second += 1) {
    await strike(fleet, random);
    await run(fleet, 1);
  }
  for (const claim of fleet.claims) claim.asked = {};
  for (const board of fleet.boards) {
    Object.assign(board, { isCutOff: false, isDoomed: false }).dropLinks();
    if (board.copies === undefined) await fleet.start(board);
  }
  await run(fleet, 220);
  fleet.isWriting = false;
  await run(fleet, 30);
  expect(fleet.reasons).toEqual(["Copied", "Copied"]);
  const [db, files] = fleet.claims;
  expect(db.plan?.keepers).toEqual(files.plan?.keepers);
  const writes = () => fleet.boards.map(({ diskWrites }) => diskWrites);
  const idle = writes();
  await run(fleet, 40);
  expect(writes()).toEqual(idle);
  return fleet.sightings;
}

it(
  "the claims of a pod change their board together, and always show one moment",
  async () => {
    const sightings = new Sightings();
    for (let seed = 1; seed <= seeds; seed += 1)
      sightings.add(await story(seed).catch((cause) => Promise.reject(new Error(`seed ${seed} fails`, { cause }))));
    expect([...sightings.counts.keys()]).toEqual(expect.arrayContaining(["Promoted", "Moved"]));
  },
  timeoutMs,
);

it("when both boards lose power during a write of the keeper, its copies are still promoted", async () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const fleet = await copiedFleet(seededRandom(seed));
    const keeper = fleet.boards.find(({ name }) => name === fleet.claims[0].plan?.keepers[0]);
    if (keeper === undefined) throw new Error("there is no keeper");
    keeper.isDoomed = true;
    while (keeper.copies !== undefined) await run(fleet, 1);
    for (const board of fleet.boards) board.losePower();
    await fleet.start(keeper);
    await run(fleet, 60);
    expect([fleet.sources, keeper.runningPod], `seed ${seed}`).toEqual([[keeper.name, keeper.name], 1]);
  }
});

it("a takeover that fails for one claim takes both back", async () => {
  const fleet = await copiedFleet(seededRandom(1));
  const [db, files] = fleet.claims;
  const keeper = fleet.boards.find(({ name }) => name === db.plan?.keepers[0]);
  db.asked.promoteTo = keeper?.name;
  while (db.plan?.takeover === undefined && files.plan?.takeover === undefined) await run(fleet, 1);
  keeper?.directories.delete("/volumes/.copy-files");
  await run(fleet, 90);
  expect([fleet.sources, fleet.sightings.counts.get("TakeoverFailed")]).toEqual([["a", "a"], 2]);
});

it("no claim goes back to a board that has lost a directory during the takeover", async () => {
  const fleet = await copiedFleet(seededRandom(1));
  const [db, files] = fleet.claims;
  const keeper = fleet.boards.find(({ name }) => name === db.plan?.keepers[0]);
  db.asked.promoteTo = keeper?.name;
  while (db.plan?.takeover === undefined && files.plan?.takeover === undefined) await run(fleet, 1);
  keeper?.directories.delete("/volumes/.copy-files");
  await run(fleet, 20);
  expect(fleet.boards[0]?.directories.delete("/volumes/db")).toBe(true);
  await run(fleet, 90);
  expect(fleet.sources).toEqual([keeper?.name, keeper?.name]);
});
