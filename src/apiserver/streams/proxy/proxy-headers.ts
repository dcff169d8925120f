/** Selects the headers that a proxy forwards: not those of the connection, nor the client's credentials. */
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { Backend } from "./backend.ts";

/** The backend's host and port, as they appear in its own links. */
type Address = Pick<Backend, "address" | "port">;

/** The hop-by-hop headers, which are not forwarded (RFC 9110, section 7.6.1). This server answers `Expect`. */
const hopByHop = [
  "connection",
  "expect",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
];
const credentials = /^(authorization$|impersonate-|x-remote-)/u;

/** Builds the request headers for the backend. `prefix` is the proxy path that maps to the backend's root. */
export function forwardedHeaders(
  request: IncomingMessage,
  { address, port }: Address,
  prefix: string,
): OutgoingHttpHeaders {
  const { headers, socket } = request;
  const kept = endToEndHeaders(headers).filter(([name]) => !credentials.test(name) && !name.startsWith("x-forwarded-"));
  const before = headers["x-forwarded-for"];
  return {
    ...Object.fromEntries(kept),
    // Without this header, Node would not frame the body for methods that rarely have one.
    ...(headers["transfer-encoding"] !== undefined && { "transfer-encoding": "chunked" }),
    host: address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`,
    "x-forwarded-for": [before, socket.remoteAddress].filter((each) => each !== undefined).join(", "),
    "x-forwarded-host": headers.host ?? "",
    "x-forwarded-proto": "https",
    "x-forwarded-uri": prefix,
  };
}

/** Builds the response headers for the client. A backend's redirect to itself is rewritten to use the proxy. */
export function returnedHeaders(response: IncomingMessage, backend: Address, prefix: string): OutgoingHttpHeaders {
  const { location } = response.headers;
  const kept = Object.fromEntries(endToEndHeaders(response.headers));
  if (location === undefined) return kept;
  return { ...kept, location: rewriteLinkForProxy(location, backend, prefix) };
}

/** Rewrites a backend's link to itself, so that it goes through the proxy. */
export function rewriteLinkForProxy(link: string, { address, port }: Address, prefix: string): string {
  if (link.startsWith(`${prefix}/`)) return link;
  if (link.startsWith("/") && !link.startsWith("//")) return `${prefix}${link}`;
  const url = URL.parse(link);
  return url?.host === `${address}:${port}` ? `${prefix}${url.pathname}${url.search}${url.hash}` : link;
}

function endToEndHeaders(headers: IncomingHttpHeaders): [string, string | string[] | undefined][] {
  const named = (headers.connection ?? "").split(",").map((name) => name.trim().toLowerCase());
  return Object.entries(headers).filter(([name]) => !hopByHop.includes(name) && !named.includes(name));
}
