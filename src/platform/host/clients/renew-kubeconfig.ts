/** Renews the administrator's certificate of a kubeconfig, and saves it where it came from. */
import { X509Certificate } from "node:crypto";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { createSender } from "#client/reply.ts";
import { FleetUnreachableError, messageOf, UsageError } from "#lib/errors.ts";
import { formatDay } from "#lib/format-day.ts";
import { toOneLine } from "#lib/one-line.ts";
import { renewAdministratorPath, replaceKubeconfigAdvice } from "#protocol/certificates-exchange.ts";
import { renewAnswerSchema } from "#protocol/operations-exchange.ts";
import { HttpsTransport } from "./https-transport.ts";
import type { KubeconfigFile, KubeconfigUser } from "./read-kubeconfig.ts";
import { saveCertificate } from "./save-certificate.ts";

/** A command may connect several times, and should say each thing once. */
const printed = new Set<string>();

/**
 * Resolves with a later certificate for the user's key, or with undefined if the command should go on with the present
 * one. Throws `UsageError` if that one has expired, and the fleet does not renew it.
 */
export async function renewKubeconfig(
  files: readonly KubeconfigFile[],
  user: KubeconfigUser,
  server: string,
): Promise<string | undefined> {
  const { certificatePem: presentPem = "" } = user;
  const present = new X509Certificate(presentPem);
  let renewed: X509Certificate;
  try {
    renewed = await requestRenewal(user, server);
  } catch (cause) {
    // The command's own request reports a voter that does not answer.
    if (cause instanceof FleetUnreachableError) return undefined;
    const endMs = present.validToDate.getTime();
    const reason = explainRefusal(cause);
    if (endMs < Date.now() && user.token === undefined)
      throw new UsageError(
        `the kubeconfig's certificate expired on ${formatDay(endMs)}, and was not renewed: ${reason}`,
        { cause },
      );
    print(`warning: the kubeconfig's certificate is valid until ${formatDay(endMs)}, and was not renewed: ${reason}`);
    return undefined;
  }
  if (renewed.validToDate <= present.validToDate) return undefined;
  const until = formatDay(renewed.validToDate.getTime());
  try {
    const paths = await saveCertificate(files, presentPem, renewed.toString());
    for (const path of paths) print(`The certificate in ${path} was renewed, and is valid until ${until}.`);
  } catch (cause) {
    print(
      `warning: the certificate was renewed for this command only, because it cannot be saved: ${messageOf(cause)}`,
    );
  }
  return renewed.toString();
}

async function requestRenewal(user: KubeconfigUser, server: string): Promise<X509Certificate> {
  const transport = new HttpsTransport({ ...user, server });
  try {
    const answer = await createSender(transport)({ method: "POST", path: renewAdministratorPath, body: {} });
    const renewed = new X509Certificate(renewAnswerSchema.parse(answer).certificatePem);
    const isOwn = renewed.publicKey.equals(new X509Certificate(user.certificatePem ?? "").publicKey);
    if (isOwn && renewed.verify(new X509Certificate(user.caPem).publicKey)) return renewed;
    throw new UsageError(`${server} has sent a certificate of another key or CA: ${replaceKubeconfigAdvice}`);
  } finally {
    transport.close();
  }
}

function explainRefusal(cause: unknown): string {
  return hasStatus(cause, httpStatus.unauthorized)
    ? `${messageOf(cause)}: ${replaceKubeconfigAdvice}`
    : messageOf(cause);
}

function print(line: string): void {
  if (!printed.has(line)) process.stderr.write(`${toOneLine(line)}\n`);
  printed.add(line);
}
