/** Finds the programs that listen on a board's ports, and the containers for which Docker or Podman forwards them. */
import { sameJson } from "#lib/same-json.ts";
import { allAddresses, type PortHolder, portKey } from "#network/board-ports/plan.ts";
import type { PortHolders } from "#network/board-ports/port-arbiter.ts";
import type { BoardPort } from "#network/services/port-claims.ts";
import { readKernelFile } from "../measurements/kernel-text.ts";
import type { RunCommand } from "../run-command.ts";

type Engine = "Docker" | "Podman";

/** Consecutive ports that an engine forwards to a container. */
interface PublishedRange {
  readonly engine: Engine;
  readonly protocol: BoardPort["protocol"];
  readonly address: string;
  readonly first: number;
  readonly last: number;
}

export function createPortHolders(run: RunCommand, isOwn: (pid: number) => boolean = isOwnProcess): PortHolders {
  let known: { readonly programs: readonly PortHolder[]; readonly containers: readonly PortHolder[] } | undefined;
  return {
    async read(ports, isFresh) {
      const wanted = new Map(ports.map((port) => [portKey(port), port]));
      const listed = parseSockets(await run(["ss", "--no-header", "-lntup"]), isOwn);
      const programs = listed.filter((holder) => wanted.has(portKey(holder)));
      if (isFresh || known === undefined || !sameJson(programs, known.programs))
        known = { programs, containers: await readContainers(run, [...wanted.values()]) };
      // An engine also keeps sockets open for its containers' ports. The container has the more useful name.
      const { containers } = known;
      const isOfEngine = (holder: PortHolder) =>
        containers.some((each) => portKey(each) === portKey(holder) && each.address === holder.address);
      return [...containers, ...programs.filter((holder) => !isOfEngine(holder))];
    },
  };
}

/** This process, or a server that it has started, such as the proxy of the Ingresses. That one gives way by itself. */
function isOwnProcess(pid: number): boolean {
  return pid === process.pid || readKernelFile(`/proc/${pid}/cmdline`).includes("/run/bramble/");
}

/** Parses lines such as `tcp LISTEN 0 511 [::]:80 [::]:* users:(("nginx",pid=7,fd=6))`. */
function parseSockets(text: string, isOwn: (pid: number) => boolean): readonly PortHolder[] {
  return text.split("\n").flatMap((line): readonly PortHolder[] => {
    const [, protocol, host = "", port] = /^(tcp|udp)\s+\S+\s+\d+\s+\d+\s+(\S+):(\d+)\s/.exec(line) ?? [];
    const users = Array.from(line.matchAll(/\("(.*?)",pid=(\d+),/g), ([, program, pid]) => ({ program, pid }));
    if (protocol === undefined || users.some(({ pid }) => isOwn(Number(pid)))) return [];
    // systemd shares the sockets that it has opened for a service.
    const program = (users.find(({ pid }) => pid !== "1") ?? users[0])?.program;
    // `*` is a socket for both IPv4 and IPv6.
    const address = host
      .replace(/%.*|[[\]]/g, "")
      .replace(/^::ffff:(?=.*\.)/, "")
      .replace("*", allAddresses);
    const name = program === undefined ? "another program" : `the program ${program}`;
    return [{ protocol: protocol === "tcp" ? "TCP" : "UDP", port: Number(port), address, name }];
  });
}

/** Reads the engines' packet rules, because they need no listening socket for a port. */
async function readContainers(run: RunCommand, ports: readonly BoardPort[]): Promise<readonly PortHolder[]> {
  const ranges = [
    // A board may have no iptables, or no table for NAT.
    ...parseIptables(await run(["iptables", "-w", "-t", "nat", "-S"]).catch(() => "")),
    ...parseNftables(await run(["nft", "--stateless", "--terse", "list", "ruleset"])),
  ];
  const holders: PortHolder[] = [];
  for (const [engine, ofEngine] of Map.groupBy(ranges, (range) => range.engine)) {
    const held = ofEngine.flatMap((range) =>
      ports
        .filter(({ protocol, port }) => protocol === range.protocol && range.first <= port && port <= range.last)
        .map(({ protocol, port }) => ({ protocol, port, address: range.address })),
    );
    if (held.length === 0) continue;
    const listing = await run([engine.toLowerCase(), "ps", "--format", "{{.Names}} {{.Ports}}"]).catch(() => "");
    for (const each of held) {
      const container = findContainer(listing, each);
      const name = container === undefined ? `a container of ${engine}` : `${engine}'s container ${container}`;
      holders.push({ ...each, name });
    }
  }
  return holders;
}

/** Parses rules such as `-A DOCKER ! -i docker0 -p tcp -m tcp --dport 8081 -j DNAT --to-destination 172.17.0.2:80`. */
function parseIptables(text: string): readonly PublishedRange[] {
  return text.split("\n").flatMap((line) => {
    const chain = /^-A (DOCKER|CNI-DN-|NETAVARK-DN-).* -j DNAT /.exec(line)?.[1];
    if (chain === undefined) return [];
    const address = /(?<!!) -d ([\d.]+)\/32/.exec(line)?.[1];
    return toRange(
      chain === "DOCKER" ? "Docker" : "Podman",
      address,
      /-p (tcp|udp) .*--dport (\d+)(?::(\d+))?/.exec(line),
    );
  });
}

/** Parses rules such as `ip daddr 192.168.1.11 tcp dport 8081 dnat ip to 10.88.0.2:80` in the engines' own tables. */
function parseNftables(text: string): readonly PublishedRange[] {
  return text.split(/^table /m).flatMap((table) => {
    const name = /^(ip docker-bridges|inet netavark) /.exec(table)?.[1];
    if (name === undefined) return [];
    const rules = table.split("\n").filter((line) => / dnat (ip )?to /.test(line));
    return rules.flatMap((line) =>
      toRange(
        name === "inet netavark" ? "Podman" : "Docker",
        /\bip daddr ([\d.]+) /.exec(line)?.[1],
        /\b(tcp|udp) dport (\d+)(?:-(\d+))?/.exec(line),
      ),
    );
  });
}

/** `ports` has matched the protocol, the first port, and perhaps the last. */
function toRange(
  engine: Engine,
  address: string | undefined,
  ports: RegExpExecArray | null,
): readonly PublishedRange[] {
  if (ports === null) return [];
  const [, name, first, last = first] = ports;
  const protocol = name === "tcp" ? "TCP" : "UDP";
  return [{ engine, protocol, address: address ?? allAddresses, first: Number(first), last: Number(last) }];
}

/** Searches lines such as `album 0.0.0.0:8000-8010->8000-8010/tcp, :::53->53/udp`. */
function findContainer(listing: string, { protocol, port }: BoardPort): string | undefined {
  const publishes = (line: string) =>
    line
      .matchAll(/:(\d+)(?:-(\d+))?->[\d-]+\/(\w+)/g)
      .some(
        ([, first, last = first, name]) =>
          name?.toUpperCase() === protocol && Number(first) <= port && port <= Number(last),
      );
  return listing.split("\n").find(publishes)?.split(" ")[0];
}
