import { hotspotCidr, mayHaveHotspot } from "#lib/hotspot-range.ts";
import { bridgeName, tableName, tunnelName } from "../ports.ts";
import { serviceMark } from "../services/connection-mark.ts";
import { canaryChain } from "./canary.ts";
import { renderSegmentChains } from "./segment-sizes.ts";

export interface RuleTableRequest {
  readonly podCidr: string;
  /** The destination ranges for which pod packets are not masqueraded. */
  readonly flatCidrs: readonly string[];
  /** The other networks that the board reaches without a router. */
  readonly attachedCidrs?: readonly string[];
  /** The route from the API's address to a voter; undefined if no voter is known. */
  readonly api?: ApiRoute | undefined;
  /** The board's name server; undefined if there is none. */
  readonly dns?: DnsRoute | undefined;
  /** Whether another program has routing rules, which may depend on the marks of packets. */
  readonly isBesideVpn?: boolean;
}

export interface ApiRoute {
  readonly service: Endpoint;
  /** The API endpoint of a reachable voter, to which the Service's traffic is sent. */
  readonly voter: Endpoint;
}

export interface DnsRoute {
  /** The name server's address in the pods' `resolv.conf`. */
  readonly address: string;
  /** The name server itself, for UDP and TCP. It must not be on loopback, which pods cannot reach. */
  readonly listener: Endpoint;
}

export interface Endpoint {
  /** An IPv4 address. */
  readonly address: string;
  readonly port: number;
}

/**
 * The board's nftables table. Packets from its own pods to the outside get the board's address. The addresses of the
 * API and of the name server lead to a voter and to the board's name server, for pods and for the board itself.
 *
 * Two chains protect the rules of Services. `route_localnet` lets the board's 127.0.0.1 reach pods, but pods must not
 * reach the board's loopback. And pods of one board must send packets to each other through the board: ICMP redirects
 * would give them a shorter way, and replies would bypass the rules.
 *
 * The table replaces an earlier version in the same transaction. Its first two lines make `delete` succeed even if
 * there is none.
 */
export function renderRuleTable(request: RuleTableRequest, name = tableName): string {
  const { podCidr, flatCidrs, attachedCidrs = [], api, dns, isBesideVpn = false } = request;
  const canary = canaryChain("mesh");
  const routes = [...(api === undefined ? [] : [apiRule(api)]), ...(dns === undefined ? [] : [dnsRule(dns)])];
  const toHotspot = flatCidrs.some((range) => mayHaveHotspot(range, podCidr))
    ? `\t\tip saddr ${podCidr} ip daddr ${hotspotCidr} oifname != "${tunnelName}" masquerade\n`
    : "";
  return `table ip ${name} {
}
delete table ip ${name}
table ip ${name} {
	chain postrouting {
		type nat hook postrouting priority srcnat; policy accept;
		ip saddr ${podCidr} ip daddr != { ${flatCidrs.join(", ")} } oifname != "${bridgeName}" masquerade
${toHotspot}	}
	chain loopback {
		type filter hook prerouting priority raw; policy accept;
		iifname { "${bridgeName}", "${tunnelName}" } ip daddr 127.0.0.0/8 drop
	}
	chain redirects {
		type filter hook output priority raw; policy accept;
		oifname "${bridgeName}" icmp type redirect drop
	}
	chain ${canary.name} {
		${canary.hook}; policy accept;
		${canary.rules.join("; ")}
	}
${renderSegmentChains([...flatCidrs, ...attachedCidrs])}${isBesideVpn ? unmarkChain : ""}${renderRoutes(routes)}}
`;
}

/**
 * Tailscale copies the third byte of a connection's mark to its packets, at priority -150, and routes by it. For a
 * Service, that byte holds the port's index. So this chain clears the copy.
 */
const unmarkChain = `	chain unmark {
		type filter hook prerouting priority -149; policy accept;
		ct mark & ${serviceMark.mask} == ${serviceMark.value} meta mark set meta mark & 0xff00ffff
	}
`;

export type Routes = Pick<RuleTableRequest, "api" | "dns">;

/** Reads the DNAT targets for the API and DNS from the listing of a table that the previous process left. */
export function readRoutes(table: string): Routes {
  const routes = table.split("\n").flatMap((line) => {
    const [, address] = /\bip daddr ([\d.]+)/.exec(line) ?? [];
    const [, port] = /\bdport (\d+)/.exec(line) ?? [];
    const [, toAddress, toPort] = /\bdnat (?:\w+ )*to ([\d.]+):(\d+)/.exec(line) ?? [];
    if (address === undefined || port === undefined || toAddress === undefined) return [];
    return { from: { address, port: Number(port) }, to: { address: toAddress, port: Number(toPort) } };
  });
  const api = routes.find(({ from }) => from.port !== 53);
  const dns = routes.find(({ from }) => from.port === 53);
  return {
    api: api && { service: api.from, voter: api.to },
    dns: dns && { address: dns.from.address, listener: dns.to },
  };
}

function apiRule({ service, voter }: ApiRoute): string {
  return `ip daddr ${service.address} tcp dport ${service.port} dnat to ${voter.address}:${voter.port}`;
}

function dnsRule({ address, listener }: DnsRoute): string {
  return `ip daddr ${address} meta l4proto { tcp, udp } th dport 53 dnat to ${listener.address}:${listener.port}`;
}

function renderRoutes(rules: readonly string[]): string {
  if (rules.length === 0) return "";
  const lines = rules.map((rule) => `		${rule}\n`).join("");
  return `	chain prerouting {
		type nat hook prerouting priority dstnat; policy accept;
${lines}	}
	chain output {
		type nat hook output priority -100; policy accept;
${lines}	}
`;
}
