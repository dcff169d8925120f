import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { ImportKeeper } from "./import-keeper.ts";

/** Part 0 imports 1 and 2, and 2 imports 3. Part 4 is only imported dynamically, and imports 5. */
const needs = [[1, 2], [], [3], [], [5], []];

function openKeeper() {
  const reads: number[] = [];
  const unreadable = new Set<number>();
  const clock = new VirtualClock();
  const keeper = new ImportKeeper((number) => {
    if (unreadable.has(number)) throw new Error("EIO");
    reads.push(number);
    return { name: "", needs: needs[number] ?? [], text: `text ${number}`, code: Buffer.of(number) };
  }, clock);
  return { keeper, reads, unreadable, clock };
}

it("serves all static imports from memory once the program has settled, and reads each part once", () => {
  const { keeper, reads, unreadable, clock } = openKeeper();
  keeper.read(0);
  keeper.read(1);
  expect(reads).toEqual([0, 1]);
  clock.advance(6_000);
  expect(reads).toEqual([0, 1, 2, 3]);
  for (const number of needs.keys()) unreadable.add(number);
  expect([keeper.read(3).text, keeper.read(2).text]).toEqual(["text 3", "text 2"]);
  expect(() => keeper.read(4)).toThrow("EIO");
});

it("reads nothing ahead while a slow start goes on", () => {
  const { keeper, reads, clock } = openKeeper();
  for (const number of [0, 1]) {
    keeper.read(number);
    clock.advance(4_000);
  }
  expect(reads).toEqual([0, 1]);
});

it("fails for an unreadable part only when that is used", () => {
  const { keeper, reads, unreadable, clock } = openKeeper();
  unreadable.add(1);
  keeper.read(0);
  clock.advance(6_000);
  expect(reads).toEqual([0, 2, 3]);
  expect(() => keeper.read(1)).toThrow("EIO");
});

it("loads a late import with V8's code, and keeps only the text of the parts that it leaves unused", async () => {
  const { keeper, clock } = openKeeper();
  keeper.read(0);
  clock.advance(6_000);
  await keeper.keepWithImports(4);
  expect(keeper.read(4).code).toEqual(Buffer.of(4));
  clock.advance(6_000);
  expect(keeper.read(5)).toEqual({ name: "", needs: [], text: "text 5" });
});
