/** The HTTP proxy of this process: the setting `httpProxy`, or else the variables that the process was started with. */
import { includesAddress, parseNetwork } from "#lib/ipv4.ts";
import { percentDecode } from "#lib/percent-decode.ts";

export interface ProxySetting {
  readonly url: string;
  /** Hosts, domains and address ranges that are reached directly, as in `no_proxy`. */
  readonly exceptions: readonly string[];
}

export interface Proxies {
  /** The proxy for `http:` addresses; empty for none. */
  readonly http: string;
  readonly https: string;
  /** Separated by commas. */
  readonly exceptions: string;
}

/** Loopback, private networks and their names. They include the boards, and the default ranges of pods and Services. */
const nearby = [
  ...["localhost", "::1", "127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16"],
  ...["100.64.0.0/10", ".svc", ".local", ".lan", ".home.arpa", ".internal"],
];

let setting: ProxySetting | undefined;
let fleetRanges: readonly string[] = [];

/** Sets the proxy for the whole process. It stays out of `process.env`, which programs would inherit with its password. */
export function setProxy(given: ProxySetting | undefined): void {
  setting = given;
}

/** Keeps the fleet's ranges for pods and Services away from the proxy, also if they are not private. */
export function exemptFromProxy(ranges: readonly string[]): void {
  fleetRanges = ranges;
}

/** The proxies of the setting alone. */
export function configuredProxies(): Proxies | undefined {
  return setting && { http: setting.url, https: setting.url, exceptions: joinExceptions(setting.exceptions) };
}

/** The proxies for the requests of this process itself. */
export function ownProxies(): Proxies {
  const read = (name: string) => process.env[name] || process.env[name.toUpperCase()] || "";
  return (
    configuredProxies() ?? {
      http: read("http_proxy"),
      https: read("https_proxy"),
      exceptions: joinExceptions([read("no_proxy")]),
    }
  );
}

/** The proxy's variables for a program that gets an environment of its own. */
export function proxyEnvironment(): NodeJS.ProcessEnv {
  const proxies = configuredProxies();
  if (proxies !== undefined)
    return { http_proxy: proxies.http, https_proxy: proxies.https, no_proxy: proxies.exceptions };
  const names = ["https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"];
  return Object.fromEntries(names.map((name) => [name, process.env[name]]));
}

/** Chooses the proxy by Go's rules, as the engines, restic and lego do. Node's own rules know no address ranges. */
export function chooseProxy(proxies: Proxies, { hostname, protocol, port }: URL): string | undefined {
  const proxy = protocol === "https:" ? proxies.https : proxies.http;
  const usedPort = port || (protocol === "https:" ? "443" : "80");
  const isExcepted = (entry: string) => {
    const range = parseNetwork(entry);
    if (range !== undefined) return includesAddress(range, hostname);
    if (entry === "*" || hostname === `[${entry}]`) return true;
    const [name = "", only = usedPort] = entry.replace(/^\*(?=\.)/, "").split(":");
    return only === usedPort && (hostname === name || hostname.endsWith(name.replace(/^\.?/, ".")));
  };
  const exceptions = `localhost,::1,127.0.0.0/8,${proxies.exceptions.toLowerCase()}`.split(/[\s,]+/).filter(Boolean);
  if (proxy === "" || exceptions.some(isExcepted)) return undefined;
  return proxy.includes("://") ? proxy : `http://${proxy}`;
}

/** Whether Node can use this proxy. It cannot use SOCKS, and its error for a malformed address shows the password. */
export function isUsableProxy(proxy: string): boolean {
  return /^https?:\/\/\S+$/.test(proxy) && URL.canParse(proxy) && percentDecode(proxy) !== undefined;
}

function joinExceptions(own: readonly string[]): string {
  // curl understands `*` only as the whole list.
  return own.includes("*") ? "*" : [...own, ...fleetRanges, ...nearby].join(",");
}
