import { isSameWay, type LinkWay } from "#api/link-way.ts";
import { hostOf, parseEndpoint } from "#lib/endpoint.ts";
import { findProxyWay } from "./network/proxy-tunnel.ts";
import type { VoterNames } from "./voter-names.ts";

/** Lists the ways to the API at the hosts of `brokers`: the one that the link uses, the direct ones, and those through a proxy. */
export function listApiWays(brokers: readonly string[], names: VoterNames, apiPort: number): readonly LinkWay[] {
  const { joinedThrough, joinedPort, announced, way: used } = names;
  const forwarded = [...announced, `${joinedThrough}:${joinedPort}`];
  const direct: LinkWay[] = [];
  const proxied: LinkWay[] = [];
  for (const host of new Set(brokers.map(hostOf))) {
    const known = new Set(forwarded.filter((server) => parseEndpoint(server)?.host === host));
    const usual = `${host}:${apiPort}`;
    for (const server of new Set([...known, usual])) direct.push({ kind: "apiPort", server });
    // Most proxies forbid the usual port, and that refusal would hide what is wrong with the forwarded one.
    for (const server of known.size > 0 ? known : [usual]) {
      // The last way stays listed when its proxy is no longer set, so that its failure names the missing setting.
      const way = findProxyWay(server) ?? (used?.kind === "proxy" && used.server === server ? used : undefined);
      if (way !== undefined) proxied.push(way);
    }
  }
  return [...direct, ...proxied].sort((one, other) => Number(isSameWay(other, used)) - Number(isSameWay(one, used)));
}
