import { appendFileSync, existsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { runCommand } from "#platform/host/run-command.ts";
import {
  copyFixture,
  describeTree,
  laterClock,
  noise,
  overwrite,
  steadyClock,
} from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import { tryCopy } from "#test/support/capabilities/volumes/linux/copier/loopback-copy.ts";
import type { CopyLink } from "../../board/transfer/ports.ts";
import type { WhilePaused } from "../../contract/volume-access.ts";

/** Runs `action` just before each pause. */
const after =
  (action: () => Promise<unknown>): WhilePaused =>
  (lastPass) =>
    action().then(lastPass);

/** Calls `action` once, when `bytes` have been written to the link. */
function onceAfter(bytes: number, action: (link: CopyLink) => unknown) {
  let written = 0;
  return (link: CopyLink): CopyLink => ({
    ...link,
    async write(chunk) {
      const before = written;
      written += chunk.length;
      if (before < bytes && written >= bytes) await action(link);
      return link.write(chunk);
    },
  });
}

describe("a copy", () => {
  it("keeps modes, times, links, holes, FIFOs and names that are not UTF-8", async () => {
    const { run, copy, expectEqual, files, directory } = copyFixture();
    writeFileSync(join(directory, "outside"), "secret");
    await run(String.raw`mkdir -p a/b $'caf\xe9' ' ?x' empty; echo 1 >a/.first; echo 2 >$'caf\xe9/\xff\n'; : >nothing
      ln a/.first a/b/second; ln -s ../outside out; ln -s .. up; ln -s $'\xfe' nowhere; mkfifo pipe; ${noise(70_000, "noise")}
      truncate -s 1T sparse; echo end >>sparse; chmod 4751 noise; chmod 1777 empty
      touch -d '1960-01-01 00:00:00.123456789' noise; touch -h -d '2200-01-01' out a`);
    expect(await copy()).toMatchObject({ files: 10, bytes: 2 ** 40 + 70_010, hasChanged: true });
    await expectEqual();
    expect(statSync(join(files, "sparse")).blocks).toBeLessThan(100);
    expect(await run(`tail -c 4 ${files}/sparse`)).toBe("end\n");
  });

  it("sends only the blocks that changed, and makes holes of zeros", async () => {
    const { run, copy, expectEqual, files } = copyFixture();
    await run(`${noise(5e6, "data")}; ${noise(3e6, "linked")}; ln linked twin`);
    await copy();
    const { blocks } = statSync(join(files, "data"));
    await run(`${overwrite("data", 3)}; ${overwrite("data", 1_000)}; ${overwrite("twin", 9)}
      dd if=/dev/zero of=data bs=1M seek=1 count=2 conv=notrunc status=none`);
    expect((await copy()).sentBytes).toBeLessThan(4 * 4_096);
    await expectEqual();
    expect(statSync(join(files, "data")).blocks).toBeLessThan(blocks - 4_000);
  });

  it.each([
    ["new", steadyClock],
    ["old", laterClock],
  ])("of unchanged %s files pauses nothing and changes nothing", async (_, clock) => {
    const { run, copy, place, copier } = copyFixture({ clock });
    await run(`mkdir a; ${noise(100_000, "a/data")}; ln a/data twin; ln -s a link`);
    const first = await copy();
    const stamps = () => runCommand(["find", place, "-printf", "%p %i %C@\n"]);
    const before = await stamps();
    const whilePaused = () => Promise.reject(new Error("held"));
    expect(await copy({ whilePaused })).toMatchObject({ hasChanged: false, files: 3, pausedMs: 0 });
    expect(await stamps()).toBe(before);
    expect((await copier.open(place))?.time).toBe(first.time);
  });

  it.each([
    ["is right", laterClock],
    ["is from 1970", { ...steadyClock, now: () => fleetDate(5_000) }],
  ])("finds a change that leaves size and modification time alone, when the clock %s", async (_, clock) => {
    const { run, copy, expectEqual } = copyFixture({ clock });
    await run(`mkdir a b; ${noise(9_000, "a/data")}; ${noise(9_000, "b/data")}; touch -d @0 ?/data`);
    await copy();
    await run(`${overwrite("a/data", 1)}; touch -d @0 a/data`);
    await copy();
    await expectEqual();
    await run("mv a c; mv b a; mv c b");
    await copy();
    await expectEqual();
  });

  it("is right for more changed files than it remembers", { tags: ["long"], timeout: 1_200_000 }, async () => {
    const { run, copy, expectEqual } = copyFixture();
    // In place: ext4 would flush each file that was truncated.
    const write = (text: string) => run(`for name in $(seq 11000); do echo ${text} 1<>$name; done`);
    await write("old");
    await copy();
    await write("new");
    let pauses = 0;
    await copy({ pauseMsMax: 600_000, whilePaused: after(async () => pauses++ === 0 && write("old")) });
    await expectEqual();
  });

  it("of many files sends a small part of their list for a small change", async () => {
    const { run, copy, expectEqual } = copyFixture({ clock: laterClock });
    await run("seq 1500 | xargs touch; sleep 0.02");
    const first = await copy();
    await run("echo more >700; rm 701");
    expect((await copy()).sentBytes).toBeLessThan(first.sentBytes / 3);
    await expectEqual();
  });
});

describe("the pause", () => {
  it("ends at its limit", async () => {
    const pauseMsMax = 600_000;
    const clock: Clock = {
      ...steadyClock,
      after: (ms, action) => steadyClock.after(ms === pauseMsMax ? 0 : ms, action),
    };
    const { run, copy, expectFailure } = copyFixture({ clock });
    await run("echo 1 >file");
    await copy();
    await run("echo 2 >file");
    await expectFailure("HoldTooLong", "more than the 600 s for which pods may be paused", { pauseMsMax });
  });

  it("is left out where the listing is slow: a quiet volume needs none, and a busy one fails", async () => {
    let onClock = () => {};
    const clock = {
      ...steadyClock,
      now: () => fleetDate(onClock() ?? Date.now()),
      monotonicMs: () => performance.now() * 1e6,
    };
    const { run, copy, expectEqual, expectFailure, volume } = copyFixture({ clock });
    const whilePaused = () => Promise.reject(new Error("held"));
    await run("echo 1 >log");
    await copy({ whilePaused });
    await expectEqual();
    onClock = () => appendFileSync(join(volume, "log"), "more");
    await expectFailure("HoldTooLong", "too many files (1)", { whilePaused });
  });

  it("commits nothing if it fails after its pass", async () => {
    const { run, copy, expectFailure } = copyFixture();
    await run("echo 1 >file");
    await copy();
    await run("echo 2 >file");
    const whilePaused: WhilePaused = (lastPass) => lastPass().then(() => Promise.reject(new Error("a writer started")));
    await expectFailure("SourceFailed", "a writer started", { whilePaused });
  });

  it("fails if something writes all the same", async () => {
    let onClock = () => {};
    // The copier reads the clock between listing a file and opening it.
    const clock = { ...steadyClock, now: () => fleetDate(onClock() ?? Date.now()) };
    const { run, copy, expectFailure, volume } = copyFixture({ clock });
    await run("echo 1 >log");
    await copy();
    onClock = () => appendFileSync(join(volume, "log"), "more");
    await expectFailure("SourceChanging", '"log" changed while the pods were paused');
  });
});

describe("bad input", () => {
  it.each([
    ["grows", `head -c 2000000 /dev/urandom >>a; echo more >>b/c`],
    ["shrinks", "truncate -s 1500000 a; : >b/c"],
    ["becomes a link", "rm a z; ln -s ../outside/c a; ln -s ../outside/c z; rm -r b; ln -s ../outside b"],
    ["becomes a FIFO", "rm a b/c; mkfifo a b/c"],
  ])("a file that %s while it is read is copied as it is in the end", async (_, change) => {
    const { run, copy, expectEqual } = copyFixture();
    await run(`mkdir b ../outside; ${noise(4e6, "a")}; echo 1 >b/c; echo 2 >z; ${noise(5e6, "../outside/c")}`);
    const { sentBytes } = await copy({ through: onceAfter(1e6, () => run(change)) });
    await expectEqual();
    expect(sentBytes, "nothing from outside was sent").toBeLessThan(6.1e6);
  });

  it("a source that comes up empty or is missing replaces no copy", async () => {
    const { run, copy, expectFailure } = copyFixture();
    await run("echo 1 >file");
    await copy();
    await run("rm file; mkdir lost+found");
    await expectFailure("SourceEmpty", "the volume has no files");
    await run('rm -r "$PWD"');
    await expectFailure("SourceFailed", "no such file or directory");
  });

  it("a tree that is too deep is named", async () => {
    const { run, copy, expectFailure } = copyFixture();
    await run("echo 1 >file");
    await copy();
    await run(`mkdir -p ${"d/".repeat(257)}`);
    await expectFailure("SourceFailed", "more than 256 directories deep");
  });

  it("a link that breaks in mid-copy leaves the last copy, and nothing else", async () => {
    const { run, copy, expectFailure, expectEqual, place } = copyFixture();
    await run(noise(3e6, "old"));
    await copy();
    await run(`${noise(3e6, "new")}; ${noise(3e6, "old")}`);
    await expectFailure("LinkLost", "was lost", { through: onceAfter(5e6, (link) => link.close()) });
    expect(existsSync(join(place, "journal"))).toBe(false);
    await copy();
    await expectEqual();
  });

  it("an abort after any message leaves no rejection that would end the process", async () => {
    const onUnhandled = vi.fn();
    process.on("unhandledRejection", onUnhandled);
    onTestFinished(() => void process.off("unhandledRejection", onUnhandled));
    for (let writes = 1, isAborted = true; isAborted; writes += 1) {
      const { run, copier, volume, place } = copyFixture();
      await run("echo 1 >file");
      const stop = new AbortController();
      let left = writes;
      const count = () => {
        left -= 1;
        if (left === 0) process.nextTick(() => stop.abort("stop"));
      };
      const through = (link: CopyLink): CopyLink => ({ ...link, write: (bytes) => link.write(bytes).then(count) });
      await tryCopy(copier, volume, place, { signal: stop.signal, through });
      isAborted = stop.signal.aborted;
    }
    expect(onUnhandled).not.toHaveBeenCalled();
  });

  it("an abort ends both sides", async () => {
    const { run, copier, volume, place } = copyFixture();
    await run(noise(3e6, "file"));
    const stop = new AbortController();
    const through = onceAfter(1e6, () => stop.abort("stop"));
    expect(await tryCopy(copier, volume, place, { signal: stop.signal, through })).toMatchObject({
      sent: { reason: "stop" },
      received: { reason: { reason: "LinkLost" } },
    });
    expect(await copier.open(place)).toBeUndefined();
  });

  it("a damaged list of files is named", async () => {
    const { run, copy, expectFailure, place } = copyFixture();
    await run("echo 1 >file");
    await copy();
    await run(`echo 2 >file; truncate -s 5 ${place}/listing/*`);
    await expectFailure("TargetFailed", "list of files is damaged");
  });
});

describe("promotion", () => {
  it("moves the copy, and can be repeated", async () => {
    const { run, copy, copier, place, directory, volume } = copyFixture();
    await run("echo 1 >file; ln file twin");
    const { time } = await copy();
    const promoted = join(directory, "volumes/promoted");
    expect(await copier.promote(place, promoted)).toEqual({ time, files: 2, bytes: 4 });
    expect(await copier.promote(place, promoted)).toBeUndefined();
    expect(await describeTree(promoted)).toBe(await describeTree(volume));
    expect(statSync(join(promoted, "file")).nlink).toBe(2);
    expect(existsSync(place)).toBe(false);
  });

  it("goes on after a power cut that followed the move", async () => {
    const { run, copy, copier, place, directory, files } = copyFixture();
    await run("echo 1 >file");
    const { time } = await copy();
    await run(`mv ${files} ../promoted`);
    expect(await copier.open(place)).toBeUndefined();
    expect(await copier.promote(place, join(directory, "promoted"))).toMatchObject({ time });
  });

  it("needs a complete copy, and replaces no data", async () => {
    const { run, copy, copier, place, directory, volume, expectEqual } = copyFixture();
    await expect(copier.promote(place, join(directory, "promoted"))).rejects.toMatchObject({ reason: "NoCopy" });
    await run("echo 1 >file");
    await copy();
    await expect(copier.promote(place, volume)).rejects.toThrow("not empty");
    await expectEqual();
  });
});
