/** Reads a board's `resolv.conf`, which many programs and people write. */
import { z } from "zod";

export interface ResolvConf {
  /** Addresses, each once. A link-local one has its interface: `fe80::1%eth0`. */
  readonly nameservers: readonly string[];
  /** Domains without a final dot, each once. */
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

const ipv4 = z.ipv4();
const ipv6 = z.ipv6();

/** Passes over comments, unknown lines, and values that are no address or no domain. */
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
  // systemd-resolved writes `search .` for no domain. With that dot in a longer list, musl resolves no outside name.
  const domains = searches.map((domain) => domain.replace(/\.+$/, "").toLowerCase()).filter(isDomain);
  return { nameservers: [...new Set(nameservers)], searches: [...new Set(domains)], options };
}

function isAddress(text: string): boolean {
  return ipv4.safeParse(text).success || ipv6.safeParse(text.replace(/%[\w.-]+$/, "")).success;
}

function isDomain(text: string): boolean {
  return text.length <= 253 && text.split(".").every((label) => /^[\w-]{1,63}$/.test(label));
}
