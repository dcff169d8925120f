/**
 * Plans Secrets of the type `kubernetes.io/service-account-token`. They hold a token that does not expire, for programs
 * that cannot renew one. The token ends with its Secret or its service account.
 */
import { accountAnnotation, accountTokenType, accountUidAnnotation } from "#api/account-token.ts";
import type { Secret } from "#api/kinds/secret.ts";
import type { ServiceAccount } from "#api/kinds/service-account.ts";
import { base64OfText } from "#api/meta/base64.ts";
import { tokenReplacedAnnotation } from "#api/token-replaced.ts";

export type TokenSecretStep =
  | { readonly step: "none" }
  /** The service account is gone, or was replaced by another one of its name. */
  | { readonly step: "remove" }
  /** Updates the Secret to `secret`. `needsToken`: the token must still be added to it. */
  | { readonly step: "fill"; readonly secret: Secret; readonly needsToken: boolean };

/** The name of the service account; undefined for Secrets of other types. */
export function accountNameOf({ type, metadata }: Secret): string | undefined {
  return type === accountTokenType ? metadata.annotations?.[accountAnnotation] : undefined;
}

export function planTokenSecret(secret: Secret, account: ServiceAccount | undefined, caPem: string): TokenSecretStep {
  const { metadata, data } = secret;
  if (accountNameOf(secret) === undefined || metadata.deletionTimestamp !== undefined) return { step: "none" };
  const knownUid = metadata.annotations?.[accountUidAnnotation];
  const uid = account?.metadata.uid;
  if (uid === undefined || (knownUid !== undefined && knownUid !== uid)) return { step: "remove" };
  const known = { "ca.crt": base64OfText(caPem), namespace: base64OfText(metadata.namespace ?? "") };
  const isComplete = Object.entries(known).every(([key, value]) => data?.[key] === value);
  // A changed CA means that `bramble rekey` has also replaced the token signing key, so the token must be renewed.
  const isOfFormerCa = knownUid !== undefined && (data?.["ca.crt"] ?? known["ca.crt"]) !== known["ca.crt"];
  const needsToken = (data?.["token"] ?? "") === "" || isOfFormerCa;
  if (isComplete && !needsToken && knownUid === uid) return { step: "none" };
  const annotations = {
    ...metadata.annotations,
    [accountUidAnnotation]: uid,
    ...(isOfFormerCa && { [tokenReplacedAnnotation]: "true" }),
  };
  return {
    step: "fill",
    needsToken,
    secret: { ...secret, metadata: { ...metadata, annotations }, data: { ...data, ...known } },
  };
}
