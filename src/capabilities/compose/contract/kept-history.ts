/** What the Secret of a project keeps for an undo: the files before the last change, and the templates that were applied. */
import { z } from "zod";
import { base64OfText, textOfBase64 } from "#api/meta/base64.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { digestTemplate } from "#api/rules/template-essence.ts";
import { stampAnnotation } from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import { ownValue } from "#lib/own-value.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";

/** The field manager of the Secret and its record. It is one of its own, so that `apply --prune` never deletes them. */
export const keptFilesManager = "bramble-compose";

const previousPrefix = "previous-";
const templatesKey = "templates.json";
/** The API's limit of 1 MiB for a Secret, in base64 and with a margin. */
const dataLengthMax = 1_300_000;

const textsSchema = z.record(z.string(), z.string());
type Data = z.infer<typeof textsSchema>;

function splitData(secret: PlainObject | undefined): { readonly present: Data; readonly previous: Data } {
  const present: Data = {};
  const previous: Data = {};
  for (const [key, value] of Object.entries(textsSchema.safeParse(secret?.["data"]).data ?? {})) {
    if (key.startsWith(previousPrefix)) previous[key.slice(previousPrefix.length)] = value;
    else if (key !== templatesKey) present[key] = value;
  }
  return { present, previous };
}

/** Lists the keys and contents of the present and the previous files, in a fixed order. */
export function listKeptFiles(secret: PlainObject): readonly (readonly [string, string])[] {
  const files = Object.entries(textsSchema.safeParse(secret["data"]).data ?? {});
  return files.filter(([key]) => key !== templatesKey).sort(([one], [other]) => (one < other ? -1 : 1));
}

export function hasSameFiles(one: PlainObject, other: PlainObject): boolean {
  return sameJson(splitData(one).present, splitData(other).present);
}

/** Returns `secret` with its history. An apply of the same files keeps the previous ones. Files that do not fit are dropped. */
export function addHistory(
  secret: PlainObject,
  stored: PlainObject | undefined,
  workloads: readonly PlainObject[],
): PlainObject {
  const before = splitData(stored);
  const previous = stored !== undefined && hasSameFiles(secret, stored) ? before.previous : before.present;
  const digests = workloads.map((each) => [nameWorkload(each), digestAppliedTemplate(readTemplate(each))]);
  const own = {
    ...splitData(secret).present,
    [templatesKey]: base64OfText(JSON.stringify(Object.fromEntries(digests))),
  };
  const earlier = Object.entries(previous).map(([key, value]) => [`${previousPrefix}${key}`, value]);
  const whole = { ...own, ...Object.fromEntries(earlier) };
  return { ...secret, data: Object.values(whole).join("").length <= dataLengthMax ? whole : own };
}

/** Returns the merge patch of the Secret's data that makes the present files of `earlier` its previous ones. */
export function patchPreviousFiles(secret: PlainObject, earlier: PlainObject): Record<string, string | null> {
  const dropped = Object.keys(splitData(secret).previous).map((key) => [key, null] as const);
  const entries = [...dropped, ...Object.entries(splitData(earlier).present)];
  return Object.fromEntries(entries.map(([key, value]) => [`${previousPrefix}${key}`, value]));
}

/** Returns the Secret as it was before the last change of its files; undefined if that is not kept. */
export function findPreviousSecret(secret: PlainObject): PlainObject | undefined {
  const { previous } = splitData(secret);
  return Object.keys(previous).length === 0 ? undefined : { ...secret, data: previous };
}

/** Returns the digest of the template that the workload had after the last apply, if that is known. */
export function findAppliedDigest(secret: PlainObject, workload: PlainObject): string | undefined {
  const text = textOfBase64(ownValue(textsSchema.safeParse(secret["data"]).data, templatesKey) ?? "");
  return ownValue(jsonAs(textsSchema, text), nameWorkload(workload));
}

/** Leaves out the stamp of kept values, which the leader adds after the apply. */
export function digestAppliedTemplate(template: unknown): string {
  return digestTemplate(template, [stampAnnotation]);
}

function readTemplate({ spec }: PlainObject): unknown {
  return z.object({ template: z.unknown() }).parse(spec).template;
}

function nameWorkload({ kind, metadata }: PlainObject): string {
  return `${kind}/${metadata.name}`;
}
