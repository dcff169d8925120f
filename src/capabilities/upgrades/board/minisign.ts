/**
 * Keys and signatures in the formats of minisign (https://jedisct1.github.io/minisign/). Texts may have a byte-order mark,
 * CRLF and blank lines.
 */
import { Buffer } from "node:buffer";
import { createHash, createPrivateKey, createPublicKey, type KeyObject, randomBytes, sign, verify } from "node:crypto";
import { UsageError } from "#lib/errors.ts";

export interface PublicKey {
  /** 16 hexadecimal digits, as minisign shows them. */
  readonly id: string;
  /** The key on one line, `RW…`, as `minisign -P` takes it. */
  readonly text: string;
  readonly key: KeyObject;
}

export interface SecretKey {
  readonly publicKey: PublicKey;
  readonly key: KeyObject;
}

export interface Signature {
  readonly keyId: string;
  /** True if the content's BLAKE2b hash is signed, as is usual; false if the content itself is signed. */
  readonly isPrehashed: boolean;
  readonly ofContent: Buffer;
  readonly trustedComment: string;
  readonly ofComment: Buffer;
}

const untrusted = "untrusted comment: ";
const trusted = "trusted comment: ";
const publicKeyBytes = 42;
const secretKeyBytes = 158;
const signatureBytes = 74;
/** The DER prefix of a raw Ed25519 public key (RFC 8410). */
const publicDer = Buffer.from("302a300506032b6570032100", "hex");
const secretDer = Buffer.from("302e020100300506032b657004220420", "hex");

/** Parses a public key file, or its second line alone. Throws `UsageError` for any other text. */
export function parsePublicKey(text: string): PublicKey {
  const bytes = decodeKeyBytes(text);
  if (bytes?.length === secretKeyBytes)
    throw new UsageError("this is a secret key: do not share it, and give the public key, whose file ends in .pub");
  if (bytes?.length !== publicKeyBytes)
    throw new UsageError("this is not a public key of minisign, which is a line of 56 characters that begins with RW");
  return buildPublicKey(bytes.subarray(2, 10), bytes.subarray(10));
}

/** Throws `UsageError` if the text is no secret key, or if the key has a password. */
export function parseSecretKey(text: string): SecretKey {
  const bytes = decodeKeyBytes(text);
  if (bytes?.length === publicKeyBytes)
    throw new UsageError("this is a public key: give the secret key, whose file ends in .key");
  if (bytes?.length !== secretKeyBytes) throw new UsageError("this is not a secret key of minisign");
  if (bytes.readUInt16LE(2) !== 0)
    throw new UsageError("this key has a password: leave it out here, and sign with 'minisign -S -m release.json'");
  const secret = buildSecretKey(bytes.subarray(54, 62), bytes.subarray(62, 94));
  if (!rawPublicKey(secret.key).equals(bytes.subarray(94, 126))) throw new UsageError("this secret key is damaged");
  return secret;
}

/** Returns the texts of a new key's two files. The secret key has no password, as with `minisign -G -W`. */
export function generateKey(): {
  readonly publicKey: PublicKey;
  readonly publicFile: string;
  readonly secretFile: string;
} {
  const id = randomBytes(8);
  const seed = randomBytes(32);
  const { publicKey, key } = buildSecretKey(id, seed);
  // Without a password, the salt, its two limits and the checksum are zero.
  const secret = Buffer.concat([
    Buffer.from("Ed\0\0B2"),
    Buffer.alloc(48),
    id,
    seed,
    rawPublicKey(key),
    Buffer.alloc(32),
  ]);
  return {
    publicKey,
    publicFile: formatPublicFile(publicKey),
    secretFile: `${untrusted}minisign secret key ${publicKey.id}\n${secret.toString("base64")}\n`,
  };
}

export function formatPublicFile({ id, text }: PublicKey): string {
  return `${untrusted}minisign public key ${id}\n${text}\n`;
}

/** Returns the text of a signature file. `trustedComment` must be one line. */
export function signContent(content: Uint8Array, { publicKey, key }: SecretKey, trustedComment: string): string {
  const ofContent = sign(null, prehash(content), key);
  const ofComment = sign(null, Buffer.concat([ofContent, Buffer.from(trustedComment)]), key);
  const id = Buffer.from(publicKey.id, "hex").reverse();
  return [
    `${untrusted}signature from the key ${publicKey.id}`,
    Buffer.concat([Buffer.from("ED"), id, ofContent]).toString("base64"),
    `${trusted}${trustedComment}`,
    `${ofComment.toString("base64")}\n`,
  ].join("\n");
}

/** Parses a signature file. Returns undefined if it is incomplete. */
export function parseSignature(text: string): Signature | undefined {
  const [first = "", comment = "", second = ""] = contentLines(text);
  const bytes = Buffer.from(first, "base64");
  const ofComment = Buffer.from(second, "base64");
  const algorithm = bytes.toString("latin1", 0, 2);
  const isComplete = bytes.length === signatureBytes && ofComment.length === 64 && comment.startsWith(trusted);
  if (!isComplete || (algorithm !== "Ed" && algorithm !== "ED")) return undefined;
  return {
    keyId: formatKeyId(bytes.subarray(2, 10)),
    isPrehashed: algorithm === "ED",
    ofContent: bytes.subarray(10),
    trustedComment: comment.slice(trusted.length),
    ofComment,
  };
}

export function isSignedBy(content: Uint8Array, signature: Signature, { key }: PublicKey): boolean {
  const { isPrehashed, ofContent, trustedComment, ofComment } = signature;
  return (
    verify(null, isPrehashed ? prehash(content) : content, key, ofContent) &&
    verify(null, Buffer.concat([ofContent, Buffer.from(trustedComment)]), key, ofComment)
  );
}

/** The non-blank lines. Trailing spaces stay, because those of a trusted comment are signed. */
function contentLines(text: string): readonly string[] {
  return text
    .split(/\r\n?|\n/)
    .map((line) => line.trimStart())
    .filter((line) => line !== "" && !line.startsWith(untrusted.trimEnd()));
}

function decodeKeyBytes(text: string): Buffer | undefined {
  const [line = "", ...more] = contentLines(text);
  const bytes = Buffer.from(line, "base64");
  return more.length === 0 && bytes.toString("latin1", 0, 2) === "Ed" ? bytes : undefined;
}

function buildPublicKey(id: Buffer, raw: Buffer): PublicKey {
  return {
    id: formatKeyId(id),
    text: Buffer.concat([Buffer.from("Ed"), id, raw]).toString("base64"),
    key: createPublicKey({ key: Buffer.concat([publicDer, raw]), format: "der", type: "spki" }),
  };
}

function buildSecretKey(id: Buffer, seed: Buffer): SecretKey {
  const key = createPrivateKey({ key: Buffer.concat([secretDer, seed]), format: "der", type: "pkcs8" });
  return { publicKey: buildPublicKey(id, rawPublicKey(key)), key };
}

/** The public half of a secret key. */
function rawPublicKey(secret: KeyObject): Buffer {
  return createPublicKey(secret).export({ format: "der", type: "spki" }).subarray(publicDer.length);
}

function formatKeyId(id: Buffer): string {
  return Buffer.from(id).reverse().toString("hex").toUpperCase();
}

function prehash(content: Uint8Array): Buffer {
  return createHash("blake2b512").update(content).digest();
}
