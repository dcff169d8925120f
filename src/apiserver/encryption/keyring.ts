/**
 * The keys that encrypt the fleet's secrets. They are in a file of each voter, never in the replicated state, so that
 * neither the state nor a snapshot alone reveals the secrets.
 */
import { randomBytes } from "node:crypto";
import { z } from "zod";
import { TerminalError } from "#lib/errors.ts";

const keyBytes = 32;
const idShape = /^[0-9a-f]{8}$/;

const keySchema = z.object({
  id: z.string().regex(idShape),
  key: z.base64().refine((text) => Buffer.from(text, "base64").length === keyBytes),
});
export type EncryptionKey = z.infer<typeof keySchema>;

const keyringSchema = z.object({ format: z.literal("bramble-keys-1"), keys: z.array(keySchema) });

export function newEncryptionKey(): EncryptionKey {
  return { id: randomBytes(4).toString("hex"), key: randomBytes(keyBytes).toString("base64") };
}

/** Parses a single key, as sent during a rotation. Throws if `text` is invalid. */
export function parseEncryptionKey(text: string): EncryptionKey {
  return keySchema.parse(JSON.parse(text));
}

/** Formats the keys as the text of the keyring file. */
export function keyringText(keys: readonly EncryptionKey[]): string {
  return `${JSON.stringify({ format: "bramble-keys-1", keys }, undefined, 2)}\n`;
}

/** Parses the keyring file. Throws `TerminalError` if it is damaged. */
export function parseKeyring(text: string): readonly EncryptionKey[] {
  try {
    return keyringSchema.parse(JSON.parse(text)).keys;
  } catch (cause) {
    throw new TerminalError("the file of encryption keys is damaged: copy it from another voter", { cause });
  }
}

/** Writes the keyring file atomically, even if the power fails. */
export type WriteKeyring = (text: string) => Promise<void>;

export class Keyring {
  readonly #write: WriteKeyring;
  #keys: readonly EncryptionKey[];

  constructor(keys: readonly EncryptionKey[], write: WriteKeyring) {
    this.#keys = keys;
    this.#write = write;
  }

  /** The keys as text, to send to another voter or to save with a snapshot; undefined if this voter has no keys. */
  get text(): string | undefined {
    return this.#keys.length === 0 ? undefined : keyringText(this.#keys);
  }

  find(id: string): EncryptionKey | undefined {
    return this.#keys.find((key) => key.id === id);
  }

  get newest(): EncryptionKey | undefined {
    return this.#keys.at(-1);
  }

  /** Adds a key, writing it to disk before it can be used. */
  async add(key: EncryptionKey): Promise<void> {
    if (this.find(key.id) === undefined) await this.#replace([...this.#keys, key]);
  }

  async keepOnly(ids: ReadonlySet<string>): Promise<void> {
    const kept = this.#keys.filter(({ id }) => ids.has(id));
    if (kept.length < this.#keys.length) await this.#replace(kept);
  }

  async #replace(keys: readonly EncryptionKey[]): Promise<void> {
    await this.#write(keyringText(keys));
    this.#keys = keys;
  }
}
