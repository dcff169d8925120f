/** Decides whether a certificate of an Ingress is to be ordered now, or why it cannot be. Pure. */

import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { IngressClass } from "#api/kinds/networking/ingress-class.ts";
import type { Secret } from "#api/kinds/secret.ts";
import { contentVersion } from "#lib/content-version.ts";
import { ingressHosts } from "../../contract/host-owners.ts";
import { compareOldestFirst, findIngressClass, isOwnClass } from "../../contract/ingress-class.ts";
import { anyHost, ingressKey } from "../../contract/ingress-routes.ts";
import { certificateVersionAnnotation } from "../../contract/made-secrets.ts";
import { orderedCertificates } from "../../contract/ordered-certificates.ts";
import type { CertificateFacts, Issuer } from "./certificate-authority.ts";
import { delayBeforeRetry, type FailedOrders } from "./failed-orders.ts";
import type { ReadIssuer } from "./read-issuer.ts";

/** On a Secret that Bramble made: the directory of the authority that has issued the certificate. */
const authorityAnnotation = "bramble.io/certificate-authority";

/** Maximum time between checks, because the board's clock may be changed meanwhile. */
const recheckMsMax = 12 * 60 * 60_000;
const millisecondsMin = 1_000;

export interface CertificateInputs {
  /** `<namespace>/<name>` of the Secret. */
  readonly key: string;
  /** All Ingresses that the boards serve. */
  readonly ingresses: readonly Ingress[];
  readonly issuer: (name: string) => ReadIssuer;
  readonly secret: Secret | undefined;
  /** The hosts and validity of the Secret's certificate; undefined if it is unusable. */
  readonly facts: CertificateFacts | undefined;
  readonly failed: FailedOrders | undefined;
  readonly nowMs: number;
}

export type CertificatePlan =
  /** Nothing to do now. Check again after `recheckMs`, or only after a change if that is undefined. */
  | { readonly kind: "wait"; readonly recheckMs: number | undefined }
  /** No certificate can be ordered until a user corrects the cause. */
  | { readonly kind: "refuse"; readonly reason: string }
  | { readonly kind: "order"; readonly issuer: Issuer; readonly hosts: readonly string[]; readonly asked: string };

export function listServedIngresses(all: readonly Ingress[], classes: readonly IngressClass[]): readonly Ingress[] {
  return all.filter(
    (ingress) => ingress.metadata.deletionTimestamp === undefined && isOwnClass(findIngressClass(ingress, classes)),
  );
}

/** The Ingresses that want a certificate in this Secret, the oldest first. */
export function ingressesOrderingSecret(key: string, ingresses: readonly Ingress[]): readonly Ingress[] {
  return ingresses.filter((ingress) => secretsOrderedFor(ingress).includes(key)).sort(compareOldestFirst);
}

/** `<namespace>/<name>` of each Secret for which the Ingress orders a certificate. */
export function secretsOrderedFor(ingress: Ingress): readonly string[] {
  return orderedCertificates(ingress).map(({ secretName }) => `${ingress.metadata.namespace ?? ""}/${secretName}`);
}

export function planCertificate(world: CertificateInputs): CertificatePlan {
  const { key, secret, facts, failed, nowMs } = world;
  const wanting = ingressesOrderingSecret(key, world.ingresses);
  const wanted = wanting.flatMap((ingress) =>
    orderedCertificates(ingress).filter(({ secretName }) => key.endsWith(`/${secretName}`)),
  );
  const [first] = wanted;
  if (first === undefined) return { kind: "wait", recheckMs: undefined };
  const refuse = (reason: string): CertificatePlan => ({ kind: "refuse", reason });
  if (secret !== undefined && !isManagedSecret(secret))
    return refuse(
      `Secret ${key} was not made by Bramble, and is used as it is: delete the Secret to get a certificate from ${first.issuer}`,
    );
  const other = wanting.find(({ metadata }) => Object.keys(metadata.annotations ?? {}).some(isCertManagerAnnotation));
  if (other !== undefined)
    return refuse(
      `Ingress ${ingressKey(other)} asks cert-manager for its certificate, too: remove the annotation of one of the two`,
    );
  const hosts = Array.from(new Set(wanted.flatMap((each) => each.hosts))).sort();
  const fault = findHostProblem(key, hosts, world.ingresses);
  if (fault !== undefined) return refuse(fault);
  const read = world.issuer(first.issuer);
  if (read.kind === "unusable") return refuse(read.reason);
  const { issuer } = read;
  if (secret !== undefined && facts !== undefined && matchesIssuerAndHosts(secret, issuer, facts, hosts)) {
    const leftMs = renewalTimeMs(facts) - nowMs;
    if (leftMs > 0) return planRecheck(leftMs);
  }
  const asked = contentVersion([issuer, hosts]);
  const delayMs = delayBeforeRetry(failed, asked, nowMs);
  return delayMs > 0 ? planRecheck(delayMs) : { kind: "order", issuer, hosts, asked };
}

function planRecheck(delayMs: number): CertificatePlan {
  return { kind: "wait", recheckMs: Math.min(recheckMsMax, Math.max(millisecondsMin, delayMs)) };
}

/** A certificate is renewed after two thirds of its lifetime, as authorities recommend. */
export function renewalTimeMs({ validFromMs, validUntilMs }: CertificateFacts): number {
  return validFromMs + ((validUntilMs - validFromMs) * 2) / 3;
}

function matchesIssuerAndHosts(
  { metadata }: Secret,
  { directory }: Issuer,
  facts: CertificateFacts,
  hosts: readonly string[],
): boolean {
  return metadata.annotations?.[authorityAnnotation] === directory && hosts.every((host) => facts.hosts.includes(host));
}

/** Explains why these hosts cannot get a certificate. Another namespace's host is refused, to stop impersonation. */
function findHostProblem(key: string, hosts: readonly string[], ingresses: readonly Ingress[]): string | undefined {
  if (hosts.length === 0 || hosts.includes(anyHost))
    return "a certificate needs a name: list the hosts under spec.tls.hosts";
  const wildcard = hosts.find((host) => host.startsWith("*"));
  if (wildcard !== undefined)
    return `${wildcard} cannot be proved by HTTP: list each host under spec.tls.hosts, or create the Secret with a certificate of your own`;
  const [namespace] = key.split("/");
  const aged = ingresses.toSorted(compareOldestFirst);
  for (const host of hosts) {
    const holder = aged.find((ingress) => ingressHosts(ingress).includes(host));
    if (holder !== undefined && holder.metadata.namespace !== namespace)
      return `${host} belongs to the older Ingress ${ingressKey(holder)} of another namespace: remove the host from one of the two`;
  }
  return undefined;
}

function isCertManagerAnnotation(annotation: string): boolean {
  return /^(cert-manager\.io\/(cluster-)?issuer|kubernetes\.io\/tls-acme)$/.test(annotation);
}

/** Whether Bramble created the Secret and nobody else has changed it. */
export function isManagedSecret({ metadata, data }: Secret): boolean {
  return metadata.annotations?.[certificateVersionAnnotation] === contentVersion(data ?? {});
}

/** Builds the TLS Secret for an issued certificate. The values of `data` must be in base64. */
export function newCertificateSecret(
  key: string,
  { directory }: Issuer,
  data: Readonly<Record<string, string>>,
): Secret {
  const [namespace = "", name = ""] = key.split("/");
  const annotations = { [authorityAnnotation]: directory, [certificateVersionAnnotation]: contentVersion(data) };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { namespace, name, annotations },
    type: "kubernetes.io/tls",
    data,
  };
}
