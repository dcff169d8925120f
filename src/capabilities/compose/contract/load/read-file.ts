/** Reads a project's text files, and parses a Compose file into values with their line numbers. */

import { isAlias, isMap, isScalar, isSeq, type Node, Scalar } from "yaml";
import { type EnvEntry, readEnvEntries } from "#api-machinery/env-file/env-entries.ts";
import type { DecryptedFile } from "#api-machinery/sops/decrypt-file.ts";
import type { DecryptNow } from "#api-machinery/sops/file-decrypter.ts";
import { isSopsFile } from "#api-machinery/sops/is-sops-file.ts";
import { parsePlainScalar } from "#api-machinery/yaml/plain-value.ts";
import { findUnquotedValues, refuseUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml, unknownAliasMessage, type YamlDocument } from "#api-machinery/yaml/yaml-document.ts";
import { messageOf } from "#lib/errors.ts";
import { nestingMax, tooDeepMessage } from "#lib/nesting.ts";
import { findPlaceholderProblem } from "#lib/placeholder-file.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import { ComposeError, MissingFileError, type Notes, type Place } from "../notes.ts";
import type { ProjectFiles } from "../project-files.ts";
import { Value } from "../value.ts";

/** The largest file that is read: the size limit of a ConfigMap or Secret, minus space for its key names. */
export const fileBytesMax = 1_000_000;
/** The size limit of a Compose file. Its syntax tree takes a few hundred times as much memory. */
const composeBytesMax = 250_000;
/** Limit on a project's values, after expanding aliases, ranges, variables, `extends` and `include`. */
const valuesMax = 200_000;
/** Limit on included files. A file counts each time that it is included. */
const includesMax = 1_000;
/** Reading a text file adds one to the project's count of values for every this many bytes. */
const bytesPerValue = 256;

const refuseToDecrypt: DecryptNow = () => {
  throw new UnreadableTextError(
    "this file is encrypted with SOPS: apply the project with `bramble apply`, or from git",
  );
};

interface ReadOptions {
  readonly decrypt?: DecryptNow | undefined;
  readonly isUnattended?: boolean | undefined;
}

export class FileReader {
  readonly files: ProjectFiles;
  readonly notes: Notes;
  readonly shown: (path: string) => string;
  /** Each file is parsed once, however often it is included or extended. */
  readonly #parsed = new Map<string, { readonly documents: readonly Value[]; readonly values: number }>();
  readonly #decrypt: DecryptNow;
  readonly #isUnattended: boolean;
  /** The files that were encrypted, by their paths as shown. */
  readonly #decrypted = new Map<string, DecryptedFile>();
  #values = 0;
  #includes = 0;

  constructor(
    files: ProjectFiles,
    notes: Notes,
    shown: (path: string) => string,
    { decrypt = refuseToDecrypt, isUnattended = false }: ReadOptions,
  ) {
    this.files = files;
    this.notes = notes;
    this.shown = shown;
    this.#decrypt = decrypt;
    this.#isUnattended = isUnattended;
  }

  /** Returns a path's type and size. Errors point to `from`, the line that mentions the path. */
  stat(path: string, from: Place): ReturnType<ProjectFiles["stat"]> {
    return this.#wrapReadErrors(path, from, () => this.files.stat(path));
  }

  list(path: string, from: Place): readonly string[] {
    return this.#wrapReadErrors(path, from, () => this.files.list(path)).toSorted();
  }

  /** Reads a file, and decrypts it if SOPS has encrypted it. */
  readBytes(path: string, from: Place, bytesMax = fileBytesMax): Uint8Array {
    const found = this.stat(path, from);
    const refuse = (why: string) => new ComposeError(from, `${this.shown(path)} ${why}`);
    if (found === undefined) throw new MissingFileError(from, this.shown(path));
    if (found.type !== "file") throw refuse("is not a file: correct the path");
    if (found.size > bytesMax)
      throw refuse(
        `is larger than ${bytesMax / 1e6} MB, the limit for a file that is sent: apply the project on a board, or use a volume`,
      );
    const bytes = this.#wrapReadErrors(path, from, () => this.files.read(path));
    const problem = findPlaceholderProblem(bytes);
    if (problem !== undefined) throw refuse(problem);
    if (!isSopsFile(bytes)) return bytes;
    const decrypted = this.#wrapSyntaxErrors(path, () => this.#decrypt({ path: this.shown(path), bytes }));
    this.#decrypted.set(decrypted.path, decrypted);
    return decrypted.bytes;
  }

  /** Returns the place of a line in a file that was read, by the file's path as shown. */
  placeIn(file: string, line: number): Place {
    const secrets = this.#decrypted.get(file)?.secrets ?? [];
    const isSecret = secrets === "all" || secrets.some((secret) => secret.line === line);
    return isSecret ? { file, line, isSecret, isEncrypted: true } : { file, line };
  }

  /** Reads a text file, with line endings normalized to `\n`. */
  readText(path: string, from: Place): string {
    const bytes = this.readBytes(path, from);
    this.count(Math.floor(bytes.length / bytesPerValue), from);
    return this.#wrapSyntaxErrors(path, () => textOfBytes(bytes).replaceAll(/\r\n?/g, "\n"));
  }

  readEnvEntries(path: string, from: Place, isRaw: boolean): readonly EnvEntry[] {
    const found = this.stat(path, from);
    const refuse = (why: string) => new ComposeError(from, `${this.shown(path)} ${why}`);
    if (found?.type === "folder") throw refuse("is a folder: name a file with a NAME=value on each line");
    if (found?.type === "other")
      throw refuse("is a pipe or a device: save the variables in a file, which SOPS may encrypt");
    if (found !== undefined && found.size > fileBytesMax)
      throw refuse(
        `is larger than ${fileBytesMax / 1e6} MB, the limit for a file of variables: check that it is the right file, and mount large values as files`,
      );
    const text = this.readText(path, from);
    return this.#wrapSyntaxErrors(path, () => readEnvEntries(text, { isRaw }));
  }

  /** Adds to the project's count of values, including generated ones. Throws if the limit is exceeded. */
  count(values: number, at: Place): void {
    this.#values += values;
    if (this.#values > valuesMax) throw new ComposeError(at, `the project has more than ${valuesMax} values: split it`);
  }

  /** Adds to the project's count of included files. Throws if the limit is exceeded. */
  countIncludes(files: number, at: Place): void {
    this.#includes += files;
    if (this.#includes > includesMax)
      throw new ComposeError(at, `the project includes files more than ${includesMax} times: include each file once`);
  }

  /** Returns one value per document of a YAML file. The caller may change them. */
  readDocuments(path: string, from: Place): Value[] {
    const before = this.#values;
    const known = this.#parsed.get(path);
    this.count(known?.values ?? 0, from);
    const parsed = known ?? { documents: this.#parse(path, from), values: this.#values - before };
    this.#parsed.set(path, parsed);
    return parsed.documents.map((document) => document.copy());
  }

  #parse(path: string, from: Place): Value[] {
    const file = this.shown(path);
    if ((this.stat(path, from)?.size ?? 0) > composeBytesMax)
      throw new ComposeError(from, `${file} is larger than 250 kB: split it with include`);
    const text = this.readText(path, from);
    if (this.#decrypted.get(file)?.secrets === "all")
      throw new ComposeError(from, `${file} is encrypted as a whole: move its secrets to .env, and encrypt only that`);
    return this.#wrapSyntaxErrors(path, () =>
      parseYaml(text).map((document) => {
        const check = this.#isUnattended ? findUnquotedValues : refuseUnquotedValues;
        for (const { line, message } of check(document, ["!reset", "!override"]))
          this.notes.add({ file, line }, message);
        const { contents } = document.parsed;
        const at = { file, line: document.lineOf(contents) };
        return this.#convertNode(document, contents, "a Compose file", at, []);
      }),
    );
  }

  /** Converts a YAML node to a `Value`. `open` lists the node's ancestors, including those reached by aliases. */
  #convertNode(document: YamlDocument, node: unknown, key: string, at: Place, open: readonly Node[]): Value {
    this.count(1, at);
    if (open.length > nestingMax) throw new ComposeError(at, tooDeepMessage());
    if (isAlias(node)) {
      const target = document.targets.get(node);
      if (target === undefined) throw new ComposeError(at, unknownAliasMessage);
      if (open.includes(target))
        throw new ComposeError(at, `*${node.source} refers to a value that contains this alias`);
      return this.#convertNode(document, target, key, at, open);
    }
    const nodeLocation = (inner: Node) => this.placeIn(at.file, document.lineOf(inner));
    const written = isMap(node) || isSeq(node) || isScalar(node) ? node.tag : undefined;
    const tag = written === "!reset" || written === "!override" ? written : undefined;
    if (isSeq<Node>(node))
      return new Value(
        at,
        key,
        node.items.map((item) => this.#convertNode(document, item, key, nodeLocation(item), [...open, node])),
        tag,
      );
    if (!isMap<Node, Node | null>(node)) return new Value(at, key, isScalar(node) ? parseScalar(node) : null, tag);
    const entries = new Map<string, Value>();
    for (const pair of node.items) {
      const name = isAlias(pair.key) ? document.targets.get(pair.key) : pair.key;
      if (!isScalar(name)) throw new ComposeError(at, "a key must be text: put values with { or [ in quotes");
      const item = this.#convertNode(document, pair.value, name.source ?? "", nodeLocation(pair.key), [...open, node]);
      if (item.key !== "<<") entries.set(item.key, item);
      // A mapping's own keys override merged ones, regardless of their position.
      else
        for (const [merged, value] of (item.isList ? item.items() : [item]).flatMap((each) => [...each.map()]))
          if (!entries.has(merged)) entries.set(merged, value);
    }
    return new Value(at, key, entries, tag);
  }

  #wrapReadErrors<Result>(path: string, from: Place, read: () => Result): Result {
    try {
      return read();
    } catch (thrown) {
      throw new ComposeError(from, `${this.shown(path)} cannot be read (${messageOf(thrown)})`);
    }
  }

  #wrapSyntaxErrors<Result>(path: string, read: () => Result): Result {
    try {
      return read();
    } catch (thrown) {
      if (!(thrown instanceof UnreadableTextError)) throw thrown;
      throw new ComposeError({ file: this.shown(path), line: thrown.line }, thrown.why);
    }
  }
}

/** Parses a scalar as Docker Compose does: `yes` and `22:22` are text, and `0440` is octal. */
function parseScalar({ source = "", type, tag }: Scalar): string | number | boolean | null {
  if (type !== Scalar.PLAIN || tag?.endsWith(":str")) return source;
  const value = parsePlainScalar(source);
  if (typeof value === "boolean") return /^(true|false)$/i.test(source) ? value : source;
  return typeof value === "number" && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER) ? source : value;
}
