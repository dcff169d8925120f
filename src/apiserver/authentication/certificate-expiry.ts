/** Tells clients that their certificate has expired, or soon will. kubectl prints both texts, and renews nothing. */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { formatDay } from "#lib/format-day.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { isBoardSocket } from "../joining/removed-boards.ts";
import { isAdministrator, subjectOf } from "./certificate-records.ts";

export interface ExpiryNotice {
  readonly hasExpired: boolean;
  readonly text: string;
}

const notices = new WeakMap<Socket, ExpiryNotice>();

/** Judges the certificate of a new connection. The texts repeat only what the client has sent, so anybody may get them. */
export function judgeExpiry(socket: TLSSocket, nowMs: number): ExpiryNotice | undefined {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  const endMs = certificate.validToDate.getTime();
  if (endMs - nowMs > lifetimes.adminCertificate.warnMs) return undefined;
  const hasExpired = endMs < nowMs;
  const isAdmin = isAdministrator(subjectOf(certificate));
  // Other certificates may be meant to last only an hour.
  if (!hasExpired && !isAdmin) return undefined;
  const remedy = isAdmin ? "to renew it, run `bramble status` with this kubeconfig" : adviseOthers(socket);
  const text = `your certificate ${hasExpired ? "expired" : "expires"} on ${formatDay(endMs)}: ${remedy}`;
  notices.set(socket, { hasExpired, text });
  return notices.get(socket);
}

function adviseOthers(socket: TLSSocket): string {
  return isBoardSocket(socket)
    ? "the board renews it by itself while bramble runs"
    : "an administrator can make a new kubeconfig with `bramble access grant`";
}

export function findExpiryNotice(socket: Socket): ExpiryNotice | undefined {
  return notices.get(socket);
}
