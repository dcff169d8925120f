/** Warns before the end of the fleet's CA, of people's certificates and tokens, and of remembered browsers. */
import { X509Certificate } from "node:crypto";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { type ServiceAccount, serviceAccountResource } from "#api/kinds/service-account.ts";
import { parseTime } from "#api/meta/time.ts";
import { isAdministrator } from "#apiserver/authentication/certificate-records.ts";
import type { ClientCertificates } from "#apiserver/authentication/client-certificates.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isSignedBy } from "#platform/pki/succession.ts";
import { accessGrants } from "#protocol/access/account-grants.ts";
import { certificateId } from "#protocol/access/certificates.ts";
import { dashboardNamespace, deviceSecretType, expiresAnnotation, parseSignIns } from "#protocol/dashboard-sign-in.ts";
import { findExpiry } from "#telemetry/attention/expiry.ts";
import type { Findings } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";

type Recorded = ReturnType<ClientCertificates["listRecords"]>[number];

interface CredentialOptions {
  readonly caPem: string;
  readonly hasSharedBroker: boolean;
  readonly certificates: Pick<ClientCertificates, "listRecords">;
}

/** How often a certificate's warning is checked. Its renewal changes no object, and so triggers no check. */
const recheckMs = 60_000;

export function credentialsTelemetry({ caPem, hasSharedBroker, certificates }: CredentialOptions): TelemetryExtension {
  const ca = { what: "The fleet's CA", endMs: new X509Certificate(caPem).validToDate.getTime() };
  return ({ follow }) => {
    const secrets = follow(secretResource);
    const accounts = follow(serviceAccountResource);
    return {
      findInFleet(found, { nowMs }) {
        findExpiry(found, "fleet.ca", lifetimes.fleetCa, { ...ca, ...adviseOnCa(hasSharedBroker) }, nowMs);
        const records = certificates.listRecords();
        for (const record of records) findCertificateExpiry(found, record, records, caPem, nowMs);
        for (const secret of secrets.values())
          if (secret.type === deviceSecretType) findBrowserExpiry(found, secret, nowMs);
        for (const account of accounts.values()) findInvitationExpiry(found, account, nowMs);
      },
    };
  };
}

function adviseOnCa(hasSharedBroker: boolean) {
  const effect = "From then on, neither boards nor people can connect.";
  if (hasSharedBroker)
    return { advice: `${effect} A fleet with a shared broker cannot get a new CA: move its boards to a new fleet.` };
  const command = "bramble rekey";
  return {
    advice: `${effect} Make a new CA before that day; afterwards grant access again, and restart the pods that use the API: ${command}`,
    command,
  };
}

function findCertificateExpiry(
  found: Findings,
  record: Recorded,
  all: readonly Recorded[],
  caPem: string,
  nowMs: number,
): void {
  const isAdmin = isAdministrator(record);
  const times = isAdmin ? lifetimes.adminCertificate : lifetimes.personCertificate;
  // A voter keeps its own file current, so only the end of a copy matters.
  const end = isAdmin ? record.copyExpires : record.expires;
  if (end === undefined || (!isAdmin && isMeantToEnd(record, all))) return;
  const endMs = Date.parse(end);
  if (endMs > nowMs && endMs - nowMs <= times.warnMs) {
    if (!isSignedBy(record.certificatePem, caPem)) return;
    found.scheduleRecheck(recheckMs);
  }
  const id = certificateId(record.key);
  const command = `bramble access revoke ${id}`;
  const what = isAdmin
    ? "The certificate in a copy of the administrator's kubeconfig"
    : `The certificate of ${toOneLine(record.user, 80)}`;
  const advice = `${adviseOnCertificate(record)} If nobody needs it any more: ${command}`;
  findExpiry(found, id.replace("/", "."), times, { what, endMs, advice }, nowMs);
}

/** Whether a person's certificate was given for a short time, or has a successor. */
function isMeantToEnd({ user, since, expires }: Recorded, all: readonly Recorded[]): boolean {
  if (Date.parse(expires) - Date.parse(since) < 2 * lifetimes.personCertificate.warnMs) return true;
  return all.some((other) => other.user === user && other.expires > expires);
}

function adviseOnCertificate(record: Recorded): string {
  if (record.renews) return "To renew it, run `bramble status` with that kubeconfig. That also works later.";
  if (!isAdministrator(record)) return "Sign a new one, or give that person a kubeconfig with `bramble access grant`.";
  return "It is from before a restore, and so is not renewed. Replace the file with the output of `bramble access grant laptop --role cluster-admin`.";
}

function findBrowserExpiry(found: Findings, secret: Secret, nowMs: number): void {
  for (const { namespace, name, id, device, expires } of parseSignIns({ items: [secret] })) {
    const command = "bramble dashboard";
    // Elsewhere, any user of the namespace can write such a Secret, and call it anybody's browser.
    const isNamed = namespace === dashboardNamespace || namespace === accessGrants.namespace;
    const expiry = {
      what: `The sign-in of ${isNamed ? device || "a browser" : `a browser in the namespace ${namespace}`}`,
      endMs: Date.parse(expires),
      advice: `Sign in again there with "Remember this device". For a new link, run: ${command}`,
      command,
      namespace,
      kind: secretResource.kind,
      name,
    };
    findExpiry(found, `browser.${namespace}.${id}`, lifetimes.rememberedBrowser, expiry, nowMs);
  }
}

function findInvitationExpiry(found: Findings, { metadata }: ServiceAccount, nowMs: number): void {
  const { namespace, name, annotations } = metadata;
  const endMs = parseTime(annotations?.[expiresAnnotation] ?? "");
  if (namespace !== accessGrants.namespace || endMs === undefined) return;
  const advice = `On the dashboard's page Access, choose "New link", and hand over the new token. If nobody needs it any more: bramble access revoke grant/${name}`;
  const expiry = { what: `The dashboard token of ${name}`, endMs, advice };
  findExpiry(found, `grant.${name}`, lifetimes.invitationToken, expiry, nowMs);
}
