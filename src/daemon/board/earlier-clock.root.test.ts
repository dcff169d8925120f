/** A board behind NAT returns with an earlier clock. It runs wireguard-go, whose date the lab's library can move. */
import { mkdir, writeFile } from "node:fs/promises";
import { afterEach, expect, it, vi } from "vitest";
import { publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { startNetwork } from "#platform/host/network/start-network.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { makeLibrary } from "#test/lab/lab-libraries.ts";
import { type BareBoard, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { bareBoardContext } from "#test/support/platform/host/bare-board-context.ts";
import { homeGateway, startHome, TestLan } from "#test/support/platform/host/test-lan.ts";

const ending: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).toReversed()) await end();
}, 60_000);

const eventually = (check: () => Promise<unknown>) => vi.waitFor(check, { timeout: 30_000, interval: 100 });

async function startBoard(lan: TestLan, address: string): Promise<BareBoard> {
  const board = await startBareBoard();
  ending.push(() => board.stop());
  await lan.plugIn(board, "eth0", address);
  return board;
}

/** Starts the tunnel of the board behind the router as after a boot: with another port, which its peer cannot know. */
async function bootTunnel(board: BareBoard, peerKey: string, hoursBehind: number): Promise<void> {
  const name = `wg${hoursBehind}`;
  const directory = `/proc/${board.pid}/root/run/clock`;
  await mkdir(directory, { recursive: true });
  await writeFile(`${directory}/history`, BigInt64Array.of(1n, 0n, BigInt(-hoursBehind * 3_600_000)));
  await board.run(["env", `LD_PRELOAD=${await makeLibrary("board-clock")}`, "setsid", "wireguard-go", name]);
  ending.push(() => board.run(["ip", "link", "del", name]).catch(() => {}));
  const own = ["private-key", `${board.directory}/key`, "listen-port", String(40_000 + hoursBehind)];
  const peer = ["peer", peerKey, "endpoint", "10.99.0.1:51820", "allowed-ips", "10.42.1.0/24"];
  await eventually(() => board.run(["wg", "set", name, ...own, ...peer]));
  await board.run(["ip", "address", "add", "10.42.2.1/16", "dev", name]);
  await board.run(["ip", "link", "set", name, "up"]);
}

it("takes a peer back that returns with an earlier clock", { timeout: 120_000 }, async () => {
  const outside = await TestLan.start((end) => ending.push(end));
  const voter = await startBoard(outside, "10.99.0.1");
  const board = await startBoard(await startHome(outside, "10.99.0.101"), "192.168.1.2");
  await board.run(["ip", "route", "add", "default", "via", homeGateway]);
  const privateKey = await board.run(["wg", "genkey"]);
  await writeFile(`${board.directory}/key`, privateKey, { mode: 0o600 });
  const publicKey = (await board.run(["wg", "pubkey"], privateKey)).trim();

  let skippedMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + skippedMs };
  const network = await startNetwork({
    node: "b1",
    podCidrFleet: "10.42.0.0/16",
    serviceCidr: "10.43.0.0/16",
    dataDir: voter.directory,
    listenPort: 51820,
    keptPorts: [],
    ...bareBoardContext(voter, clock),
    run: voter.run,
    ownNet: voter.ownNet,
  });
  ending.push(() => network.tearDown());
  network.update(
    [network.publicKey, publicKey].map((key, index) => ({
      metadata: { name: `b${index + 1}`, annotations: { [publicKeyAnnotation]: key } },
      spec: { podCIDR: `10.42.${index + 1}.0/24` },
    })),
  );
  const ping = () => board.run(["busybox", "ping", "-c", "1", "-W", "1", "10.42.1.1"]);
  /** Resolves after a check of the mesh. */
  const checkMesh = () => network.limitMtu("b2", undefined);
  await checkMesh();
  await bootTunnel(board, network.publicKey, 0);
  await eventually(ping);

  const rebootEarlier = async (hoursBehind: number) => {
    await board.run(["ip", "link", "del", `wg${hoursBehind - 1}`]);
    await bootTunnel(board, network.publicKey, hoursBehind);
    await checkMesh();
    await expect(ping()).rejects.toThrow();
  };
  // Pods have sent packets to the board in vain.
  await rebootEarlier(1);
  await network.giveUp("b2");
  await eventually(ping);

  // Nothing is sent to the board, and its session ends.
  await rebootEarlier(2);
  skippedMs += 205_000;
  await checkMesh();
  await eventually(ping);
});
