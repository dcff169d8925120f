import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describeDisk } from "#test/support/replication/disk-conformance.ts";
import { AlignedMemory } from "./direct-writer.ts";
import { FileDisk } from "./file-disk.ts";

const withMemory = (memory?: AlignedMemory) => async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-disk-"));
  const disk = await FileDisk.open(join(directory, "raft"), memory);
  return { disk, remove: () => rm(directory, { recursive: true }) };
};

describeDisk("file", withMemory());
// Whatever sectors this machine's disk has: the writes are the same, only slower.
describeDisk("file past the page cache", withMemory(new AlignedMemory()));
