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
