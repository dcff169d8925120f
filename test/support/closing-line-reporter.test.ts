import { join } from "node:path";
import { expect, it } from "vitest";
import { vitestOn } from "./vitest-on.ts";

it("lists a test that passed only at its second try, with the error of the first", { timeout: 60_000 }, async () => {
  const text = `let tries = 0;
describe("a lamp", () => {
  it("glows", () => {
    tries += 1;
    if (tries === 1) throw new Error("too dark");
  });
  it("is warm", () => {});
});`;
  const reporters = [join(import.meta.dirname, "closing-line-reporter.ts")];
  expect(await vitestOn(text, { retry: 1, reporters })).toBe(`passed only at the second try: 1
  lamp.test.js > a lamp > glows
    too dark
    at lamp.test.js:5

2 passed, 0 failed`);
});

it("counts a suite whose setup fails as a failure", { timeout: 60_000 }, async () => {
  const text = `describe("a lamp", () => {
  beforeAll(() => {
    throw new Error("no power");
  });
  it("glows", () => {});
});`;
  const reporters = [join(import.meta.dirname, "closing-line-reporter.ts")];
  expect(await vitestOn(text, { reporters })).toBe("0 passed, 1 failed, 1 skipped");
});
