/**
 * Sets keys of the board's own configuration. The trial runs on a copy that serves for one start only, so any further start has the
 * old values, also if the new ones keep the program from starting. The file itself changes after the verdict.
 */
import { existsSync } from "node:fs";
import { readFile, realpath } from "node:fs/promises";
import { z } from "zod";
import type { StartedConfiguration } from "../../../cli/cli-actions.ts";
import { trialPathsOf } from "../../../cli/configuration-file.ts";
import { ignoreMissing } from "../../../lib/errors.ts";
import { ownValue } from "../../../lib/own-value.ts";
import { sameJson } from "../../../lib/same-json.ts";
import { textOfBytes } from "../../../lib/text-of-bytes.ts";
import type { Setter } from "../board/ports.ts";
import type { BoardConfig } from "../contract/settings.ts";
import { readMode, readText, removeFile, replaceFile } from "./system-files.ts";

type Values = StartedConfiguration["values"];

const unsupervised =
  "nothing would start the program again: run it as the service bramble, or set BRAMBLE_SUPERVISOR=other under another supervisor";

/** `started` is undefined if the program cannot restart. A change is the list of its keys. */
export function configSetter(started: StartedConfiguration | undefined): Setter<BoardConfig, string[]> {
  const { path = "", values = {}, flagged = [], mistakes = {} } = started ?? {};
  const paths = trialPathsOf(path);
  const readOwn = async () => (await readFile(path).catch(ignoreMissing)) ?? Buffer.alloc(0);
  const removeCopies = async () => {
    for (const each of Object.values(paths)) await removeFile(each);
  };
  return {
    effect: "restart",
    changeSchema: z.array(z.string()),
    async findObstacle(config) {
      if (started === undefined) return unsupervised;
      const key = Object.keys(config).find((each) => flagged.includes(each));
      return key && `a flag of \`bramble run\` sets ${key} there, and takes precedence: remove that flag`;
    },
    async plan(config) {
      const wanted = await parseWanted(config);
      const stored = await parseFile(await readOwn(), path);
      const keys = Object.keys(wanted);
      return (findDifferingKey(keys, wanted, values) ?? findDifferingKey(keys, wanted, stored)) ? keys : undefined;
    },
    async apply(config) {
      await removeCopies();
      await replaceFile(paths.offered, await withValues(await readOwn(), config), 0o600);
    },
    async findDifference(config, change) {
      const keys = Object.keys(config);
      const key = findDifferingKey(keys, await parseWanted(config), values);
      if (change === undefined) return key && `it runs with another value of ${key}`;
      if (existsSync(paths.offered)) return "the program has not restarted";
      if (key !== undefined)
        throw new Error(
          `the program did not start with the change: ${(await readText(paths.refusal)) ?? "see its journal"}`,
        );
      const mistake = keys.map((each) => ownValue(mistakes, each)).find((each) => each !== undefined);
      if (mistake !== undefined) throw new Error(mistake);
      return undefined;
    },
    async keep(config) {
      const target = (await realpath(path).catch(ignoreMissing)) ?? path;
      await replaceFile(target, await withValues(await readOwn(), config), (await readMode(target)) ?? 0o644);
      await removeCopies();
    },
    undo: removeCopies,
    needsRestart: async (keys) => findDifferingKey(keys, await parseFile(await readOwn(), path), values) !== undefined,
  };
}

function findDifferingKey(keys: readonly string[], one: Values, other: Values): string | undefined {
  return keys.find((key) => !sameJson(ownValue(one, key), ownValue(other, key)));
}

function parseWanted(config: BoardConfig): Promise<Values> {
  return parseFile(Buffer.from(JSON.stringify(config)), "spec.config");
}

/** The parsers are imported late, because most settings do not need them. */
async function parseFile(file: Uint8Array, name: string): Promise<Values> {
  const { parseConfiguration } = await import("../../../cli/configuration.ts");
  const read = parseConfiguration(file);
  if (read.kind === "read") return read.value;
  // The mistake's own text may quote the password of a proxy.
  throw new Error(`${name} has a mistake in line ${read.mistakes[0]?.line}: see \`bramble config check\` on the board`);
}

/** Keeps the file's comments and its other keys. */
async function withValues(file: Uint8Array, config: BoardConfig): Promise<string> {
  const { parseDocument } = await import("yaml");
  const text = textOfBytes(file).replaceAll(/\r\n?/g, "\n");
  const document = parseDocument(text);
  // A file with only comments and a `---` has the value null.
  if (document.toJS() === null) document.contents = null;
  for (const [key, value] of Object.entries(config)) if (value !== undefined) document.set(key, value);
  return document.toString({ lineWidth: 0 });
}
