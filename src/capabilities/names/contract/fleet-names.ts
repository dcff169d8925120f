/** Reads the host names and stub domains that a fleet's pods can resolve besides the names of Services. */

import { clusterDomain } from "#api/services/cluster-dns.ts";
import { isIpAddress } from "#api/validation/network.ts";
import { ownValue } from "#lib/own-value.ts";

export interface FleetNames {
  /** Addresses by name. A name that begins with `*.` stands for that domain and all names in it. */
  readonly hosts: ReadonlyMap<string, readonly string[]>;
  /** Name servers by domain: `192.168.1.2`, or with a port `192.168.1.2@5353`. */
  readonly stubs: ReadonlyMap<string, readonly string[]>;
}

export interface ReadFleetNames {
  /** The names from all valid lines. */
  readonly names: FleetNames;
  readonly faults: readonly { readonly key: string; readonly why: string }[];
}

/** The longest text per key. The name server's whole configuration must fit into one command argument of 128 kB. */
const lengthMax = 16_000;
const entriesMax = 500;
/** The ports of the boards' name servers. */
const ownPorts = /@1005[3-6]$/;

/** Parses the ConfigMap's `hosts` and `forward` keys. Forwarding to `ownAddresses` is refused, to avoid a loop. */
export function readFleetNames(
  data: Readonly<Record<string, string>> = {},
  ownAddresses: readonly string[],
): ReadFleetNames {
  const hosts = new Map<string, readonly string[]>();
  const stubs = new Map<string, readonly string[]>();
  const faults = Object.keys(data).flatMap((key) =>
    key === "hosts" || key === "forward" ? [] : { key, why: "only the keys hosts and forward are read" },
  );
  let entries = 0;
  const add = (table: Map<string, readonly string[]>, names: readonly string[], values: readonly string[]) => {
    entries += names.length * values.length;
    if (entries > entriesMax)
      return `there are more than ${entriesMax} names: keep them in a name server, and forward to it`;
    for (const name of names) table.set(name, Array.from(new Set([...(table.get(name) ?? []), ...values])));
    return undefined;
  };
  const readLines = (key: string, readLine: (words: readonly string[]) => string | undefined) => {
    const text = ownValue(data, key) ?? "";
    if (text.length > lengthMax) faults.push({ key, why: `it has more than ${lengthMax} characters` });
    const lines = text.length > lengthMax ? [] : text.toLowerCase().split(/\r\n?|\n/);
    for (const [index, line] of lines.entries()) {
      const words = line
        .replace(/#.*/, "")
        .match(/[^\s,]+/g)
        ?.map((word) => word.replace(/(?<=.)\.$/, ""));
      const why = words && readLine(words);
      if (why !== undefined) faults.push({ key, why: `line ${index + 1}: ${why}` });
    }
  };
  readLines("hosts", ([address = "", ...names]) => {
    if (!isIpAddress(address) || names.length === 0)
      return "write an address and its names: 192.168.1.5 nas.example.org";
    return names.map(findHostProblem).find((why) => why) ?? add(hosts, names, [address]);
  });
  readLines("forward", ([domain = "", ...written]) => {
    const servers = written.map((server) =>
      server.replace(/^(?:([\d.]+)|\[(.*)\]):(\d+)$/, "$1$2@$3").replace(/@53$/, ""),
    );
    if (servers.length === 0) return "write a domain and its name servers: example.org 192.168.1.2";
    return (
      findNameProblem(domain) ??
      servers.map((server) => findServerProblem(server, ownAddresses)).find((why) => why) ??
      add(stubs, [domain], servers)
    );
  });
  return { names: { hosts, stubs }, faults };
}

function findHostProblem(name: string): string | undefined {
  const domain = name.replace(/^\*\./, "");
  return findNameProblem(domain !== name && `.${clusterDomain}`.endsWith(`.${domain}`) ? clusterDomain : domain);
}

function findNameProblem(name: string): string | undefined {
  if (name.length > 253 || !/^[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name))
    return `${JSON.stringify(name.slice(0, 64))} is not a name`;
  return `.${name}`.endsWith(`.${clusterDomain}`)
    ? `the names in ${clusterDomain} belong to Services and boards`
    : undefined;
}

function findServerProblem(server: string, ownAddresses: readonly string[]): string | undefined {
  const [, address = "", port = "53"] = /^([^@]*)(?:@([1-9]\d{0,4}))?$/.exec(server) ?? [];
  if (!isIpAddress(address) || Number(port) > 65_535)
    return `${JSON.stringify(server.slice(0, 64))} is not an address such as 192.168.1.2 or 192.168.1.2:5353`;
  const isOwn = ownAddresses.includes(address) || ownPorts.test(server) || /^[0.:]+$/.test(address);
  return isOwn
    ? `${address} is the fleet's own name server, which would ask itself: name the server that knows the domain`
    : undefined;
}
