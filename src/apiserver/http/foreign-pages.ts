/**
 * Refuses requests of other sites' pages, for which a browser would present its client certificate.
 *
 * Browsers keep such pages from reading answers. The pages could still send a form (cross-site request forgery), or
 * give their own name this voter's address and so pass for a page of it (DNS rebinding). Browsers name the origin of a
 * request in a header that pages cannot set; other clients do not send it.
 */
import { X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { ApiError } from "#api/api-error.ts";
import type { HttpReply } from "./send-reply.ts";
import { renderUnknownNamePage } from "./unknown-name-page.ts";

const harmless = new Set(["GET", "HEAD", "OPTIONS"]);

/** Returns a page with the remedy if a browser opens this voter under an unknown name. */
export function findUnknownNamePage(
  { headers }: IncomingMessage,
  isOwnHost: (host: string) => boolean,
): HttpReply | undefined {
  const { host = "" } = headers;
  if (headers["sec-fetch-dest"] !== "document" || isOwnHost(host)) return undefined;
  const name = parseHostName(host);
  return name === undefined ? undefined : renderUnknownNamePage(name);
}

/** Throws `ApiError` (403) for a browser request that writes from another site, or has a foreign Host header. */
export function refuseForeignPages(
  { method = "GET", headers }: IncomingMessage,
  isOwnHost: (host: string) => boolean,
): void {
  const site = headers["sec-fetch-site"];
  if (site === undefined) return;
  const { host = "" } = headers;
  if (!isOwnHost(host)) {
    throw forbiddenError(
      `${host} is not a name of this voter: use the voter's address, or add the name with --server-name`,
    );
  }
  if (!harmless.has(method) && (site === "cross-site" || site === "same-site")) {
    throw forbiddenError("web pages from other sites may not change anything on this server");
  }
}

function forbiddenError(words: string): ApiError {
  return ApiError.forbidden({ group: "", plural: "pages" }, "", words);
}

export interface OwnNames {
  /** The voter's certificate, first in a chain. */
  readonly certPem: string;
  /** Additional host names of the voter, such as the name of a reverse proxy. */
  readonly serverNames?: readonly string[];
}

/**
 * Returns a function that checks whether a Host header names this voter. A foreign page can give its own name this
 * voter's address, but cannot use a literal address or a name in the voter's certificate.
 */
export function createHostCheck({ certPem, serverNames = [] }: OwnNames): (host: string) => boolean {
  const certificate = new X509Certificate(certPem);
  const names = new Set(serverNames.map((name) => name.toLowerCase()));
  return (host) => {
    const name = parseHostName(host);
    if (name === undefined) return false;
    if (isIP(name) !== 0) return true;
    return names.has(name) || certificate.checkHost(stripDomain(name)) !== undefined;
  };
}

/** Removes `.local` from a one-label name. This is safe because mDNS resolves it only on the local network. */
function stripDomain(name: string): string {
  return name.endsWith(".local") && name.indexOf(".") === name.length - ".local".length ? name.slice(0, -6) : name;
}

function parseHostName(host: string): string | undefined {
  const [, address, name] = /^(?:\[([0-9a-f:.]+)\]|([a-z0-9.-]+))(?::\d{1,5})?$/.exec(host.toLowerCase()) ?? [];
  return address ?? name;
}
