/** Parsers for the settings of the HTTP proxy. Their messages never repeat a value, which may hold a password. */
import ipaddr from "ipaddr.js";
import { UsageError } from "#lib/errors.ts";
import { parseNetwork } from "#lib/ipv4.ts";
import { percentDecode } from "#lib/percent-decode.ts";

/** Returns the address with its scheme and port, because git, Go and Node assume different ports. */
export function proxyUrlParser(option: string): (text: string) => string {
  return (text) => {
    const url = URL.parse(text.includes("://") ? text : `http://${text}`);
    if (url !== null && !/^https?:$/.test(url.protocol))
      throw new UsageError(
        `${option} must begin with http:// or https://: other proxies, such as SOCKS, cannot be used`,
      );
    if (url === null || url.pathname + url.search + url.hash !== "/" || percentDecode(url.href) === undefined)
      throw new UsageError(
        `${option} must be an address like http://user:password@proxy.example:3128. In a password, write # as %23, % as %25, / as %2F and ? as %3F`,
      );
    const login = url.username + url.password === "" ? "" : `${url.username}:${url.password}@`;
    return `${url.protocol}//${login}${url.hostname}:${url.port || (url.protocol === "https:" ? 443 : 80)}`;
  };
}

export function proxyExceptionsParser(option: string): (text: string) => readonly string[] {
  return (text) => {
    const entries = text
      .toLowerCase()
      .split(/[\s,]+/)
      .filter(Boolean)
      .map((entry) => entry.replace(/^\*\./, "."));
    const wrong = entries.findIndex((entry) => !isHostOrRange(entry));
    if (wrong < 0) return entries;
    throw new UsageError(
      `${option} must list hosts, domains or ranges without a scheme or port, as in example.org,203.0.113.0/24: correct entry ${wrong + 1}`,
    );
  };
}

function isHostOrRange(entry: string): boolean {
  return ipaddr.IPv6.isValid(entry) || /^[\w.-]+$/.test(entry) || parseNetwork(entry) !== undefined;
}
