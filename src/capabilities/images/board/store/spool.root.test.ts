/** Power cuts that lose what was not flushed. */
import { mkdtempSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { noise } from "#test/support/capabilities/images/board/made-image.ts";
import { PowerCutDisk } from "#test/support/power-cut-disk.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { describeBlob } from "../bytes.ts";
import { Spool } from "./spool.ts";

const cuts = repetitions({ usual: 5, long: 50 });
const timeout = 60_000 + cuts * 10_000;
const directory = mkdtempSync(join(tmpdir(), "spool-"));
const disk = join(directory, "disk");
let device: PowerCutDisk;

beforeAll(async () => {
  device = await PowerCutDisk.make(disk, "600M");
});
afterAll(async () => {
  await device[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

it("each power cut costs at most 4 MiB, and the blob is right in the end", { timeout }, async () => {
  const random = seededRandom(1);
  const content = noise("layer", cuts * 8_000_000 + 1);
  const blob = describeBlob(content);
  async function* between(from: number, to: number) {
    for (let at = from; at < to; at += 61_111) yield content.subarray(at, Math.min(to, at + 61_111));
  }
  let spool = await Spool.open(join(disk, "blob"), blob);
  const lost: number[] = [];
  for (let cut = 0; cut < cuts; cut += 1) {
    const reached = spool.bytes + 4_500_000 + random.below(3_500_000);
    await spool.append(between(spool.bytes, reached), () => {});
    await device.cutPower();
    await spool.close();
    await device.restart();
    spool = await Spool.open(join(disk, "blob"), blob);
    lost.push(reached - spool.bytes);
  }
  await spool.append(between(spool.bytes, blob.size), () => {});
  expect(await spool.verifyAndFlush().finally(() => spool.close())).toBe(true);
  expect(Math.max(...lost)).toBeGreaterThan(0);
  expect(Math.max(...lost)).toBeLessThanOrEqual(4 * 2 ** 20);
});

it("blocks that read as zeros are fetched again", async () => {
  const content = noise("layer", 6_000_000);
  const path = join(disk, "torn");
  await writeFile(path, Buffer.from(content.subarray(0, 5_000_000)).fill(0, 3_001_000, 3_100_000));
  const spool = await Spool.open(path, describeBlob(content));
  await spool.close();
  expect(spool.bytes).toBe(2_998_272);
});
