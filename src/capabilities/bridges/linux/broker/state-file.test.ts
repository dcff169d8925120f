import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { StateFile } from "./state-file.ts";

it("waits for its budget after a large write, and saves the last state when it is closed", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-broker-state-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const clock = new VirtualClock();
  let state = "x".repeat(2 ** 21);
  const options = {
    path: join(directory, "broker.json"),
    clock,
    gatherMs: 1_000,
    readState: () => state,
    onError: () => expect.unreachable(),
  };
  const file = new StateFile(options);
  const readLength = async () => (await new StateFile(options).read())?.length;
  file.markChanged();
  clock.advance(1_000);
  await expect.poll(readLength).toBe(2 ** 21);
  state = "later";
  file.markChanged();
  clock.advance(1_000_000);
  state = "the last";
  clock.advance(60_000);
  await expect.poll(readLength).not.toBe(2 ** 21);
  expect(await readLength()).toBe(state.length);
  state = "end";
  file.markChanged();
  await file.close();
  expect(await readLength()).toBe(3);
});
