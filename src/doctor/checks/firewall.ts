/** Whether a firewall on the board drops packets that Bramble needs, and the commands that let them pass. */
import { addressAt, parsePrefix } from "../../lib/ipv4.ts";
import type { HostFacts } from "../facts.ts";
import type { Finding, Severity } from "../finding.ts";
import { droppingChains, type FilterChain, type FilterTable, type Packet } from "../packet-filter.ts";

const bridge = "bramble0";
const tunnel = "bramble-wg";

type Opening =
  | { readonly kind: "port"; readonly protocol: "tcp" | "udp"; readonly port: number }
  /** Packets from the link to the board, packets from it that are forwarded, and packets that are forwarded to it. */
  | { readonly kind: "input" | "from" | "to"; readonly link: string };

interface Need {
  readonly opening: Opening;
  readonly packet: Packet;
  readonly use: string;
  readonly severity: Severity;
}

interface Blocked extends Need {
  readonly chain: FilterChain;
}

export function checkFirewall(facts: HostFacts): readonly Finding[] {
  const needs = [...linkNeeds(facts), ...portNeeds(facts)];
  return facts.firewall.flatMap((table) => {
    const blocked = needs.flatMap((need) => droppingChains(table, need.packet).map((chain) => ({ ...need, chain })));
    const [gravest] = blocked;
    if (gravest === undefined) return [];
    const { name, fix } = adviceFor(table, blocked);
    return {
      check: "firewall",
      severity: gravest.severity,
      what: `the firewall (${name}) drops packets that bramble needs`,
      why: `it blocks ${distinct(blocked.map(({ use }) => use)).join("; ")}`,
      fix,
    };
  });
}

/** The gravest first, as in `portNeeds`. */
function linkNeeds(facts: HostFacts): readonly Need[] {
  const pods = parsePrefix(facts.wanted.podCidr);
  const pod = pods === undefined ? {} : { source: [addressAt(pods, 2)] };
  const toPod = pods === undefined ? {} : { destination: [addressAt(pods, 1)] };
  const lan = lanLinks(facts);
  const first = { family: ["ipv4"], protocol: ["tcp"], port: ["10053"], state: ["new"] };
  const need = (kind: "input" | "from" | "to", link: string, use: string, packet: Omit<Packet, "hook">): Need => ({
    opening: { kind, link },
    packet: { hook: kind === "input" ? "input" : "forward", ...first, ...packet },
    use,
    severity: "error",
  });
  const fromOutside = { ...toPod, in: lan, state: ["new", "dnat"] };
  return [
    need("input", bridge, "the name server and this board, for its pods", {
      ...pod,
      ...toPod,
      in: [bridge],
      protocol: ["udp"],
    }),
    need("input", tunnel, "this board, for pods of other boards", { ...pod, ...toPod, in: [tunnel] }),
    need("from", bridge, "connections of pods", { ...pod, in: [bridge], out: lan }),
    need("from", tunnel, "connections of pods", { ...pod, ...toPod, in: [tunnel], out: [bridge] }),
    need("to", bridge, "NodePorts and load balancers", { ...fromOutside, out: [bridge] }),
    need("to", tunnel, "NodePorts and load balancers", { ...fromOutside, out: [tunnel] }),
  ];
}

function portNeeds(facts: HostFacts): readonly Need[] {
  const { api, mqtt, telemetry, wireguard } = facts.wanted.ports;
  const need = (protocol: "tcp" | "udp", port: number, use: string, severity: Severity): Need => ({
    opening: { kind: "port", protocol, port },
    packet: {
      ...{ hook: "input", family: ["ipv4"], in: lanLinks(facts), state: ["new"] },
      ...{ protocol: [protocol], port: [`${port}`] },
    },
    use: `${use} (${port}/${protocol})`,
    severity,
  });
  const ofVoters = facts.fleet.identity?.isVoter === false ? "note" : "warning";
  const proxied = facts.network.listeners.filter(({ program, address }) => {
    return program === "haproxy" && ["0.0.0.0", "::"].includes(address);
  });
  const webPorts = proxied.length === 0 ? [80, 443] : distinct(proxied.map(({ port }) => port));
  return [
    need("udp", wireguard, "WireGuard", "warning"),
    need("tcp", api, "a voter's API and joining", ofVoters),
    need("tcp", mqtt, "a voter's control broker", ofVoters),
    need("tcp", telemetry, "a voter's public topics", "note"),
    ...webPorts.map((port) => need("tcp", port, "Ingresses", "note")),
    need("udp", 8885, "Services' addresses on the LAN", "note"),
    need("udp", 5353, "the search for voters that moved", "note"),
  ];
}

/** The links with a default route, or on a site without a router all that are not made for containers. */
function lanLinks({ network: { routes } }: HostFacts): readonly string[] {
  const defaults = routes.filter(({ prefix }) => prefix === "0.0.0.0/0");
  const links = (defaults.length > 0 ? defaults : routes).map(({ link }) => link);
  return distinct(links.filter((link) => !/^(bramble|docker|br-)/.test(link)));
}

function adviceFor(table: FilterTable, blocked: readonly Blocked[]): { readonly name: string; readonly fix: string } {
  const commands = (command: (each: Blocked) => string) => distinct(blocked.map(command)).join(" && ");
  const hasChain = (start: string) => table.chains.some(({ name }) => name.startsWith(start));
  if (hasChain("ufw-")) return { name: "ufw", fix: commands(ufwCommand) };
  if (table.name === "inet firewalld" || hasChain("INPUT_ZONES")) {
    return { name: "firewalld", fix: `${commands(firewalldCommand)} && firewall-cmd --reload` };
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
  if (opening.kind === "port") return `ufw allow ${opening.port}/${opening.protocol}`;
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
  const place = [...table.name.split(" "), chain.name].map(shellWord).join(" ");
  const insert = (match: string) => `nft insert rule ${place} ${match} accept`;
  if (opening.kind === "port") return insert(`${opening.protocol} dport ${opening.port}`);
  if (opening.kind !== "to") return insert(`iifname ${opening.link}`);
  // A chain that drops by default need not have a rule for replies.
  return [`ct status dnat`, `ct state established,related`]
    .map((match) => insert(`oifname ${opening.link} ${match}`))
    .join(" && ");
}

function shellWord(text: string): string {
  return /^[\w.-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

function distinct<T>(items: readonly T[]): readonly T[] {
  return Array.from(new Set(items));
}
