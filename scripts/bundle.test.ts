import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { runParts } from "#daemon/program-parts.ts";
import { bundle } from "./bundle.ts";
import { bundleParts } from "./bundle-parts.ts";
import { writeParts } from "./releasing/parts-file.ts";

it("a bundled program knows its commit, which `kubectl version` shows", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-bundle-"));
  try {
    const path = join(directory, "release.mjs");
    await bundle(join(import.meta.dirname, "../src/platform/host/release.ts"), path);
    const { bramble } = await import(path);
    expect(bramble.commit).toMatch(/^[0-9a-f]{40}$/);
  } finally {
    await rm(directory, { recursive: true });
  }
});

/** Bundles and runs a program, and returns what it hands to `report`, up to "end". `main.ts` is its entry point. */
async function runProgram(
  files: Readonly<Record<string, string>>,
  beforeRead = (_bytes: Buffer): void => {},
): Promise<readonly unknown[]> {
  const directory = await mkdtemp(join(tmpdir(), "bramble-bundle-"));
  try {
    for (const [name, text] of Object.entries(files))
      await writeFile(join(directory, name), `import { report } from "node:test-report"; ${text}`);
    const path = join(directory, "program.parts");
    writeParts(path, await bundleParts(join(directory, "main.ts"), "beside"));
    const bytes = await readFile(path);
    const reported: unknown[] = [];
    return await new Promise((resolve) => {
      const report = (value: unknown) => (value === "end" ? resolve(reported) : reported.push(value));
      runParts(
        (at, length) => {
          const range = bytes.subarray(at, at + length);
          beforeRead(range);
          return range;
        },
        () => ({ report }),
      );
    });
  } finally {
    await rm(directory, { recursive: true });
  }
}

it("a file is run once, when one of its exports is first used, and at once if it is imported for its effect", async () => {
  const reported = await runProgram({
    "main.ts": `import { Used } from "./used.ts"; import { unused } from "./unused.ts"; import "./effect.ts";
      export const never = () => unused;
      report("main"); report(new Used().value); report(new Used().value); report("end");`,
    "used.ts": 'report("used"); export class Used { value = 1 }',
    "unused.ts": 'report("unused"); export const unused = 1',
    "effect.ts": 'report("effect")',
  });
  expect(reported).toEqual(["effect", "main", "used", 1, 1]);
});

it("parts run by the rules of ES modules: strictly, with live exports, and imported dynamically", async () => {
  const reported = await runProgram({
    "main.ts": `import("./again.ts").then((late) => { report(late.mode); late.check(); report(late.mode); report("end") })`,
    "again.ts": 'export { check, mode } from "./late.ts"',
    "late.ts": `export let mode = "lax";
      export function check() { try { Object.freeze({ a: 1 }).a = 2 } catch { mode = "strict" } }`,
  });
  expect(reported).toEqual(["lax", "strict"]);
});

it.each(["late", "inner"])(
  "fails only the import that needs the unreadable %s.ts, until the disk is back",
  async (name) => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const exited = Promise.withResolvers<unknown>();
    const exit = vi.spyOn(process, "exit").mockImplementation((code) => exited.resolve(code) as never);
    onTestFinished(() => {
      vi.useRealTimers();
      exit.mockRestore();
    });
    const files = {
      "main.ts": `const ask = () => import("./late.ts").then((late) => late.answer()).catch((error) => report(error.message));
      setTimeout(() => ask().then(ask).then(() => import("./other.ts")), 10_000);`,
      "late.ts": 'import { value } from "./inner.ts"; export const answer = () => report(value)',
      "inner.ts": "export const value = 1",
      "other.ts": 'report("end")',
    };
    let isDiskDead = true;
    const reported = await runProgram(files, (bytes) => {
      if (bytes.includes("/main.ts")) setImmediate(() => vi.advanceTimersByTime(10_000));
      if (isDiskDead && bytes.includes(`/${name}.ts`)) throw new Error("EIO");
    });
    const failure = expect.stringContaining("a part of the program cannot be read (EIO)");
    expect(reported).toEqual([failure, failure]);
    await vi.advanceTimersByTimeAsync(180_000);
    expect(exit).not.toHaveBeenCalled();
    isDiskDead = false;
    await vi.advanceTimersByTimeAsync(60_000);
    expect(await exited.promise).toBe(1);
  },
);

it("refuses an import that no part would answer", async () => {
  const files = { "main.ts": 'import * as all from "./all.ts"; report(all)', "all.ts": "" };
  await expect(runProgram(files)).rejects.toThrow("imports names or the default of ./all.ts");
});
