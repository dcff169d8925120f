/** Keeps the guides true to the program: their commands exist, and the messages they quote are said. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { programOfBramble } from "#test/support/cli/bramble-command.ts";
import { isInProgram } from "./list-messages.ts";

const root = join(import.meta.dirname, "../..");
const guides = join(root, "docs/guides");
const references = ["docs/troubleshooting.md", "docs/limits.md"].map((path) => join(root, path));
const texts = [...readdirSync(guides).map((name) => join(guides, name)), ...references].map((path) => ({
  path,
  text: readFileSync(path, "utf8"),
}));

/** `bramble …`, where a shell begins a command or within backticks, up to a comment or the next command. */
const commands = texts.flatMap(({ text }) =>
  Array.from(
    text.matchAll(/(?:^|`|\$[ (]|(?<=^\$ .*)[|;&] )bramble (?:-n \S+ )?([a-z][^`\n#|;&]*)/gm),
    ([, line = ""]) => line.replace(/\$\(.*|\)$/, "").trim(),
  ),
);

/** Guides about another tool, whose commands may need it. */
const guidesWithKubectl = ["coming-from-k3s.md", "sign-in.md"];

/** Commands of kubectl that a sentence compares with bramble's, or describes. Nobody is asked to type them. */
const mentions: Readonly<Record<string, readonly string[]>> = {
  "limits.md": ["kubectl rollout undo", "kubectl create token"],
  "operators.md": ["kubectl apply --server-side"],
  "safe-rollouts.md": ["kubectl rollout status"],
};

/** Returns the commands of kubectl in a page's blocks of code, and within backticks. */
function findKubectlCommands(text: string): readonly string[] {
  const pieces = Array.from(text.matchAll(/^ *```.*?^ *```|`[^`]+`/gms), ([piece]) => piece);
  return pieces.flatMap((piece) => piece.match(/\bkubectl\s+[a-z-][^`\n]*/g) ?? []);
}

const program = programOfBramble();

/** The command that the words name, and the options behind it; undefined if they name none. */
function lookUp(line: string): { command: Command; options: string[] } | undefined {
  let command = program;
  // What follows `--` is a command in a pod.
  let words = line
    .replace(/ -- .*/, "")
    .split(/\s+/)
    .filter((word) => word !== "" && word !== "\\");
  while (command.commands.length > 0) {
    const usual: unknown = Reflect.get(command, "_defaultCommandName");
    if (typeof usual === "string" && !/^[a-z][^/]*$/.test(words[0] ?? "")) words = [usual, ...words];
    const next = command.commands.find((each) => [each.name(), ...each.aliases()].includes(words[0] ?? ""));
    // A command with options of its own also works without one of its subcommands.
    if (next === undefined && command.parent && command.options.length > 0 && !/^[a-z]/.test(words[0] ?? "")) break;
    if (next === undefined) return undefined;
    command = next;
    words = words.slice(1);
  }
  return { command, options: words.filter((word) => /^--?[a-z]/i.test(word)).map((word) => word.replace(/=.*/, "")) };
}

describe("the guides", () => {
  it.each([...new Set(commands)])("know the program: bramble %s", (line) => {
    const found = lookUp(line);
    expect(found).toBeDefined();
    const known = found?.command.options.flatMap(({ long, short }) => [long, short]) ?? [];
    for (const option of found?.options ?? []) expect(known).toContain(option);
  });

  it("need no kubectl, unless they are about another tool", () => {
    const needed = texts
      .map(({ path, text }) => ({ name: basename(path), text }))
      .filter(({ name }) => !guidesWithKubectl.includes(name))
      .flatMap(({ name, text }) =>
        findKubectlCommands(text).flatMap((line) => (mentions[name]?.includes(line) ? [] : `${name}: ${line}`)),
      );
    expect(needed).toEqual([]);
  });

  it("call a board a board", () => {
    const otherMeanings = /Node-RED|Node\.js|(with|own) Node\b|mqtt in\*\* node|exit node|node affinity/gi;
    const listNodes = (text: string) =>
      text
        .replaceAll(/^ *```.*?^ *```|`[^`]+`/gms, "")
        .replaceAll(otherMeanings, "")
        .match(/.{0,30}\bnodes?\b/gi) ?? [];
    expect(texts.flatMap(({ text }) => listNodes(text))).toEqual([]);
    // Releases that are upgraded by hand have only this word.
    expect(commands.filter((line) => /^\w+ nodes?\b/.test(line))).toEqual(["get nodes"]);
  });

  const table = texts.find(({ path }) => path.endsWith("troubleshooting.md"))?.text ?? "";
  const symptoms = [...table.matchAll(/^\| ([^|]*`[^|]*) \|/gm)].map(([, cell = ""]) => cell);
  const numberedSteps = table.match(/^\d+\. .*(?:\n {3}.*)*/gm) ?? [];
  const quoted = [...symptoms, ...numberedSteps]
    .flatMap((text) => [...text.matchAll(/`([^`]+)`/g)].map(([, words = ""]) => words.replace(/\s+/g, " ")))
    .filter((words) => !/apt-get|^(bramble|kubectl|journalctl|timeout) /.test(words));
  it.each(quoted)("quote what is said: %s", (words) => {
    expect(words.split("…").filter((part) => !isInProgram(part.trim()))).toEqual([]);
  });

  it("refer to checks that the doctor has", () => {
    const checks = readFileSync(join(root, "docs/doctor.md"), "utf8");
    const named = [...table.matchAll(/\[((?:`[a-z-]+`(?:, )?)+)\]/g)].flatMap(([, list = ""]) => list.split(", "));
    expect(named.length).toBeGreaterThan(10);
    for (const check of named) expect(checks).toContain(`| ${check} |`);
  });

  it("link to what is there", () => {
    for (const { path, text } of texts) {
      for (const [, target = ""] of text.matchAll(/\]\(([^)#:]+)(?:#[^)]*)?\)/g)) {
        expect(() => readFileSync(join(path, "..", target)), `${path}: ${target}`).not.toThrow();
      }
    }
  });
});
