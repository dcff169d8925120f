import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import {
  copyFixture,
  laterClock,
  noise,
  overwrite,
} from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";
import type { CheckScope } from "../../../board/transfer/ports.ts";
import { formatSeals, parseSeals } from "../../../board/transfer/seal.ts";

const verify = { checks: { before: "content" } } as const;
const repair = { checks: { before: "status" } } as const;
const nothing = { damage: undefined, repaired: undefined, sourceDamage: undefined };

async function copied(clock = laterClock) {
  const fixture = copyFixture({ clock });
  const { run, copy, copier, place, files } = fixture;
  await run(String.raw`mkdir -p album/old $'caf\xe9'; ${noise(100_000, "album/photo")}; echo 1 >album/old/note; echo 2 >one
    ln one two; ln -s one link; mkfifo pipe; truncate -s 5M sparse; touch -d '1960-01-01 00:00:00.5' sparse album`);
  await copy();
  return {
    ...fixture,
    inCopy: (script: string) => run(`cd ${files}; ${script}`),
    damage: async (scope: CheckScope = {}) => (await copier.check(place, scope, new AbortController().signal)).damage,
    /** As a copy that release 0.6.0 has written. */
    unseal: () => run(`rm ${place}/listing/*.seals*`),
  };
}

/** Changes a block of the copy as a failing card does: the status of the file gives no sign of it. */
async function rot({ inCopy, place, damage }: Awaited<ReturnType<typeof copied>>): Promise<void> {
  const names = (await inCopy(`ls ${place}/listing/*.seals*`)).trim().split("\n");
  const read = (name: string) => parseSeals(readFileSync(name, "utf8")) ?? [];
  const sums = names.map((name) => read(name).map(({ sum }) => sum));
  await inCopy(
    `cp -p album/photo ../time; ${overwrite("album/photo", 3)}; touch -r ../time album/photo; rm ${names.join(" ")}`,
  );
  await damage();
  for (const [page, name] of names.entries())
    writeFileSync(name, formatSeals(read(name).map(({ mark }, line) => ({ mark, sum: sums[page]?.[line] }))));
}

describe("the cheap check names, and the next pass repairs", () => {
  it.each([
    ["a lost file", "rm album/photo", '"album/photo" is missing'],
    ["a truncated file", ": >album/photo", '"album/photo" has 0 of 100000 bytes'],
    [
      "a block with the time set back",
      `cp -p sparse ../t; ${overwrite("sparse", 600)}; touch -r ../t sparse`,
      '"sparse" differs',
    ],
    ["modes", "chmod 600 album/photo; chmod 711 .", '"." differs, "album/photo" differs'],
    ["a link's target", "ln -sfn two link", '"link" differs'],
    ["a hard link that has become a file", "cp -p one new; mv new two", '"two" differs'],
    ["extra entries", "mkdir album/lost+found; echo >album/lost+found/1; echo >zz", '"zz" does not belong there'],
    ["a file in place of a directory", "rm -r album; echo >album", '"album" has another type, "album/old" is missing'],
    ["a directory in place of a file", "rm sparse; mkdir sparse; echo >sparse/x", '"sparse" has another type'],
    ["a lost listing", "rm -r ../listing ../inodes album/old; echo >extra", "its list of files is damaged"],
    ["a damaged listing", "for page in ../listing/*; do echo >>$page; done", "its list of files is damaged"],
  ])("%s", async (_, script, words) => {
    const { inCopy, damage, copy, expectEqual } = await copied();
    await inCopy(script);
    const found = await damage();
    expect(found).toContain(words);
    expect((await copy(repair)).findings).toEqual({ ...nothing, repaired: found });
    await expectEqual();
    expect((await copy(verify)).findings).toEqual(nothing);
  });
});

it.each([
  ["new", systemClock],
  ["old", laterClock],
])("damage of %s files stays visible through passes with other changes", async (_, clock) => {
  const { run, inCopy, damage, copy } = await copied(clock);
  await inCopy("chmod 600 album/photo");
  await run("echo more >>one; echo new >album/new; rm pipe");
  await copy();
  expect(await damage({ readMsMax: 60_000 })).toBe('"album/photo" differs');
});

it("checks of a sound copy write nothing, not even an access time, and a comparison sends only digests", async () => {
  const { run, copy, damage, place } = await copied();
  await run("mkdir many; cd many; seq 600 | xargs touch");
  await copy();
  // Listing the directories would set their access times, so they are named.
  const paths = (await runCommand(["find", place, "-not", "-path", "*/caf*", "-not", "-path", "*/many/*"]))
    .trim()
    .split("\n");
  await runCommand([
    "find",
    `${place}/files`,
    "-depth",
    "-type",
    "d",
    "-exec",
    "touch",
    "-a",
    "-d",
    "2001-01-01",
    "{}",
    "+",
  ]);
  const stamps = () => runCommand(["stat", "--format=%n %i %x %z", ...paths]);
  const before = await stamps();
  expect(await damage({ share: { from: 0.5, length: 1 } })).toBeUndefined();
  const { sentBytes, ...result } = await copy({ ...verify, whilePaused: () => Promise.reject(new Error("held")) });
  expect(result).toMatchObject({ hasChanged: false, findings: nothing });
  expect(sentBytes).toBeLessThan(1_500);
  expect(await stamps()).toBe(before);
});

describe("a block that rots", () => {
  it("is found in its share of the week, and is remembered until it is repaired", async () => {
    const fixture = await copied();
    const { damage, copy, expectEqual } = fixture;
    await rot(fixture);
    expect(await damage()).toBeUndefined();
    for (const from of [0.75, 0.25]) await damage({ share: { from, length: 0.5 } });
    expect(await damage()).toBe('"album/photo" differs');
    expect((await copy(repair)).sentBytes).toBeLessThan(3 * 4_096);
    await expectEqual();
  });

  it.each([
    ["with seals", true],
    ["without seals", false],
  ])("is repaired by a verification %s", async (_, isSealed) => {
    const fixture = await copied();
    const { copy, expectEqual, unseal, copier, place } = fixture;
    await rot(fixture);
    if (!isSealed) await unseal();
    expect((await copy({ checks: { before: "content" } })).findings?.damage).toBeUndefined();
    await expectEqual();
    expect(await copier.check(place, {}, new AbortController().signal)).toEqual({
      damage: undefined,
      lacksSums: false,
    });
  });
});

it("a file that the pods have changed is no damage", async () => {
  const { run, copy, expectEqual } = await copied();
  await run(`${overwrite("album/photo", 2)}; rm -r album/old; chmod 600 two`);
  expect((await copy(verify)).findings).toEqual(nothing);
  await expectEqual();
});

it("a copy whose files were only touched or cloned is sound", async () => {
  const { inCopy, damage } = await copied();
  await inCopy("cp -p album/photo clone; mv clone album/photo; chmod u+r one");
  expect(await damage()).toBeUndefined();
});

it("the last pass of a move notices damage that came after the verification", async () => {
  const { run, inCopy, copy, expectEqual, files } = await copied();
  await copy(verify);
  await inCopy(overwrite("album/photo", 1));
  await run("echo last >last");
  expect((await copy({ checks: { isLast: true } })).findings?.damage).toBe('"album/photo" differs');
  expect(readFileSync(join(files, "last"), "utf8")).toBe("last\n");
  expect((await copy({ checks: { before: "status", isLast: true } })).findings?.damage).toBeUndefined();
  await expectEqual();
});
