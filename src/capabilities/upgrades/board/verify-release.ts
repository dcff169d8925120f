/** Verifies that a trusted key has signed a release. The caller checks the expiry and the files' contents. */
import { Buffer } from "node:buffer";
import { isVersion } from "#api/release-version.ts";
import { jsonAs } from "#lib/parse-json.ts";
import {
  type ReleaseList,
  releaseList,
  releaseListName,
  type SignedRelease,
  signatureName,
} from "../contract/release-list.ts";
import { isSignedBy, type PublicKey, parseSignature } from "./minisign.ts";

export type ReleaseRefusal = "Unsigned" | "UnknownKey" | "Changed" | "Malformed";

export type VerifiedRelease =
  | { readonly list: ReleaseList; readonly keyId: string }
  | { readonly refusal: ReleaseRefusal; readonly message: string };

/** Verifies the release's signature against `keys`. Pass `""` as the signature if its file is missing. */
export function verifyRelease(signed: SignedRelease, keys: readonly PublicKey[]): VerifiedRelease {
  if (signed.signature.trim() === "")
    return buildRefusal(
      "Unsigned",
      "the release is not signed: sign it with 'bramble release sign DIRECTORY --key FILE'",
    );
  const signature = parseSignature(signed.signature);
  if (signature === undefined)
    return buildRefusal("Malformed", `${signatureName} is cut short or is not a signature: copy the release again`);
  const { keyId } = signature;
  const candidates = keys.filter(({ id }) => id === keyId);
  if (candidates.length === 0) {
    const known =
      keys.length === 0 ? "no key is trusted" : `only these are trusted: ${keys.map(({ id }) => id).join(", ")}`;
    return buildRefusal(
      "UnknownKey",
      `the release is signed with the key ${keyId}, and ${known}; trust that key, or sign with a trusted one`,
    );
  }
  if (!candidates.some((key) => isSignedBy(Buffer.from(signed.list), signature, key)))
    return buildRefusal(
      "Changed",
      `${releaseListName} was changed or cut short after it was signed: copy the release again, or sign it again`,
    );
  const list = parseReleaseList(signed.list);
  return list === undefined
    ? buildRefusal(
        "Malformed",
        `${releaseListName} is signed, but is not the file list of a release: make it with scripts/release`,
      )
    : { list, keyId };
}

/** Parses a release list without checking its signature. Returns undefined if it or its version is invalid. */
export function parseReleaseList(text: string): ReleaseList | undefined {
  const list = jsonAs(releaseList, text.replace(/^\uFEFF/, ""));
  return list !== undefined && isVersion(list.version) ? list : undefined;
}

function buildRefusal(refusal: ReleaseRefusal, message: string): VerifiedRelease {
  return { refusal, message };
}
