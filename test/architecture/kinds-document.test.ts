import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { kindsDocument } from "#scripts/kinds-document.ts";

it("docs/kinds.md is what the program's own lists say", () => {
  const written = readFileSync(join(import.meta.dirname, "../../docs/kinds.md"), "utf8");
  expect(written, "node scripts/kinds-docs.ts writes it anew").toBe(kindsDocument());
});
