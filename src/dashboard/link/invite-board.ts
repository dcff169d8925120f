/** Creates a join token for a new node, like `bramble token create`. */

import { apiPath } from "#api/api-path.ts";
import { tokenNamespace, tokenSecret } from "#api/board-token.ts";
import { formatJoinToken, newTokenCredential } from "#lib/join-token.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { KubeApi } from "./kube-api.ts";
import { secureRandom } from "./secure-random.ts";

export interface Invitation {
  readonly token: string;
  readonly expiresMs: number;
}

export interface InvitationOptions {
  /** SHA-256 of the fleet's CA, 64 hex digits. */
  readonly caSha256: string;
  readonly voter: boolean;
}

const lifetimeMs = lifetimes.joinToken.lifeMs;

/** Creates a join token that is valid for 24 hours. Throws `ApiError`. */
export async function inviteBoard(api: KubeApi, { caSha256, voter }: InvitationOptions): Promise<Invitation> {
  const credential = newTokenCredential(secureRandom);
  const expiresMs = Date.now() + lifetimeMs;
  const body = tokenSecret(credential, { expiresMs, voter, description: "made on the dashboard" });
  await api.request({ method: "POST", path: apiPath({ resource: "secrets", namespace: tokenNamespace }), body });
  return { token: formatJoinToken({ caSha256, ...credential }), expiresMs };
}
