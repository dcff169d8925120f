/** Power cuts, partitions, dead cards, moves and promotions at random: one writer, and no data deleted. */

import { expect, it } from "vitest";
import { holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { type CopyPlan, oldDataName } from "#capabilities/volumes/contract/copy-plan.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { Sightings } from "../sometimes.ts";
import { CopyFleet } from "./copy-fleet.ts";
import { directory, type SimulatedBoard } from "./simulated-board.ts";

const seeds = repetitions({ usual: 25, long: 2_000, variable: "BRAMBLE_COPY_SEEDS" });
/** A seed only computes, for less than a second on an idle core. */
const timeoutMs = seeds * 30_000;
const faultSeconds = 700;
const place = "/volumes/.copy-pv";

/** The writes in volumes and in data that was put aside. Copies do not count: a promotion may pass them over. */
function keptWrites({ boards }: CopyFleet): ReadonlySet<number> {
  const contents = boards.flatMap(({ directories }) => [...directories].filter(([path]) => path !== place));
  // Writes are only appended, so the last one of a directory stands for all before it.
  return new Set(contents.flatMap(([, { writes }]) => writes.at(-1) ?? []));
}

function isKept({ boards }: CopyFleet, write: number): boolean {
  return boards.some(({ directories }) =>
    [...directories].some(([path, { writes }]) => path !== place && writes.findLast((one) => one <= write) === write),
  );
}

async function checkedSecond(fleet: CopyFleet): Promise<void> {
  const before = keptWrites(fleet);
  await fleet.second();
  for (const write of before.difference(fleet.lostAfterMove))
    if (!isKept(fleet, write)) throw new Error(`write ${write} was deleted`);
  const { plan, pod, boards } = fleet;
  for (const { name, directories } of boards)
    if (directories.get(directory)?.damage) throw new Error(`a damaged copy has become the volume on ${name}`);
  const writers = boards.filter(({ runningPod }) => runningPod !== undefined);
  if (writers.length > 1) fleet.sightings.sometimes("a board writes that the fleet has given up");
  const mayStartOnSource = plan !== undefined && plan.takeover === undefined;
  if (mayStartOnSource && writers.some(({ name, runningPod }) => runningPod === pod?.id && name !== plan.source))
    throw new Error(`a pod may start on ${plan.source} while the fleet has one running on ${pod?.board}`);
}

/** No check can find damage that comes after it: so not during a move or a promotion. */
function damageCopy({ plan, sightings }: CopyFleet, board: SimulatedBoard, random: Random): void {
  const content = board.directories.get(place);
  const isAtRest = (known: CopyPlan | undefined) => (known?.moveTo ?? known?.stage ?? known?.takeover) === undefined;
  if (content === undefined || !isAtRest(plan) || !isAtRest(board.slice.plan)) return;
  board.directories.set(place, { ...content, damage: random.below(2) === 0 ? "hidden" : "seen" });
  sightings.sometimes("a copy is damaged");
}

async function strike(fleet: CopyFleet, random: Random): Promise<void> {
  const any = fleet.boards[random.below(fleet.boards.length)];
  const board = random.below(2) === 0 ? fleet.boards.find(({ name }) => name === fleet.source) : any;
  if (board === undefined || any === undefined) return;
  const { moveTo, hold } = fleet.asked;
  const faults = [
    () => board.losePower(),
    () => Object.assign(any, { isDoomed: true }),
    () => Object.assign(board, { isCutOff: true }).dropLinks(),
    () => fleet.newLeader(),
    () => Object.assign(fleet.asked, { promoteTo: any.name }),
    () => Object.assign(fleet.asked, { moveTo: any.name }),
    () => random.below(4) === 0 && fleet.replaceCard(board),
    () => damageCopy(fleet, any, random),
  ];
  if (random.below(25) === 0) faults[random.below(faults.length)]?.();
  // The command of a move, which may be interrupted at any time.
  if (moveTo !== undefined && random.below(8) === 0) fleet.asked.hold = holdReasons.move(moveTo);
  if (random.below(60) === 0) fleet.asked.moveTo = undefined;
  if (hold !== undefined && random.below(moveTo === undefined ? 3 : 60) === 0) fleet.asked.hold = undefined;
  if (any.isCutOff && random.below(20) === 0) Object.assign(any, { isCutOff: false }).dropLinks();
  if (any.copies === undefined && random.below(15) === 0) await fleet.start(any);
}

async function story(seed: number): Promise<Sightings> {
  const random = seededRandom(seed);
  const copies = 1 + random.below(2);
  const settings = { copies, intervalMs: 10_000, promoteAfterMs: 20_000, boards: [], mayBeEmpty: false };
  const fleet = new CopyFleet(random, settings);
  const run = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) await checkedSecond(fleet);
  };
  for (const board of fleet.boards) await fleet.start(board);
  await run(30);
  for (let second = 0; second < faultSeconds; second += 1) {
    await strike(fleet, random);
    await checkedSecond(fleet);
  }

  fleet.asked = {};
  for (const board of fleet.boards) {
    Object.assign(board, { isCutOff: false, isDoomed: false }).dropLinks();
    if (board.copies === undefined) await fleet.start(board);
  }
  await run(150);
  fleet.isWriting = false;
  await run(30);
  const source = fleet.boards.find(({ name }) => name === fleet.source);
  if (source?.directories.has(directory) !== true) {
    // Cards have died together, or the copy that is left was stale: a person decides.
    expect(fleet.condition?.reason).toMatch(/DataMissing|Failing/);
    expect(source?.runningPod).toBeUndefined();
    return fleet.sightings;
  }
  expect(fleet.condition?.reason).toBe("Copied");
  expect(fleet.boards.filter(({ runningPod }) => runningPod !== undefined)).toEqual([source]);
  const kept = fleet.boards.flatMap(({ directories }) => directories.get(place) ?? []);
  expect(kept.map(({ writes }) => writes.at(-1))).toEqual(
    Array(copies).fill(source.directories.get(directory)?.writes.at(-1)),
  );
  for (const { name, directories } of fleet.boards) {
    const claimed = fleet.asides.filter(({ board }) => board === name).map((entry) => oldDataName(directory, entry));
    const known = [place, ...claimed, ...(name === source.name ? [directory] : [])];
    expect([...directories.keys()].filter((path) => !known.includes(path))).toEqual([]);
  }

  const writes = () => [fleet.storeWrites, ...fleet.boards.map(({ diskWrites }) => diskWrites)];
  const idle = writes();
  await run(100);
  expect(writes()).toEqual(idle);

  fleet.asked = { isDeleted: true };
  await run(30);
  expect(fleet.boards.filter(({ directories, records }) => directories.has(place) || records.size > 0)).toEqual([]);
  fleet.sightings.sometimes("recovered");
  return fleet.sightings;
}

it(
  "the fleet never knows two writers, deletes no data, and comes to rest with current copies",
  async () => {
    const sightings = new Sightings();
    for (let seed = 1; seed <= seeds; seed += 1)
      sightings.add(await story(seed).catch((cause) => Promise.reject(new Error(`seed ${seed} fails`, { cause }))));
    const expected = [
      "Promoted",
      "Moved",
      "a copy is damaged",
      "data put aside",
      "a board writes that the fleet has given up",
    ];
    expect([...sightings.counts.keys()]).toEqual(expect.arrayContaining(expected));
    expect(sightings.counts.get("recovered")).toBeGreaterThan(seeds / 2);
  },
  timeoutMs,
);
