/** When the pod of a claim with copies may start. */
import { mkdir, readdir } from "node:fs/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTimeUntil } from "#test/support/lib/pass-time.ts";
import type { CopyPlan } from "../contract/copy-plan.ts";

let bench: AgentBench;

function volumeWith(change: Partial<CopyPlan>) {
  const nobody = { dropped: [], former: [], passedOver: [], behind: [] };
  const first = { source: "b1", epoch: 1, round: 0, intervalMs: 10_000, mayBeEmpty: false, wasCopied: true };
  const plan = { ...first, ...nobody, keepers: ["b2"], ...change };
  const annotations = { "bramble.io/copy-plan": JSON.stringify(plan) };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "pv", labels: { "bramble.io/board": plan.source }, annotations },
    spec: { claimRef: { namespace: "default", name: "data" }, local: { path: "pv" } },
  };
}

async function start(plan: Partial<CopyPlan>): Promise<void> {
  const pod = podObject("db", { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] });
  const metadata = { namespace: "default", name: "data" };
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { volumeName: "pv" } };
  bench.board.voter.put(nodeObject, podObject("web"), pod, claim, volumeWith(plan));
  await bench.board.startAgent();
  bench.board.voter.connect();
}

const waitsFor = (text: string) =>
  eventually(`the pod waits: ${text}`, () => JSON.stringify(bench.statusOf("db") ?? "").includes(text));

beforeEach(async () => {
  bench = await agentBench();
});
afterEach(() => bench.board.remove());

it("not with an empty volume, not during a takeover or a last pass, and not on a former board", async () => {
  await start({});
  await waitsFor("does not begin with an empty volume");
  expect(await readdir(`${bench.board.dataDir}/volumes`)).toEqual([]);
  bench.board.voter.put(volumeWith({ takeover: {} }));
  await waitsFor("is being made of its copy");
  await mkdir(`${bench.board.dataDir}/volumes/pv`);
  bench.board.voter.put(volumeWith({ stage: "lastPass", moveTo: "b2" }));
  await waitsFor("is moving to b2");
  bench.board.voter.put(volumeWith({ source: "b2" }));
  await waitsFor("is on the board b2 now");
  bench.board.voter.put(volumeWith({}));
  await bench.settled("db", "Running");
});

it("does not count as mounting a held claim while it only waits, but does while it runs", async () => {
  const { board } = bench;
  const putClaim = (annotations: object) =>
    board.voter.put({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { namespace: "default", name: "data", annotations },
      spec: { volumeName: "pv" },
    });
  const hold = { "bramble.io/copying": "restoring" };
  await start({});
  await waitsFor("does not begin with an empty volume");
  expect(await board.agent.claims.isMounted("pv")).toBe(true);
  putClaim(hold);
  await waitsFor("is being copied");
  expect(await board.agent.claims.isMounted("pv")).toBe(false);

  await mkdir(`${board.dataDir}/volumes/pv`);
  putClaim({});
  await bench.settled("db", "Running");
  putClaim(hold);
  const readClaim = () => board.agent.context.desired.slice.value.view.claim("default", "data");
  await eventually("the claim is held", () => readClaim()?.metadata.annotations?.["bramble.io/copying"] !== undefined);
  expect(await board.agent.claims.isMounted("pv")).toBe(true);
});

it("on a standby once it has promoted its copy, although the volume names another board", async () => {
  const standby = { board: "b1", pod: "uid-of-db" };
  await mkdir(`${bench.board.dataDir}/volumes/pv`, { recursive: true });
  await start({ source: "b2", keepers: ["b1"], standby });
  await waitsFor("is on the board b2 now");
  bench.board.agent.claims.standbys.setStates([{ volume: "pv", promoted: { epoch: 2, pod: standby.pod } }]);
  await bench.advanceUntil("the pod runs", () => bench.running().length === 4);
});

it("not on a board whose site has given the volume to the standby", async () => {
  await start({ standby: { board: "b2", pod: "uid-of-db" } });
  const takeover = { from: "b1", to: "b2" };
  bench.board.agent.claims.standbys.setSitePods([{ podUid: "uid-of-db", isHolderSeen: true, takeover }]);
  await mkdir(`${bench.board.dataDir}/volumes/pv`, { recursive: true });
  await waitsFor("is on the board b2 now");
});

it("after a power loss only when a voter has confirmed it, or none was heard for 5 minutes", async () => {
  const { board, engine, clock } = bench;
  await start({ wasCopied: false });
  await eventually("both pods run", () => bench.running().length === 4);
  board.voter.disconnect();
  engine.losePower();
  await board.stopAgent();
  engine.comeBack();
  const startMs = clock.monotonicMs();
  await board.startAgent();
  await eventually("the other pod runs", () => bench.running().length === 2);
  await passTimeUntil(clock, 10_000, "it runs", () => bench.running().length === 4);
  expect(clock.monotonicMs() - startMs).toBeGreaterThanOrEqual(300_000);
});

it("not while the standby of a pod that is gone has not answered", async () => {
  await mkdir(`${bench.board.dataDir}/volumes/pv`, { recursive: true });
  await start({ standby: { board: "b2", pod: "deleted by force" } });
  await waitsFor("bramble volume promote data -n default --to b1 --force");
  bench.board.voter.put(volumeWith({}));
  await bench.settled("db", "Running");
});

it("beside the pod that the standby stands by for", async () => {
  await mkdir(`${bench.board.dataDir}/volumes/pv`, { recursive: true });
  await start({ standby: { board: "b2", pod: "uid-web" } });
  await bench.settled("db", "Running");
});
