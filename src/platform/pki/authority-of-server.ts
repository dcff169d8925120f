import { X509Certificate } from "node:crypto";
import { connect } from "node:tls";
import { messageOf, UsageError } from "../../lib/errors.ts";
import { derSha256 } from "./fingerprint.ts";

const handshakeTimeoutMs = 10_000;

/**
 * Fetches the server's CA certificate as PEM, if its hash matches the join token's. Only a TLS handshake is made,
 * because the server is unverified. Throws `UsageError` if the server is unreachable or of another fleet. The caller
 * must still verify its own connection against this CA.
 */
export async function fetchServerCa(server: string, caSha256: string): Promise<string> {
  const authority = (await fetchUnverifiedCas(server)).find(({ raw }) => derSha256(raw) === caSha256);
  if (authority !== undefined) return authority.toString();
  throw new UsageError(
    `${server} does not belong to the fleet of the token (its CA differs): check the address, or create a token in that fleet`,
  );
}

/** Fetches a server's self-signed CA certificates, without verifying them. Throws `UsageError` if it is unreachable. */
export async function fetchUnverifiedCas(server: string): Promise<readonly X509Certificate[]> {
  const chain = await fetchCertificateChain(server);
  return chain.filter((certificate) => certificate.ca && certificate.verify(certificate.publicKey));
}

/** The server's certificate and its chain, still unverified. */
function fetchCertificateChain(server: string): Promise<readonly X509Certificate[]> {
  const separator = server.lastIndexOf(":");
  return new Promise((resolve, reject) => {
    const fail = (reason: string, cause?: unknown) => {
      socket.destroy();
      reject(
        new UsageError(
          `${server} cannot be reached (${reason}): check that a voter runs there and that its port is open`,
          {
            cause,
          },
        ),
      );
    };
    const socket = connect({
      host: server.slice(0, separator),
      port: Number(server.slice(separator + 1)),
      // The chain is verified by the token's hash, not by this machine's trusted CAs.
      rejectUnauthorized: false,
      timeout: handshakeTimeoutMs,
    });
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
