import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, requiredText, text } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { type Cause, invalid, required, tooLong, tooMany } from "#api/validation/cause.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { type KeyList, readKeyList } from "./key-list.ts";
import { signedTextBytesMax, upgradeName } from "./orders.ts";

const prefix = definitionPrefix.bramble;
const changesMax = 100;

const changeSchema = define(
  `${prefix}.KeyChange`,
  "A list of keys that replaces the one before it.",
  { list: requiredText, signature: text },
  {
    list: "JSON with a rising `serial`, and `keys` in minisign's format.",
    signature:
      "The signature of `list`, by a key of the previous list. Only a board without keys accepts an unsigned list.",
  },
);
export type KeyChange = z.infer<typeof changeSchema>;

const releaseTrustSchema = define(
  `${prefix}.ReleaseTrust`,
  `The keys whose releases the boards install. \`bramble upgrade trust\` writes it. A fleet has one, named ${upgradeName}.`,
  {
    ...typeMeta("bramble.io/v1", "ReleaseTrust"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.ReleaseTrustSpec`,
      "All lists of keys so far.",
      { changes: z.array(changeSchema).default([]) },
      { changes: "The oldest first, so that a board that was away can follow them." },
    ),
  },
  { spec: "All lists of keys so far." },
);
export type ReleaseTrust = z.infer<typeof releaseTrustSchema>;

/** Returns the currently trusted keys: those of the newest key list. */
export function trustedKeysOf({ spec }: ReleaseTrust): readonly string[] {
  return readKeyList(spec.changes.at(-1)?.list ?? "")?.keys ?? [];
}

/** Returns the text of the key list that is to follow the last one of `trust`. */
export function nextKeyList(trust: ReleaseTrust | undefined, keys: readonly string[], nowMs: number): string {
  const last = readKeyList(trust?.spec.changes.at(-1)?.list ?? "");
  // The serial is based on the time, so that it still increases after a fleet is restored or recreated.
  const serial = Math.max(Math.floor(nowMs / 1_000), (last?.serial ?? 0) + 1);
  return JSON.stringify({ serial, keys: [...keys] } satisfies KeyList);
}

/** Returns `trust`, or a fleet's first ReleaseTrust, with one more change. */
export function withKeyChange(trust: ReleaseTrust | undefined, change: KeyChange): ReleaseTrust {
  return parseOrRefuse(releaseTrustResource, {
    ...(trust ?? { apiVersion: "bramble.io/v1", kind: "ReleaseTrust", metadata: { name: upgradeName } }),
    spec: { changes: [...(trust?.spec.changes ?? []), change] },
  });
}

export const releaseTrustResource: Resource<ReleaseTrust> = defineResource<ReleaseTrust>({
  ...brambleGroup,
  kind: "ReleaseTrust",
  plural: "releasetrusts",
  usedBy: "boards take their first keys from it, and later ones if they are signed",
  namespaced: false,
  schema: releaseTrustSchema,
  columns: [
    nameColumn,
    { name: "Keys", type: "integer", description: "How many are trusted.", cell: (all) => trustedKeysOf(all).length },
    ageColumn,
  ],
  desired: ({ spec }) => spec,
  validate: validateTrust,
});

function validateTrust({ metadata: { name }, spec: { changes } }: ReleaseTrust): Cause[] {
  if (name !== upgradeName) return [invalid("metadata.name", name, `must be ${upgradeName}`)];
  if (changes.length === 0) return [required("spec.changes")];
  if (changes.length > changesMax) return [tooMany("spec.changes", changes.length, changesMax)];
  return changes.flatMap(({ list, signature = "" }, index) => {
    const path = `spec.changes[${index}]`;
    if (list.length + signature.length > signedTextBytesMax) return [tooLong(path, signedTextBytesMax)];
    const form = "must be a list of keys, as bramble upgrade trust writes it";
    return readKeyList(list) === undefined ? [invalid(`${path}.list`, list.slice(0, 100), form)] : [];
  });
}
