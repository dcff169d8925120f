import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { lifetimes } from "#lib/lifetimes.ts";
import { lifetimesDocument } from "#scripts/lifetimes-document.ts";

const root = join(import.meta.dirname, "../..");
const figures = Object.entries(lifetimes).flatMap(([key, row]) =>
  Object.keys(row)
    .filter((name) => name !== "what" && name !== "how")
    .map((name) => ({ key, name, how: row.how })),
);

it("docs/lifetimes.md is what the table says", () => {
  const written = readFileSync(join(root, "docs/lifetimes.md"), "utf8");
  expect(written, "node scripts/lifetimes-docs.ts writes it anew").toBe(lifetimesDocument());
});

it("the page shows every figure", () => {
  expect(figures.filter(({ name, how }) => !how.includes(`{${name}}`))).toEqual([]);
});

it("the program reads every figure", () => {
  const source = globSync("src/**/*.{ts,tsx}", { cwd: root })
    .filter((path) => !path.includes(".test."))
    .map((path) => readFileSync(join(root, path), "utf8"))
    .join("\n");
  const read = new Set(source.match(/\blifetimes\.\w+(\.\w+)?/g));
  for (const [, names = "", row] of source.matchAll(/\{ ([\w, ]+) \} = (lifetimes\.\w+);/g))
    for (const name of names.split(", ")) read.add(`${row}.${name}`);
  // A row that raises problems is passed on whole.
  const isRead = (key: string, name: string) =>
    read.has(`lifetimes.${key}.${name}`) || (/^(warn|critical)Ms$/.test(name) && read.has(`lifetimes.${key}`));
  expect(figures.filter(({ key, name }) => !isRead(key, name))).toEqual([]);
});
