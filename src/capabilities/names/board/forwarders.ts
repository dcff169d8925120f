import { parseResolvConf } from "#lib/resolv-conf.ts";

/** glibc also uses at most three resolvers. */
const serversMax = 3;

/**
 * Addresses of the resolvers in a `resolv.conf`. Those in `own` are left out, because they would send the queries back.
 *
 * `interfaces`: the indexes of the board's interfaces by name. A link-local address gets the index in place of the name,
 * which older versions of unbound do not read, and is left out if the board has no such interface.
 */
export function chooseForwarders(
  resolvConf: string,
  own: readonly string[],
  interfaces: ReadonlyMap<string, number>,
): readonly string[] {
  return parseResolvConf(resolvConf)
    .nameservers.filter((server) => !own.includes(server))
    .flatMap((server) => {
      const [address, zone] = server.split("%");
      if (zone === undefined || /^\d+$/.test(zone)) return [server];
      return interfaces.has(zone) ? [`${address}%${interfaces.get(zone)}`] : [];
    })
    .slice(0, serversMax);
}
