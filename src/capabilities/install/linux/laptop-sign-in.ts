/** The laptop's side of the first sign-in: it keeps a key until the fleet exists, and then makes a kubeconfig with it. */
import { lookup } from "node:dns/promises";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { z } from "zod";
import { type OwnerKey, ownerKeySchema } from "#capabilities/upgrades/contract/owner-key.ts";
import { FleetUnreachableError, ignoreMissing, messageOf, UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import { savedKubeconfigPath } from "#platform/host/clients/saved-kubeconfigs.ts";
import { randomHex } from "#platform/host/secure-random.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { fetchUnverifiedCas } from "#platform/pki/authority-of-server.ts";
import { authorityProof } from "#platform/pki/authority-proof.ts";
import { createKeyAndCsr, isCertificateOf } from "#platform/pki/board-key.ts";
import { type FirstSignIn, firstSignInPath, firstSignInSchema, laptopRequestSchema } from "#protocol/first-sign-in.ts";
import type { SignedIn, SignInRequest } from "../cli/card-actions.ts";
import { createPrivateFile } from "./laptop-kubeconfigs.ts";

const pendingSchema = z.object({
  keyPem: z.string(),
  laptop: laptopRequestSchema,
  ownerKey: ownerKeySchema.optional(),
});
const otherWay = "run `sudo bramble kubeconfig` on the board instead";
const fileRemedy = "move it away or make its folder writable, then run this command again";

/** Creates and saves the laptop's key and certificate request. Reuses an earlier one, so that its card stays usable. */
export async function requestSignIn(fleet: string, ownerKey?: OwnerKey): Promise<SignInRequest> {
  requireNoKubeconfig(fleet);
  const pending = await readPending(fleet);
  if (pending !== undefined) {
    // The card that was prepared last decides which key the fleet gets.
    if (pending.ownerKey?.text !== ownerKey?.text)
      await writeDurably(pendingPath(fleet), JSON.stringify({ ...pending, ownerKey }));
    return { laptop: pending.laptop, isReused: true };
  }
  const { keyPem, csrPem } = await createKeyAndCsr("laptop");
  const laptop = { request: csrPem, secret: randomHex(32) };
  await createPrivateFile(pendingPath(fleet), JSON.stringify({ keyPem, laptop, ownerKey }), fileRemedy);
  return { laptop, isReused: false };
}

/** Gets the certificate and saves a kubeconfig, if the server proves that this laptop made its card. Sends no secret. */
export async function completeSignIn(named: string): Promise<SignedIn> {
  const { server, caPem } = await fetchServerCa(named);
  const { fleet, certificatePem, proof } = await fetchAnswer(server, caPem, named);
  const kubeconfig = savedKubeconfigPath(fleet);
  const pending = await readPending(fleet);
  if (pending === undefined) {
    const remedy = existsSync(kubeconfig) ? `use ${kubeconfig}, which it has saved before` : otherWay;
    throw new UsageError(`this laptop has no key that waits for the fleet ${fleet} at ${named}: ${remedy}`);
  }
  const { keyPem, laptop, ownerKey } = pending;
  if (proof !== authorityProof(laptop.secret, caPem) || !isCertificateOf(certificatePem, { caPem, keyPem }))
    throw new UsageError(
      `${named} has not founded its fleet from this laptop's card: check the address, or ${otherWay}`,
    );
  const text = writeKubeconfig({ fleet, server: `https://${server}`, caPem, certificatePem, keyPem });
  await createPrivateFile(kubeconfig, text, fileRemedy);
  await rm(pendingPath(fleet));
  return { fleet, kubeconfig, ownerKey };
}

/** Fetches the server's CA. Also resolves its name, because the server's certificate lists its IP address. */
async function fetchServerCa(named: string): Promise<{ readonly server: string; readonly caPem: string }> {
  const [host = "", port] = named.split(":");
  try {
    const server = `${(await lookup(host, { family: 4 })).address}:${port}`;
    const [authority] = await fetchUnverifiedCas(server);
    if (authority === undefined) throw new Error("the server there is not a voter");
    return { server, caPem: authority.toString() };
  } catch (cause) {
    const reason = messageOf(cause instanceof UsageError ? (cause.cause ?? "no answer in time") : cause);
    throw new FleetUnreachableError(
      `${named} does not answer (${reason}): check the board's name or address, and read bramble-error.txt on its card`,
      { cause },
    );
  }
}

async function fetchAnswer(server: string, caPem: string, named: string): Promise<FirstSignIn> {
  const transport = new HttpsTransport({ server, caPem });
  try {
    const reply = await transport.request({ method: "GET", path: firstSignInPath });
    // These codes mean that the voter is starting: it opens its port shortly before it serves the API.
    if (reply.status >= 500 || reply.status === 429)
      throw new FleetUnreachableError(`${named} is still starting: try again in a minute`);
    const answer = firstSignInSchema.safeParse(reply.body);
    if (answer.success) return answer.data;
    throw new UsageError(
      `${named} has not founded a fleet from a prepared card: name the board whose card got --found, or ${otherWay}`,
    );
  } finally {
    transport.close();
  }
}

function requireNoKubeconfig(fleet: string): void {
  const path = savedKubeconfigPath(fleet);
  if (!existsSync(path)) return;
  throw new UsageError(
    `this laptop has a fleet ${fleet} already, in ${path}: join it without --found, choose another name, or move that file away`,
  );
}

async function readPending(fleet: string): Promise<z.infer<typeof pendingSchema> | undefined> {
  const text = await readFile(pendingPath(fleet), "utf8").catch(ignoreMissing);
  return text === undefined ? undefined : jsonAs(pendingSchema, text);
}

function pendingPath(fleet: string): string {
  return savedKubeconfigPath(fleet).replace(/yaml$/, "pending.json");
}
