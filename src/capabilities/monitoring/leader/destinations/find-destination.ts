/** Resolves the address of a receiver or broker from its object, its Secret and the fleet's Services. Pure. */

import type { Secret } from "#api/kinds/secret.ts";
import type { Service } from "#api/kinds/service.ts";
import { clusterDomain } from "#api/services/cluster-dns.ts";
import type { ObjectCache } from "#client/object-cache.ts";
import { percentDecode } from "#lib/percent-decode.ts";
import { type DestinationSpec, readSecretText } from "../../contract/destination.ts";
import { destinationNamespace, findUrlError } from "../../contract/destination-settings.ts";
import type { Destination } from "../ports.ts";

export interface DestinationSources {
  readonly secrets: Pick<ObjectCache<Secret>, "get">;
  readonly services: Pick<ObjectCache<Service>, "get">;
}

/** Resolves a destination's URL and credentials. Its errors give a cause and a remedy, but no secret. */
export function findDestination(
  { url: given, secretName }: DestinationSpec,
  schemes: readonly string[],
  { secrets, services }: DestinationSources,
): Destination {
  const place = `${destinationNamespace}/${secretName}`;
  const secret = secretName === undefined ? undefined : secrets.get(place);
  if (secretName !== undefined && secret === undefined) throw new Error(`the Secret ${place} is missing: create it`);
  const text = readSecretText(secret, "url")?.trim() ?? given;
  if (text === undefined) throw new Error(`the Secret ${place} has no key "url": add it, or set spec.url`);
  const fault = findUrlError(text, schemes);
  const url = fault === undefined ? URL.parse(text) : null;
  if (url === null)
    throw new Error(`the url${text === given ? "" : ` in the Secret ${place}`} ${fault ?? "is invalid"}`);
  // `url` has escaped further characters, so read the credentials as they were written.
  const [, writtenName = "", writtenPassword = ""] = /^\w+:\/\/([^:/?#]*)(?::([^/?#]*))?@/.exec(text) ?? [];
  const username = readSecretText(secret, "username") ?? decodeCredential(writtenName);
  const password = readSecretText(secret, "password") ?? decodeCredential(writtenPassword);
  url.username = "";
  url.password = "";
  return {
    url: url.href,
    address: findServiceAddress(url.hostname, services),
    username,
    password,
    token: readSecretText(secret, "token")?.trim(),
    caPem: readSecretText(secret, "ca.crt"),
  };
}

/** Keeps text that is not valid percent-encoding, because people paste passwords with a bare percent sign. */
function decodeCredential(text: string): string | undefined {
  return (percentDecode(text) ?? text) || undefined;
}

/** Returns the cluster IP for a name like `ntfy.default.svc`, because only pods can resolve such names by DNS. */
function findServiceAddress(host: string, services: DestinationSources["services"]): string | undefined {
  const [name, namespace, svc, ...domain] = host.toLowerCase().split(".");
  if (svc !== "svc" || !["", clusterDomain].includes(domain.join("."))) return undefined;
  const { clusterIP = "None" } = services.get(`${namespace}/${name}`)?.spec ?? {};
  if (clusterIP === "None") throw new Error(`there is no Service ${namespace}/${name} with a cluster IP`);
  return clusterIP;
}
