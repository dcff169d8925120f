/** Whether the board's ports are free, its address ranges distinct, and its name servers and broker usable. */
import type { HostFacts, Listener } from "../facts.ts";
import type { Finding } from "../finding.ts";
import { checkRanges } from "./ranges.ts";

export function checkNetwork(facts: HostFacts): readonly Finding[] {
  return [
    ...checkPorts(facts),
    ...checkIngressPorts(facts),
    ...checkRanges({ ...facts.wanted, routes: facts.network.routes, ownLinks: facts.fleet.links }),
    ...checkResolver(facts),
    ...checkNameServer(facts),
    ...checkArping(facts),
    ...checkBootWait(facts),
    ...checkBroker(facts),
  ];
}

/** The message size that a broker must accept: voters send an object of up to 3 MiB in one message. */
const brokerBytesMin = 4 * 1_024 * 1_024;

function checkBroker({ fleet: { sharedBroker } }: HostFacts): readonly Finding[] {
  if (sharedBroker === undefined || sharedBroker.messageBytesMax >= brokerBytesMin) return [];
  const { url, messageBytesMax } = sharedBroker;
  return [
    {
      check: "broker-limit",
      severity: "error",
      what: `the broker ${url} accepts messages of at most ${messageBytesMax} bytes`,
      why: "it disconnects a voter that sends a larger object to the others",
      fix: `raise the limit to ${brokerBytesMin} bytes: max_packet_size in Mosquitto's configuration, mqtt.max_packet_size in EMQX's`,
    },
  ];
}

function checkNameServer({ requirements: { programs } }: HostFacts): readonly Finding[] {
  if (programs.unbound) return [];
  return [
    {
      check: "name-server",
      severity: "warning",
      what: "unbound is missing",
      why: "it resolves the names of Services; without it, pods of this board reach them only by address",
      fix: "apt-get install unbound, then systemctl disable --now unbound: bramble starts its own instance",
    },
  ];
}

function checkArping({ requirements: { programs } }: HostFacts): readonly Finding[] {
  if (programs.arping) return [];
  return [
    {
      check: "arping",
      severity: "note",
      what: "arping is missing",
      why: "this board cannot answer ARP requests for Services that have their own LAN address",
      fix: "apt-get install iputils-arping",
    },
  ];
}

interface WantedPort {
  readonly protocol: "tcp" | "udp";
  readonly port: number;
  readonly use: string;
  readonly option: string;
  readonly isForVoters: boolean;
}

function wantedPorts({ wanted: { ports } }: HostFacts): readonly WantedPort[] {
  const voter = { protocol: "tcp", isForVoters: true } as const;
  return [
    { ...voter, port: ports.api, use: "the API", option: "--api-port" },
    { ...voter, port: ports.mqtt, use: "the control broker", option: "--mqtt-port" },
    { ...voter, port: ports.telemetry, use: "the telemetry broker", option: "" },
    { protocol: "udp", isForVoters: false, port: ports.wireguard, use: "WireGuard", option: "--wireguard-port" },
  ];
}

function checkPorts(facts: HostFacts): readonly Finding[] {
  const { network, fleet, requirements } = facts;
  // Only root can see which process listens, and it may be bramble itself.
  if (requirements.uid !== 0) return [];
  // Skip the check while bramble runs: it uses these ports itself, and its WireGuard port shows no process.
  if (fleet.processId !== undefined) return [];
  const isMere = fleet.identity?.isVoter === false;
  return wantedPorts(facts).flatMap(({ protocol, port, use, option, isForVoters }) => {
    const taker = network.listeners.find((listener) => listener.protocol === protocol && listener.port === port);
    if (taker === undefined || (isLeftoverTunnel(facts, taker) && protocol === "udp")) return [];
    const find = `ss -l${protocol === "tcp" ? "t" : "u"}np 'sport = :${port}'`;
    const choice =
      fleet.identity === undefined
        ? `choose another port at init and join with ${option}`
        : "change ports in identity.json";
    const other = option === "" ? "" : `, or ${choice}`;
    return [
      {
        check: "port-taken",
        severity: isForVoters && isMere ? "note" : "error",
        what: `${protocol.toUpperCase()} port ${port} is in use by ${describeListener(taker)}, and ${use} needs it`,
        why: isForVoters ? "a voter cannot start without it" : "without it, pods cannot reach pods on other boards",
        fix: `stop that program (${find} shows it)${other}`,
      },
    ];
  });
}

/** Checks ports 80 and 443. If one is in use, only Ingresses are affected. */
function checkIngressPorts({ network: { listeners }, requirements: { uid } }: HostFacts): readonly Finding[] {
  if (uid !== 0) return [];
  return [80, 443].flatMap((port) => {
    const taker = listeners.find((listener) => listener.protocol === "tcp" && listener.port === port);
    // haproxy is Bramble's own Ingress proxy, so it is no conflict.
    if (taker === undefined || taker.program === "haproxy") return [];
    return [
      {
        check: "ingress-port",
        severity: "note",
        what: `TCP port ${port} is in use by ${describeListener(taker)}`,
        why: "this board serves no Ingresses at that port",
        fix: "if it should, stop that program, or set ingressHttpPort and ingressHttpsPort in /etc/bramble/config.yaml",
      },
    ];
  });
}

/** Whether the listener is bramble's own tunnel, left from an earlier run. The next start reuses it. */
function isLeftoverTunnel({ fleet }: HostFacts, { processId, program }: Listener): boolean {
  return fleet.links.length > 0 && (processId === undefined || program === "wireguard-go");
}

function describeListener({ program, processId }: Listener): string {
  return program === undefined ? "another program" : `${program} (process ${processId})`;
}

function checkResolver({ network: { nameServers, upstreamServers } }: HostFacts): readonly Finding[] {
  const check = "resolver";
  if (nameServers.length === 0) {
    const why =
      "registries cannot be found by name, and pods resolve only the fleet's names; at an offline site this may be intended";
    const fix = "add to /etc/resolv.conf: nameserver <the router's address>";
    return [{ check, severity: "note", what: "/etc/resolv.conf names no name server", why, fix }];
  }
  if (!nameServers.every(isLoopback) || upstreamServers.some((server) => !isLoopback(server))) return [];
  return [
    {
      check,
      severity: "warning",
      what: `the only name server is a stub on this board itself (${nameServers.join(", ")})`,
      why: "pods use the board's name servers, but inside a pod 127.0.0.1 is the pod itself",
      fix: "let the stub also listen on the board's own address and put that into /etc/resolv.conf, or use the router's address",
    },
  ];
}

function checkBootWait({ network: { waitService } }: HostFacts): readonly Finding[] {
  if (waitService === undefined) return [];
  const path = `/etc/systemd/system/${waitService}.d/bramble.conf`;
  return [
    {
      check: "boot-wait",
      severity: "note",
      what: `${waitService} delays the engine at boot until there is a network`,
      why: "a board that boots while the router is down has no pods for one or two minutes",
      fix: `set TimeoutStartSec=10s under [Service] in ${path}, then systemctl daemon-reload`,
      steps: [
        { kind: "write", path, text: "[Service]\nTimeoutStartSec=10s\n" },
        { kind: "run", command: ["systemctl", "daemon-reload"] },
      ],
    },
  ];
}

function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "::1";
}
