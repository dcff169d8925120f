/** Reports web sites whose certificates expire, or cannot be ordered. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { formatTime } from "#api/meta/time.ts";
import { objectKey } from "#client/object-cache.ts";
import { lifetimes, type WarningTimes } from "#lib/lifetimes.ts";
import { findExpiry } from "#telemetry/attention/expiry.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { certificateSecrets } from "../../contract/ingress-routes.ts";
import type { CertificateAuthority, CertificateFacts } from "./certificate-authority.ts";
import { failedOrdersMap, readFailedOrders, readFailureReason } from "./failed-orders.ts";
import {
  type CertificateInputs,
  isManagedSecret,
  listServedIngresses,
  planCertificate,
  renewalTimeMs,
  secretsOrderedFor,
} from "./plan.ts";
import { issuerNamespace, readIssuer } from "./read-issuer.ts";

/** cert-manager sets this on the Secrets that it renews. */
const certManagerAnnotation = "cert-manager.io/certificate-name";
/** The time for an Ingress's issuer to follow it. */
const settleMs = 60_000;

export function certificatesTelemetry(reader: Pick<CertificateAuthority, "factsOf" | "textOf">): TelemetryExtension {
  return ({ follow }) => {
    const ingresses = follow(ingressResource);
    const classes = follow(ingressClassResource);
    const secrets = follow(secretResource);
    const configMaps = follow(configMapResource);
    const known = new WeakMap<Secret, CertificateFacts | undefined>();
    const readFacts = (secret: Secret) => {
      if (!known.has(secret)) known.set(secret, reader.factsOf(secret));
      return known.get(secret);
    };
    const issuer = (name: string) => {
      const place = `${issuerNamespace}/${name}`;
      return readIssuer(name, configMaps.get(place), secrets.get(place), reader.textOf);
    };
    return {
      findInFleet(found, { nowMs }) {
        const served = listServedIngresses(ingresses.list(), classes.list());
        const failures = configMaps.get(objectKey({ metadata: failedOrdersMap }))?.data;
        for (const [key, ingress] of findIngressesOfSecrets(served)) {
          const { namespace = "", name, creationTimestamp = "" } = ingress.metadata;
          const secret = secrets.get(key);
          const facts = secret && readFacts(secret);
          const isOrdered =
            secretsOrderedFor(ingress).includes(key) && (secret === undefined || isManagedSecret(secret));
          const inputs = { key, ingresses: served, issuer, secret, facts, nowMs };
          const failure = isOrdered ? explainFailedOrder(inputs, failures) : undefined;
          const id = `site-certificate.${key.replace("/", ".")}`;
          const command = `bramble describe ingress ${name} -n ${namespace}`;
          const subject = { namespace, kind: ingressResource.kind, name };
          const what = `The certificate of the web site ${namespace}/${name}`;
          const ofOrder = { advice: `${failure ?? "It has not been renewed."} See its events: ${command}`, command };
          if (failure !== undefined) {
            const title = `${what} cannot be ${facts === undefined ? "ordered" : "renewed"}`;
            const fromMs = (Date.parse(creationTimestamp) || 0) + settleMs;
            found.addFrom(id, { ...subject, ...ofOrder, severity: "warning", title }, fromMs);
          }
          if (facts === undefined) continue;
          if (isOrdered && renewalTimeMs(facts) > nowMs) found.scheduleRecheck(renewalTimeMs(facts) - nowMs);
          const isRenewed = isOrdered || secret?.metadata.annotations?.[certManagerAnnotation] !== undefined;
          const times = isRenewed ? timesOfRenewed(facts) : lifetimes.ownCertificate;
          const advice = isOrdered ? ofOrder : adviseOnSecret(key, isRenewed);
          findExpiry(found, id, times, { ...subject, ...advice, what, endMs: facts.validUntilMs }, nowMs);
        }
      },
    };
  };
}

/** Finds one Ingress for each Secret with a certificate, by `<namespace>/<name>`. One that orders it is preferred. */
function findIngressesOfSecrets(ingresses: readonly Ingress[]): ReadonlyMap<string, Ingress> {
  const pair = (keysOf: (ingress: Ingress) => readonly string[]) =>
    ingresses.flatMap((ingress) => keysOf(ingress).map((key) => [key, ingress] as const));
  return new Map([...pair(certificateSecrets), ...pair(secretsOrderedFor)]);
}

/** Says why the Secret lacks the certificate that it needs now; undefined if it needs none, or no order has failed. */
function explainFailedOrder(
  inputs: Omit<CertificateInputs, "failed">,
  failures: Readonly<Record<string, string>> | undefined,
): string | undefined {
  const { key, facts, nowMs } = inputs;
  const failed = readFailedOrders(failures, key);
  // A plan compares all Ingresses, which is too slow to do for each healthy site.
  if (failed === undefined && facts !== undefined && renewalTimeMs(facts) > nowMs) return undefined;
  const plan = planCertificate({ ...inputs, failed: undefined });
  if (plan.kind === "refuse") return `No certificate is ordered, because ${plan.reason}.`;
  if (plan.kind === "wait" || failed === undefined) return undefined;
  const reason = readFailureReason(failures, key);
  return `The last order failed${reason === undefined ? "" : `, because ${reason}`}. Next attempt: ${formatTime(failed.retryAtMs)}.`;
}

/** A certificate that lasts a few days must not warn before its renewal is overdue. */
function timesOfRenewed(facts: CertificateFacts): WarningTimes {
  const times = lifetimes.orderedCertificate;
  return { ...times, warnMs: Math.min(times.warnMs, (facts.validUntilMs - renewalTimeMs(facts)) / 2) };
}

function adviseOnSecret(key: string, isOfCertManager: boolean) {
  const [namespace, name] = key.split("/");
  const command = isOfCertManager
    ? `bramble describe certificates -n ${namespace}`
    : `bramble create secret tls ${name} -n ${namespace} --cert=tls.crt --key=tls.key --dry-run=client -o yaml | bramble apply --force-conflicts -f -`;
  const remedy = isOfCertManager
    ? "cert-manager has not renewed it. See why"
    : "Get a new one, and put its files into the Secret";
  return { advice: `Browsers refuse a site with an expired certificate. ${remedy}: ${command}`, command };
}
