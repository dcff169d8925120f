/**
 * Sets keys of the board's own configuration. The trial runs on a copy that serves for one start only, so any further start has the
 * old values, also if the new ones keep the program from starting. The file itself changes after the verdict.
 */
import { existsSync } from "node:fs";
import { readFile, realpath } from "node:fs/promises";
import { z } from "zod";
import type { StartedConfiguration } from "#cli/cli-actions.ts";
import { trialPathsOf } from "#cli/configuration-file.ts";
import { ignoreMissing } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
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
  const editOwn = async (config: BoardConfig) => (await loadParsers()).withValues(await readOwn(), config);
  const removeCopies = async () => {
    for (const each of Object.values(paths)) await removeFile(each);
  };
  const findFlag = (config: BoardConfig) => {
    const key = Object.keys(config).find((each) => flagged.includes(each));
    return key && `a flag of \`bramble run\` sets ${key} there, and takes precedence: remove that flag`;
  };
  return {
    effect: "restart",
    changeSchema: z.array(z.string()),
    async findObstacle(config) {
      if (started === undefined) return unsupervised;
      // A mistake in this board's own file says nothing about the change.
      await parseFile(await readOwn(), path);
      return findFlag(config);
    },
    async plan(config) {
      const wanted = await parseWanted(config);
      const stored = await parseFile(await readOwn(), path);
      const keys = Object.keys(wanted);
      return (findDifferingKey(keys, wanted, values) ?? findDifferingKey(keys, wanted, stored)) ? keys : undefined;
    },
    async apply(config) {
      await removeCopies();
      await replaceFile(paths.offered, await editOwn(config), 0o600);
    },
    async findDifference(config, change) {
      const keys = Object.keys(config);
      const key = findDifferingKey(keys, await parseWanted(config), values);
      if (change === undefined) return findFlag(config) ?? (key && `it runs with another value of ${key}`);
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
      await replaceFile(target, await editOwn(config), (await readMode(target)) ?? 0o644);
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
const loadParsers = () => import("./config-text.ts");

async function parseFile(file: Uint8Array, name: string): Promise<Values> {
  return (await loadParsers()).parseValues(file, name);
}
