/**
 * Power cuts that lose what was not flushed: the kernel shuts an ext4 file system down, as xfstests does.
 * @module-tag first-try
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { rename, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { repetitions } from "../../../test/support/repetitions.ts";
import { seededRandom } from "../../lib/random.ts";
import { runCommand } from "../../platform/host/run-command.ts";
import { blobOf } from "../bytes.ts";
import { noise } from "../testing/made-image.ts";
import { Spool } from "./spool.ts";

const cuts = repetitions({ usual: 5, long: 50 });
const directory = mkdtempSync(join(tmpdir(), "spool-"));
const [image, disk] = [join(directory, "image"), join(directory, "disk")];
const mount = () => runCommand(["mount", "-o", "loop", image, disk]);
/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH. */
const shutDown =
  "import fcntl, os, struct, sys; fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587d, struct.pack('I', 2))";

/** A mount namespace that another test has made meanwhile keeps the dead file system, and the same file would lead to it. */
async function mountCopy(): Promise<void> {
  await runCommand(["cp", "--sparse=always", image, `${image}.copy`]);
  await rename(`${image}.copy`, image);
  await mount();
}

beforeAll(async () => {
  mkdirSync(disk);
  await runCommand(["truncate", "--size=600M", image]);
  await runCommand(["mkfs.ext4", "-q", image]);
  await mount();
});
afterAll(async () => {
  await runCommand(["umount", disk]);
  rmSync(directory, { recursive: true });
});

it("each power cut costs at most 4 MiB, and the blob is right in the end", async () => {
  const random = seededRandom(1);
  const content = noise("layer", cuts * 8_000_000 + 1);
  const blob = blobOf(content);
  async function* between(from: number, to: number) {
    for (let at = from; at < to; at += 61_111) yield content.subarray(at, Math.min(to, at + 61_111));
  }
  let spool = await Spool.open(join(disk, "blob"), blob);
  const lost: number[] = [];
  for (let cut = 0; cut < cuts; cut += 1) {
    const reached = spool.bytes + 4_500_000 + random.below(3_500_000);
    await spool.append(between(spool.bytes, reached), () => {});
    await runCommand(["python3", "-c", shutDown, disk]);
    await spool.close();
    await runCommand(["umount", disk]);
    await mountCopy();
    spool = await Spool.open(join(disk, "blob"), blob);
    lost.push(reached - spool.bytes);
  }
  await spool.append(between(spool.bytes, blob.size), () => {});
  expect(await spool.isRight().finally(() => spool.close())).toBe(true);
  expect(Math.max(...lost)).toBeGreaterThan(0);
  expect(Math.max(...lost)).toBeLessThanOrEqual(4 * 2 ** 20);
});

it("blocks that read as zeros are fetched again", async () => {
  const content = noise("layer", 6_000_000);
  const path = join(disk, "torn");
  await writeFile(path, Buffer.from(content.subarray(0, 5_000_000)).fill(0, 3_001_000, 3_100_000));
  const spool = await Spool.open(path, blobOf(content));
  await spool.close();
  expect(spool.bytes).toBe(2_998_272);
});
