import { expect, it, onTestFinished, vi } from "vitest";
import { ParkedMessages } from "#capabilities/bridges/linux/queue/parked-messages.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { Sightings } from "../sometimes.ts";
import { simulateBridge } from "./simulate-bridge.ts";

const seedCount = repetitions({ usual: 16, long: 2_000, variable: "BRAMBLE_BRIDGE_SEEDS" });
const firstSeed = repetitions({ usual: 1, long: 1, variable: "BRAMBLE_BRIDGE_FIRST_SEED" });

async function simulateSeeds(from: number, count: number): Promise<Sightings> {
  const sightings = new Sightings();
  for (let seed = from; seed < from + count; seed += 1) sightings.add(await simulateBridge(seed));
  return sightings;
}

it("every acknowledged message is delivered, or counted under a limit", { timeout: 1_800_000 }, async () => {
  const { counts } = await simulateSeeds(firstSeed, seedCount);
  const expected = ["parked", "nothing parked", "late message not retained", "size", "age", "notStored"];
  if (seedCount >= 16) expect([...counts.keys()]).toEqual(expect.arrayContaining(expected));
});

it("fails if a message that does not get through is dropped", async () => {
  const dropping = vi.spyOn(ParkedMessages.prototype, "add").mockResolvedValue();
  onTestFinished(() => dropping.mockRestore());
  await expect(simulateSeeds(1, 10)).rejects.toThrow(/^seed \d+: messages are lost/);
});
