/** The project's own samples, saved again as people, Windows and editors save files: they say the same, or why not. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import { readBootFile } from "./boot-file.ts";
import { configurationSchema } from "./configuration.ts";
import { readManifests } from "./objects/manifests.ts";
import { readSettings } from "./settings-file.ts";

const root = join(import.meta.dirname, "../..");
const scratch = mkdtempSync(join(tmpdir(), "bramble-saved-"));
afterAll(() => rmSync(scratch, { recursive: true }));

const sample = (path: string) => readFileSync(join(root, path), "utf8");
/** With every setting that a sample shows behind a `#`. */
const filledIn = (path: string) =>
  sample(path)
    .replaceAll(/^( *)#(?=\w| {2})/gm, "$1")
    .replace("BR1...", `BR1${"0f".repeat(32)}::abcdef.0123456789abcdef`)
    .replace("AAAA...", "AAAAC3");

function place(file: Uint8Array): string {
  const path = join(scratch, "saved.yaml");
  writeFileSync(path, file);
  return path;
}

/** Each with what the program makes of a file; throws for one that it refuses. */
const files: readonly (readonly [string, string, (file: Uint8Array) => unknown])[] = [
  ["a manifest", sample("config/samples/web.yaml"), (file) => readManifests([place(file)])],
  ["another manifest", sample("config/samples/hello-daemonset.yaml"), (file) => readManifests([place(file)])],
  ["the configuration", filledIn("config/bramble.yaml"), (file) => accepted(readSettings(file, configurationSchema))],
  ["the boot file", filledIn("firmware-images/boot/bramble.example.yaml"), (file) => accepted(readBootFile(file))],
];

function accepted(read: ReturnType<typeof readBootFile> | ReturnType<typeof readSettings>): unknown {
  if (read.kind === "read") return read.value;
  throw new Error(read.mistakes.map(({ line, message }) => `${line}: ${message}`).join("\n"));
}

const utf16 = (text: string) => Buffer.from(text, "utf16le");
const same: readonly (readonly [string, (text: string) => Buffer])[] = [
  ["by Windows", (text) => Buffer.from(text.replaceAll("\n", "\r\n"))],
  ["by an old Mac", (text) => Buffer.from(text.replaceAll("\n", "\r"))],
  ["by Notepad, with a byte-order mark", (text) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`)],
  ["by Notepad as Unicode", (text) => utf16(`\uFEFF${text.replaceAll("\n", "\r\n")}`)],
  ["as Unicode, big endian", (text) => utf16(`\uFEFF${text}`).swap16()],
  ["without a last line end", (text) => Buffer.from(text.trimEnd())],
  ["with blanks behind its lines", (text) => Buffer.from(text.replaceAll("\n", "  \n"))],
  ["with blank lines at both ends", (text) => Buffer.from(`\n\n${text}\n \n`)],
  ["with document marks", (text) => Buffer.from(`---\n${text}...\n`)],
  ["with comments in every language", (text) => Buffer.from(`# Küche, 厨房\n${text}`)],
];
const refused: readonly (readonly [string, (text: string) => Buffer, string])[] = [
  ["in a code page", (text) => Buffer.from(`# K\u00FCche\n${text}`, "latin1"), "save the file as UTF-8"],
  ["as UTF-16 without a mark", utf16, "UTF-16 without a byte-order mark"],
  ["with no-break spaces", (text) => Buffer.from(text.replaceAll(/^( *\w+:) /gm, "$1\u00A0")), "no-break space"],
];

describe.each(files)("%s", (_, text, read) => {
  const meant = read(Buffer.from(text));

  it.each(same)("saved %s says the same", (_way, save) => {
    expect(read(save(text))).toEqual(meant);
  });

  it.each(refused)("saved %s is refused with the cause", (_way, save, cause) => {
    expect(() => read(save(text))).toThrow(cause);
  });
});

/** A line `key: value`, its key and its value. */
const setting = /^( *)(\w+):(?: (.*))?$/gm;

describe.each(files.slice(2))("%s", (_, text, read) => {
  const meant = read(Buffer.from(text));
  const settings = Array.from(text.matchAll(setting), ([line, , key = "", value]) => ({ line, key, value }));
  const withLine = (line: string, other: string) => Buffer.from(text.replace(`\n${line}\n`, () => `\n${other}\n`));

  it.each(['"', "'"])("says the same with its values in %s", (mark) => {
    const quoted = text.replaceAll(setting, (line, indent: string, key: string, value?: string) =>
      value === undefined || /^["[]/.test(value) ? line : `${indent}${key}: ${mark}${value}${mark}`,
    );
    expect(quoted).toMatch(/: (["'])(true|false)\1$/m);
    expect(read(Buffer.from(quoted))).toEqual(meant);
  });

  it.each(settings.filter(({ key }) => key !== "zone"))("names $key where it is in other letters", ({ line, key }) => {
    for (const other of [key.toUpperCase(), key.toLowerCase(), `${key.charAt(0).toUpperCase()}${key.slice(1)}`])
      if (other !== key) expect(() => read(withLine(line, line.replace(key, other)))).toThrow(`did you mean ${key}?`);
  });

  it.each(settings.filter(({ value }) => value !== undefined))("takes $key without a value as absent", ({ line }) => {
    const outcome = (file: Buffer) => {
      try {
        return read(file);
      } catch (thrown) {
        // The line is the key's own where there is one.
        return String(thrown).replace(/\d+/, "");
      }
    };
    expect(outcome(withLine(line, line.replace(/:.*/, ":")))).toEqual(outcome(withLine(line, "")));
  });
});

it("says so where standard input is empty", () => {
  const manifests = JSON.stringify(join(import.meta.dirname, "objects/manifests.ts"));
  const program = `const { readManifests } = await import(${manifests});
    try { readManifests(["-"]); } catch (thrown) { console.log(thrown.message); }`;
  const words = ["--input-type=module", "--eval", program];
  expect(execFileSync(process.execPath, words, { input: "", encoding: "utf8" })).toContain("standard input is empty");
});

it("`config check` reads both files however they are saved", async () => {
  for (const [name, text] of files.slice(2))
    for (const [way, save] of same) {
      const { code, out } = await brambleCommand(["config", "check", place(save(text))], {});
      expect({ code, out }, `${name}, saved ${way}`).toEqual({ code: 0, out: expect.stringContaining(" is valid") });
    }
});
