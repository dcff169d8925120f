/** Decrypts the SOPS files of one command or one commit. The keys and the cryptography are loaded for the first one. */
import { base64OfText, isBase64 } from "#api/meta/base64.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { UsageError } from "#lib/errors.ts";
import { Lazy } from "#lib/lazy.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import type { ManifestFile } from "../manifests/objects-of-file.ts";
import type { AgeKeys } from "./data-key.ts";
import type { DecryptedFile } from "./decrypt-file.ts";
import { isSopsFile } from "./is-sops-file.ts";
import { refuseExposedValues } from "./refuse-exposed-values.ts";

/** Decrypts a file that `isSopsFile` has recognized. Throws `UnreadableTextError`. */
export type DecryptNow = (file: ManifestFile) => DecryptedFile;

/** Shorter texts are not hidden in messages, because they would match parts of ordinary words. */
const hiddenLengthMin = 4;

export class FileDecrypter {
  readonly #keys: Lazy<AgeKeys>;
  /** The result for each path. */
  readonly #results = new Map<string, DecryptedFile | UnreadableTextError>();

  constructor(loadKeys: () => Promise<AgeKeys>) {
    this.#keys = new Lazy(loadKeys);
  }

  /** Returns the plain form of a file, or the file itself if it is not encrypted. Throws `UsageError`. */
  decrypt(file: ManifestFile): Promise<ManifestFile> {
    return this.#decryptAndCheck(file, () => {});
  }

  /** Like `decrypt`, and also refuses encrypted values in other objects than Secrets. */
  decryptManifest(file: ManifestFile): Promise<ManifestFile> {
    return this.#decryptAndCheck(file, refuseExposedValues);
  }

  /** Decrypts the encrypted files in a Secret's `data`, as Flux does. `place` begins the message of a `UsageError`. */
  async decryptSecretData(object: PlainObject, place: string): Promise<PlainObject> {
    if (object.kind !== "Secret" || !isPlainObject(object["data"])) return object;
    const data = { ...object["data"] };
    for (const [key, value] of Object.entries(data)) {
      if (typeof value !== "string" || !isBase64(value)) continue;
      const { namespace, name } = object.metadata;
      const path = `${place}: Secret ${namespace ? `${namespace}/` : ""}${name}, key ${key}`;
      const file = { path, bytes: Uint8Array.fromBase64(value) };
      const plain = await this.decrypt(file);
      if (plain !== file) data[key] = plain.bytes.toBase64();
    }
    return { ...object, data };
  }

  /** Lets synchronous code decrypt: `run` is repeated until all files that it asks for are decrypted. */
  async runWithDecryption<Result>(run: (decrypt: DecryptNow) => Result): Promise<Result> {
    for (;;) {
      const missed: ManifestFile[] = [];
      try {
        const result = run((file) => {
          if (this.#results.has(file.path)) return this.decryptAgain(file);
          missed.push(file);
          return { path: file.path, bytes: new Uint8Array(), secrets: [] };
        });
        if (missed.length === 0) return result;
      } catch (thrown) {
        if (missed.length === 0) throw thrown;
      }
      for (const file of missed) await this.#load(file);
    }
  }

  /** Returns the result for a file that was decrypted earlier. */
  readonly decryptAgain: DecryptNow = ({ path }) => {
    const result = this.#results.get(path) ?? new UnreadableTextError("the file has changed meanwhile: try again");
    if (result instanceof UnreadableTextError) throw result;
    return result;
  };

  /** Lists the files for which the keys were used. */
  listPaths(): readonly string[] {
    return [...this.#results.keys()];
  }

  /** Replaces all decrypted values in the message of another program, also where they are in base64. */
  hideSecrets(message: string): string {
    const texts = [...this.#results.values()].flatMap((result) => {
      if (result instanceof UnreadableTextError) return [];
      const whole = new TextDecoder().decode(result.bytes);
      const values = result.secrets === "all" ? [whole] : result.secrets.map(({ text }) => text);
      const words = values.flatMap((value) => value.split(/[\s="'\\]+/));
      return [...values, ...words, ...values.map(base64OfText), result.bytes.toBase64()];
    });
    return texts
      .filter(({ length }) => length >= hiddenLengthMin)
      .sort((one, other) => other.length - one.length)
      .reduce((rest, text) => rest.replaceAll(text, "***"), message);
  }

  async #decryptAndCheck(file: ManifestFile, check: (plain: DecryptedFile) => void): Promise<ManifestFile> {
    if (!isSopsFile(file.bytes)) return file;
    await this.#load(file);
    try {
      const plain = this.decryptAgain(file);
      check(plain);
      return plain;
    } catch (cause) {
      if (!(cause instanceof UnreadableTextError)) throw cause;
      throw new UsageError(`${file.path}:${cause.line}: ${cause.why}`, { cause });
    }
  }

  async #load(file: ManifestFile): Promise<void> {
    if (this.#results.has(file.path)) return;
    const { decryptFile } = await import("./decrypt-file.ts");
    const result = await decryptFile(file, await this.#keys.get()).catch((thrown: unknown) => {
      if (thrown instanceof UnreadableTextError) return thrown;
      throw thrown;
    });
    this.#results.set(file.path, result);
  }
}
