/** Parses the elements of maps and sets in `nft -j list`, into the form in which they were added. */
import { z } from "zod";
import type { Elements } from "../../network/element-table/ports.ts";

const listingSchema = z.object({ nftables: z.array(z.record(z.string(), z.unknown())) });
/** Concatenated types are a list. For the data of a map, nft before 1.0.6.1 prints them as one text instead. */
const typesSchema = z.union([z.string().transform((types) => types.split(" . ")), z.array(z.string())]);
const setSchema = z.object({
  name: z.string(),
  type: typesSchema,
  /** Of maps alone: the type of their data. */
  map: typesSchema.optional(),
  elem: z.array(z.unknown()).default([]),
});
const timedSchema = z.object({ elem: z.object({ val: z.unknown() }) });
const concatSchema = z.object({ concat: z.array(z.unknown()) });
const prefixSchema = z.object({ prefix: z.object({ addr: z.string(), len: z.number() }) });
const chainSchema = z.object({ target: z.string() });

const protocols: Readonly<Record<string, string>> = { "6": "tcp", "17": "udp", "132": "sctp" };

/** Throws where the listing is none of nft's. */
export function parseElements(text: string): Elements {
  const elements = new Map<string, string>();
  for (const item of listingSchema.parse(JSON.parse(text)).nftables) {
    const listed = item["map"] ?? item["set"];
    if (listed === undefined) continue;
    const { name, type, map, elem } = setSchema.parse(listed);
    for (const each of elem) {
      const [key, data] = map === undefined ? [each, undefined] : z.tuple([z.unknown(), z.unknown()]).parse(each);
      const dataText = map === undefined ? "" : valueText(data, map);
      elements.set(`${name} ${valueText(untimed(key), type)}`, dataText);
    }
  }
  return elements;
}

/** Elements with a time to live are wrapped. */
function untimed(key: unknown): unknown {
  const timed = timedSchema.safeParse(key);
  return timed.success ? timed.data.elem.val : key;
}

function valueText(value: unknown, types: readonly string[]): string {
  const parts = concatSchema.safeParse(value);
  if (parts.success) return parts.data.concat.map((part, index) => partText(part, types[index])).join(" . ");
  return partText(value, types[0]);
}

function partText(value: unknown, type: string | undefined): string {
  if (type === "verdict") return verdictText(value);
  if (type === "mark") return `0x${Number(value).toString(16).padStart(8, "0")}`;
  if (type === "inet_proto") return protocols[String(value)] ?? String(value);
  const prefix = prefixSchema.safeParse(value);
  return prefix.success ? `${prefix.data.prefix.addr}/${prefix.data.prefix.len}` : String(value);
}

/** `{"goto": {"target": "pick-3"}}`, `{"drop": null}` */
function verdictText(value: unknown): string {
  const [[verb = "", argument] = []] = Object.entries(z.record(z.string(), z.unknown()).parse(value));
  const chain = chainSchema.safeParse(argument);
  return chain.success ? `${verb} ${chain.data.target}` : verb;
}
