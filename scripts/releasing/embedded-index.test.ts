import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openIndexedFiles } from "#platform/host/embedded-files.ts";
import { appendEmbeddedIndex } from "./embedded-index.ts";

it("reads an embedded file by the index, and throws once the executable is unreadable", () => {
  const directory = mkdtempSync(join(tmpdir(), "bramble-index-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const executable = join(directory, "bramble");
  const page = join(directory, "page");
  writeFileSync(page, "the page");
  writeFileSync(executable, `${"code".repeat(20_000)}the page and more`);
  expect(openIndexedFiles(executable)).toBeUndefined();
  appendEmbeddedIndex(executable, { page });
  const file = openIndexedFiles(executable)?.get("page");
  expect(file?.size).toBe(8);
  expect(String(file?.read(4, 4))).toBe("page");
  truncateSync(executable);
  expect(() => file?.read(4, 4)).toThrow("is incomplete");
});
