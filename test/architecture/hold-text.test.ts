/** The text of a claim's hold is a message. One file words it, and only the migration of stored holds decides by it. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const root = join(import.meta.dirname, "../..");
const holds = "src/capabilities/volumes/contract/claim-holds.ts";
const migration = "src/migrations/steps/08-hold-purposes.ts";

/** The annotation's value, a variable named `hold`, a hold's `text`, or the text of one of `holdReasons`. */
const text = String.raw`(?:\[holdAnnotation\]|\bhold\b|\w*[hH]old\w*(?:\([^()]*\))?\??\.text\b|\bholdReasons\.\w+(?:\([^()]*\))?\.text\b)`;
const comparisons = [
  new RegExp(String.raw`${text}\s*[!=]==\s*(?!undefined\b)\S`),
  new RegExp(String.raw`[!=]==\s*(?:[\w?]+\.)*${text}(?![?.\w])`),
  new RegExp(String.raw`${text}\??\.(?:startsWith|endsWith|includes|match|indexOf|split|slice)\(`),
  new RegExp(String.raw`(?:\.(?:startsWith|endsWith|includes|test|exec)|\bswitch )\((?:[\w?]+\.)*${text}\)`),
];
/** Another name for the value would hide it from the patterns above. */
const otherName = /(?:const (?!hold\b)\w+ = [\w.?]+\[holdAnnotation\];|\{ \[holdAnnotation\]: (?!hold\b)\w+[^;]*\} =)/;
const sentences =
  /["'`/]\^?(?:moving to |restoring from |preparing a restore|saving to a file|getting the directory|looking for its newest)/;

function isViolation(line: string): boolean {
  return !/^\s*(?:\/\/|\/?\*)/.test(line) && [...comparisons, otherName, sentences].some((rule) => rule.test(line));
}

it.each([
  "if (claim.metadata.annotations?.[holdAnnotation] !== holdReasons.search.text) return;",
  "return moveTo === to && hold === holdReasons.move(to).text;",
  "return holdReasons.restoreBackup(order).text === text;",
  "if (hold !== undefined && !hold.startsWith(savingReason)) return;",
  "const match = pattern.exec(readHold(claim)?.text);",
  "return wanted === facts.hold;",
  "const why = metadata.annotations?.[holdAnnotation];",
  'const savingReason = "saving to a file";',
])("the rule refuses %s", (line) => {
  expect(isViolation(line)).toBe(true);
});

it("no other code words or compares the text of bramble.io/copying", () => {
  const found = globSync("src/**/*.{ts,tsx}", { cwd: root })
    .filter((path) => path !== holds && path !== migration && !path.endsWith(".test.ts"))
    .flatMap((path) => {
      const source = readFileSync(join(root, path), "utf8");
      const isConcerned =
        /^src\/capabilities\/(volumes|backups)\//.test(path) ||
        /holdAnnotation|claim-holds|bramble\.io\/copying/.test(source);
      return isConcerned
        ? source.split("\n").flatMap((line) => (isViolation(line) ? `${path}: ${line.trim()}` : []))
        : [];
    });
  expect(found, `ask ${holds} for the hold's purpose or owner`).toEqual([]);
});
