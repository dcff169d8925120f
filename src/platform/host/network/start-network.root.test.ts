/** Two boards on a cable, their tunnels, their pods, and what is left of it all in the end. */

import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { endpointAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { podIsolation } from "#api/rules/network-policy/pod-isolation.ts";
import type { Clock } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { BoardNetwork } from "#network/board-network.ts";
import type { MeshNode } from "#network/render/mesh.ts";
import { makePod, makePolicy } from "#test/support/client/objects.ts";
import { readEndpoint, readService } from "#test/support/network/services/service-story.ts";
import {
  type BareBoard,
  cable,
  inSandbox,
  processesIn,
  startBareBoard,
} from "#test/support/platform/host/bare-board.ts";
import { bareBoardContext } from "#test/support/platform/host/bare-board-context.ts";
import { networkState } from "#test/support/platform/host/network-state.ts";
import type { RunCommand } from "../run-command.ts";
import { systemClock } from "../system-clock.ts";
import { createLanAnswers } from "./lan-answers.ts";
import { type NetworkOptions, startNetwork } from "./start-network.ts";

const boards: BareBoard[] = [];
const networks: BoardNetwork[] = [];
afterEach(async () => {
  for (const network of networks.splice(0)) await network.tearDown();
  for (const board of boards.splice(0)) await board.stop();
});

async function twoBoards(): Promise<[BareBoard, BareBoard]> {
  const pair: [BareBoard, BareBoard] = [await startBareBoard(), await startBareBoard()];
  boards.push(...pair);
  await cable(pair[0], "10.99.0.1/24", pair[1], "10.99.0.2/24");
  return pair;
}

/** Looks again after a moment where a board waits a minute. */
const impatientClock: Clock = { ...systemClock, after: (ms, action) => systemClock.after(Math.min(ms, 300), action) };

const optionsOf = (board: BareBoard, node: string): NetworkOptions => ({
  node,
  podCidrFleet: "10.42.0.0/16",
  serviceCidr: "10.43.0.0/16",
  dataDir: board.directory,
  listenPort: 51820,
  keptPorts: [22, 6443],
  ...bareBoardContext(board, impatientClock),
  run: board.run,
  ownNet: board.ownNet,
});

async function startOn(board: BareBoard, node: string): Promise<BoardNetwork> {
  const network = await startNetwork(optionsOf(board, node));
  networks.push(network);
  return network;
}

const nodeOf = (n: number, network: BoardNetwork, address = `10.99.0.${n}`): MeshNode => ({
  metadata: {
    name: `b${n}`,
    annotations: { [publicKeyAnnotation]: network.publicKey, [endpointAnnotation]: `${address}:51820` },
  },
  spec: { podCIDR: `10.42.${n}.0/24` },
});

const eventually = (check: () => Promise<unknown>, timeout = 20_000) => vi.waitFor(check, { timeout, interval: 50 });

/** Rules, routes and settings of a machine's own, some of them in a chain that bramble adds rules to. */
const ownRules = `
nft add table inet own
nft add chain inet own input '{ type filter hook input priority 0; }'
nft add rule inet own input tcp dport 9 drop
iptables -N DOCKER-USER
iptables -A FORWARD -j DOCKER-USER
iptables -A DOCKER-USER -s 198.51.100.9/32 -j DROP
ip rule add from 198.51.100.9 lookup 9
ip route add 198.51.100.0/24 dev eth0 table 9
sysctl -q -w net.ipv4.ip_forward=1
`;

const ping = (pid: number, address: string) => inSandbox(pid)(["busybox", "ping", "-c", "1", "-W", "1", address]);

describe("the board's network", () => {
  it("joins pods across boards with their own addresses, and follows a board that moves", async () => {
    const [one, two] = await twoBoards();
    const n1 = await startOn(one, "b1");
    const n2 = await startOn(two, "b2");
    const nodes = [nodeOf(1, n1), nodeOf(2, n2)];
    for (const network of [n1, n2]) network.update(nodes);

    const p1 = await one.sandbox();
    const p2 = await two.sandbox();
    await n1.podNetwork.attach({ uid: "11111111-0000", netns: p1, address: "10.42.1.7", hostPorts: [] });
    await n2.podNetwork.attach({ uid: "22222222-0000", netns: p2, address: "10.42.2.9", hostPorts: [] });
    await eventually(() => ping(p1, "10.42.2.9"));
    await ping(p2, "10.42.1.1");

    const linkBefore = await one.run(["ip", "-o", "link", "show", "pod111111110000"]);
    await n1.podNetwork.attach({ uid: "11111111-0000", netns: p1, address: "10.42.1.7", hostPorts: [] });
    expect(await one.run(["ip", "-o", "link", "show", "pod111111110000"])).toBe(linkBefore);

    // The caller's address is the pod's own: nothing on the way rewrites it.
    const served = inSandbox(p2)(["busybox", "nc", "-l", "-p", "80", "-e", "busybox", "netstat", "-nt"]);
    await eventually(async () =>
      expect(await inSandbox(p1)(["busybox", "nc", "-w", "1", "10.42.2.9", "80"])).toMatch(
        /10.42.2.9:80 +\S*10.42.1.7:/,
      ),
    );
    await served;

    await two.run(["ip", "address", "flush", "dev", "eth0"]);
    await two.run(["ip", "address", "add", "10.99.0.22/24", "dev", "eth0"]);
    for (const network of [n1, n2]) network.update([nodeOf(1, n1), nodeOf(2, n2, "10.99.0.22")]);
    await eventually(() => ping(p1, "10.42.2.9"));

    await n1.podNetwork.detach("11111111-0000");
    await n1.podNetwork.detach("11111111-0000");
    await expect(one.run(["ip", "link", "show", "pod111111110000"])).rejects.toThrow("does not exist");
  });

  it("reaches a new pod at once under an address that another pod had", async () => {
    const [one] = await twoBoards();
    const n1 = await startOn(one, "b1");
    n1.update([nodeOf(1, n1)]);
    // Another pod stays: a bridge without any forgets its neighbours.
    await n1.podNetwork.attach({
      uid: "33333333-0000",
      netns: await one.sandbox(),
      address: "10.42.1.8",
      hostPorts: [],
    });
    for (const uid of ["11111111-0000", "22222222-0000"]) {
      await n1.podNetwork.attach({ uid, netns: await one.sandbox(), address: "10.42.1.7", hostPorts: [] });
      // Well below the time for which the kernel trusts a neighbour entry.
      await eventually(() => one.run(["busybox", "ping", "-c", "1", "-W", "1", "10.42.1.7"]), 10_000);
      await n1.podNetwork.detach(uid);
    }
  });

  it("hides pods behind the board's address on the way out only, and mends what others remove", async () => {
    const [one, two] = await twoBoards();
    const n1 = await startOn(one, "b1");
    n1.update([nodeOf(1, n1)]);
    const pod = await one.sandbox();
    await n1.podNetwork.attach({ uid: "11111111-0000", netns: pod, address: "10.42.1.7", hostPorts: [] });
    // Board two has no route to 10.42.1.7: only a masqueraded ping is answered.
    await eventually(() => ping(pod, "10.99.0.2"));

    await one.run(["nft", "flush", "ruleset"]);
    await eventually(() => one.run(["nft", "list", "table", "ip", "bramble"]));
    await one.run(["ip", "link", "del", "bramble-wg"]);
    await eventually(() => one.run(["wg", "show", "bramble-wg"]));
    expect(await two.run(["ip", "-o", "link"])).not.toContain("bramble");
  });

  it("reports the repair of a bridge that was deleted in the middle of a check", async () => {
    const [one] = await twoBoards();
    const repairs: string[] = [];
    let isArmed = false;
    const run: RunCommand = async (command, input) => {
      // A check reads the routing rules after its probe, and before it looks at the bridge.
      if (isArmed && command[0] === "ip" && command.includes("rule")) {
        isArmed = false;
        await one.run(["ip", "link", "del", "bramble0"]);
      }
      return one.run(command, input);
    };
    const health = { set() {}, recordRepair: (part: string, damage: string) => repairs.push(`${part}: ${damage}`) };
    const network = await startNetwork({ ...optionsOf(one, "b1"), run, health });
    networks.push(network);
    network.update([nodeOf(1, network)]);
    const pod = { uid: "11111111-0000", netns: await one.sandbox(), address: "10.42.1.7", hostPorts: [] };
    await network.podNetwork.attach(pod);
    expect(repairs).toEqual([]);

    isArmed = true;
    network.check();
    const told = ["mesh: the bridge bramble0 was down or gone, or had lost a route"];
    await eventually(async () => expect(repairs).toEqual(told));
  });

  it("leads the API's address to a voter, for pods and for the board itself, and then to another", async () => {
    const [one, two] = await twoBoards();
    const n1 = await startOn(one, "b1");
    const service = { address: "10.43.0.1", port: 443 };
    // Before the board knows its prefix: nothing to change yet, and nothing lost.
    n1.routeApiTo({ service, voter: { address: "10.99.0.2", port: 6443 } });
    n1.update([nodeOf(1, n1)]);
    const pod = await one.sandbox();
    await n1.podNetwork.attach({ uid: "11111111-0000", netns: pod, address: "10.42.1.7", hostPorts: [] });
    const answerFrom = async (ask: RunCommand, port: number, word: string) => {
      const served = two.run(["busybox", "nc", "-l", "-p", String(port), "-e", "echo", word]);
      await eventually(async () =>
        expect(await ask(["busybox", "nc", "-w", "1", service.address, String(service.port)])).toBe(`${word}\n`),
      );
      await served;
    };
    await answerFrom(inSandbox(pod), 6443, "one");
    await answerFrom(one.run, 6443, "two");
    n1.routeApiTo({ service, voter: { address: "10.99.0.2", port: 6444 } });
    await answerFrom(inSandbox(pod), 6444, "three");

    // The next process leads there, too, before it has found a voter itself.
    await n1.stop();
    const next = await startOn(one, "b1");
    next.update([nodeOf(1, next)]);
    await next.podNetwork.attach({ uid: "11111111-0000", netns: pod, address: "10.42.1.7", hostPorts: [] });
    await answerFrom(inSandbox(pod), 6444, "four");
  });

  it("leads the name server's address to a local port, for pods and for the board itself", async () => {
    const [one] = await twoBoards();
    const n1 = await startOn(one, "b1");
    n1.update([nodeOf(1, n1)]);
    n1.routeDnsTo({ address: "10.43.0.10", listener: { address: "10.42.1.1", port: 5053 } });
    const pod = await one.sandbox();
    await n1.podNetwork.attach({ uid: "11111111-0000", netns: pod, address: "10.42.1.7", hostPorts: [] });
    for (const ask of [inSandbox(pod), one.run]) {
      const served = one.run(["busybox", "nc", "-l", "-p", "5053", "-e", "echo", "here"]);
      await eventually(async () => expect(await ask(["busybox", "nc", "-w", "1", "10.43.0.10", "53"])).toBe("here\n"));
      await served;
    }
  });

  it("is adopted by the next process, keeps its key private, and leaves the machine's own as it was", async () => {
    const [one] = await twoBoards();
    await one.run(["sh", "-ec", ownRules]);
    // The kernel takes a moment to confirm the interface's IPv6 address.
    await eventually(async () => expect(await networkState(one.run)).not.toContain("tentative"));
    const before = await networkState(one.run);
    const first = await startOn(one, "b1");
    first.update([nodeOf(1, first)]);
    const pod = await one.sandbox();
    await first.podNetwork.attach({ uid: "11111111-0000", netns: pod, address: "10.42.1.7", hostPorts: [] });
    const key = join(one.directory, "wireguard.key");
    expect((await stat(key)).mode & 0o777).toBe(0o600);
    const daemonsBefore = await processesIn(one, "wireguard-go");
    await first.stop();

    const second = await startOn(one, "b1");
    expect(second.publicKey).toBe(first.publicKey);
    expect(await processesIn(one, "wireguard-go")).toEqual(daemonsBefore);
    expect(await readFile(key, "utf8")).toMatch(/^[\w+/]{43}=\n$/);
    second.update([nodeOf(1, second)]);
    await eventually(() => ping(pod, "10.42.1.1"));

    const service = readService(
      "a",
      ["ip=10.43.0.20", "ports=:80/TCP"],
      [readEndpoint("10.42.1.7", ["here", "=8080"])],
    );
    second.updateServices({ upserts: [service], removes: [] });
    const isolation = podIsolation(makePod("a"), [makePolicy("all", {})]);
    const pods = isolation === undefined ? [] : [{ address: "10.42.1.7", ...isolation }];
    second.updatePolicies({ pods, peers: new Map(), removedPeers: [], isCurrent: true });
    await (await createLanAnswers(one.run)).hold(["10.99.0.240"]);
    const tables = ["ip bramble", "ip bramble-services", "ip bramble-policies", "bridge bramble-policies"];
    await eventually(async () => {
      const there = (await one.run(["nft", "list", "tables"])).match(/\w+ bramble[\w-]*/g);
      expect(there?.sort()).toEqual(tables.toSorted());
    });
    expect(await one.run(["iptables", "-S", "DOCKER-USER"])).toContain("bramble0");

    await second.tearDown();
    expect(await networkState(one.run)).toBe(before);
    await eventually(async () => expect(await processesIn(one, "wireguard-go")).toEqual([]));
  });

  it("says which package a missing tool is in, and which port is taken", async () => {
    const [one] = await twoBoards();
    const options = optionsOf(one, "b1");
    const withoutWg: NetworkOptions = {
      ...options,
      run: (command, input) =>
        options.run?.(command[0] === "wg" ? ["no-such-wg"] : command, input) ?? Promise.resolve(""),
    };
    await expect(startNetwork(withoutWg)).rejects.toThrow("no-such-wg");

    await one.run(["wireguard-go", "other-wg"]);
    await eventually(() => one.run(["wg", "set", "other-wg", "listen-port", "51820"]));
    await one.run(["ip", "link", "set", "other-wg", "up"]);
    const reported: string[] = [];
    const set = (_: string, faults: readonly Fault[]) => reported.push(...faults.map(({ message }) => message));
    const network = await startNetwork({ ...options, health: { set, recordRepair() {} } });
    networks.push(network);
    const other = { ...network, publicKey: `${"A".repeat(43)}=` };
    network.update([nodeOf(1, network), nodeOf(2, other)]);
    await eventually(async () => expect(reported.join()).toContain("UDP port 51820 is in use by another program"));
    await one.run(["ip", "link", "del", "other-wg"]);
    await eventually(async () => expect(await one.run(["ip", "route"])).toContain("10.42.2.0/24 dev bramble-wg"));
  });
});
