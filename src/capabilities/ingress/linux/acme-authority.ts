/**
 * Orders certificates with the program `lego`. The boards' proxies, not lego, answer the ACME challenges, using the
 * account's thumbprint.
 */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { type Clock, delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { installProgram } from "#platform/host/install-program.ts";
import { isInstalled } from "#platform/host/run-command.ts";
import { fetchShortBody } from "#platform/http/http-exchange.ts";
import {
  type CertificateAuthority,
  type CertificateFacts,
  type CertificateOrder,
  OrderError,
} from "../leader/certificates/certificate-authority.ts";
import { readCertificate } from "./certificates.ts";
import { orderWithLego } from "./order-with-lego.ts";

const program = "lego";
/** How long to wait for the proxies, which may need a reload. Then order anyway: the authority may still reach them. */
const boardsAnswerWithinMs = 20_000;
const askEveryMs = 500;

export interface AcmeAuthorityOptions {
  /** An in-memory directory, because it holds private keys. */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Logger;
}

export const secretReader: Pick<CertificateAuthority, "factsOf" | "textOf"> = {
  textOf: (base64) => Buffer.from(base64, "base64").toString(),
  factsOf: ({ data = {} }) => {
    const read = readCertificate(data);
    return read.kind === "usable" ? readHostsAndValidity(read.pem) : undefined;
  },
};

export function acmeAuthority({ directory, clock, log }: AcmeAuthorityOptions): CertificateAuthority {
  return {
    makeAccountKey() {
      const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
      return privateKey.export({ type: "sec1", format: "pem" }).toString();
    },
    thumbprintOf: computeKeyThumbprint,
    ...secretReader,
    async order(order, signal) {
      if (!isInstalled(program)) {
        log.info("installing lego, which the first ordered certificate needs");
        await installProgram(program).catch((error) => {
          throw new OrderError(messageOf(error));
        });
      }
      await waitForChallengeResponses(order, clock, signal);
      return orderWithLego(directory, order, signal);
    },
  };
}

function computeKeyThumbprint(accountKey: string): string | undefined {
  try {
    const { crv, kty, x, y } = createPublicKey(createPrivateKey(accountKey)).export({ format: "jwk" });
    // RFC 7638, section 3, requires exactly these JSON members, in this order.
    return kty === "EC"
      ? createHash("sha256").update(JSON.stringify({ crv, kty, x, y })).digest("base64url")
      : undefined;
  } catch {
    return undefined;
  }
}

function readHostsAndValidity(pem: string): CertificateFacts {
  const { subjectAltName = "", validFromDate, validToDate } = new X509Certificate(pem);
  return {
    hosts: Array.from(subjectAltName.matchAll(/DNS:([^,\s]+)/g), ([, host = ""]) => host),
    validFromMs: validFromDate.getTime(),
    validUntilMs: validToDate.getTime(),
  };
}

/** Waits until the boards answer challenges, or until a timeout. */
async function waitForChallengeResponses(
  { boards, hosts, accountKey }: CertificateOrder,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const expected = `bramble.${computeKeyThumbprint(accountKey)}`;
  const deadlineMs = clock.monotonicMs() + boardsAnswerWithinMs;
  const [host = ""] = hosts;
  const fetchTestChallenge = (board: string) =>
    fetchShortBody(
      `http://${board}/.well-known/acme-challenge/bramble`,
      { headers: { host }, stallMs: 2_000, signal },
      200,
    );
  while (clock.monotonicMs() < deadlineMs) {
    const answers = await Promise.all(boards.map(fetchTestChallenge));
    if (answers.every((answer) => answer === expected)) return;
    await delay(clock, askEveryMs, signal);
  }
}
