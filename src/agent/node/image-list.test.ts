import { expect, it } from "vitest";
import { kernelDate } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { StoredImage } from "../ports/runtime.ts";
import { ImageList, type NodeImages, nodeImages } from "./image-list.ts";

const stored = (sizeBytes: number, ...names: string[]): StoredImage => ({
  id: names.join(),
  names,
  sizeBytes,
  isUsed: false,
  isFromRegistry: true,
  taggedAtMs: kernelDate(0),
});

it("names the largest images, and none without a name", () => {
  const many = Array.from({ length: 60 }, (_, index) => stored(index, `a:${index}`));
  const images = nodeImages([...many, stored(1_000)]);
  expect([images.length, images[0]]).toEqual([50, { names: ["a:59"], sizeBytes: 59 }]);
});

it("asks the engine when it is connected, and again only when a pod's image is not in the list", async () => {
  const clock = new VirtualClock();
  const board = { images: [stored(5, "hello:1")], needed: ["hello:1"], reads: 0 };
  const reported: NodeImages[] = [];
  const list = new ImageList({
    clock,
    log: silentLogger,
    runtime: {
      async images() {
        board.reads += 1;
        return board.images;
      },
    },
    neededImages: () => board.needed,
    onImages: (images) => reported.push(images),
  });
  const settle = async () => {
    clock.advance(2_000);
    for (let turn = 0; turn < 5; turn += 1) await Promise.resolve();
  };
  list.invalidate();
  list.containerChanged();
  await settle();
  list.containerChanged();
  await settle();
  expect([board.reads, reported]).toEqual([1, [[{ names: ["hello:1"], sizeBytes: 5 }]]]);
  board.images.push(stored(9, "hello:2"));
  board.needed = ["docker.io/library/hello:2"];
  list.containerChanged();
  await settle();
  expect([board.reads, reported.at(-1)?.length]).toEqual([2, 2]);
});
