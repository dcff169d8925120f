/** Opens and reuses HTTPS connections to API extensions (webhooks and aggregated APIs), in pods or on other servers. */
import { lookup as lookupName } from "node:dns";
import type { ClientRequest } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import { isIP, isIPv6, type LookupFunction } from "node:net";
import type { ExtensionRequest, ExtensionTransport } from "#apiserver/extensions/ports.ts";
import { isProxyable } from "#apiserver/streams/proxy/proxyable-address.ts";
import { createProxyAgent } from "../../http/proxy-agent.ts";

export interface ExtensionTransportOptions {
  /** Opens and keeps the connections. */
  readonly agent?: Agent;
  /** Finds the addresses of a name. */
  readonly lookup?: LookupFunction;
  /** The connect timeout. Without it, the kernel would try to reach a powered-off board for two minutes. */
  readonly connectMsMax?: number;
}

/** How long an idle connection is kept. Go servers keep theirs longer, and Node servers announce their limit. */
const idleMsMax = 30_000;
/** The maximum number of idle connections per extension. */
const idleConnectionsMax = 4;
/** The options of the HTTP agent. */
export const keptConnections = { keepAlive: true, maxFreeSockets: idleConnectionsMax, timeout: idleMsMax };

export class HttpsExtensionTransport implements ExtensionTransport {
  readonly #agent: Agent;
  readonly #lookupAny: LookupFunction;
  readonly #lookup: LookupFunction;
  readonly #connectMsMax: number;

  constructor({ agent, lookup = lookupName, connectMsMax = 10_000 }: ExtensionTransportOptions = {}) {
    this.#connectMsMax = connectMsMax;
    this.#agent = agent ?? new Agent(keptConnections);
    this.#lookupAny = lookup;
    this.#lookup = allowedLookup(lookup);
  }

  request({ host, port, serverName, caPem, isInsecure, isAnywhere, client, ...rest }: ExtensionRequest): ClientRequest {
    if (isAnywhere !== true && isIP(host) !== 0 && !isProxyable(host)) throw forbiddenAddressError(host);
    if (caPem !== undefined && !caPem.includes("-----BEGIN CERTIFICATE-----")) {
      throw new Error("unable to load root certificates: unable to parse bytes as PEM block");
    }
    const sent = httpsRequest({
      ...rest,
      host,
      port,
      // A request that may use any address gets its own connection, so that no restricted request can reuse it.
      ...(isAnywhere === true
        ? {
            agent: createProxyAgent(new URL(`https://${isIPv6(host) ? `[${host}]` : host}:${port}`)) ?? false,
            lookup: this.#lookupAny,
          }
        : { agent: this.#agent, lookup: this.#lookup }),
      setHost: false,
      rejectUnauthorized: isInsecure !== true,
      ...(serverName !== undefined && { servername: serverName }),
      ...(caPem !== undefined && { ca: caPem }),
      ...(client !== undefined && { cert: client.certificatePem, key: client.keyPem }),
    });
    sent.once("socket", (socket) => {
      if (sent.reusedSocket) return;
      const late = new Error(`dial tcp ${host}:${port}: i/o timeout`);
      const timer = setTimeout(() => sent.destroy(late), this.#connectMsMax);
      for (const event of ["secureConnect", "close"]) socket.once(event, () => clearTimeout(timer));
    });
    return sent;
  }

  /** Ends the connections. */
  close(): void {
    this.#agent.destroy();
  }
}

/** Filters out forbidden addresses at each lookup: a name may resolve to any address, and change a moment later. */
export function allowedLookup(lookup: LookupFunction): LookupFunction {
  return (name, options, callback) =>
    lookup(name, { ...options, all: true }, (error, found) => {
      if (error !== null) return callback(error, []);
      const addresses = Array.isArray(found) ? found : [{ address: found, family: isIP(found) }];
      const allowed = addresses.filter(({ address }) => isProxyable(address));
      const [first] = allowed;
      if (first === undefined) return callback(forbiddenAddressError(`${name} (${addresses[0]?.address})`), []);
      return options.all === true ? callback(null, allowed) : callback(null, first.address, first.family);
    });
}

function forbiddenAddressError(host: string): Error {
  return new Error(`address not allowed: ${host} is a loopback, link-local or metadata address; use one of a server`);
}
