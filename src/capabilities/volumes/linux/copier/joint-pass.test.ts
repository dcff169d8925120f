/** Two volumes in one pass, with the real copier on both sides. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { copyFixture, laterClock } from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import { linkPair } from "#test/support/capabilities/volumes/linux/copier/loopback-copy.ts";
import { JointPass } from "../../board/copies/joint-pass.ts";
import { Moments } from "../../board/copies/moments.ts";
import type { Moment } from "../../board/copies/ports.ts";
import type { Agree } from "../../board/transfer/ports.ts";
import type { WhilePaused } from "../../contract/volume-access.ts";

interface Pass {
  readonly beforePause?: () => Promise<unknown>;
  /** The link of `files` drops when its journal is ready. */
  readonly dropsLink?: boolean;
  readonly onDecision?: () => Promise<unknown>;
}

async function pair() {
  const volumes = { db: copyFixture({ clock: laterClock }), files: copyFixture({ clock: laterClock }) };
  for (const { run, copy } of Object.values(volumes)) await run("echo 1 >n").then(() => copy());
  const written: (readonly Moment[])[] = [];
  let afterWrite: Pass["onDecision"];
  const writeMoments = async (next: readonly Moment[]) => {
    written.push(next);
    await afterWrite?.();
  };
  const moments = new Moments({ writeMoments }, []);

  async function pass({ beforePause, dropsLink, onDecision }: Pass = {}) {
    afterWrite = onDecision;
    let pauses = 0;
    const pauseWriters: WhilePaused = async (lastPass) => {
      pauses += 1;
      await beforePause?.();
      return lastPass();
    };
    const failing = new AbortController();
    const { all, whilePaused } = new JointPass(2, pauseWriters, failing.signal);
    const passes = Object.entries(volumes).map(async ([name, { copier, volume, place }]) => {
      const [near, far] = await linkPair();
      const agree: Agree = async (time, lost) => {
        if (!dropsLink || name !== "files") return moments.commitGroupTime({ id: "pass", size: 2 }, name, time, lost);
        far.close();
        throw new Error("the link is lost");
      };
      const sending = copier.send(volume, near, { all, whilePaused, mayBeEmpty: false, signal: failing.signal });
      const receiving = copier.receive(place, far, new AbortController().signal, {}, agree);
      const [, result] = await Promise.all([
        sending.catch((thrown) => failing.abort(thrown)),
        receiving.catch(() => {}),
      ]);
      return result?.hasChanged;
    });
    return { changed: await Promise.all(passes), pauses };
  }

  const copied = () => Promise.all(Object.values(volumes).map(({ files }) => readFile(join(files, "n"), "utf8")));
  await pass();
  return { ...volumes, moments, written, pass, copied };
}

it("a volume without changes is looked at in the pause of the other, and written only if it has changed then", async () => {
  const { db, files, moments, written, pass, copied } = await pair();
  expect([await pass(), written.length]).toEqual([{ changed: [false, false], pauses: 0 }, 1]);
  await db.run("echo 2 >n");
  expect(await pass()).toEqual({ changed: [true, false], pauses: 1 });
  await db.run("echo 3 >n");
  expect(await pass({ beforePause: () => files.run("echo 3 >n") })).toEqual({ changed: [true, true], pauses: 1 });
  expect([await copied(), moments.volumesOfSameMoment("db")]).toEqual([["3\n", "3\n"], ["files"]]);
  await files.expectEqual();
});

it("a link that drops between the two commits leaves both copies as they were", async () => {
  const { db, files, pass, copied } = await pair();
  for (const { run } of [db, files]) await run("echo 2 >n");
  await pass({ dropsLink: true });
  expect(await copied()).toEqual(["1\n", "1\n"]);
});

it.each([
  ["before", -2, "1\n"],
  ["after", -1, "2\n"],
])("after a power cut of the keeper %s its decision, both copies have one state", async (_, record, expected) => {
  const { db, files, written, pass } = await pair();
  for (const { run } of [db, files]) await run("echo 2 >n");
  await pass({
    onDecision: () => Promise.all([db, files].map(({ place }) => runCommand(["cp", "-a", place, `${place}-cut`]))),
  });
  const restarted = new Moments({ writeMoments: async () => {} }, written.at(record) ?? []);
  for (const [name, { copier, place }] of Object.entries({ db, files })) {
    restarted.checkCopyTime(name, (await copier.open(`${place}-cut`, restarted.timeOf(name)))?.time);
    expect(await readFile(`${place}-cut/files/n`, "utf8")).toBe(expected);
  }
  expect(restarted.volumesOfSameMoment("files")).toEqual(["db"]);
});
