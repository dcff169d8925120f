/** A join token for boards, stored as a Secret of the type of Kubernetes' bootstrap tokens. */
import type { TokenCredential } from "#lib/join-token.ts";
import type { Secret } from "./kinds/secret.ts";
import { base64OfText } from "./meta/base64.ts";
import { formatTime } from "./meta/time.ts";

export const tokenNamespace = "kube-system";
export const tokenSecretType = "bootstrap.kubernetes.io/token";

export interface TokenTerms {
  /** Undefined for a token that lasts until it is deleted. */
  readonly expiresMs: number | undefined;
  /** Whether the board may become a voter. */
  readonly voter: boolean;
  /** Whether the board may only ask. Such a token lacks the other usages. */
  readonly approval?: boolean;
  readonly description: string;
}

export function tokenSecretName(id: string): string {
  return `bootstrap-token-${id}`;
}

export function tokenSecret({ id, secret }: TokenCredential, terms: TokenTerms): Secret {
  const { expiresMs, voter, approval, description } = terms;
  const usages = approval ? ["approval"] : ["board", ...(voter ? ["voter"] : [])];
  const data = {
    "token-id": id,
    "token-secret": secret,
    ...(expiresMs === undefined ? {} : { expiration: formatTime(expiresMs) }),
    ...Object.fromEntries(usages.map((usage) => [`usage-bramble-${usage}`, "true"])),
    ...(description === "" ? {} : { description }),
  };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: tokenSecretName(id), namespace: tokenNamespace },
    type: tokenSecretType,
    data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, base64OfText(text)])),
  };
}
