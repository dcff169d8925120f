/**
 * Five boards, two of them behind a NAT router of their own each, in networks with the same addresses, as at home. Their
 * Nodes are shared by this test instead of a fleet.
 */

import { spawn } from "node:child_process";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { type Lan, placeReport } from "#api/board-place.ts";
import { endpointAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import type { BoardNetwork } from "#network/board-network.ts";
import { type MeshNode, rotationAnnotation } from "#network/render/mesh.ts";
import { startNetwork } from "#platform/host/network/start-network.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { type BareBoard, inSandbox, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { bareBoardContext } from "#test/support/platform/host/bare-board-context.ts";
import { networkState } from "#test/support/platform/host/network-state.ts";
import { homeGateway, startHome, TestLan } from "#test/support/platform/host/test-lan.ts";
import { readMeshPeers } from "../commands/mesh-peers.ts";

const ending: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).toReversed()) await end();
}, 60_000);

async function startBoard(): Promise<BareBoard> {
  const board = await startBareBoard();
  ending.push(() => board.stop());
  return board;
}

/** It takes 2 s or less. Without a packet to its peers, a moved board waits up to 25 s for its keep-alive. */
const movedMsMax = 10_000;
/** It takes about a second. Peers that do not know the new key in advance would need a minute. */
const rotationGapMsMax = 20_000;

/** Answers each connection with the address that it comes from, or on port 81 with 100,000 bytes. */
const answer = `net.createServer((socket) => socket.end(socket.remoteAddress)).listen(80, "0.0.0.0");
net.createServer((socket) => socket.end("x".repeat(100_000))).listen(81, "0.0.0.0")`;

class TestFleet {
  readonly #nodes: MeshNode[] = [];
  readonly #networks: BoardNetwork[] = [];
  /** The first process of each board's pod, which answers connections with the address that it sees. */
  readonly pods: number[] = [];

  async add(board: BareBoard, address: string, lan: Lan): Promise<BoardNetwork> {
    const index = this.#nodes.length;
    const context = bareBoardContext(board, systemClock);
    const network = await startNetwork({
      node: `b${index + 1}`,
      podCidrFleet: "10.42.0.0/16",
      serviceCidr: "10.43.0.0/16",
      dataDir: board.directory,
      listenPort: 51820,
      keptPorts: [],
      ...context,
      quietPaths: {
        ...context.quietPaths,
        readLan: async () => lan,
        sendNote: (note, to) => {
          for (const node of to) this.#networks[Number(node.slice(1)) - 1]?.hear(`b${index + 1}`, note);
        },
      },
      run: board.run,
      ownNet: board.ownNet,
      onAnnotations: (annotations) => this.annotate(index, annotations),
    });
    ending.push(() => network.tearDown());
    this.#networks.push(network);
    network.setConnected(true);
    this.#nodes.push({
      metadata: {
        name: `b${index + 1}`,
        annotations: {
          [publicKeyAnnotation]: network.publicKey,
          [endpointAnnotation]: `${address}:51820`,
          ...placeReport.entry(lan),
        },
      },
      spec: { podCIDR: `10.42.${index + 1}.0/24` },
    });
    this.share();
    const pod = await board.sandbox();
    await network.podNetwork.attach({ uid: `${index}`, netns: pod, address: this.podOf(index), hostPorts: [] });
    const server = spawn("nsenter", [`--net=/proc/${pod}/ns/net`, process.execPath, "-e", answer]);
    ending.push(async () => server.kill());
    this.pods.push(pod);
    return network;
  }

  podOf(index: number): string {
    return `10.42.${index + 1}.7`;
  }

  annotate(index: number, annotations: Readonly<Record<string, string>>): void {
    const node = this.#nodes[index];
    if (node === undefined) throw new Error(`no board ${index}`);
    const { metadata } = node;
    this.#nodes[index] = {
      ...node,
      metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } },
    };
    this.share();
  }

  remove(index: number): void {
    this.#nodes.splice(index, 1);
    this.share();
  }

  share(): void {
    const nodes = [...this.#nodes];
    for (const network of this.#networks) network.update(nodes, [{ node: "b1" }]);
  }
}

const eventually = (check: () => Promise<unknown>, timeout: number) => vi.waitFor(check, { timeout, interval: 50 });

it("boards in different networks reach each other through a voter, and all others directly", {
  timeout: 300_000,
}, async () => {
  const outside = await TestLan.start((end) => ending.push(end));
  const homes = [await startHome(outside, "10.99.0.101"), await startHome(outside, "10.99.0.102")];
  const fleet = new TestFleet();
  const boards: BareBoard[] = [];
  const networks: BoardNetwork[] = [];
  const statesBefore: string[] = [];
  for (const [index, home] of [undefined, undefined, undefined, ...homes].entries()) {
    const board = await startBoard();
    const address = home === undefined ? `10.99.0.${index + 1}` : "192.168.1.2";
    await (home ?? outside).plugIn(board, "eth0", address);
    if (home !== undefined) await board.run(["ip", "route", "add", "default", "via", homeGateway]);
    // Bramble leaves forwarding on. The kernel takes a moment to confirm the interface's IPv6 address.
    await board.run(["sysctl", "-q", "-w", "net.ipv4.ip_forward=1"]);
    await eventually(async () => expect(await networkState(board.run)).not.toContain("tentative"), 20_000);
    statesBefore.push(await networkState(board.run));
    boards.push(board);
    const lan = home === undefined ? { lan: "10.99.0.0/24" } : { lan: "192.168.1.0/24", router: `${index}` };
    networks.push(await fleet.add(board, address, lan));
  }
  // `nc` itself would wait for ever if the path ends after it has connected.
  const connect = ["timeout", "8", "busybox", "nc", "-w", "3"] as const;
  const seenFrom = async (from: number, to: number) =>
    (await inSandbox(fleet.pods[from] ?? 0)([...connect, fleet.podOf(to), "80"])).trim();
  const isWhole = async () => {
    for (const from of boards.keys()) {
      for (const to of boards.keys()) {
        if (from !== to)
          expect(`b${to + 1} sees ${await seenFrom(from, to)}`).toBe(`b${to + 1} sees ${fleet.podOf(from)}`);
      }
    }
  };
  await eventually(isWhole, 80_000);
  const relaysAreListed = async () => {
    const paths = boards.map((board) => readMeshPeers(board.run, join(board.directory, "peers.json")));
    const relayed = (await Promise.all(paths)).map((peers) =>
      peers.flatMap(({ node, via }) => (via === undefined ? [] : [`${node} via ${via}`])),
    );
    const viaVoter = (...nodes: string[]) => nodes.map((node) => `${node} via b1`);
    const toHomes = viaVoter("b4", "b5");
    expect(relayed).toEqual([[], toHomes, toHomes, viaVoter("b2", "b3", "b5"), viaVoter("b2", "b3", "b4")]);
  };
  // A board changes its tunnel first, then its routes and rules, and the list last.
  await eventually(relaysAreListed, 20_000);

  for (const [from, to] of [
    [0, 3],
    [3, 0],
    [3, 4],
  ] as const) {
    const received = await inSandbox(fleet.pods[from] ?? 0)(["busybox", "nc", "-w", "15", fleet.podOf(to), "81"]);
    expect(received).toHaveLength(100_000);
  }
  // The pair stays with its voter.
  await relaysAreListed();

  // Another board sends to it, and it has nothing to send itself.
  const [, moved] = boards;
  await moved?.run(["ip", "address", "flush", "dev", "eth0"]);
  await moved?.run(["ip", "address", "add", "10.99.0.22/24", "dev", "eth0"]);
  await networks[1]?.greetPeers();
  await eventually(() => seenFrom(0, 1).then((seen) => expect(seen).toBe(fleet.podOf(0))), movedMsMax);
  fleet.annotate(1, { [endpointAnnotation]: "10.99.0.22:51820" });
  await eventually(isWhole, 20_000);

  const keyOf = async () => (await moved?.run(["wg", "show", "bramble-wg", "public-key"])) ?? "";
  const formerKey = await keyOf();
  fleet.annotate(1, { [rotationAnnotation]: "please" });
  let answeredMs = performance.now();
  let gapMs = 0;
  await eventually(async () => {
    expect(await seenFrom(0, 1)).toBe(fleet.podOf(0));
    gapMs = Math.max(gapMs, performance.now() - answeredMs);
    answeredMs = performance.now();
    expect(await keyOf()).not.toBe(formerKey);
  }, 60_000);
  await eventually(isWhole, 20_000);
  expect(gapMs).toBeLessThan(rotationGapMsMax);

  fleet.remove(4);
  await eventually(async () => expect(await seenFrom(3, 4).catch(() => "")).toBe(""), 20_000);

  // The board that forwarded for others, and one behind a router.
  for (const index of [0, 3]) {
    await networks[index]?.tearDown();
    expect(boards[index] && (await networkState(boards[index].run))).toBe(statesBefore[index]);
  }
});
