import { describe, expect, it } from "vitest";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { ApiServerSelector } from "./api-server-selector.ts";
import type { Endpoint } from "./render/rule-table.ts";

const voter = (index: number): Endpoint => ({ address: `10.99.0.${index}`, port: 6443 });

function doorTo(alive: Set<string>) {
  const clock = new VirtualClock();
  const chosen: string[] = [];
  const asked: string[] = [];
  const door = new ApiServerSelector({
    async answers({ address }) {
      asked.push(address);
      return alive.has(address);
    },
    isMetered: false,
    onVoter: ({ address }) => chosen.push(address),
    ...partContext(clock),
  });
  return { clock, chosen, asked, door };
}

describe("a board's way to the API", () => {
  it("leads to the first voter that answers, and to the next when it no longer does", async () => {
    const alive = new Set(["10.99.0.2", "10.99.0.3"]);
    const { chosen, door } = doorTo(alive);
    door.setVoters([voter(1), voter(2), voter(3)]);
    await eventually("a voter is chosen", () => chosen.length === 1);
    expect(chosen).toEqual(["10.99.0.2"]);
    alive.delete("10.99.0.2");
    door.check();
    await eventually("another is chosen", () => chosen.length === 2);
    expect(chosen).toEqual(["10.99.0.2", "10.99.0.3"]);
    await door.stop();
  });

  it("asks its first choice once, however long the board is idle", async () => {
    const { clock, chosen, asked, door } = doorTo(new Set(["10.99.0.1", "10.99.0.2"]));
    door.setVoters([voter(1), voter(2)]);
    await eventually("a voter is chosen", () => chosen.length === 1);
    clock.advance(3_600_000);
    await door.stop();
    expect(asked).toEqual(["10.99.0.1"]);
  });

  it("finds its own first choice again", async () => {
    const alive = new Set(["10.99.0.1", "10.99.0.2"]);
    const { clock, chosen, door } = doorTo(alive);
    door.setVoters([voter(1), voter(2)]);
    await eventually("a voter is chosen", () => chosen.length === 1);
    alive.delete("10.99.0.1");
    door.check();
    await eventually("another is chosen", () => {
      clock.advance(1_000);
      return chosen.length === 2;
    });
    alive.add("10.99.0.1");
    await eventually("the first is back", () => {
      clock.advance(1_000);
      return chosen.length === 3;
    });
    expect(chosen).toEqual(["10.99.0.1", "10.99.0.2", "10.99.0.1"]);
    await door.stop();
  });

  it("stays where it is while nobody answers", async () => {
    const alive = new Set(["10.99.0.1"]);
    const { clock, chosen, door } = doorTo(alive);
    door.setVoters([voter(1)]);
    await eventually("a voter is chosen", () => chosen.length === 1);
    alive.clear();
    clock.advance(600_000);
    await door.stop();
    expect(chosen).toEqual(["10.99.0.1"]);
  });
});
