import { expect, it } from "vitest";
import { z } from "zod";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { parseYaml } from "./yaml-document.ts";
import { settingsValue, yamlValue } from "./yaml-value.ts";

const read = (text: string) => parseYaml(text, { keepsLast: true }).map(yamlValue)[0];

// Each was compared with what `kubectl annotate --local -o json` 1.32 makes of it.
it.each([
  ["0400 +0400 0o17 0755_5", [256, 256, 15, 3949]],
  ["08 09.5 00 012345678", [8, 9.5, 0, 12345678]],
  ["0x1F -0x1F 0b11 0b2 0o8 0x_", [31, -31, 3, "0b2", "0o8", "0x_"]],
  ["1_000 1__0 1_0.5 _1", [1000, 10, 10.5, "_1"]],
  ["1.10 .5 5. 1e3 1E3 12e03 1e 1e400 . 1.2.3", [1.1, 0.5, 5, 1000, 1000, 12000, "1e", "1e400", ".", "1.2.3"]],
  ["yes No ON off y N yEs TRUE tRue", [true, false, true, false, true, false, "yEs", true, "tRue"]],
  ["~ Null nULL ~a", [null, null, "nULL", "~a"]],
  ["190:20:30 2001-12-14 = << Infinity NaN", ["190:20:30", "2001-12-14", "=", "<<", "Infinity", "NaN"]],
])("%s", (words, expected) => {
  expect(read(`[${words.split(" ").join(", ")}]`)).toEqual(expected);
});

it.each([
  [
    `{a: '0400', b: !!str 0400, c: !!int "0400", d: !foo 5, e: !!float 3}`,
    { a: "0400", b: "0400", c: 256, d: "5", e: 3 },
  ],
  ["{0400: a, yes: b, 1.10: c}", { 256: "a", true: "b", 1.1: "c" }],
  ["{<<: {m: 1, o: 3}, m: 2}", { m: 2, o: 3 }],
  ["{m: 2, <<: {m: 1}}", { m: 1 }],
  ["{<<: [{m: 1}, {m: 2, o: 3}]}", { m: 1, o: 3 }],
  ["a: &x {b: 1}\ns: {'<<': *x}", { a: { b: 1 }, s: { "<<": { b: 1 } } }],
  ["a: &x {b: &y 1}\nc: &y 2\nd: *x\ne: *y", { a: { b: 1 }, c: 2, d: { b: 1 }, e: 2 }],
  ["a: 1\rb:\r  - c\r", { a: 1, b: ["c"] }],
  ["a:\nb: {c: , d}", { a: null, b: { c: null, d: null } }],
])("%j", (text, expected) => {
  expect(read(text)).toEqual(expected);
});

it.each([
  ["a: 1\nb: .nan", ".nan is not a number in JSON (line 2)"],
  ["a: !!int abc", "abc is not what its tag says (line 1)"],
  ["a: !!binary aGk=", "!!binary is not read"],
  ["a: *b", "there is none: if it is text, put it in quotes (line 1)"],
  ["a: {<<: 5}", "<< takes in other maps, and this is none (line 1)"],
  ["a: 1\nb\nc: 2", "this line holds no `key: value` (line 2"],
  ["a:\u00A01\nb: 2", "a no-break space"],
  ["a:\u00A01\nb:\u00A02", "a no-break space"],
  ["```yaml\na: 1\n```", "delete the line (line 1"],
  ["{[a]: b}", "a key must be text (line 1)"],
])("says what is wrong with %j", (text, message) => {
  expect(() => read(text)).toThrow(message);
});

it("reads what Windows calls Unicode, and names the line of any other encoding", () => {
  const text = "a: ü\r\n";
  const little = Buffer.from(`\uFEFF${text}`, "utf16le");
  for (const bytes of [little, Buffer.from(little).swap16(), Buffer.from(`\uFEFF${text}`)])
    expect(textOfBytes(bytes)).toBe(text);
  expect(textOfBytes(Buffer.from("\uFEFF# K\uFFFDche"))).toBe("# K\uFFFDche");
  expect(() => textOfBytes(Buffer.from("a: b\nc: K\xfcche\n", "latin1"))).toThrow(
    "not UTF-8: save the file as UTF-8 (line 2)",
  );
});

it("reads settings as their schema expects them", () => {
  const schema = z.strictObject({
    text: z.string().optional(),
    names: z.array(z.string()).default([]),
    labels: z.record(z.string(), z.string()),
    level: z.enum(["no"]),
    on: z.boolean(),
    size: z.int(),
  });
  const [document] = parseYaml(
    "text:\nnames: 007\nlabels: {1.10: 1.10, no: yes, a: , b: ''}\nlevel: no\non: 'yes'\nsize: '7'",
  );
  expect(document && schema.parse(settingsValue(document, schema))).toEqual({
    names: ["007"],
    labels: { "1.10": "1.10", no: "yes", b: "" },
    level: "no",
    on: true,
    size: 7,
  });
});
