/** Checks whether a firewall drops packets that Bramble needs, and suggests commands that allow them. */
import { quote } from "shlex";
import { addressAt, parsePrefix } from "#lib/ipv4.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { HostFacts, Wanted } from "../facts.ts";
import type { Finding, FixStep, Severity } from "../finding.ts";
import { droppingChains, type FilterChain, type FilterTable, type Packet } from "../packet-filter.ts";

const bridge = "bramble0";
const tunnel = "bramble-wg";

type Opening =
  | { readonly kind: "port"; readonly protocol: "tcp" | "udp"; readonly port: number; readonly isOutgoing?: boolean }
  /** `input`: from the link to the board. `from`: forwarded from the link. `to`: forwarded to the link. */
  | { readonly kind: "input" | "from" | "to"; readonly link: string };

interface Need {
  readonly opening: Opening;
  readonly packet: Packet;
  readonly use: string;
  readonly severity: Severity;
  /** True if pods need these packets to resolve names or to be reachable. */
  readonly isVital?: boolean;
}

interface Blocked extends Need {
  readonly chain: FilterChain;
}

/** The facts that determine which packets a board needs. */
export interface FirewallBoard extends Pick<Wanted, "ports" | "podCidr"> {
  /** Undefined if the board has no fleet yet. */
  readonly isVoter: boolean | undefined;
  readonly lanLinks: readonly string[];
  /** The ports of Ingresses. */
  readonly webPorts: readonly number[];
}

export function checkFirewall(facts: HostFacts): readonly Finding[] {
  const proxied = facts.network.listeners.filter(({ program, address }) => {
    return program === "haproxy" && ["0.0.0.0", "::"].includes(address);
  });
  const webPorts = proxied.length === 0 ? [80, 443] : distinct(proxied.map(({ port }) => port));
  const board = { ...facts.wanted, isVoter: facts.fleet.identity?.isVoter, lanLinks: lanLinks(facts), webPorts };
  return blockingTables(facts.firewall, [...linkNeeds(board), ...portNeeds(board)]).map(
    ({ table, name, fix, blocked, uses }) => {
      // The automatic fix leaves optional ports closed, because they may be closed on purpose.
      const needed = blocked.filter(({ severity }) => severity !== "note");
      const commands = needed.length === 0 ? undefined : suggestFix(table, needed).commands;
      return {
        check: "firewall",
        severity: blocked[0]?.severity ?? "note",
        what: `the firewall (${name}) drops packets that bramble needs`,
        why: `it blocks ${uses}`,
        fix,
        ...(commands !== undefined && { steps: commands.map((command): FixStep => ({ kind: "run", command })) }),
      };
    },
  );
}

/** Returns the firewall faults for traffic that the board needs now. `needsPorts`: other boards connect to this one. */
export function firewallFaults(
  firewall: readonly FilterTable[],
  board: FirewallBoard,
  { hasPeers, needsPorts }: { readonly hasPeers: boolean; readonly needsPorts: boolean },
): readonly Fault[] {
  const ofLinks = linkNeeds(board).filter(({ opening }) => hasPeers || !("link" in opening && opening.link === tunnel));
  const ofPorts = portNeeds(board).filter(({ severity }) => needsPorts && severity !== "note");
  // Reports only the first table; the next one appears once that is fixed.
  return blockingTables(firewall, [...ofLinks, ...ofPorts])
    .slice(0, 1)
    .map(({ name, fix, blocked, uses }) => ({
      reason: "FirewallDrops",
      message: `the board's firewall (${name}) blocks ${uses}`,
      remedy: `on the board, run: ${fix}`,
      condition: blocked.some(({ isVital }) => isVital) ? "NetworkUnavailable" : "Degraded",
      isSteady: true,
    }));
}

function blockingTables(firewall: readonly FilterTable[], needs: readonly Need[]) {
  return firewall.flatMap((table) => {
    const blocked = needs.flatMap((need) => droppingChains(table, need.packet).map((chain) => ({ ...need, chain })));
    const uses = distinct(blocked.map(({ use }) => use)).join("; ");
    return blocked.length === 0 ? [] : [{ ...suggestFix(table, blocked), table, blocked, uses }];
  });
}

/** Lists the traffic that the pod interfaces need, the most severe first. */
function linkNeeds({ podCidr, lanLinks: lan }: FirewallBoard): readonly Need[] {
  const pods = parsePrefix(podCidr);
  const pod = pods === undefined ? {} : { source: [addressAt(pods, 2)] };
  const toPod = pods === undefined ? {} : { destination: [addressAt(pods, 1)] };
  const first = { family: ["ipv4"], protocol: ["tcp"], port: ["10053"], state: ["new"] };
  const need = (kind: "input" | "from" | "to", link: string, use: string, packet: Omit<Packet, "hook">): Need => ({
    opening: { kind, link },
    packet: { hook: kind === "input" ? "input" : "forward", ...first, ...packet },
    use,
    severity: "error",
    isVital: (kind === "input" && link === bridge) || (kind === "from" && link === tunnel),
  });
  const fromOutside = { ...toPod, in: lan, state: ["new", "dnat"] };
  return [
    need("input", bridge, "queries of pods to the name server", {
      ...pod,
      ...toPod,
      in: [bridge],
      protocol: ["udp"],
    }),
    need("input", tunnel, "packets from other boards' pods to this board", { ...pod, ...toPod, in: [tunnel] }),
    need("from", bridge, "connections of pods", { ...pod, in: [bridge], out: lan }),
    need("from", tunnel, "connections of pods", { ...pod, ...toPod, in: [tunnel], out: [bridge] }),
    need("to", bridge, "NodePorts and load balancers", { ...fromOutside, out: [bridge] }),
    need("to", tunnel, "NodePorts and load balancers", { ...fromOutside, out: [tunnel] }),
  ];
}

function portNeeds({ ports, isVoter, lanLinks: lan, webPorts }: FirewallBoard): readonly Need[] {
  const { api, mqtt, telemetry, wireguard } = ports;
  const need = (protocol: "tcp" | "udp", port: number, use: string, severity: Severity): Need => ({
    opening: { kind: "port", protocol, port },
    packet: {
      hook: "input",
      family: ["ipv4"],
      in: lan,
      state: ["new"],
      protocol: [protocol],
      port: [`${port}`],
    },
    use: `${use} (${port}/${protocol})`,
    severity,
  });
  const ofVoters = isVoter === false ? "note" : "warning";
  return [
    need("udp", wireguard, "WireGuard", "warning"),
    {
      ...need("udp", wireguard, "outgoing packets of WireGuard", "warning"),
      opening: { kind: "port", protocol: "udp", port: wireguard, isOutgoing: true },
      packet: { hook: "output", family: ["ipv4"], out: lan, state: ["new"], protocol: ["udp"], port: [`${wireguard}`] },
    },
    need("tcp", api, "a voter's API and joining", ofVoters),
    need("tcp", mqtt, "a voter's control broker", ofVoters),
    need("tcp", telemetry, "a voter's public topics", "note"),
    ...webPorts.map((port) => need("tcp", port, "Ingresses", "note")),
    need("udp", 8885, "Services' addresses on the LAN", "note"),
    need("udp", 5353, "the search for voters whose address has changed", "note"),
  ];
}

/** The links with a default route or, if the site has no router, all links except container links. */
function lanLinks({ network: { routes } }: HostFacts): readonly string[] {
  const defaults = routes.filter(({ prefix }) => prefix === "0.0.0.0/0");
  const links = (defaults.length > 0 ? defaults : routes).map(({ link }) => link);
  return distinct(links.filter((link) => !/^(bramble|docker|br-)/.test(link)));
}

interface Advice {
  readonly name: string;
  readonly fix: string;
  /** The commands for `--fix`; set only for firewalls that save their changes themselves. */
  readonly commands?: readonly (readonly [string, ...string[]])[];
}

/** Turns a shell line into commands for `--fix`. Splitting at spaces is safe: no argument contains one. */
function commandAdvice(name: string, fix: string): Advice {
  const commands = fix.split(" && ").map((line) => {
    const [program = "", ...args] = line.split(" ");
    return [program, ...args] as const;
  });
  return { name, fix, commands };
}

function suggestFix(table: FilterTable, blocked: readonly Blocked[]): Advice {
  const commands = (command: (each: Blocked) => string) => distinct(blocked.map(command)).join(" && ");
  const hasChain = (start: string) => table.chains.some(({ name }) => name.startsWith(start));
  if (hasChain("ufw-")) return commandAdvice("ufw", commands(ufwCommand));
  if (table.name === "inet firewalld" || hasChain("INPUT_ZONES")) {
    return commandAdvice("firewalld", `${commands(firewalldCommand)} && firewall-cmd --reload`);
  }
  if (table.program === "iptables") {
    const fix = `${commands(iptablesCommand)} # to keep these rules after a reboot: netfilter-persistent save`;
    return { name: "iptables", fix };
  }
  const inserts = commands((each) => nftCommand(table, each));
  return {
    name: `nftables, table ${table.name}`,
    fix: `${inserts} # to keep these rules after a reboot, add them to /etc/nftables.conf`,
  };
}

function ufwCommand({ opening }: Need): string {
  if (opening.kind === "port")
    return `ufw allow ${opening.isOutgoing ? "out " : ""}${opening.port}/${opening.protocol}`;
  if (opening.kind === "input") return `ufw allow in on ${opening.link}`;
  return `ufw route allow ${opening.kind === "from" ? "in" : "out"} on ${opening.link}`;
}

function firewalldCommand({ opening }: Need): string {
  return opening.kind === "port"
    ? `firewall-cmd --permanent --add-port=${opening.port}/${opening.protocol}`
    : `firewall-cmd --permanent --zone=trusted --add-interface=${opening.link}`;
}

function iptablesCommand({ opening, chain }: Blocked): string {
  const insert = (match: string) => `iptables -I ${chain.name} ${match} -j ACCEPT`;
  if (opening.kind === "port") return insert(`-p ${opening.protocol} --dport ${opening.port}`);
  if (opening.kind !== "to") return insert(`-i ${opening.link}`);
  return insert(`-o ${opening.link} -m conntrack --ctstate DNAT,RELATED,ESTABLISHED`);
}

function nftCommand(table: FilterTable, { opening, chain }: Blocked): string {
  const place = [...table.name.split(" "), chain.name].map(quote).join(" ");
  const insert = (match: string) => `nft insert rule ${place} ${match} accept`;
  if (opening.kind === "port") return insert(`${opening.protocol} dport ${opening.port}`);
  if (opening.kind !== "to") return insert(`iifname ${opening.link}`);
  // Also accepts replies, because a chain that drops by default may have no rule for them.
  return [`ct status dnat`, `ct state established,related`]
    .map((match) => insert(`oifname ${opening.link} ${match}`))
    .join(" && ");
}

function distinct<T>(items: readonly T[]): readonly T[] {
  return Array.from(new Set(items));
}
