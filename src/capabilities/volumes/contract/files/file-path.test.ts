import * as fc from "fast-check";
import { expect, it } from "vitest";
import { nameBytes, nameText, parseFilePath, pathText, plainNameText } from "./file-path.ts";

it.each([
  ["Grüße 日本 👩‍💻.txt", "Grüße 日本 👩‍💻.txt"],
  ["two\nlines", "two\\x0alines"],
  ["\x1b[2Jclear", "\\x1b[2Jclear"],
  ["gnp.\u202eexe", "gnp.\\xe2\\x80\\xaeexe"],
  [" padded ", "\\x20padded\\x20"],
  ["a\\x41", "a\\\\x41"],
])("shows the name %j as %s", (name, text) => {
  expect(plainNameText(name)).toBe(text);
});

it("gives every name a text without control characters, which can be typed back", async () => {
  const names = fc.oneof(
    fc.uint8Array(),
    fc.string({ unit: fc.constantFrom("\\", "x", "4", "1", " ", "é", "\ufeff") }).map((text) => Buffer.from(text)),
  );
  await fc.assert(
    fc.property(names, (bytes) => {
      expect(nameText(bytes)).not.toMatch(/\p{Cc}/u);
      expect([...nameBytes(nameText(bytes))]).toEqual([...bytes]);
    }),
    { seed: 1 },
  );
});

it("reads every path from the claim's top", () => {
  expect(["", "/", ".", "/etc//./passwd/"].map((path) => pathText(parseFilePath(path)))).toEqual([
    "/",
    "/",
    "/",
    "etc/passwd",
  ]);
});

it.each([
  ["a/../../b", '".."'],
  ["\\x2e\\x2e/b", '".."'],
  ["..\\x2fb", "\\x2f"],
  ["a\\x00b", "\\x00"],
  ["é".repeat(128), "255 bytes"],
  ["folder/".repeat(200), "1024 bytes"],
])("refuses the path %s", (path, words) => {
  expect(() => parseFilePath(path)).toThrow(words);
});
