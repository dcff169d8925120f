/** Finds the server to which an ExternalName Service leads an Ingress. */

import { type BackendPort, findServicePort } from "#api/services/ingress-backend.ts";
import { dnsSubdomain } from "#api/validation/names.ts";
import { parseAddress } from "#lib/ipv4.ts";

/** The server behind an ExternalName Service. Its address is resolved for each request. */
export interface ExternalServer {
  readonly host: string;
  readonly port: number;
}

/**
 * Returns the host and port of an ExternalName Service; undefined for other types or an unknown port name. A port
 * number is accepted even if the Service does not list it, because such Services often list no ports.
 */
export function findExternalServer(
  externalName: string | undefined,
  ports: readonly { readonly name?: string | undefined; readonly port: number }[],
  wanted: BackendPort,
): ExternalServer | undefined {
  const host = externalName?.toLowerCase().replace(/\.$/, "");
  const port = findServicePort(ports, wanted)?.port ?? wanted.number;
  if (host === undefined || port === undefined || dnsSubdomain(host) !== undefined) return undefined;
  return parseAddress(host) === undefined ? { host, port } : undefined;
}
