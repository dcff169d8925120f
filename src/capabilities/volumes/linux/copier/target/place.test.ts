import { readdirSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { expect, it } from "vitest";
import { type Random, seededRandom } from "#lib/random.ts";
import {
  copyFixture,
  laterClock,
  noise,
  overwrite,
} from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import { linkPair } from "#test/support/capabilities/volumes/linux/copier/loopback-copy.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { Channel } from "../../../board/transfer/channel.ts";
import type { Attributes } from "../../../board/transfer/messages.ts";
import type { WhilePaused } from "../../../contract/volume-access.ts";
import { WrittenEntries } from "../check/seal-copy.ts";
import { FileCalls } from "../file-calls.ts";
import { Place } from "./place.ts";
import { receiveVolume } from "./receive-volume.ts";

const rounds = repetitions({ usual: 4, long: 200 });
const interruption = new Error("the process ends here");

/** Fails at one of the calls by which a journal is applied. */
class InterruptedCalls extends FileCalls {
  callsLeft = Number.POSITIVE_INFINITY;

  override async setAttributes(file: FileHandle, attributes: Attributes): Promise<void> {
    if (this.callsLeft-- === 0) throw interruption;
    await super.setAttributes(file, attributes);
  }

  /** Flushes nothing: this test's disk loses no write. */
  override async syncFileSystem(): Promise<void> {
    if (this.callsLeft-- === 0) throw interruption;
  }
}

/** Commands on few names, so that they meet. Many fail, and that is no matter. */
function randomChanges(random: Random): string {
  const name = () => ["a", ".b", "c"][random.below(3)];
  const path = () => Array.from({ length: 1 + random.below(2) }, name).join("/");
  const steps = [
    () => `mkdir -p ${path()}/${name()}`,
    () => `rm -rf ${path()}`,
    () => `mv -T ${path()} ${path()}`,
    () => `ln -fT "$(find . -type f -print -quit)" ${path()}`,
    () => `ln -sfT missing/target ${path()}`,
    () => `truncate -s ${random.below(3e6)} ${path()}`,
    () => `chmod 7${random.below(8)}0 ${path()}`,
    () => noise(random.below(20_000), path()),
    () => overwrite(path(), random.below(600)),
    () => overwrite(path(), random.below(4), "zero"),
  ];
  const script = Array.from({ length: 14 }, () => steps[random.below(steps.length)]?.());
  // The pause is longer than the kernel's tick, which this test's clock does not allow for.
  return `set +e; ${script.join("; ")}; touch .; sleep 0.02`;
}

it("a journal of random changes leads to the same copy, wherever applying it is interrupted", {
  timeout: 60_000 + rounds * 10_000,
}, async () => {
  const random = seededRandom(7);
  const { run, copy, copier, expectEqual, volume, ...fixture } = copyFixture({ clock: laterClock });
  const place = new Place(fixture.place);
  const { signal } = new AbortController();
  using calls = new InterruptedCalls();
  let interruptions = 0;
  for (let round = 0; round < rounds; round += 1) {
    await run(randomChanges(random));
    let pauses = 0;
    const whilePaused: WhilePaused = (lastPass) => run(pauses++ === 0 ? randomChanges(random) : ":").then(lastPass);
    const [near, far] = await linkPair();
    const channel = new Channel(far, laterClock, signal, () => {});
    calls.callsLeft = Number.POSITIVE_INFINITY;
    const receiving = { copy: await place.read(), repair: undefined, written: new WrittenEntries() };
    await Promise.all([
      copier.send(volume, near, { whilePaused, mayBeEmpty: true, signal }),
      receiveVolume(place, channel, calls, receiving).then(() => channel.close({ type: "done" })),
    ]);
    for (let allowed = 0; ; allowed += 1) {
      calls.callsLeft = allowed;
      const failure = await place.recoverJournal(calls).catch((thrown: unknown) => thrown);
      if (failure === undefined) break;
      expect(failure).toBe(interruption);
      interruptions += 1;
    }
    await expectEqual();
  }
  expect(interruptions).toBeGreaterThan(2 * rounds);

  await run("find . -mindepth 1 -delete; mkdir a; echo 1 >a/one; ln a/one a/other");
  await copy();
  await run("rm -r a");
  await copy({ mayBeEmpty: true });
  expect(
    [place.inodes, place.listing].map((path) => readdirSync(path).length),
    "only the last page and its seals are left",
  ).toEqual([0, 2]);
});
