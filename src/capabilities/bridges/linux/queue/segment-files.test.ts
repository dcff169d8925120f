import { expect, it } from "vitest";
import { DiskFullError } from "#replication/ports.ts";
import { MemoryDisk } from "#test/support/replication/memory-disk.ts";
import { formatSegmentName } from "./read-segment.ts";
import { SegmentFiles } from "./segment-files.ts";

const mebibyte = 2 ** 20;

it.each([
  { backlogMebibytes: 50, freeMebibytes: 500, grows: true },
  { backlogMebibytes: 200, freeMebibytes: 500, grows: false },
  { backlogMebibytes: 200, freeMebibytes: 1_100, grows: true },
])("leaves the disk's reserve to others once the backlog is large: %j", async (each) => {
  const disk = new MemoryDisk();
  for (let ordinal = 1; ordinal <= each.backlogMebibytes; ordinal += 1)
    disk.files.set(formatSegmentName({ ordinal, first: ordinal, bytes: mebibyte }), Buffer.alloc(0));
  // This disk cannot remove a missing file, as the queue does before it creates one.
  disk.files.set("unfinished", Buffer.alloc(0));
  disk.freeBytesLeft = each.freeMebibytes * mebibyte;
  const files = await SegmentFiles.open(disk, 2 ** 40, 1_000 * mebibyte);
  const beginning = files.beginSegment(1_000, 100, 1, 1);
  if (each.grows) await expect(beginning).resolves.toBeUndefined();
  else await expect(beginning).rejects.toThrow(DiskFullError);
});
