import { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { connect } from "node:tls";
import type { LinkWay } from "#api/link-way.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { describeInspection, findProxyWay, openTunnel } from "../host/network/proxy-tunnel.ts";
import { serverNameOption } from "../host/network/server-name-option.ts";
import { derSha256 } from "./fingerprint.ts";

const handshakeTimeoutMs = 10_000;

/**
 * Fetches the server's CA certificate as PEM, if its hash matches the join token's. Only a TLS handshake is made,
 * because the server is unverified. Throws `UsageError` if the server is unreachable or of another fleet. The caller
 * must still verify its own connection against this CA.
 */
export async function fetchServerCa(server: string, caSha256: string, way?: LinkWay): Promise<string> {
  const tunnel = way?.kind === "proxy" ? await openTunnel(server) : undefined;
  const authority = (await fetchUnverifiedCas(server, tunnel)).find(({ raw }) => derSha256(raw) === caSha256);
  if (authority !== undefined) return authority.toString();
  if (way?.kind === "proxy") throw new UsageError(`${describeInspection(way)} and the token`);
  throw new UsageError(
    `${server} does not belong to the fleet of the token (its CA differs): check the address, or create a token in that fleet. A firewall that inspects TLS has the same effect`,
  );
}

/** Fetches a server's self-signed CA certificates, without verifying them. Throws `UsageError` if it is unreachable. */
export async function fetchUnverifiedCas(server: string, tunnel?: Socket): Promise<readonly X509Certificate[]> {
  const chain = await fetchCertificateChain(server, tunnel);
  return chain.filter((certificate) => certificate.ca && certificate.verify(certificate.publicKey));
}

/** The server's certificate and its chain, still unverified. */
function fetchCertificateChain(server: string, tunnel: Socket | undefined): Promise<readonly X509Certificate[]> {
  const separator = server.lastIndexOf(":");
  return new Promise((resolve, reject) => {
    const fail = (reason: string, cause?: unknown) => {
      socket.destroy();
      reject(
        new UsageError(
          `${server} cannot be reached${tunnel ? ` through the proxy ${findProxyWay(server)?.proxy}` : ""} (${reason}): check that a voter runs there and that its port is open`,
          {
            cause,
          },
        ),
      );
    };
    const socket = connect({
      host: server.slice(0, separator),
      port: Number(server.slice(separator + 1)),
      ...serverNameOption(server.slice(0, separator)),
      ...(tunnel && { socket: tunnel }),
      // The chain is verified by the token's hash, not by this machine's trusted CAs.
      rejectUnauthorized: false,
    });
    socket.setTimeout(handshakeTimeoutMs);
    socket.once("error", (error) => fail(messageOf(error), error));
    socket.once("timeout", () => fail("no answer in time"));
    socket.once("secureConnect", () => {
      const chain: X509Certificate[] = [];
      let certificate = socket.getPeerX509Certificate();
      while (certificate !== undefined && chain.length < 5) {
        chain.push(certificate);
        certificate = certificate.issuerCertificate;
      }
      socket.destroy();
      resolve(chain.map(({ raw }) => new X509Certificate(raw)));
    });
  });
}
