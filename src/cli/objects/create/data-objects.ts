/** Builds ConfigMaps and Secrets from values and files. Each function throws `UsageError`. */
import { isUtf8 } from "node:buffer";
import { createPrivateKey, X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { basename, join } from "node:path";
import { quote } from "shlex";
import { readEnvEntries } from "#api-machinery/env-file/env-entries.ts";
import { isSopsFile } from "#api-machinery/sops/is-sops-file.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import type { Draft } from "./create-object.ts";
import { readNamedPipe } from "./read-named-pipe.ts";

interface DataFlags {
  readonly fromLiteral?: readonly string[];
  readonly fromFile?: readonly string[];
  readonly fromEnvFile?: readonly string[];
}

export interface TlsFlags {
  readonly cert: string;
  readonly key: string;
}

export interface RegistryFlags {
  readonly dockerServer: string;
  readonly dockerUsername: string;
  readonly dockerPassword: string;
  readonly dockerEmail?: string;
}

type Entry = readonly [key: string, value: Buffer];
type Warn = (warning: string) => void;

/** Kubernetes' limit for all values of one object. */
const dataBytesMax = 1024 * 1024;

export function buildConfigMap(flags: DataFlags, warn: Warn): Draft {
  const { text, binary } = Object.groupBy(readEntries(flags, warn), ([, value]) => (isUtf8(value) ? "text" : "binary"));
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    ...(text && { data: encodeValues(text, "utf8") }),
    ...(binary && { binaryData: encodeValues(binary, "base64") }),
  };
}

export function buildSecret(flags: DataFlags & { readonly type?: string }, warn: Warn): Draft {
  return toSecret(flags.type, readEntries(flags, warn));
}

export function buildTlsSecret(flags: TlsFlags): Draft {
  const cert = Buffer.from(textOfBytes(readValueFile(flags.cert)));
  const key = Buffer.from(textOfBytes(readValueFile(flags.key)));
  try {
    if (cert.length === 0 || key.length === 0) throw new Error("a file is empty");
    if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) throw new Error("the key does not match");
  } catch (cause) {
    const problem = `${flags.cert} and ${flags.key} are not a certificate and its key in PEM (${messageOf(cause)})`;
    throw new UsageError(`${problem}: check --cert and --key`, { cause });
  }
  return toSecret("kubernetes.io/tls", [
    ["tls.crt", cert],
    ["tls.key", key],
  ]);
}

export function buildRegistrySecret(flags: RegistryFlags): Draft {
  const { dockerServer, dockerUsername: username, dockerPassword: password, dockerEmail: email } = flags;
  const auth = Buffer.from(`${username}:${password}`).toString("base64");
  const config = JSON.stringify({ auths: { [dockerServer]: { username, password, email, auth } } });
  return toSecret("kubernetes.io/dockerconfigjson", [[".dockerconfigjson", Buffer.from(config)]]);
}

function toSecret(type: string | undefined, entries: readonly Entry[]): Draft {
  const data = entries.length === 0 ? undefined : encodeValues(entries, "base64");
  return { apiVersion: "v1", kind: "Secret", ...(type && { type }), ...(data && { data }) };
}

function encodeValues(entries: readonly Entry[], encoding: BufferEncoding): Record<string, string> {
  return Object.fromEntries(entries.map(([key, value]) => [key, value.toString(encoding)]));
}

function readEntries({ fromLiteral = [], fromFile = [], fromEnvFile = [] }: DataFlags, warn: Warn): readonly Entry[] {
  const entries = [
    ...fromLiteral.map(parseLiteral),
    ...fromFile.flatMap(readFiles),
    ...fromEnvFile.flatMap((path) => readEnvFile(path, warn)),
  ];
  const keys = new Set<string>();
  for (const [key] of entries) {
    if (keys.has(key)) throw new UsageError(`the key ${key} is given twice: give it once`);
    keys.add(key);
  }
  return entries;
}

function parseLiteral(text: string): Entry {
  const [, key, value = ""] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  // The text may be a password, so the message does not repeat it.
  if (key === undefined) throw new UsageError("a value of --from-literal has no key: write KEY=VALUE");
  return [key, Buffer.from(value)];
}

/** Reads `FILE`, `KEY=FILE`, or the files that lie directly in a folder. */
function readFiles(text: string): readonly Entry[] {
  const [, key, path = text] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (key !== undefined || !fs.statSync(path, { throwIfNoEntry: false })?.isDirectory())
    return [[key ?? basename(path), readValueFile(path)]];
  return fs
    .readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => [name, readValueFile(join(path, name))]);
}

/** As in kubectl, quotes are part of a value, and a name alone takes its value from the environment. */
function readEnvFile(path: string, warn: Warn): readonly Entry[] {
  const bytes = readValueFile(path);
  if (isSopsFile(bytes))
    throw new UsageError(
      `${path} is encrypted with SOPS: pipe \`sops -d ${quote(path)}\` into this command, with --from-env-file /dev/stdin`,
    );
  try {
    const text = textOfBytes(bytes);
    if (/\r(?!\n|$)/.test(text)) warn(`${path} has CR as line ends, which kubectl would not read: save it with LF`);
    return readEnvEntries(text, { isRaw: true }).map(({ line, name, separator, written }): Entry => {
      if (separator === "") return [name, Buffer.from(process.env[name] ?? "")];
      if (separator !== "=") throw new UsageError(`${path}:${line} is not KEY=VALUE: correct that line`);
      const kept = findKeptSyntax(written);
      if (kept !== undefined)
        warn(`${path}:${line}: ${kept} become part of ${name}, as with kubectl: remove them, unless you mean that`);
      return [name, Buffer.from(written)];
    });
  } catch (cause) {
    if (!(cause instanceof UnreadableTextError)) throw cause;
    throw new UsageError(`${path}:${cause.line}: ${cause.why}`, { cause });
  }
}

/** Names the parts of a value that Compose or a shell would remove. */
function findKeptSyntax(written: string): string | undefined {
  if (/^\s*(["']).*\1\s*$/s.test(written)) return "the quotes";
  if (/^\s*(["']).*\1\s*#/s.test(written)) return "the quotes and the comment";
  if (/\s#/.test(written)) return "the # and the text after it";
  return written.trim() === written ? undefined : "the spaces around the value";
}

function readValueFile(path: string): Buffer {
  try {
    const found = fs.statSync(path);
    if (found.isDirectory()) throw new Error("it is a folder: name a file");
    if (found.size > dataBytesMax) throw new Error("a ConfigMap or Secret holds 1 MiB at most");
    // The pipes of a shell, such as /dev/stdin, have had their writer from the start.
    const isNamedPipe = found.isFIFO() && !/^\/(dev|proc)\//.test(path);
    return Buffer.from(isNamedPipe ? readNamedPipe(path, dataBytesMax) : readUserFile(fs, path, dataBytesMax));
  } catch (cause) {
    throw new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
}
