/** The disk format of a slice object: a checksum over its key and text, a space, and its JSON. */
import { crc32 } from "node:zlib";
import { z } from "zod";
import { sameJson } from "#lib/same-json.ts";
import { apiObject, type SliceObject, sliceKey } from "#protocol/board-link.ts";

/** The three separately read parts of one database: the board's slice, the fleet part, and the board's own data. */
export type SlicePart = "object" | "fleet" | "kept";

export function recordRange(part: SlicePart): { readonly gte: string; readonly lt: string } {
  return { gte: `${part}/`, lt: `${part}0` };
}

/** Returns the database key of an object. `key` comes from `sliceKey`. */
export function recordKey(part: SlicePart, key: string): string {
  return `${part}/${key}`;
}

/** Encrypts and decrypts confidential objects on the board's disk. */
export interface SecretCipher {
  encrypt(key: string, text: string): string;
  /** Returns undefined if the text was altered, or was encrypted by another board. */
  decrypt(key: string, text: string): string | undefined;
}

const secretPrefix = "encrypted ";

export function encodeRecord(part: SlicePart, object: SliceObject, cipher: SecretCipher): string {
  const text = JSON.stringify(object);
  const json =
    object.kind === "Secret" || part === "kept" ? `${secretPrefix}${cipher.encrypt(sliceKey(object), text)}` : text;
  return `${checksum(recordKey(part, sliceKey(object)), json)} ${json}`;
}

/** Decodes a record. Returns undefined if it is corrupt. */
export function decodeRecord(key: string, record: string, cipher: SecretCipher): SliceObject | undefined {
  const json = record.slice(9);
  if (record.slice(0, 9) !== `${checksum(key, json)} `) return undefined;
  if (!json.startsWith(secretPrefix)) return apiObject.safeParse(JSON.parse(json)).data;
  const text = cipher.decrypt(key.slice(key.indexOf("/") + 1), json.slice(secretPrefix.length));
  return text === undefined ? undefined : apiObject.safeParse(JSON.parse(text)).data;
}

/** Returns what the database key says about an object whose record is corrupt. */
export function describeDamaged(key: string): SliceObject {
  const [, kind = "", namespace = "", name = ""] = /^\w+\/(\S+) ([^/]*)\/(.*)$/.exec(key) ?? [];
  return { apiVersion: "", kind, metadata: { name, ...(namespace !== "" && { namespace }), resourceVersion: "" } };
}

const progressSchema = z.object({ phase: z.enum(["Pending", "Running"]) });

/**
 * Whether only the status of an unfinished pod differs. That need not outlast a power cut: the board has reported it itself, and
 * finds it again in the engine.
 */
export function isPodProgress(before: SliceObject | undefined, after: SliceObject | undefined): boolean {
  if (before === undefined || after?.kind !== "Pod" || !progressSchema.safeParse(after["status"]).success) return false;
  const rest = (pod: SliceObject) => ({
    ...pod,
    status: {},
    metadata: { ...pod.metadata, resourceVersion: "", managedFields: [] },
  });
  return sameJson(rest(before), rest(after));
}

/** Returns the CRC-32 of key and text as eight hex digits. */
function checksum(key: string, json: string): string {
  return crc32(json, crc32(key)).toString(16).padStart(8, "0");
}
