import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { manPages } from "./man-pages.ts";

const pages = manPages("1.2.3", new Date(0));
const mandoc = (page: string | undefined, ...args: string[]) =>
  execFileSync("mandoc", ["-man", ...args], { input: page, encoding: "utf8" });
/** Bold letters are printed twice, with a backspace between. */
const shown = (name: string) => mandoc(pages.get(name), "-Tascii", "-Owidth=200").replace(/.[\b]/g, "");

it("mandoc has no warning for any page", () => {
  for (const [name, page] of pages) expect(mandoc(page, "-Tlint", "-Wwarning"), name).toBe("");
});

it("the first page names all others", () => {
  const named = shown("bramble.1").match(/bramble-[\w-]+(?=\(1\))/g);
  expect(named?.map((name) => `${name}.1`)).toEqual([...pages.keys()].slice(1));
});

it("a group's page has its commands with their options", () => {
  expect(shown("bramble-token.1")).toMatch(/bramble token create \[options\].*--voter/s);
});
