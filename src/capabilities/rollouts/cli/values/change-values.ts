/** Implements `bramble values set` and `bramble values unset`. */

import { closeSync, openSync, readSync } from "node:fs";
import { contentBytesMax } from "#api/validation/keyed-data.ts";
import { configKey, dnsSubdomain } from "#api/validation/names.ts";
import type { PlaceFlags } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { boardSelector, planValueChange, type ValueChanges } from "../../contract/values/value-change.ts";
import { readReaders } from "../../contract/variables/read-lags.ts";
import { announceChange, ignoreForbidden, requireNamedBoards } from "./announce-change.ts";
import { changeVariables, type VariableFlags } from "./change-variables.ts";
import { formatKindAndName, missingBaseError, sendOf } from "./read-families.ts";
import { findValuesOwner } from "./read-variables.ts";

export interface ChangeFlags extends PlaceFlags, VariableFlags {
  readonly board?: string;
  readonly group?: string;
  readonly boards?: string;
}

const standardInput = 0;

export async function changeValues(
  session: ObjectSession,
  word: string,
  changes: ValueChanges,
  flags: ChangeFlags,
): Promise<void> {
  const { board, group = flags.boards } = flags;
  const owner = await findValuesOwner(session, word, flags);
  if (board !== undefined && dnsSubdomain(board) !== undefined)
    throw new UsageError(`no board can have the name ${JSON.stringify(board)}: \`bramble get boards\` lists them`);
  const selector = board === undefined ? group : boardSelector(board);
  // A removed board's values can still be unset.
  if (selector && !Array.from(changes.values()).includes(undefined)) await requireNamedBoards(session, selector);
  if ("workloads" in owner) {
    if (!selector)
      throw new UsageError(
        "give --board NAME or --group LABELS; for all boards, use `bramble set env` or `bramble edit`",
      );
    return changeVariables(owner, selector, changes, flags);
  }
  const { kind, name, base, variants } = owner;
  if (base === undefined) throw missingBaseError(session, kind, name);
  if (flags.container !== undefined || flags.secret)
    throw new UsageError("-c and --secret are for the variables of an application: write app/NAME");
  if (selector === undefined)
    throw new UsageError(
      `give --board NAME or --group LABELS; the values for all boards are in ${formatKindAndName(kind, name)} itself`,
    );
  const writes = planValueChange(base, variants, selector, changes);
  for (const { variant, outcome, request } of writes) {
    await session.request(request);
    session.io.out(`${formatKindAndName(kind, variant)} ${outcome}\n`);
  }
  if (writes.length > 0)
    return announceChange(session, (await readReaders(sendOf(session), owner).catch(ignoreForbidden)) ?? [], selector);
  const isRemoval = Array.from(changes.values()).includes(undefined);
  const why = isRemoval
    ? `has no value of its own for ${Array.from(changes.keys()).join(", ")}`
    : "has these values already";
  session.io.out(`${formatKindAndName(kind, name)} unchanged: ${board ?? group} ${why}\n`);
}

/** Parses `KEY=VALUE` words and `KEY=FILE` files. Errors never quote an argument, which may be a secret. */
export function parseAssignments(words: readonly string[], files: readonly string[]): ValueChanges {
  const changes = new Map<string, Uint8Array>();
  const add = (word: string, form: string, read: (text: string) => Uint8Array) => {
    const at = word.indexOf("=");
    const key = word.slice(0, Math.max(0, at));
    if (configKey(key) !== undefined)
      throw new UsageError(`write ${form}, with a key of letters, digits, "-", "_" and "."; quote a value with spaces`);
    if (changes.has(key)) throw new UsageError(`the key ${key} is given twice`);
    changes.set(key, read(word.slice(at + 1)));
  };
  for (const word of words) add(word, "KEY=VALUE", (text) => new TextEncoder().encode(text));
  for (const file of files) add(file, "--from-file KEY=FILE", readValueFile);
  if (changes.size === 0) throw new UsageError("give a value: KEY=VALUE, or --from-file KEY=FILE");
  return changes;
}

/** Reads the file byte for byte, as `kubectl create configmap --from-file` does. */
function readValueFile(path: string): Uint8Array {
  const bytes = new Uint8Array(contentBytesMax + 1);
  let length = 0;
  try {
    const file = path === "-" ? standardInput : openSync(path, "r");
    for (let count = 1; count > 0 && length < bytes.length; length += count)
      count = readSync(file, bytes, length, bytes.length - length, null);
    if (file !== standardInput) closeSync(file);
  } catch (cause) {
    throw new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
  if (length > contentBytesMax) throw new UsageError(`${path} is larger than 1 MiB: put it into an image or a volume`);
  return bytes.subarray(0, length);
}
