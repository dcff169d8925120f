/** The certificates that Bramble orders for an Ingress by ACME (RFC 8555). */

import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { IngressClass } from "#api/kinds/networking/ingress-class.ts";
import { ownValue } from "#lib/own-value.ts";
import { anyHost } from "./ingress-routes.ts";
import { readIngressSettings } from "./ingress-settings.ts";

/**
 * On an IngressClass: the thumbprint of the fleet's ACME account key. With it, every board can answer any ACME
 * challenge without being told about the order.
 */
export const thumbprintAnnotation = "bramble.io/acme-thumbprint";

export interface OrderedCertificate {
  readonly issuer: string;
  /** The name of the Secret that will hold the certificate. */
  readonly secretName: string;
  /** The hosts that the certificate covers. A rule without a host appears as `anyHost`. */
  readonly hosts: readonly string[];
}

export function orderedCertificates({ metadata, spec }: Ingress): readonly OrderedCertificate[] {
  const issuer = readIngressSettings(metadata).settings.certificateIssuer;
  if (issuer === undefined) return [];
  const { tls = [], rules = [] } = spec;
  return tls.flatMap(({ secretName, hosts }) =>
    secretName ? [{ issuer, secretName, hosts: hosts ?? rules.map(({ host = anyHost }) => host) }] : [],
  );
}

/** Returns the class's thumbprint; undefined unless it is a SHA-256 hash in base64url (RFC 7638). */
export function readClassThumbprint(ingressClass: IngressClass | undefined): string | undefined {
  const text = ownValue(ingressClass?.metadata.annotations, thumbprintAnnotation) ?? "";
  return /^[\w-]{43}$/.test(text) ? text : undefined;
}
