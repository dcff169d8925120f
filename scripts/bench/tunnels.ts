/** What boards could use between them instead of Bramble's network: WireGuard alone, and Swarm's encrypted overlay. */
import { runCommandWithPrefix } from "#platform/host/run-command.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamespace, namespacePath } from "#test/lab/lab-names.ts";
import { initOf, processesIn } from "#test/lab/namespace-processes.ts";
import { sampleImageName } from "../sample-image.ts";
import type { Path } from "./measured-path.ts";
import { formSwarm } from "./swarm.ts";

const tunnel = { link: "bare-wg", port: 51999, mtu: 1420 };
const overlay = "encrypted";

export interface BareTunnel {
  /** Between the boards' own processes. */
  readonly boards: Path;
  /** Between two network namespaces behind it, as pods are behind Bramble's: routed, without bridge or packet rules. */
  readonly namespaces: Path;
}

/** As Bramble makes it: by the kernel where that can, and by wireguard-go elsewhere. */
export async function bareTunnel(lab: Lab): Promise<BareTunnel> {
  const { link, port, mtu } = tunnel;
  const boards = lab.record.boards
    .slice(0, 2)
    .map((board, at) => ({ ...board, inside: `172.31.99.${at + 1}`, behind: `172.31.98.${at + 1}` }));
  const keys = new Map<string, string>();
  for (const { name, inside, behind } of boards) {
    const script = `umask 077
      wg genkey >/run/${link}.key
      ip link add ${link} type wireguard 2>/dev/null || wireguard-go ${link} >/dev/null 2>&1 </dev/null
      wg set ${link} listen-port ${port} private-key /run/${link}.key
      ip address add ${inside}/24 dev ${link}
      ip link set ${link} mtu ${mtu} up
      ip netns add ${link}
      ip link add bare-pod mtu ${mtu} type veth peer name eth0 mtu ${mtu} netns ${link}
      ip link set bare-pod up
      ip route add ${behind} dev bare-pod src ${inside}
      ip -netns ${link} address add ${behind}/32 dev eth0
      ip -netns ${link} link set eth0 up
      ip -netns ${link} route add ${inside} dev eth0
      ip -netns ${link} route add default via ${inside}
      wg show ${link} public-key`;
    keys.set(name, (await lab.on(name)(["sh", "-ec", script])).trim());
  }
  for (const { name } of boards) {
    for (const peer of boards.filter((other) => other.name !== name)) {
      const place = ["endpoint", `${peer.address}:${port}`, "allowed-ips", `${peer.inside}/32,${peer.behind}/32`];
      await lab.on(name)(["wg", "set", link, "peer", keys.get(peer.name) ?? "", ...place]);
      await lab.on(name)(["ip", "route", "add", peer.behind, "dev", link]);
    }
  }
  const namespaces = boards.map(({ name }) => boardNamespace(lab.record.name, name));
  const pathBetween = (networks: readonly string[], address = ""): Path => {
    const [client = "", server = ""] = networks;
    return { client, server, address };
  };
  return {
    boards: pathBetween(namespaces.map(namespacePath), boards[1]?.inside),
    namespaces: pathBetween(
      namespaces.map((namespace) => `/proc/${initOf(namespace)}/root/run/netns/${link}`),
      boards[1]?.behind,
    ),
  };
}

/** The processes of wireguard-go on all boards; none where the kernel has WireGuard. */
export function tunnelProcesses(lab: Lab): readonly number[] {
  const processes = processesIn(lab.record.boards.map(({ name }) => boardNamespace(lab.record.name, name)));
  return processes.filter(({ command }) => command[0]?.endsWith("wireguard-go")).map(({ pid }) => pid);
}

/** Between two containers, which only Swarm's network connects. Undefined on a kernel without IPsec's ESP. */
export async function encryptedOverlay(lab: Lab): Promise<Path | undefined> {
  await formSwarm(lab);
  await lab.docker("b1", "network", "create", "--driver", "overlay", "--opt", "encrypted", "--attachable", overlay);
  const places: { readonly network: string; readonly address: string }[] = [];
  for (const { name } of lab.record.boards.slice(0, 2)) {
    await lab.docker(name, "run", "--detach", "--name", "peer", "--network", overlay, sampleImageName);
    const format = `{{.State.Pid}} {{(index .NetworkSettings.Networks "${overlay}").IPAddress}}`;
    const [pid, address = ""] = (await lab.docker(name, "inspect", "--format", format, "peer")).trim().split(" ");
    const init = initOf(boardNamespace(lab.record.name, name));
    places.push({ network: `/proc/${init}/root/proc/${pid}/ns/net`, address });
  }
  const [client, server] = places;
  const path = { client: client?.network ?? "", server: server?.network ?? "", address: server?.address ?? "" };
  const run = runCommandWithPrefix("nsenter", `--net=${path.client}`);
  const url = `http://${path.address}:8080/`;
  // The engines exchange their keys first.
  const retry = ["--retry", "5", "--retry-connrefused", "--retry-delay", "1", "--max-time", "15"];
  const answer = await run(["curl", "--silent", "--connect-timeout", "2", ...retry, url]).catch(() => "");
  return answer === "" ? undefined : path;
}
