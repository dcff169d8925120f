/** A board that goes back to release 0.7.0, which ignores parked messages, and returns. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { ArrivalClock } from "../../board/arrival-clock.ts";
import { loadBridgeRecords } from "../bridge-directories.ts";
import { MessageQueue } from "./message-queue.ts";
import { ParkedMessages } from "./parked-messages.ts";
import { SegmentFiles } from "./segment-files.ts";

const id = "farm.readings.12345678";
const keep = { bytes: 2 ** 20, ageMs: 3_600_000, inMemory: false };
const arrivals = new ArrivalClock(systemClock, Date.now, seededRandom(1));

async function withQueues<T>(
  root: string,
  use: (parked: ParkedMessages, backlog: MessageQueue) => Promise<T>,
): Promise<T> {
  const options = { keep, clock: systemClock, arrivals, onMessages() {}, onDrop() {}, onDiskError() {} };
  const backlog = await MessageQueue.open({ ...options, disk: await FileDisk.open(join(root, id, "backlog")) });
  const parked = await ParkedMessages.open({
    ...options,
    backlog,
    disk: await FileDisk.open(join(root, id, "parked")),
  });
  await parked.load();
  try {
    return await use(parked, backlog);
  } finally {
    await Promise.all([backlog.close(), parked.close()]);
  }
}

async function parkRetained(): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), "bramble-parked-"));
  onTestFinished(() => rm(root, { recursive: true }));
  await withQueues(root, async (parked, backlog) => {
    const payload = Buffer.from("open");
    await backlog.append({
      topic: "valve",
      prefix: "",
      payload,
      qos: 1,
      retain: true,
      arrival: arrivals.stampArrival(),
    });
    for (const message of (await backlog.read(1)).messages) await parked.add(message, 0x87);
    backlog.release(2, "moved");
  });
  return root;
}

const listMayRetain = (root: string) =>
  withQueues(root, async ({ queue, retained }) =>
    (await queue.read(1)).messages.map((each) => retained.mayRetain(each)),
  );

it("no longer retains a parked message, because that release may have sent a newer one", async () => {
  const root = await parkRetained();
  expect(await listMayRetain(root)).toEqual([true]);
  const state = Buffer.from("[3,0,0,1,0,0,0,0,0,0,0]");
  const files = await SegmentFiles.open(await FileDisk.open(join(root, id, "backlog")), keep.bytes);
  await files.beginSegment(3, 100, 0, 0);
  await files.append(Buffer.concat([Buffer.of(0, 0, 0, 0, state.length, 0), state]), 3);
  await files.close();
  expect(await listMayRetain(root)).toEqual([false]);
});

it.each([
  [{ isIdle: true }, {}],
  [
    { isIdle: true, hasNoParked: true },
    { isIdle: true, hasNoParked: true },
  ],
])("believes that a bridge is idle only if its record counts parked messages: %j", async (record, loaded) => {
  const root = await parkRetained();
  await writeFile(join(root, id, "board.json"), JSON.stringify(record));
  expect((await loadBridgeRecords(root)).get(id)).toEqual(loaded);
});
