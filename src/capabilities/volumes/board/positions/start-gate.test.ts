/** The real agent with a claim without copies. The test plays the leader, which remembers the volume's position. */
import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { Position } from "#api/kinds/data-position.ts";
import { seededRandom } from "#lib/random.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { comparePositions } from "../../contract/position.ts";

let bench: AgentBench;
let volumes: string;
let boots = 1;

function volumeAt(position: Position | undefined) {
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "pv", labels: { "bramble.io/board": "b1" } },
    spec: { claimRef: { namespace: "default", name: "data" }, local: { path: "pv" } },
    status: { position },
  };
}

const readPosition = () => bench.board.agent.claims.directories.positionOf(`${volumes}/pv`);
const whenRunning = () => bench.advanceUntil("the pod runs", () => bench.running().length === 2);
const waitsFor = (text: string) =>
  eventually(`the pod waits: ${text}`, () => JSON.stringify(bench.board.voter.items).includes(text));

/** Boots the board without a link. */
async function reboot(whileOff: () => Promise<unknown> = async () => {}): Promise<void> {
  bench.board.voter.disconnect();
  bench.engine.losePower();
  await bench.board.stopAgent();
  await whileOff();
  bench.engine.comeBack();
  // Each process must draw other marks, as a real one does.
  bench.board.options = { random: seededRandom(++boots) };
  await bench.board.startAgent();
}

/** Clones the card, runs the pod once more, and boots from the clone. Returns the position that the fleet has seen. */
async function bootFromClone(): Promise<Position | undefined> {
  await reboot(() => cp(volumes, `${volumes}.clone`, { recursive: true }));
  bench.board.voter.connect();
  await whenRunning();
  const position = await readPosition();
  await reboot(async () => {
    await rm(volumes, { recursive: true });
    await cp(`${volumes}.clone`, volumes, { recursive: true });
  });
  bench.board.voter.put(volumeAt(position));
  return position;
}

beforeEach(async () => {
  bench = await agentBench();
  volumes = `${bench.board.dataDir}/volumes`;
  const pod = podObject("db", { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] });
  const metadata = { namespace: "default", name: "data" };
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { volumeName: "pv" } };
  bench.board.voter.put(nodeObject, pod, claim, volumeAt(undefined));
  await bench.board.startAgent();
  bench.board.voter.connect();
  await whenRunning();
});
afterEach(() => bench.board.remove());

it("a cloned card waits for a voter, and its pod then waits until a person chooses", async () => {
  await bootFromClone();
  bench.board.voter.connect();
  await waitsFor("DataOlder");
  expect(bench.running()).toEqual([]);
  await bench.board.agent.claims.directories.positions.choose(`${volumes}/pv`);
  await whenRunning();
});

it("without a link, a cloned card starts its pod, and its data has diverged", async () => {
  const seen = await bootFromClone();
  await whenRunning();
  expect(comparePositions(await readPosition(), seen)).toBe("diverged");
});

it.each<[string, (path: string) => Promise<void>]>([
  ["missing, as in a clone from while the volume was created", (path) => rm(path)],
  ["damaged", (path) => writeFile(path, "\0\0\0")],
])("a pod waits if the position is %s", async (_, damage) => {
  bench.board.voter.put(volumeAt(await readPosition()));
  await reboot(() => damage(`${volumes}/.position-pv`));
  bench.board.voter.connect();
  await waitsFor("PositionUnknown");
  expect(bench.running()).toEqual([]);
});

it("a pod starts although its position cannot be written", async () => {
  const before = await readFile(`${volumes}/.position-pv`, "utf8");
  bench.board.voter.put(volumeAt(await readPosition()));
  await reboot(() => mkdir(`${volumes}/.position-pv.new`));
  bench.board.voter.connect();
  await whenRunning();
  expect(await readFile(`${volumes}/.position-pv`, "utf8")).toBe(before);
});

it("the data of an earlier release gets its position while its pod keeps running", async () => {
  const running = bench.running();
  await bench.board.stopAgent();
  await rm(`${volumes}/.position-pv`);
  await bench.board.startAgent();
  await eventually("it has a position", readPosition);
  expect(bench.running()).toEqual(running);
});
