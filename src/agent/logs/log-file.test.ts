import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, expect, it } from "vitest";
import { readLogFiles } from "./log-file.ts";

const directory = await mkdtemp(join(tmpdir(), "bramble-log-"));
afterAll(() => rm(directory, { recursive: true }));

const entry = (log: string, second: string, stream = "stdout") =>
  `${JSON.stringify({ log, stream, time: `2026-01-01T00:00:${second}Z` })}\n`;
const paths = ["older", "newer"].map((name) => join(directory, name));
await writeFile(join(directory, "older"), entry("one\n", "01") + entry("long ", "02.5"));
await writeFile(
  join(directory, "newer"),
  `${entry("<b>error</b>\n", "03", "stderr")}${entry("line\n", "04")}{"log":"torn\n${"\0".repeat(500)}${entry("no end", "05")}`,
);
const read = (options: object = {}) =>
  text(readLogFiles(paths, { timestamps: false, tailLines: undefined, sinceMs: undefined, ...options }));

it("joins the pieces of a line across files, and passes over what a power cut has left", async () => {
  expect(await read()).toBe("one\n<b>error</b>\nlong line\nno end\n");
});

it("gives the last lines, those since a time, and times with nine digits", async () => {
  expect(await read({ tailLines: 2, timestamps: true })).toBe(
    "2026-01-01T00:00:02.500000000Z long line\n2026-01-01T00:00:05.000000000Z no end\n",
  );
  expect(await read({ tailLines: 0 })).toBe("");
  expect(await read({ sinceMs: Date.UTC(2026, 0, 1, 0, 0, 3) })).toBe("<b>error</b>\nno end\n");
});

it("reads Podman's entries, with their times in UTC and with a character that is in two pieces", async () => {
  const head = (second: string, tag: string) => `2026-01-01T05:45:${second}.000000001+05:45 stdout ${tag} `;
  const path = join(directory, "ctr.log");
  const entries = `${head("01", "F")}{"a":1}\n${head("02", "P")}\xc3\n${head("03", "F")}\xa4\r\n${head("04", "P")}end\n`;
  await writeFile(path, entries, "latin1");
  const options = { tailLines: undefined, sinceMs: undefined };
  expect(await text(readLogFiles([path], { ...options, timestamps: false, isVerbatim: true }))).toBe(
    '{"a":1}\nä\r\nend',
  );
  expect(await text(readLogFiles([path], { ...options, timestamps: true, tailLines: 1 }))).toBe(
    "2026-01-01T00:00:04.000000001Z end\n",
  );
});
