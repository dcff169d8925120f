/** The likeliest cause of each pattern of failures in a fleet, and its remedy. */
import type { FleetBoard, PodProblem } from "./evidence.ts";

export interface Explanation {
  readonly cause: string;
  readonly remedy: string;
}

const runDoctor = "run `bramble doctor` on the board";

export const causes = {
  offline: {
    cause: "the board has no connection to a voter",
    remedy: "check its power and network; if it is gone for good, remove it with `bramble boards remove`",
  },
  bridge: {
    cause: "the bridge bramble0 is down, or a firewall on the board drops forwarded packets",
    remedy: `check \`ip link show bramble0\`, and ${runDoctor}: it names a firewall and the commands that open it`,
  },
  forwarding: {
    cause: "the board does not forward packets: net.ipv4.ip_forward is off, or a firewall drops them",
    remedy: `${runDoctor}: it finds both`,
  },
  mtu: {
    cause: "the path carries smaller packets than the tunnel sends (MTU), or is very slow",
    remedy: "set the MTU of the board's network interface to that of the path, or raise the MTU of the path",
  },
  serviceRules: {
    cause: "the board's rules for Services are missing or out of date, or a firewall drops forwarded packets",
    remedy: `check \`bramble get events -A\` for RulesRefused, and ${runDoctor}`,
  },
  nodePortRules: {
    cause: "the board's kernel refuses the rules for NodePorts, or the board no longer has the address of its Node",
    remedy: `check \`bramble get events -A\` for RulesRefused, and ${runDoctor}`,
  },
  nodePortFirewall: {
    cause: "a firewall on the board or in the LAN drops connections to the ports 30000 to 32767",
    remedy: `open these ports; ${runDoctor} for the commands`,
  },
  nameServerSilent: {
    cause: "the board's name server (unbound) does not run or hangs, or a firewall drops packets from bramble0",
    remedy: `${runDoctor}, and check its log: \`journalctl -u bramble\``,
  },
  nameServerWrong: {
    cause: "pods use the board's resolver because unbound is missing, or unbound does not get the fleet's names",
    remedy: `${runDoctor}, and check its log: \`journalctl -u bramble\``,
  },
  resolver: {
    cause: "the resolvers in the board's /etc/resolv.conf do not answer, or cannot reach the internet",
    remedy: "name a working resolver there, or repair it; names of the fleet do not depend on it",
  },
} as const satisfies Record<string, Explanation>;

export function notReadyCause({ stateMessage }: FleetBoard): Explanation {
  return { cause: stateMessage || "its Node gives no reason", remedy: runDoctor };
}

/** The cause for boards whose pods reach each other, but not the pods of other boards. */
export function tunnelCause(boards: readonly FleetBoard[]): Explanation {
  const ports = [...new Set(boards.map(({ wireguardPort }) => wireguardPort))].join(", ");
  return {
    cause: `a firewall or router drops WireGuard's packets (UDP port ${ports}), or the tunnel bramble-wg is down`,
    remedy: `open UDP port ${ports} between the boards; \`bramble doctor\` on a board names its firewall, and \`bramble mesh status\` shows its handshakes`,
  };
}

export function podCause({ kind, message }: PodProblem): Explanation {
  switch (kind) {
    case "refused":
      return {
        cause: `the API refused an object of the doctor: ${message}`,
        remedy: "exempt namespaces with the label bramble.io/doctor from the policy or webhook that refuses it",
      };
    case "noProgram":
      return {
        cause: `the doctor's pods run the board's /usr/bin/perl, which did not start: ${message}`,
        remedy: "install Perl on the board (Debian's package perl-base)",
      };
    case "late":
      return {
        cause: message || "the board did not run the pod in time and gave no reason: its engine may hang",
        remedy: `${runDoctor}; for a board that is only slow, give a longer --timeout`,
      };
    case "failed":
      return { cause: message || "the pod ended without a result", remedy: runDoctor };
  }
}
