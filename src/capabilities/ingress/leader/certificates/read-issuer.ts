/** Reads where certificates are ordered: from a ConfigMap of kube-system, and a Secret of the same name for an account. */
import type { ConfigMap } from "#api/kinds/config-map.ts";
import type { Secret } from "#api/kinds/secret.ts";
import type { Issuer } from "./certificate-authority.ts";

export type ReadIssuer =
  { readonly kind: "usable"; readonly issuer: Issuer } | { readonly kind: "unusable"; readonly reason: string };

export const issuerNamespace = "kube-system";

/** Returns the issuer's settings, or why they are unusable. `textOf` must decode base64. */
export function readIssuer(
  name: string,
  settings: ConfigMap | undefined,
  account: Secret | undefined,
  textOf: (base64: string) => string,
): ReadIssuer {
  const place = `ConfigMap ${issuerNamespace}/${name}`;
  const unusable = (reason: string): ReadIssuer => ({ kind: "unusable", reason });
  if (settings === undefined) return unusable(`there is no ${place}: create it with directory, email and terms-agreed`);
  const { directory, email, "terms-agreed": agreed, "ca-bundle": caBundle, "eab-key-id": keyId } = settings.data ?? {};
  if (directory === undefined || !/^https:\/\/[^\s/@]+(\/\S*)?$/.test(directory) || !URL.canParse(directory))
    return unusable(`${place} has no directory: set it to the https:// address of the authority's ACME directory`);
  if (email === undefined || !/^[\w.+-]+@[\w.-]+$/.test(email))
    return unusable(`${place} has no email: set it to your email address, so that the authority can contact you`);
  if (agreed !== "true")
    return unusable(
      `${place} does not agree to the authority's terms of service: read them, and set terms-agreed to "true"`,
    );
  if (caBundle !== undefined && !caBundle.includes("-----BEGIN CERTIFICATE-----"))
    return unusable(`${place} has a ca-bundle without a certificate: it must be in PEM`);
  const hmacKey = textOf(account?.data?.["eab-hmac-key"] ?? "").trim();
  if (keyId !== undefined && !/^[\w+/-]+=*$/.test(hmacKey))
    return unusable(
      `${place} has an eab-key-id, but Secret ${issuerNamespace}/${name} has no eab-hmac-key: set it to the key that the authority gave you`,
    );
  // Some authorities show the key in standard base64, but RFC 8555 needs base64url without padding.
  const urlKey = hmacKey.replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
  const externalAccount = keyId === undefined ? undefined : { keyId, hmacKey: urlKey };
  return { kind: "usable", issuer: { directory, email, caBundle, externalAccount } };
}
