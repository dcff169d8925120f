import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { annotationsDocument, declaredNames } from "../../scripts/annotations-document.ts";

it("docs/annotations.md is what the source says", () => {
  const written = readFileSync(join(import.meta.dirname, "../../docs/annotations.md"), "utf8");
  expect(written, "node scripts/annotations-docs.ts writes it anew").toBe(annotationsDocument());
});

it("every label and annotation has a comment that explains it", () => {
  const names = declaredNames();
  expect(names.length).toBeGreaterThan(100);
  expect(names.filter(({ meaning }) => meaning === "")).toEqual([]);
});
