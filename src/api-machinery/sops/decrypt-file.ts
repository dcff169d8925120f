/**
 * Decrypts a file of SOPS. Each value is replaced where it stands, so the file keeps its layout, and a message about
 * the plain file has the line of the encrypted one.
 */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import type { ManifestFile } from "../manifests/objects-of-file.ts";
import { type AgeKeys, recoverDataKey } from "./data-key.ts";
import {
  createValueDecrypter,
  decryptValues,
  type PlainValue,
  toAdditionalData,
  type ValueDecrypter,
} from "./decrypt-values.ts";
import { parseDotenvStore, parseIniStore } from "./line-stores.ts";
import { createLineFinder, type StoredFile, type StoredValue, type TextEdit } from "./stored-file.ts";
import { parseYamlStore } from "./yaml-store.ts";

export interface SecretValue {
  /** The value's line in the decrypted file. */
  readonly line: number;
  readonly path: readonly string[];
  readonly text: string;
}

export interface DecryptedFile extends ManifestFile {
  /** The values that were encrypted, or `all` if SOPS encrypted the file as one binary value. */
  readonly secrets: readonly SecretValue[] | "all";
}

/** An edit that may insert a decrypted value. */
interface PlainEdit extends TextEdit {
  readonly secret?: Omit<SecretValue, "line">;
}

/** Throws `UnreadableTextError`, which never quotes decrypted text. */
export async function decryptFile(file: ManifestFile, keys: AgeKeys): Promise<DecryptedFile> {
  const text = textOfBytes(file.bytes);
  if (/^\[sops\]\r?$/m.test(text)) return decryptText(file, normalizeLineEnds(text), parseIniStore, keys);
  if (!/^sops_(mac|lastmodified)=/m.test(text)) {
    if (/^["']?sops["']? *:|^\s*\{.*"sops"\s*:/ms.test(text))
      return decryptText(file, normalizeLineEnds(text), parseYamlStore, keys);
    throw missingMetadataError(createLineFinder(text)(text.indexOf("ENC[")));
  }
  const errors: unknown[] = [];
  for (const original of listDotenvOriginals(text, getBOMEncoding(file.bytes) === "utf-8")) {
    try {
      return await decryptText(file, original, parseDotenvStore, keys);
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}

/**
 * Lists the texts that SOPS may have written. In a dotenv file, it reads a CR as part of a plain value, and a byte-order
 * mark as part of the first key. So both count if they were there at the encryption, and must go if git or an editor has
 * added them since. SOPS never writes a CR after a ciphertext or its metadata.
 */
function listDotenvOriginals(text: string, hasMark: boolean): readonly string[] {
  const texts = [...new Set([normalizeLineEnds(text), text.replaceAll(/^(sops_.*|.*,type:\w+\])\r\n?/gm, "$1\n")])];
  return hasMark ? [...texts, ...texts.map((each) => `\uFEFF${each}`)] : texts;
}

function normalizeLineEnds(text: string): string {
  return text.replaceAll(/\r\n?/g, "\n");
}

function missingMetadataError(line: number): UnreadableTextError {
  return new UnreadableTextError(
    "only a part of this file is encrypted with SOPS, or its `sops` section is lost: restore it from git, or encrypt the whole plain file again",
    line,
  );
}

async function decryptText(
  { path }: ManifestFile,
  text: string,
  parse: (text: string) => StoredFile,
  keys: AgeKeys,
): Promise<DecryptedFile> {
  const stored = parse(text);
  const findLine = createLineFinder(text);
  const edits: PlainEdit[] = [...stored.removals];
  const decrypters: ValueDecrypter[] = [];
  // Documents that were encrypted together share one MAC. A file may join several such groups.
  for (const documents of Map.groupBy(stored.documents, ({ metadata }) => metadata.get("mac")).values()) {
    const [{ start, metadata } = { start: 0, metadata: new Map<string, string>() }] = documents;
    if (metadata.size === 0) throw missingMetadataError(findLine(start));
    const decrypt = createValueDecrypter(await recoverDataKey(metadata, keys));
    decrypters.push(decrypt);
    const values = documents.flatMap((document) => document.values);
    const decrypted = await decryptValues(values, metadata, decrypt, findLine);
    const [only] = decrypted.values();
    if (only !== undefined && isBinaryStore(path, text, values)) return { path, bytes: only.bytes, secrets: "all" };
    for (const [value, plain] of decrypted) edits.push(toPlainEdit(text, stored, value, plain));
  }
  return { path, ...applyEdits(text, [...edits, ...(await decryptComments(text, stored, decrypters))]) };
}

/** Only the name tells a binary file from a JSON file whose one key is `data`. */
function isBinaryStore(path: string, text: string, values: readonly StoredValue[]): boolean {
  const hasOnlyData = values.length === 1 && values[0]?.path.join() === "data";
  return hasOnlyData && text.trimStart().startsWith("{") && !/\.json$/i.test(path);
}

function toPlainEdit(text: string, stored: StoredFile, value: StoredValue, { bytes, type }: PlainValue): PlainEdit {
  const { start, end, path } = value;
  const plain = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  if (new TextEncoder().encode(plain).length !== bytes.length)
    throw new UnreadableTextError(
      `the value of ${path.join(".")} is not UTF-8: save the plain file as UTF-8, and encrypt it again`,
      createLineFinder(text)(start),
    );
  // SOPS stores a comment in a YAML list as an item of that list.
  if (type === "comment") return { start: text.lastIndexOf("-", start), end, text: `#${plain}` };
  return { start, end, text: stored.formatValue(plain, type), secret: { path, text: plain } };
}

/** A comment is encrypted with the path of the map around it, which is a part of a neighbouring value's path. */
async function decryptComments(
  text: string,
  { documents }: StoredFile,
  decrypters: readonly ValueDecrypter[],
): Promise<TextEdit[]> {
  const values = documents.flatMap((document) => document.values);
  const edits: TextEdit[] = [];
  for (const { 0: ciphertext, index: start } of text.matchAll(/(?<=#|; )ENC\[AES256_GCM,[^\]\n]*,type:comment\]/g)) {
    const neighbours = [values.find((value) => value.start > start), values.findLast((value) => value.start < start)];
    const paths = [
      [],
      ...neighbours.flatMap((value) => value?.path.map((_, last) => value.path.slice(0, last + 1)) ?? []),
    ];
    const tries = decrypters.flatMap((decrypt) => paths.map((path) => decrypt(ciphertext, toAdditionalData(path))));
    const plain = (await Promise.all(tries)).find((each) => each !== undefined);
    edits.push({ start, end: start + ciphertext.length, text: plain ? new TextDecoder().decode(plain.bytes) : "" });
  }
  return edits;
}

function applyEdits(text: string, edits: readonly PlainEdit[]): Omit<DecryptedFile, "path"> {
  const inserted: (Omit<SecretValue, "line"> & { readonly offset: number })[] = [];
  let result = "";
  let done = 0;
  for (const edit of edits.toSorted((one, other) => one.start - other.start)) {
    if (edit.start < done) continue;
    result += text.slice(done, edit.start);
    if (edit.secret !== undefined) inserted.push({ ...edit.secret, offset: result.length });
    result += edit.text;
    done = edit.end;
  }
  result += text.slice(done);
  const findLine = createLineFinder(result);
  const secrets = inserted.map(({ offset, ...secret }) => ({ ...secret, line: findLine(offset) }));
  return { bytes: new TextEncoder().encode(result), secrets };
}
