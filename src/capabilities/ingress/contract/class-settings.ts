/** Reads the annotations of an IngressClass, which apply to all of its sites. */

import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { type Cause, invalid } from "#api/validation/cause.ts";
import { ownValue } from "#lib/own-value.ts";
import { readAddressList } from "./address-list.ts";

/** On an IngressClass: other classes, such as `traefik,nginx`. It serves their Ingresses while they do not exist. */
export const alsoServesAnnotation = "bramble.io/also-serves";
/** On an IngressClass: with `"true"`, the sites are served to the LAN at the boards' IPv6 addresses, too; with `public`, to everybody. */
export const ipv6Annotation = "bramble.io/ipv6";
/** On an IngressClass: addresses of proxies in front of the boards, whose `X-Forwarded` headers are trusted. */
const trustedProxiesAnnotation = "bramble.io/trusted-proxies";

export interface ClassSettings {
  /** The names in `alsoServesAnnotation`, in lower case. */
  readonly otherNames: readonly string[];
  readonly servesIpv6: boolean;
  /** Whether clients from the internet are served at all addresses of the boards. */
  readonly isPublic: boolean;
  readonly trustedProxies: readonly string[];
}

type Annotated = { readonly metadata: Pick<ObjectMeta, "annotations"> };

export function classSettings(ingressClass: Annotated | undefined): ClassSettings {
  const read = (key: string) => (ownValue(ingressClass?.metadata.annotations, key) ?? "").trim().toLowerCase();
  const trusted = readAddressList(read(trustedProxiesAnnotation));
  return {
    otherNames: read(alsoServesAnnotation).match(/[^\s,]+/g) ?? [],
    servesIpv6: ["true", "public"].includes(read(ipv6Annotation)),
    isPublic: read(ipv6Annotation) === "public",
    trustedProxies: typeof trusted === "string" ? [] : trusted,
  };
}

export function validateClassSettings({ metadata: { annotations } }: Annotated): readonly Cause[] {
  const trusted = ownValue(annotations, trustedProxiesAnnotation) ?? "";
  const ipv6 = ownValue(annotations, ipv6Annotation) ?? "";
  const list = readAddressList(trusted);
  const path = (key: string) => `metadata.annotations[${key}]`;
  return [
    ...(typeof list === "string" ? [invalid(path(trustedProxiesAnnotation), trusted, list)] : []),
    ...(/^(true|false|public|)$/i.test(ipv6.trim())
      ? []
      : [invalid(path(ipv6Annotation), ipv6, "must be true, false or public")]),
  ];
}
