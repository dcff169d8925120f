/**
 * Tunnels at three sites behind routers that forget a mapping after 30 s. b4 and b7 stand at s1, b5 and b8 at s2, and b6 at s3.
 * b5 is metered. The voter b1, which is the first relay, and b8 have release 0.9.0 at first.
 *
 * @module-tag long
 */
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { z } from "zod";
import { FleetApi } from "./fleet-api.ts";
import { applyDaemonSet, enterPodNetwork, waitForRollout } from "./fleet-daemon-set.ts";
import { podsOf } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { ownBuild } from "./lab-builds.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-quiet-tunnels";
const earlier = "5379f143";
const voters = ["b1", "b2", "b3"];
const plainBoards = ["b4", "b5", "b6", "b7", "b8"];
vi.setConfig({ testTimeout: 600_000, hookTimeout: 900_000 });

let lab: Lab;
let addresses: ReadonlyMap<string, string>;

/** Connects from the pod of one board to that of another. */
async function connect(from: string, to: string): Promise<void> {
  const inPod = await enterPodNetwork(lab, from);
  await inPod(["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "4", `${addresses.get(to)}:8080`]);
}

/** How many packets the board's pod has sent again because they got no answer. */
async function countResent(board: string): Promise<number> {
  const [names = "", values = ""] = (
    await (
      await enterPodNetwork(lab, board)
    )(["grep", "^Tcp:", "/proc/net/snmp"])
  ).split("\n");
  return Number(values.split(" ")[names.split(" ").indexOf("RetransSegs")]);
}

/** The board's peers that have a keep-alive. */
async function countKeptAlive(board: string): Promise<number> {
  const lines = await lab.on(board)(["wg", "show", "bramble-wg", "persistent-keepalive"]);
  return lines.split("\n").filter((line) => /\t\d+$/.test(line)).length;
}

async function findRelay(from: string, to: string): Promise<string | undefined> {
  const record = await lab.on(from)(["cat", "/run/bramble/peers.json"]);
  const peers = z.array(z.object({ node: z.string(), via: z.string().optional() })).parse(JSON.parse(record));
  return peers.find(({ node }) => node === to)?.via;
}

const annotationOf = (board: string, key: string) =>
  lab.kubectl(["--context", "b2", "get", "node", board, "-o", `jsonpath={.metadata.annotations.bramble\\.io/${key}}`]);
const listPlaces = () => Promise.all(plainBoards.map((board) => annotationOf(board, "wireguard-place")));

beforeAll(async () => {
  await removeLab(name);
  const fleet = { boards: 8, voters: voters.length, sites: 3, uplinks: { delayMs: 50 }, bramble: true, empty: true };
  const boards = {
    runOptions: { b5: ["--metered"] },
    builds: { b1: earlier, b8: earlier },
    systems: [],
    engines: ["podman"],
  };
  lab = await upLab({ name, ...fleet, ...boards, say: () => {} });
  await applyDaemonSet(lab, "hello", 1);
  await waitForRollout(new FleetApi(name, boardNamed(lab.record, "b1"), { isPatient: true }), "hello", 8);
  addresses = new Map((await podsOf(lab, "hello")).map(({ board, address }) => [board, address]));
});
afterAll(() => removeLab(name));

it("boards of the last release reach all others, and their upgrade loses no connection", async () => {
  async function expectPathsOf(board: string): Promise<void> {
    for (const other of ["b2", "b4", "b5"]) {
      await eventually(() => connect(board, other));
      await eventually(() => connect(other, board));
    }
  }
  for (const board of ["b1", "b6", "b8"]) await expectPathsOf(board);
  const upgraded = new AbortController();
  const talk = async () => {
    while (!upgraded.signal.aborted) await Promise.all([connect("b6", "b4"), connect("b8", "b4"), pause(500)]);
  };
  const upgrade = async () => {
    await lab.install("b1", ownBuild);
    await expectPathsOf("b8");
    await lab.install("b8", ownBuild);
    await expectPathsOf("b8");
  };
  await Promise.all([talk(), upgrade().finally(() => upgraded.abort())]);
});

it("an idle board keeps only its voters alive, and a metered one nobody", async () => {
  const counts = () => Promise.all(["b1", ...plainBoards].map(countKeptAlive));
  await eventually(async () => expect(await counts()).toEqual([2, 3, 0, 3, 3, 3]), 300_000);
  const filter = "table ip count { chain in { type filter hook input priority 0; udp dport 51820 counter; }; }\n";
  await lab.on("b5")(["nft", "-f", "-"], filter);
  // Longer than the routers remember.
  await pause(70_000);
  expect(await lab.on("b5")(["nft", "list", "table", "ip", "count"])).toContain("packets 0 ");
});

it("a pod reaches a sleeping metered board behind another router at its first try", async () => {
  const places = await listPlaces();
  await connect("b4", "b5");
  const before = await countResent("b6");
  await connect("b6", "b7");
  expect(await countResent("b6")).toBe(before);
  expect(await listPlaces()).toEqual(places);
});

it("boards of a site talk directly while its uplink is cut, and the site returns at another address", async () => {
  await lab.uplink("s1", { isCut: true });
  await connect("b7", "b4");
  await lab.changeAddress("s1");
  await lab.uplink("s1", { isCut: false });
  await eventually(() => connect("b6", "b4"), 60_000);
});

it("two boards of a site that lose their direct path use a relay, until it is back", async () => {
  const filter = `table ip apart { chain in { type filter hook input priority 0; ip saddr ${boardNamed(lab.record, "b7").address} drop; }; }\n`;
  await lab.on("b4")(["nft", "-f", "-"], filter);
  await eventually(() => connect("b7", "b4"), 60_000);
  expect(voters).toContain(await findRelay("b7", "b4"));
  await lab.on("b4")(["nft", "delete", "table", "ip", "apart"]);
  await eventually(async () => expect(await findRelay("b7", "b4")).toBeUndefined(), 240_000);
  await eventually(() => connect("b4", "b7"), 20_000);
});

it("boards that seem to be at two sites find their direct path when they talk", async () => {
  await lab.kubectl(["label", "node", "b7", "bramble.io/site=annex", "--overwrite"]);
  await eventually(async () => expect(await findRelay("b7", "b4")).toBe("b1"));
  // They may first wait for the end of their earlier session, which takes 205 s.
  await eventually(async () => {
    await connect("b7", "b4");
    expect(await findRelay("b7", "b4")).toBeUndefined();
  }, 420_000);
  await eventually(() => connect("b4", "b7"), 20_000);
});

it("a relay that dies is replaced, and is used again when it is back", async () => {
  await eventually(async () => expect(await findRelay("b6", "b4")).toBe("b1"));
  await lab.kill("b1");
  await eventually(() => connect("b6", "b4"), 60_000);
  await eventually(() => connect("b6", "b5"), 150_000);
  await lab.start("b1");
  await eventually(async () => expect(await findRelay("b6", "b4")).toBe("b1"));
  await eventually(() => connect("b6", "b4"), 30_000);
});

it("a board that reaches no relay says so", async () => {
  const filter = "table ip closed { chain out { type filter hook output priority 0; udp dport 51820 drop; }; }\n";
  await lab.on("b6")(["nft", "-f", "-"], filter);
  await eventually(async () => {
    await connect("b6", "b4").catch(() => {});
    expect(await annotationOf("b6", "health")).toContain("RelayUnreachable");
  });
  await lab.on("b6")(["nft", "delete", "table", "ip", "closed"]);
  await eventually(() => connect("b6", "b4"));
  await eventually(async () => expect(await annotationOf("b6", "health")).not.toContain("RelayUnreachable"));
});
