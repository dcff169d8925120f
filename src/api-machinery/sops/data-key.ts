/** Recovers the key that a file's values are encrypted with. SOPS stores it encrypted for each age recipient. */
import { armor, Decrypter } from "age-encryption";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";

export interface AgeKeys {
  /** The contents of key files, as `age-keygen` writes them, by the places that they come from. */
  readonly texts: ReadonlyMap<string, string>;
  /** Tells the user where to put a key. */
  readonly remedy: string;
}

const dataKeyField = /^(?:key_groups__list_(\d+)__map_)?age__list_\d+__map_enc$/;
const recipientsShownMax = 3;

/** Returns the data key of a file with this metadata. Throws `UnreadableTextError`, which never quotes a key. */
export async function recoverDataKey(metadata: ReadonlyMap<string, string>, keys: AgeKeys): Promise<Uint8Array> {
  const fields = [...metadata.keys()].filter((field) => dataKeyField.test(field));
  const recipients = fields.map((field) => metadata.get(field.replace(/enc$/, "recipient")) ?? "");
  if (!recipients.some((recipient) => recipient.startsWith("age1")))
    throw new UnreadableTextError(
      "SOPS has encrypted this file for no age key, and PGP, SSH and cloud keys are not supported: add one with `sops rotate -i --add-age age1… FILE`",
    );
  const { decrypter, usable, unusable } = readIdentities(keys);
  const shares = new Map<string | undefined, Uint8Array>();
  for (const field of fields) {
    const share = await decryptShare(decrypter, metadata.get(field) ?? "");
    if (share !== undefined) shares.set(dataKeyField.exec(field)?.[1], share);
  }
  const hasGroups = [...metadata.keys()].some((field) => field.startsWith("key_groups__list_1"));
  const needed = hasGroups ? Math.max(2, Number(metadata.get("shamir_threshold")) || 0) : 1;
  const [first] = shares.values();
  if (first !== undefined && shares.size >= needed) return hasGroups ? combineShares([...shares.values()]) : first;
  const shown = recipients.slice(0, recipientsShownMax).map((recipient) => recipient.slice(0, 62));
  const causes = [
    ...(shares.size > 0 ? [`it needs keys of ${needed} key groups`] : []),
    ...(shares.size === 0 && usable.length > 0 ? [`no key in ${usable.join(" or ")} fits`] : []),
    ...unusable.map((place) => `${place} has no valid AGE-SECRET-KEY line`),
  ];
  throw new UnreadableTextError(
    `SOPS has encrypted this file for ${shown.join(", ")}, and ${causes.join(", and ") || "there is no age key"}: ${keys.remedy}`,
  );
}

/** Returns a decrypter with all valid keys, and the places that do and do not have one. */
function readIdentities({ texts }: AgeKeys) {
  const decrypter = new Decrypter();
  const usable = new Set<string>();
  for (const [place, text] of texts) {
    for (const identity of text.replaceAll(/#.*/g, "").match(/AGE-SECRET-KEY-[\w-]+/g) ?? []) {
      try {
        decrypter.addIdentity(identity);
        usable.add(place);
      } catch {
        // The library's message quotes the damaged key. The caller names its place instead.
      }
    }
  }
  return { decrypter, usable: [...usable], unusable: [...texts.keys()].filter((place) => !usable.has(place)) };
}

/** Returns undefined if no key fits. */
async function decryptShare(decrypter: Decrypter, armored: string): Promise<Uint8Array | undefined> {
  try {
    return await decrypter.decrypt(armor.decode(armored));
  } catch {
    return undefined;
  }
}

/** Joins the shares of several key groups (Shamir's secret sharing). The last byte of a share is its x coordinate. */
function combineShares(shares: readonly Uint8Array[]): Uint8Array {
  const xs = shares.map((share) => share.at(-1) ?? 0);
  const weights = xs.map((x) =>
    xs.filter((other) => other !== x).reduce((weight, other) => multiply(weight, divide(other, x ^ other)), 1),
  );
  return Uint8Array.from({ length: 32 }, (_, position) =>
    shares.reduce((sum, share, index) => sum ^ multiply(share[position] ?? 0, weights[index] ?? 0), 0),
  );
}

/** Multiplies in GF(2⁸) with the polynomial of AES. */
function multiply(one: number, other: number): number {
  let product = 0;
  for (let bit = 7; bit >= 0; bit -= 1)
    product = (product << 1) ^ ((product >> 7) * 0x11b) ^ (((other >> bit) & 1) * one);
  return product;
}

/** In GF(2⁸), the inverse of a number is its 254th power. */
function divide(dividend: number, divisor: number): number {
  let quotient = dividend;
  for (let power = 0; power < 254; power += 1) quotient = multiply(quotient, divisor);
  return quotient;
}
