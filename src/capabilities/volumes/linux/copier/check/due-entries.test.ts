import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { encodePage } from "../../../board/transfer/listing.ts";
import { Place } from "../target/place.ts";
import { listEntriesInRange } from "./check-copy.ts";
import { SealedListing } from "./sealed-listing.ts";

const lines = Array.from({ length: 256 }, (_, line) => line);

class MadeUpListing extends SealedListing {
  override async readPage(digest: string): Promise<Buffer> {
    return encodePage(lines.map((line) => `${"album/".repeat(25)}${digest}/${line}//f 1 1 1 1.0 1.0`));
  }

  override async readSeals() {
    return lines.map(() => ({ mark: 1, sum: "sum" }));
  }
}

function heapBytes(): number {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  return process.memoryUsage().heapUsed;
}

it("the entries that are due do not keep the listing of 100,000 files in memory", async () => {
  const pages = Array.from({ length: 400 }, (_, page) => String(page));
  const listing = new MadeUpListing(new Place("/nowhere"), { time: 0, files: 0, bytes: 0, pages });
  const before = heapBytes();
  const due = await listEntriesInRange(listing, { from: 0, length: 0.01 });
  expect(heapBytes() - before).toBeLessThan(4e6);
  expect(due.length).toBeGreaterThan(500);
});
