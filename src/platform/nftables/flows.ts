/** Lists and ends single connections with `conntrack`. */

import type { Flow, Flows } from "#network/policies/ports.ts";
import { createLinkCommands } from "../host/network/link-commands.ts";
import type { RunCommand } from "../host/run-command.ts";
import { conntrackCommand } from "./connections.ts";

const protocolNames: Readonly<Record<string, string>> = { "6": "tcp", "17": "udp", "132": "sctp" };

export function createFlows(run: RunCommand): Flows {
  const conntrack = conntrackCommand(run);
  return {
    async list() {
      const flows = (await conntrack("--dump", "--family", "ipv4"))
        .split("\n")
        .flatMap((line) => parseFlow(line) ?? []);
      if (flows.length === 0) return [];
      const own = new Set((await createLinkCommands(run).addresses()).map(({ address }) => address));
      return flows.filter(({ client, server }) => !own.has(client) && !own.has(server));
    },

    async cut({ protocol, client, target, clientPort, targetPort }) {
      const ports = clientPort === undefined ? [] : ["--sport", `${clientPort}`, "--dport", `${targetPort}`];
      await conntrack("--delete", "--proto", protocol, "--orig-src", client, "--orig-dst", target, ...ports);
    },
  };
}

/**
 * Parses a line of `conntrack --dump`. Each of `src=`, `dst=`, `sport=` and `dport=` occurs twice: first for the
 * client's packets, then for the replies.
 */
function parseFlow(line: string): Flow | undefined {
  const values = (name: string) => Array.from(line.matchAll(new RegExp(` ${name}=(\\S+)`, "g")), ([, value]) => value);
  const [client, server] = values("src");
  const [target] = values("dst");
  // Uses the protocol's number, because its name is `unknown` for protocols such as ESP, which conntrack rejects.
  const protocol = line
    .split(/\s+/)
    .find((word, at, words) => /^\d+$/.test(word) && !/^ipv[46]$/.test(words[at - 1] ?? ""));
  if (protocol === undefined || client === undefined || server === undefined || target === undefined) return undefined;
  const number = (text: string | undefined) => (text === undefined ? undefined : Number(text));
  const [clientPort, serverPort] = values("sport").map(number);
  const [targetPort] = values("dport").map(number);
  return { protocol: protocolNames[protocol] ?? protocol, client, target, clientPort, targetPort, server, serverPort };
}
