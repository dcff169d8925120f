import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { annotationsDocument, declaredNames } from "#scripts/annotations-document.ts";
import { listNames, subjects } from "#scripts/annotations-for-users.ts";

it("docs/annotations.md is what the source says", () => {
  const written = readFileSync(join(import.meta.dirname, "../../docs/annotations.md"), "utf8");
  expect(written, "node scripts/annotations-docs.ts writes it anew").toBe(annotationsDocument());
});

it("every label and annotation has a comment that explains it", () => {
  const names = declaredNames();
  expect(names.length).toBeGreaterThan(100);
  expect(names.filter(({ meaning }) => meaning === "")).toEqual([]);
});

it("every name that a guide tells users to set is among those for users", () => {
  const text = globSync(join(import.meta.dirname, "../../docs/{guides/*,volumes}.md"))
    .map((path) => readFileSync(path, "utf8"))
    .join("\n");
  const set = new Set(text.match(/(?<![.\w])bramble\.io\/[\w-]+(?==|: )/g));
  expect(set.size).toBeGreaterThan(20);
  expect([...set.difference(new Set(subjects.flatMap(listNames)))]).toEqual([]);
});
