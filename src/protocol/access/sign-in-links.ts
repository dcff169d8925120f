/** Creates tokens and links that sign in to the dashboard, and lists the records of links and browsers. */
import { z } from "zod";
import { formatTime } from "#api/meta/time.ts";
import { collectionPath, objectPath } from "#api/resource-path.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { Random } from "#lib/random.ts";
import {
  dashboardNamespace,
  expiresAnnotation,
  linkSecretName,
  linkSecretType,
  parseSignIns,
  type SignInRecord,
} from "../dashboard-sign-in.ts";
import { accessGrants } from "./account-grants.ts";
import { accountKind, secretKind } from "./stored-objects.ts";

export const linkMinutes = lifetimes.dashboardLink.lifeMs / 60_000;

const codeLetters = "abcdefghijklmnopqrstuvwxyz234567";
const tokenSchema = z.object({ status: z.object({ token: z.string(), expirationTimestamp: z.string() }) });

export interface SignIn {
  readonly token: string;
  /** When the token expires, in RFC 3339. */
  readonly expires: string;
  /** The part of the link after `#code=`: 100 random bits. */
  readonly code: string;
}

/** Creates a token of the ServiceAccount, and the code of a link that hands this token out once. */
export async function createSignIn(
  send: SendRequest,
  account: { readonly namespace: string; readonly name: string },
  ttlMs: number,
  random: Random,
): Promise<SignIn> {
  const path = `${objectPath(accountKind, account)}/token`;
  const body = { spec: { expirationSeconds: Math.ceil(ttlMs / 1000) } };
  const { token, expirationTimestamp: expires } = tokenSchema.parse(await send({ method: "POST", path, body })).status;
  // The voter judges the link by its own clock, which may differ from the caller's.
  const fleetNowMs = Date.parse(expires) - ttlMs;
  await listSignInRecords(send, linkSecretType, fleetNowMs);
  const code = Array.from({ length: 20 }, () => codeLetters[random.below(codeLetters.length)]).join("");
  const metadata = {
    name: linkSecretName(await hashCode(code)),
    annotations: { [expiresAnnotation]: formatTime(fleetNowMs + linkMinutes * 60_000) },
  };
  await send({
    method: "POST",
    path: collectionPath(secretKind, dashboardNamespace),
    body: { metadata, type: linkSecretType, stringData: { token } },
  }).catch(ignoreStatus(httpStatus.conflict));
  return { token, expires, code };
}

/** Creates a sign-in for the holder of a grant. No token is stored, so the grant records its end, for the fleet's warning. */
export async function createInvitation(send: SendRequest, name: string, random: Random): Promise<SignIn> {
  const account = { namespace: accessGrants.namespace, name };
  const signIn = await createSignIn(send, account, lifetimes.invitationToken.lifeMs, random);
  await send({
    method: "PATCH",
    path: objectPath(accountKind, account),
    contentType: "application/merge-patch+json",
    body: { metadata: { annotations: { [expiresAnnotation]: signIn.expires } } },
  });
  return signIn;
}

/** Lists the valid sign-in records of one type, and deletes the expired ones. */
export async function listSignInRecords(send: SendRequest, type: string, nowMs: number): Promise<SignInRecord[]> {
  const query = { fieldSelector: `type=${type}` };
  const all = parseSignIns(await send({ method: "GET", path: collectionPath(secretKind), query }));
  const expired = all.filter(({ expires }) => Date.parse(expires) < nowMs);
  // A record that cannot be deleted now does no harm, and the next list tries again.
  for (const record of expired) await deleteSignInRecord(send, record).catch(() => {});
  return all.filter((record) => !expired.includes(record));
}

export async function deleteSignInRecord(send: SendRequest, record: SignInRecord): Promise<void> {
  await send({ method: "DELETE", path: objectPath(secretKind, record) });
}

async function hashCode(code: string): Promise<string> {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(code));
  return new Uint8Array(digest).toHex();
}
