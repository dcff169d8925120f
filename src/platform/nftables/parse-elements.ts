/** Parses the elements of maps and sets in `nft -j list`, into the form in which they were added. */
import { z } from "zod";
import type { Elements } from "#network/element-table/ports.ts";
import { listedObjects } from "./listed-objects.ts";

const nameSchema = z.object({ name: z.string() });
/** A concatenated type is a list, but nft before 1.0.6.1 prints that of a map's values as one text. */
const typesSchema = z.union([z.string().transform((types) => types.split(" . ")), z.array(z.string())]);
const setSchema = z.object({
  type: typesSchema,
  /** The type of a map's values; absent for sets. */
  map: typesSchema.optional(),
  elem: z.array(z.unknown()).default([]),
});
const wrappedSchema = z.object({ elem: z.object({ val: z.unknown() }) });
const concatSchema = z.object({ concat: z.array(z.unknown()) });
const prefixSchema = z.object({ prefix: z.object({ addr: z.string(), len: z.number() }) });
const targetSchema = z.object({ target: z.string() });

const protocols: Readonly<Record<string, string>> = { "6": "tcp", "17": "udp", "132": "sctp" };
const verbs = ["accept", "drop", "continue", "return", "goto", "jump"];

/**
 * Parses the elements of all maps and sets. Skips those in an unknown format, and calls `onUnreadable` with the set's
 * name. Throws if the text is not an nft listing.
 */
export function parseElements(text: string, onUnreadable: (set: string) => void = () => {}): Elements {
  const sets = listedObjects(text, "map", "set");
  if (sets === undefined) throw new Error("nft did not print valid JSON");
  const elements = new Map<string, string>();
  for (const listed of sets) {
    const name = nameSchema.safeParse(listed).data?.name;
    if (name === undefined) continue;
    const set = setSchema.safeParse(listed).data;
    if (set === undefined) {
      onUnreadable(name);
      continue;
    }
    for (const each of set.elem) {
      const [key, data]: readonly unknown[] = set.map !== undefined && Array.isArray(each) ? each : [each];
      const keyText = formatValue(key, set.type);
      const dataText = set.map === undefined ? "" : formatValue(data, set.map);
      if (keyText === undefined || dataText === undefined) onUnreadable(name);
      else elements.set(`${name} ${keyText}`, dataText);
    }
  }
  return elements;
}

function formatValue(listed: unknown, types: readonly string[]): string | undefined {
  // nft wraps an element in `elem` if it has a timeout, a counter or a comment.
  const value = wrappedSchema.safeParse(listed).data?.elem.val ?? listed;
  const parts = (concatSchema.safeParse(value).data?.concat ?? [value]).map((part, at) =>
    formatValuePart(part, types[at]),
  );
  return parts.includes(undefined) ? undefined : parts.join(" . ");
}

function formatValuePart(value: unknown, type: string | undefined): string | undefined {
  if (type === "verdict") return formatVerdict(value);
  if (typeof value !== "string" && typeof value !== "number") {
    const prefix = prefixSchema.safeParse(value).data?.prefix;
    return prefix && `${prefix.addr}/${prefix.len}`;
  }
  if (type === "inet_proto") return protocols[value] ?? String(value);
  if (type !== "mark") return String(value);
  return Number.isInteger(Number(value)) ? `0x${Number(value).toString(16).padStart(8, "0")}` : undefined;
}

/** Formats a JSON verdict, such as `{"goto": {"target": "pick-3"}}`, in nft syntax. */
function formatVerdict(value: unknown): string | undefined {
  const fields = z.record(z.string(), z.unknown()).safeParse(value).data ?? {};
  const verb = verbs.find((each) => each in fields);
  if (verb !== "goto" && verb !== "jump") return verb;
  const target = targetSchema.safeParse(fields[verb]).data?.target;
  return target && `${verb} ${target}`;
}
