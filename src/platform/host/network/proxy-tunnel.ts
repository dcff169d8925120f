/** TCP connections to voters through this process's HTTP proxy (RFC 9110 §9.3.6). No message has the proxy's login. */
import { once } from "node:events";
import { type IncomingMessage, request as plainRequest } from "node:http";
import { request as secureRequest } from "node:https";
import { isIP, type Socket } from "node:net";
import type { LinkWay } from "#api/link-way.ts";
import { hostOf } from "#lib/endpoint.ts";
import { errorCodeOf, UsageError } from "#lib/errors.ts";
import { chooseProxy, isUsableProxy, ownProxies } from "../proxy-environment.ts";

const answerMsMax = 8_000;

export class ProxyError extends UsageError {}

/** Returns the way to `server`, such as `home.example.org:443`, through the proxy; undefined if none is used for it. */
export function findProxyWay(server: string): LinkWay | undefined {
  const proxy = findProxy(server);
  return proxy && { kind: "proxy", server, proxy: proxy.host };
}

/** Returns a connection to `server`. Throws `ProxyError`, or the signal's reason. */
export async function openTunnel(server: string, signal?: AbortSignal): Promise<Socket> {
  const proxy = findProxy(server);
  if (proxy === undefined) throw new ProxyError(`this board has no proxy for ${server}: set httpProxy`);
  const late = AbortSignal.timeout(answerMsMax);
  const host = proxy.hostname.replace(/^\[|\]$/g, "");
  const sent = (proxy.protocol === "https:" ? secureRequest : plainRequest)({
    host,
    port: proxy.port,
    // Without this, Node would expect the voter's name in the proxy's certificate.
    servername: isIP(host) === 0 ? host : "",
    method: "CONNECT",
    path: server,
    headers: { host: server, connection: "keep-alive", ...loginHeader(proxy) },
    agent: false,
  });
  try {
    const answer = await once(sent.end(), "connect", { signal: signal ? AbortSignal.any([signal, late]) : late });
    const [{ statusCode = 0 }, socket] = answer as [IncomingMessage, Socket];
    if (statusCode >= 200 && statusCode < 300) return socket.on("error", () => {});
    socket.destroy();
    throw new ProxyError(`the proxy ${proxy.host} ${describeRefusal(statusCode, server)}`);
  } catch (thrown) {
    sent.on("error", () => {}).destroy();
    signal?.throwIfAborted();
    if (thrown instanceof ProxyError) throw thrown;
    const why = late.aborted
      ? `opens no connection to ${server} in time: check its address, and see its log`
      : `cannot be reached (${errorCodeOf(thrown) ?? "no answer"}): check its address`;
    throw new ProxyError(`the proxy ${proxy.host} ${why}`, { cause: thrown });
  }
}

/** Explains a handshake in which another certificate than a voter's was shown. */
export function describeInspection({ server, proxy }: LinkWay): string {
  const who = proxy === undefined ? "a firewall" : `the proxy ${proxy}`;
  return `${server} shows a certificate that is not the fleet's, so ${who} may inspect TLS: have ${hostOf(server)} exempted from that, or check the address`;
}

function findProxy(server: string): URL | undefined {
  const url = URL.parse(`https://${server}`);
  const proxy = url === null ? undefined : chooseProxy(ownProxies(), url);
  return proxy !== undefined && isUsableProxy(proxy) ? new URL(proxy) : undefined;
}

function loginHeader({ username, password }: URL): Readonly<Record<string, string>> {
  if (username + password === "") return {};
  const login = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`);
  return { "proxy-authorization": `Basic ${login.toString("base64")}` };
}

function describeRefusal(status: number, server: string): string {
  // Tinyproxy answers a wrong password with 401.
  if (status === 407 || status === 401) return "refuses the login: check the user and the password in its address";
  if (status === 403)
    return `forbids connections to ${server} (status 403): have them allowed there; many proxies allow only port 443`;
  return `cannot connect to ${server} (status ${status}): check that a voter is reachable there, and see the proxy's log`;
}
