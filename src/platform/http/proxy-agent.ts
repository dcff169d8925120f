/** Sends HTTP requests through a proxy, with the agents of Node, and explains its failures. */
import { Agent as PlainAgent } from "node:http";
import { type AgentOptions, Agent as SecureAgent } from "node:https";
import { mostSpecificError } from "#lib/errors.ts";
import { chooseProxy, isUsableProxy, ownProxies } from "../host/proxy-environment.ts";

/** The time that a proxy has to open a tunnel. Node ends no request before that, not even an aborted one. */
const tunnelMsMax = 15_000;

/** The host and port of each agent's proxy. */
const proxyHosts = new WeakMap<object, string>();

/** Creates an agent for the protocol of `url`. `proxy` must be usable. */
export function createAgent(url: URL, proxy: string | undefined, options: AgentOptions = {}): PlainAgent {
  const Agent = url.protocol === "https:" ? SecureAgent : PlainAgent;
  if (proxy === undefined) return new Agent(options);
  const agent = new Agent({ ...options, timeout: tunnelMsMax, proxyEnv: { HTTP_PROXY: proxy, HTTPS_PROXY: proxy } });
  proxyHosts.set(agent, new URL(proxy).host);
  return agent;
}

/** Creates an agent for one request through the proxy of this process. Undefined if `url` is reached directly. */
export function createProxyAgent(url: URL): PlainAgent | undefined {
  const proxy = chooseProxy(ownProxies(), url);
  return proxy !== undefined && isUsableProxy(proxy) ? createAgent(url, proxy) : undefined;
}

/** Returns an error that names the agent's proxy, if that proxy has caused `thrown`. */
export function toProxyError(agent: unknown, thrown: unknown): Error | undefined {
  const host = findProxyHost(agent);
  const error = mostSpecificError(thrown);
  if (host === undefined || !(error instanceof Error)) return undefined;
  const code = "code" in error ? String(error.code) : "";
  if ("syscall" in error && (error.syscall === "connect" || error.syscall === "getaddrinfo"))
    return new Error(`the proxy ${host} cannot be reached (${code}): check its address`);
  if (code !== "ERR_PROXY_TUNNEL") return undefined;
  if (!("statusCode" in error)) return new Error(`the proxy ${host} does not answer: see its log`);
  return (
    findLoginError(agent, error.statusCode) ??
    new Error(`the proxy ${host} answers with status ${error.statusCode}: see its log, or add an exception`)
  );
}

/** Returns an error if the status of a response is the proxy's demand for a login. */
export function findLoginError(agent: unknown, status: unknown): Error | undefined {
  const host = status === 407 ? findProxyHost(agent) : undefined;
  if (host === undefined) return undefined;
  return new Error(`the proxy ${host} refuses the login: check the user and the password in its address`);
}

function findProxyHost(agent: unknown): string | undefined {
  return agent instanceof PlainAgent ? proxyHosts.get(agent) : undefined;
}
