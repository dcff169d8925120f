import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Script } from "node:vm";
import { afterAll, expect, it } from "vitest";
import { type Part, thisV8 } from "#daemon/parts-format.ts";
import { runParts } from "#daemon/program-parts.ts";
import { writeParts } from "./parts-file.ts";

const directory = mkdtempSync(join(tmpdir(), "bramble-parts-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** What the program hands to `report`. */
function run(parts: readonly Part[], codeOf?: string, damage?: (file: Buffer) => void): readonly unknown[] {
  const path = join(directory, "program.parts");
  writeParts(path, parts, codeOf);
  const bytes = readFileSync(path);
  damage?.(bytes);
  const reported: unknown[] = [];
  runParts(
    (at, length) => bytes.subarray(at, at + length),
    (name) => (name === "report" ? (value: unknown) => reported.push(value) : undefined),
  );
  return reported;
}

const part = (name: string, text: string): Part => ({
  name,
  needs: [],
  text: `(function(require,module){${text}\n})`,
});

it("runs the first part, and each other one once, when it is needed", () => {
  const program = part("./main.js", 'require("report")(require(2).value + require(2).value)');
  const needed = part("./a.js", 'require("report")("a"); module.exports.value = 21');
  const unused = part("./b.js", 'require("report")("b")');
  expect(run([program, unused, needed])).toEqual(["a", 42]);
});

it("says each time why a part cannot be loaded", () => {
  const attempt = 'try { require(1) } catch (error) { require("report")(error.message) }';
  expect(run([part("./main.js", `${attempt}${attempt}`), part("./a.js", 'throw new Error("broken")')])).toEqual([
    "broken",
    "broken",
  ]);
});

it.each([thisV8, "v0.0.0 mips"])("runs parts with the code of %s", (codeOf) => {
  const program = part("./main.js", 'require("report")(1)');
  const code = codeOf === thisV8 ? new Script(program.text).createCachedData() : Buffer.alloc(64);
  expect(run([{ ...program, code }], codeOf)).toEqual([1]);
});

it("runs a part from its text if its code is damaged", () => {
  const program = part("./main.js", 'require("report")("as written")');
  const code = new Script(program.text).createCachedData();
  const damage = (file: Buffer) => file.write("XX", file.lastIndexOf("as written"));
  expect(code.includes("as written")).toBe(true);
  expect(run([{ ...program, code }], thisV8, damage)).toEqual(["as written"]);
});

it("ends the program if a part cannot be read, even where errors are caught", () => {
  const path = join(directory, "bramble.parts");
  writeParts(path, [part("./main.js", 'try { require(1) } catch {} console.log("went on")'), part("./a.js", "")]);
  truncateSync(path, statSync(path).size - 1);
  const entry = new URL("../../src/daemon/program-beside.ts", import.meta.url);
  const words = ["-e", `import("${entry}")`, join(directory, "bramble.cjs")];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  expect(stderr).toMatch(/^bramble: a part of the program cannot be read \(.*bramble.parts is incomplete\)/);
});
