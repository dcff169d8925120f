/** Reads a board's `resolv.conf`, which many programs and people write. */
import ipaddr from "ipaddr.js";
import { parseAddress } from "./ipv4.ts";

export interface ResolvConf {
  /** Addresses, each once. A link-local one has its interface: `fe80::1%eth0`. */
  readonly nameservers: readonly string[];
  /** Domains without a final dot, each once. */
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

/** Skips comments, unknown lines, and invalid addresses and domains. */
export function parseResolvConf(text: string): ResolvConf {
  const nameservers: string[] = [];
  const options: string[] = [];
  let searches: readonly string[] = [];
  for (const line of text.split(/[\r\n]/)) {
    // `trim` also removes a byte order mark.
    const [keyword, ...values] = line
      .replace(/[#;].*/, "")
      .trim()
      .split(/\s+/);
    if (values.length === 0) continue;
    if (keyword === "nameserver") nameservers.push(...values.slice(0, 1).filter(isAddress));
    else if (keyword === "search") searches = values;
    else if (keyword === "domain") searches = values.slice(0, 1);
    else if (keyword === "options") options.push(...values);
  }
  // Drops the `.` that systemd-resolved writes for "no domain": in a longer list, it breaks external lookups with musl.
  const domains = searches.map((domain) => domain.replace(/\.+$/, "").toLowerCase()).filter(isDomain);
  return { nameservers: [...new Set(nameservers)], searches: [...new Set(domains)], options };
}

/** Whether the text is an IPv4 or IPv6 address. */
export function isAddress(text: string): boolean {
  return parseAddress(text) !== undefined || ipaddr.IPv6.isValid(text.replace(/%[\w.-]+$/, ""));
}

function isDomain(text: string): boolean {
  return text.length <= 253 && text.split(".").every((label) => /^[\w-]{1,63}$/.test(label));
}
