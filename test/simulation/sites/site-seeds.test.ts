/**
 * Sites of 2 to 7 boards under random faults. Among three or more, a pod runs twice only if `bramble` crashes or hangs on
 * a holder that is cut off. Each seed ends with one pod.
 */
import { expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { Sightings } from "../sometimes.ts";
import { SimulatedSite } from "./simulated-site.ts";
import { siteFaults, strike } from "./site-faults.ts";

const usualSeeds = 60;
const seedsATest = 100;
const seeds = repetitions({ usual: usualSeeds, long: 2_000, variable: "BRAMBLE_SITE_SEEDS" });
const firstSeed = repetitions({ usual: 0, long: 0, variable: "BRAMBLE_SITE_FIRST_SEED" });
const faultsASeed = 14;

async function playFaults(site: SimulatedSite): Promise<void> {
  const { random } = site;
  // Some seeds begin their faults while the first order is on its way.
  if (random.below(4) === 0) await site.pass(1 + random.below(6));
  else await site.passUntil("the first standby", 90, () => site.isAtRest);
  for (let count = 0; count < faultsASeed; count += 1) {
    site.history.push(strike(site));
    // Faults overlap, end near the end of a lease, or outlast the leader's delays.
    const seconds =
      [random.below(4), 9 + random.below(10), 14 + random.below(4), random.below(80)][random.below(4)] ?? 0;
    site.history.push(`${seconds} s`);
    await site.pass(seconds);
  }
}

async function playReturn(site: SimulatedSite): Promise<void> {
  site.history.push("all faults end");
  site.heal();
  await site.pass(10);
  const [survivor, ...others] = site.boards.filter(({ running }) => running !== undefined);
  const isHealthy = others.length === 0 && survivor?.running === site.leader.pod.uid;
  const from = site.history.length;
  await site.passUntil("the return", 200, () => site.isAtRest);
  await site.pass(20);
  await site.passUntil("the return", 200, () => site.isAtRest);
  const { writes } = site;
  await site.pass(10);
  expect(site.runners).toEqual([site.leader.pod.board]);
  expect(site.writes, "writes while idle").toBe(writes);
  site.claim?.writes.requireAllWrites();
  if (isHealthy) expect(site.history.slice(from), "restarts of a healthy pod").toEqual([]);
}

async function playSeed(seed: number): Promise<Sightings> {
  const random = seededRandom(seed);
  const size = 2 + (seed % 6);
  const voter = [undefined, undefined, "a", "b"][random.below(4)];
  const site = new SimulatedSite(random, { size, voter, hasClaim: random.below(3) === 0 });
  try {
    await playFaults(site);
    await playReturn(site);
  } catch (cause) {
    throw new Error(`seed ${seed}, ${size} boards, voter ${voter}: ${site.history.join(", ")}`, { cause });
  }
  if (site.claim !== undefined) site.sightings.add(site.claim.volumes.sightings);
  return site.sightings;
}

const sightings = new Sightings();
const batches = Array.from({ length: Math.ceil(seeds / seedsATest) }, (_, index) => firstSeed + index * seedsATest);

it.each(batches)("runs one pod through cuts, splits, deaths and returns, from seed %i", async (from) => {
  const end = Math.min(from + seedsATest, firstSeed + seeds);
  for (let seed = from; seed < end; seed += 1) sightings.add(await playSeed(seed));
});

it.runIf(seeds >= usualSeeds)("has met every kind of fault and event", () => {
  const takeovers = [2, 3, 4, 5, 6, 7].map((size) => `a takeover among ${size}`);
  const ofLeader = ["a takeover is adopted", "an order is withdrawn", "a pod is replaced", "PromotedByStandby"];
  const expected = [...Object.keys(siteFaults), ...takeovers, ...ofLeader, "a pod runs twice among 2"];
  expect(expected.filter((what) => !sightings.counts.has(what))).toEqual([]);
});
