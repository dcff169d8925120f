/**
 * Orders certificates with the program `lego`. The boards' proxies, not lego, answer the ACME challenges, using the
 * account's thumbprint.
 */
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type Clock, delay } from "../../../lib/clock.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/logger.ts";
import { finishProcess, startProcess } from "../../../platform/host/child-process.ts";
import { installProgram } from "../../../platform/host/install-program.ts";
import { isInstalled, searchPath } from "../../../platform/host/run-command.ts";
import { fetchShortBody } from "../../../platform/http/http-exchange.ts";
import {
  type CertificateAuthority,
  type CertificateFacts,
  type CertificateOrder,
  type IssuedCertificate,
  OrderError,
} from "../leader/certificates/certificate-authority.ts";
import { readCertificate } from "./certificates.ts";
import { toOrderError } from "./order-failure.ts";

const program = "lego";
const timeoutMs = 5 * 60_000;
const outputLengthMax = 100_000;
/** How long to wait for the proxies, which may need a reload. Then order anyway: the authority may still reach them. */
const boardsAnswerWithinMs = 20_000;
const askEveryMs = 500;

export interface AcmeAuthorityOptions {
  /** An in-memory directory, because it holds private keys. */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Logger;
}

export function acmeAuthority({ directory, clock, log }: AcmeAuthorityOptions): CertificateAuthority {
  return {
    makeAccountKey() {
      const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
      return privateKey.export({ type: "sec1", format: "pem" }).toString();
    },
    thumbprintOf: computeKeyThumbprint,
    textOf: (base64) => Buffer.from(base64, "base64").toString(),
    factsOf: ({ data = {} }) => {
      const read = readCertificate(data);
      return read.kind === "usable" ? readHostsAndValidity(read.pem) : undefined;
    },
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
    // RFC 7638, section 3: these members in this order.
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

async function orderWithLego(
  runDirectory: string,
  { issuer, accountKey, hosts }: CertificateOrder,
  signal: AbortSignal,
): Promise<IssuedCertificate> {
  const { directory, email, caBundle, externalAccount } = issuer;
  await mkdir(runDirectory, { recursive: true, mode: 0o700 });
  const place = await mkdtemp(join(runDirectory, "order-"));
  try {
    // lego expects the account key at a path made from the authority's host and the email address.
    const server = new URL(directory).host.replaceAll(":", "_");
    const keyFile = join(place, "accounts", server, email, "keys", `${email}.key`);
    const web = join(place, "web");
    const trusted = join(place, "authority.pem");
    await mkdir(dirname(keyFile), { recursive: true, mode: 0o700 });
    await mkdir(web);
    await writeFile(keyFile, accountKey, { mode: 0o600 });
    if (caBundle !== undefined) await writeFile(trusted, caBundle);
    const account = externalAccount && ["--eab", "--kid", externalAccount.keyId, "--hmac", externalAccount.hmacKey];
    const options = [
      ...["--server", directory, "--accept-tos", "--email", email, ...(account ?? [])],
      ...["--path", place, "--key-type", "ec256", "--http", "--http.webroot", web],
      ...hosts.flatMap((host) => ["--domains", host]),
    ];
    const lego = startProcess([program, ...options, "run"], {
      env: { PATH: searchPath(), LC_ALL: "C", ...(caBundle !== undefined && { LEGO_CA_CERTIFICATES: trusted }) },
      cwd: "/",
      timeoutMs,
      signal,
      stopSignal: "SIGTERM",
      stderrMax: outputLengthMax,
      keepsStderrEnd: true,
    });
    const { status, error, output, stderr } = await finishProcess(lego);
    signal.throwIfAborted();
    if (status !== 0) throw error ?? toOrderError(`${output}${stderr}`.slice(-outputLengthMax), directory, hosts);
    const issued = join(place, "certificates");
    const names = await readdir(issued);
    const read = (ending: RegExp) => readFile(join(issued, names.find((name) => ending.test(name)) ?? ""), "utf8");
    return { certificate: await read(/(?<!\.issuer)\.crt$/), key: await read(/\.key$/) };
  } finally {
    await rm(place, { recursive: true, force: true });
  }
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
