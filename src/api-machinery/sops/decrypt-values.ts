/** Decrypts the values that SOPS has encrypted with one data key, and verifies their MAC. */
import { RE2JS } from "re2js";
import { concatenate } from "#lib/byte-arrays.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import type { StoredValue } from "./stored-file.ts";

export interface PlainValue {
  readonly bytes: Uint8Array;
  /** SOPS's name for the type: `str`, `int`, `float`, `bool`, `time` or `comment`. */
  readonly type: string;
}

/** Decrypts one value. Returns undefined if the ciphertext is damaged, or was made for other additional data. */
export type ValueDecrypter = (ciphertext: string, additionalData: string) => Promise<PlainValue | undefined>;

const ciphertextPattern = /^ENC\[AES256_GCM,data:([^,]+),iv:([^,]+),tag:([^,]+),type:(\w+)\]$/;
/** With `mac_only_encrypted`, the hashed bytes begin with this constant, which is the SHA-256 of "sops". */
const onlyEncryptedPrefix = "ij/SrVTOZlJ7EDTz0Ue+CwuXWzv0T3LG/a3sgXbyfWk=";
const restore = "restore the file from git, and change it only with `sops edit`";

export function createValueDecrypter(dataKey: Uint8Array): ValueDecrypter {
  return async (ciphertext, additionalData) => {
    const [, data = "", iv = "", tag = "", type = ""] = ciphertextPattern.exec(ciphertext) ?? [];
    try {
      const key = await crypto.subtle.importKey("raw", Uint8Array.from(dataKey), "AES-GCM", false, ["decrypt"]);
      const algorithm = {
        name: "AES-GCM",
        iv: Uint8Array.fromBase64(iv),
        additionalData: encodeText(additionalData),
      };
      const plain = await crypto.subtle.decrypt(
        algorithm,
        key,
        concatenate([Uint8Array.fromBase64(data), Uint8Array.fromBase64(tag)]),
      );
      return { bytes: new Uint8Array(plain), type };
    } catch {
      return undefined;
    }
  };
}

/** SOPS binds each value to its path, so that nobody can move it to another key. */
export function toAdditionalData(path: readonly string[]): string {
  return `${path.join(":")}:`;
}

/** Returns the plain form of each encrypted value. Throws `UnreadableTextError`, which never quotes a value. */
export async function decryptValues(
  values: readonly StoredValue[],
  metadata: ReadonlyMap<string, string>,
  decrypt: ValueDecrypter,
  findLine: (offset: number) => number,
): Promise<Map<StoredValue, PlainValue>> {
  const refuse = ({ path, start }: StoredValue, why: string) =>
    new UnreadableTextError(`the value of ${path.join(".")} ${why}`, findLine(start));
  const hashesAll = !/^true$/i.test(metadata.get("mac_only_encrypted") ?? "");
  const hashed: Uint8Array[] = hashesAll ? [] : [Uint8Array.fromBase64(onlyEncryptedPrefix)];
  const decrypted = new Map<StoredValue, PlainValue>();
  for (const value of values) {
    if (!value.text.startsWith("ENC[")) {
      if (hashesAll) hashed.push(encodeText(value.text));
      continue;
    }
    const plain = await decrypt(value.text, toAdditionalData(value.path));
    if (plain === undefined) throw refuse(value, `cannot be decrypted, because it was changed or moved: ${restore}`);
    decrypted.set(value, plain);
    if (plain.type !== "comment") hashed.push(plain.bytes);
  }
  const isIntact = await matchesMac(concatenate(hashed), metadata, decrypt);
  if (isIntact && hashesAll) return decrypted;
  const added = values.find((value) => value.text !== "" && !decrypted.has(value) && mustBeEncrypted(value, metadata));
  if (added !== undefined)
    throw refuse(added, "is not encrypted, unlike the rest of the file: remove it, and add it with `sops edit`");
  if (isIntact) return decrypted;
  throw new UnreadableTextError(
    `the file was changed after SOPS encrypted it, because its MAC does not match: ${restore}`,
  );
}

async function matchesMac(
  hashed: Uint8Array<ArrayBuffer>,
  metadata: ReadonlyMap<string, string>,
  decrypt: ValueDecrypter,
): Promise<boolean> {
  const stored = await decrypt(metadata.get("mac") ?? "", metadata.get("lastmodified") ?? "");
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-512", hashed));
  return stored !== undefined && new TextDecoder().decode(stored.bytes) === digest.toHex().toUpperCase();
}

/** Whether the file's own rule asks for the value to be encrypted. False for a rule about comments. */
function mustBeEncrypted({ path }: StoredValue, metadata: ReadonlyMap<string, string>): boolean {
  for (const [field, rule] of metadata) {
    const [, negation, kind] = /^(un)?encrypted_(suffix|regex|comment_regex)$/.exec(field) ?? [];
    if (kind === undefined || rule === "") continue;
    if (kind === "comment_regex") return false;
    const isMatch = path.some((key) => (kind === "regex" ? matchesPattern(key, rule) : key.endsWith(rule)));
    return isMatch === (negation === undefined);
  }
  return true;
}

/** As in SOPS, a pattern has Go's syntax, and an invalid one matches nothing. */
function matchesPattern(key: string, pattern: string): boolean {
  try {
    return RE2JS.compile(pattern).matcher(key).find();
  } catch {
    return false;
  }
}

function encodeText(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(text);
}
