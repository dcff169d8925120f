/** `bramble patch`: sends a patch that the user has written. */

import { refuseUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { findTarget } from "../application-targets.ts";
import type { PlaceFlags } from "../object-options.ts";
import type { ObjectSession } from "../object-session.ts";
import { type OutputForm, printOutcome } from "../output-form.ts";
import { parsePlainObject } from "../plain-object.ts";
import { findSourceWarning } from "./source-warning.ts";

const contentTypes = {
  strategic: "application/strategic-merge-patch+json",
  merge: "application/merge-patch+json",
  json: "application/json-patch+json",
};

export interface PatchFlags extends PlaceFlags {
  readonly patch: string;
  readonly type: keyof typeof contentTypes;
  readonly dryRun: boolean;
  readonly output?: OutputForm;
}

export async function patchObject(session: ObjectSession, words: readonly string[], flags: PatchFlags): Promise<void> {
  const path = session.pathOf(await findTarget(session, words, flags));
  const body = parsePatch(flags, (warning) => session.io.err(`Warning: --patch: ${warning}\n`));
  const query = { fieldManager: "bramble-patch", fieldValidation: "Strict", ...(flags.dryRun && { dryRun: "All" }) };
  const before = await session.request({ method: "GET", path });
  const after = await session.request({ method: "PATCH", path, contentType: contentTypes[flags.type], query, body });
  const object = parsePlainObject(after);
  if (sameJson(before, after)) return printOutcome(session.io, object, "patched (no change)", flags);
  const warning = findSourceWarning(object);
  if (warning !== undefined) session.io.err(`Warning: ${warning}\n`);
  printOutcome(session.io, object, "patched", flags);
}

function parsePatch({ patch, type }: PatchFlags, warn: (warning: string) => void): unknown {
  let value: unknown;
  try {
    const documents = parseYaml(patch);
    for (const { line, message } of documents.flatMap((document) => refuseUnquotedValues(document)))
      warn(`line ${line}: ${message}`);
    [value] = documents.map(yamlValue);
  } catch (cause) {
    throw new UsageError(`--patch cannot be read (${messageOf(cause)})`, { cause });
  }
  if (typeof value === "object" && value !== null && Array.isArray(value) === (type === "json")) return value;
  throw new UsageError(`--patch must be an object such as '{"spec": {"replicas": 2}}', or a list with --type=json`);
}
