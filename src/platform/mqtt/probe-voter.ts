/** Checks who answers at a port of a voter, without opening a session there. */
import { connect } from "node:tls";
import type { Endpoint } from "#lib/endpoint.ts";
import type { VoterId } from "#replication/ports.ts";
import { identityOf } from "../pki/peer-identity.ts";
import { connectTimeoutMs, connectTimeoutMsMax } from "./link-limits.ts";
import { type ConnectionTarget, tunnelTo, wayOptions } from "./mqtt-connection.ts";
import { secureContextOf, type TlsCredentials } from "./tls-credentials.ts";

/** Returns the voter that answers, if any. In another network, an unrelated machine may have the voter's address. */
export function findVoterAt(endpoint: Endpoint, credentials: TlsCredentials): Promise<VoterId | undefined> {
  return probeVoter({ endpoint }, credentials).catch(() => undefined);
}

/** Like `findVoterAt`, by any way. Rejects with the cause if no handshake with a board of the fleet succeeds. */
export async function probeVoter(target: ConnectionTarget, credentials: TlsCredentials): Promise<VoterId | undefined> {
  const tunnel = target.kind === "proxy" ? await tunnelTo(target) : undefined;
  return new Promise((resolve, reject) => {
    const socket = connect({
      ...target.endpoint,
      ...wayOptions(target, tunnel),
      secureContext: secureContextOf(credentials),
      checkServerIdentity: () => undefined,
    });
    socket.setTimeout(tunnel ? connectTimeoutMsMax : connectTimeoutMs, () => socket.destroy());
    socket.once("secureConnect", () => {
      resolve(identityOf(socket.getPeerCertificate())?.voterId);
      socket.destroy();
    });
    socket.on("error", reject);
    socket.once("close", () => reject(new Error("no answer")));
  });
}
