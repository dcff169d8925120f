/** A real agent keeps the data of two claims before an update, with the real copier, and returns to it after an undo. */

import { readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { sliceKey } from "#protocol/board-link.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { ageTrash } from "#test/support/capabilities/volumes/board/age-trash.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { comparePositions, stepPosition } from "../../contract/position.ts";
import type { KeptReport } from "../../contract/volume-report.ts";

const claims = ["db", "files"];
let bench: AgentBench;
let update: string | undefined;

const pathOf = (name: string) => join(bench.board.dataDir, "volumes", name);
const readData = () => Promise.all(claims.map((claim) => readFile(pathOf(`${claim}/rows`), "utf8")));
const writeData = (text: string) => Promise.all(claims.map((claim) => writeFile(pathOf(`${claim}/rows`), text)));
const listEntries = () => bench.board.agent.claims.directories.trash.entries;
const readTrash = (reason: string) =>
  Promise.all(
    listEntries()
      .filter(({ note }) => note.reason === reason)
      .map(({ path }) => readFile(join(path, "rows"), "utf8")),
  );

function buildVolume(name: string) {
  const annotations = update === undefined ? {} : { "bramble.io/keep-for-update": `statefulset.db/${update}` };
  const metadata = { name, uid: name, labels: { "bramble.io/board": "b1" }, annotations };
  const spec = { claimRef: { namespace: "default", name }, local: { path: name } };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata, spec };
}

function buildPod(name: string, image: string, { hasProbe = true, workload = "db", metadata = {} } = {}) {
  const taken = [{ container: "main", written: "db:1", image: "db:2", build: "2", kept: { update, from: "db:1" } }];
  const annotations = image === "db:1" ? {} : { "bramble.io/taken-updates": JSON.stringify(taken) };
  const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name: workload, uid: workload, controller: true };
  const readinessProbe = hasProbe ? { exec: { command: ["check"] }, periodSeconds: 1 } : undefined;
  const volumeMounts = claims.map((claim) => ({ name: claim, mountPath: `/${claim}` }));
  const volumes = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  const spec = { volumes, containers: [{ name: "main", image, volumeMounts, readinessProbe }] };
  return podObject(name, spec, { annotations, ownerReferences: [owner], ...metadata });
}

async function start(...pod: Parameters<typeof buildPod>): Promise<void> {
  bench.board.voter.put(buildPod(...pod));
  await bench.settled(pod[0], "Running");
}

async function end(name: string): Promise<void> {
  const { voter } = bench.board;
  const pod = voter.object(
    sliceKey({ ...podObject(name), metadata: { namespace: "default", name, resourceVersion: "" } }),
  );
  voter.put({ ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } });
  await eventually(`${name} is gone`, () => voter.isGone(`uid-${name}`));
  voter.remove(sliceKey(pod));
}

async function follow(): Promise<KeptReport[]> {
  const kept = await bench.board.agent.claims.kept.get();
  return kept.follow(claims.map((name) => persistentVolumeResource.schema.parse(buildVolume(name))));
}

async function order(id: string): Promise<KeptReport[]> {
  update = id;
  bench.board.voter.put(...claims.map(buildVolume));
  await expect.poll(follow, { timeout: 30_000 }).toHaveLength(2);
  return follow();
}

/** The old pod writes after the early copy. The new one migrates the data. */
async function takeUpdate(options: Parameters<typeof buildPod>[2] = {}): Promise<void> {
  expect(await order("a1")).toMatchObject([{ state: "prepared" }, { state: "prepared" }]);
  await writeData("old, to the end");
  await end("old");
  await start("new", "db:2", options);
  await writeData("migrated");
}

function exitNewPod(exitCode: number): void {
  const isMain = ({ labels }: { labels: Readonly<Record<string, string>> }) =>
    labels[label.pod] === "new" && labels[label.container] === "main";
  bench.engine.exit(bench.running().find(isMain)?.id ?? "", exitCode);
}

/** The first restart follows at once. After the second end, the container waits. */
async function crashTwice(exitCode = 1): Promise<void> {
  exitNewPod(exitCode);
  await eventually("it runs again", () => bench.restarts("new") === 1 && bench.running().length === 2);
  exitNewPod(exitCode);
  await eventually("it waits", () => JSON.stringify(bench.statusOf("new")).includes("CrashLoopBackOff"));
}

async function takeCrashingUpdate(options: Parameters<typeof buildPod>[2] = {}): Promise<void> {
  await takeUpdate(options);
  await crashTwice();
}

async function expectOffer(): Promise<void> {
  await undo();
  expect(await readData()).toEqual(["migrated", "migrated"]);
  expect(await follow()).toContainEqual({ volume: "db", update, state: "offered", entry: listEntries()[0]?.id });
}

/** As the board's check of a full disk does. */
async function makeTrashGiveWay(): Promise<void> {
  const { trash, calls } = bench.board.agent.claims.directories;
  const space = await calls.space(bench.board.dataDir);
  await trash.read(pathOf(""));
  ageTrash(trash);
  calls.space = async () => ({ ...space, sizeBytes: 0, freeBytes: 0 });
  await trash.removeWhile(space.device, () => true);
  calls.space = async () => space;
}

async function cutPower(): Promise<void> {
  const { board, engine } = bench;
  await board.stopAgent();
  engine.losePower();
  engine.comeBack();
  await board.startAgent();
  board.voter.connect();
}

async function undo(image = "db:1"): Promise<void> {
  await end("new");
  await start("undo", image);
}

beforeEach(async () => {
  update = undefined;
  bench = await agentBench({ images: ["db:1", "db:2", "db:3"] });
  bench.commands.isWell = false;
  const buildClaim = (name: string) => {
    const metadata = { namespace: "default", name };
    return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { volumeName: name } };
  };
  bench.board.voter.put(nodeObject, ...claims.map(buildClaim), ...claims.map(buildVolume));
  await bench.board.startAgent();
  bench.board.voter.connect();
  await start("old", "db:1");
  await writeData("old");
});
afterEach(() => bench.board.remove());

it("returns to the data of the old pod's end if the update has only crashed, also after a power cut", async () => {
  await takeCrashingUpdate();
  expect(await follow()).toMatchObject([{ state: "kept" }, { state: "kept" }]);
  await end("new");
  await cutPower();
  await start("undo", "db:1");
  expect(await readData()).toEqual(["old, to the end", "old, to the end"]);
  expect(await readTrash("replaced")).toEqual(["migrated", "migrated"]);
  expect(bench.board.voter.eventReasons).toContain("DataReturned");
});

async function failReturnBetweenClaims(): Promise<void> {
  await takeCrashingUpdate();
  await end("new");
  const { directories } = bench.board.agent.claims;
  const initialize = directories.initializeVolume.bind(directories);
  directories.initializeVolume = (volume, ...rest) =>
    volume.metadata.name === "db" ? initialize(volume, ...rest) : Promise.reject(new Error("the power is off"));
  bench.board.voter.put(buildPod("undo", "db:1"));
  await eventually("it has failed", () => JSON.stringify(bench.statusOf("undo") ?? "").includes("the power is off"));
  expect(await readData()).toEqual(["old, to the end", "migrated"]);
}

it("takes an interrupted return back if the trash has lost the other claim's data", async () => {
  await failReturnBetweenClaims();
  const entry = listEntries().find(({ note }) => note.name === "files");
  await bench.board.agent.claims.directories.trash.remove(entry?.id ?? "", "emptied");
  await cutPower();
  await bench.settled("undo", "Running");
  expect(await readData()).toEqual(["migrated", "migrated"]);
  expect(bench.board.voter.eventReasons).toContain("DataNotReturned");
  expect(bench.board.voter.eventReasons).not.toContain("DataReturned");
});

it("finishes a return that a power cut has interrupted between two claims", async () => {
  await failReturnBetweenClaims();
  await cutPower();
  await bench.settled("undo", "Running");
  expect(await readData()).toEqual(["old, to the end", "old, to the end"]);
});

it("only offers the data if the update has been Ready, also after a power cut", async () => {
  bench.commands.isWell = true;
  await takeUpdate();
  await bench.advanceUntil("it is Ready", () => bench.conditionsOf("new")["Ready"] === "True");
  await expect.poll(() => readFile(pathOf(".updates.json"), "utf8")).toContain('"state":"kept"');
  bench.commands.isWell = false;
  await cutPower();
  await undo();
  expect(await readData()).toEqual(["migrated", "migrated"]);
  expect(await readTrash("updated")).toEqual(["old, to the end", "old, to the end"]);
  expect(await follow()).toContainEqual({ volume: "db", update, state: "offered", entry: listEntries()[0]?.id });
});

it.each([
  [2_000, "old, to the end"],
  [11_000, "migrated"],
])("after a pod without a probe has run for %i ms and crashed, the undo has the data '%s'", async (runMs, data) => {
  await takeUpdate({ hasProbe: false });
  await passTime(bench.clock, runMs);
  await crashTwice();
  await undo();
  expect(await readData()).toEqual([data, data]);
});

it.each([0, 600_000])("only offers the data if the update has run for %i ms without being Ready", async (runMs) => {
  await takeUpdate();
  bench.clock.advance(runMs);
  await expectOffer();
});

it("only offers the data if one run was long, although the later ones were short", async () => {
  await takeUpdate();
  await passTime(bench.clock, 11_000);
  await crashTwice();
  await expectOffer();
});

it("only offers the data if the update was killed", async () => {
  await takeUpdate();
  await crashTwice(137);
  await expectOffer();
});

it("only offers the data if a power cut has ended a run, and its container is gone", async () => {
  await takeUpdate();
  await bench.board.stopAgent();
  bench.engine.losePower();
  bench.engine.comeBack();
  await bench.prune();
  await bench.board.startAgent();
  bench.board.voter.connect();
  await eventually("it runs again", () => bench.running().length === 2);
  await crashTwice();
  await expectOffer();
});

it("only offers the data if a run has ended while the agent was away", async () => {
  await takeUpdate();
  await bench.board.stopAgent();
  exitNewPod(1);
  await bench.board.startAgent();
  bench.board.voter.connect();
  await eventually("it runs again", () => bench.restarts("new") === 1 && bench.running().length === 2);
  exitNewPod(1);
  await eventually("it waits", () => JSON.stringify(bench.statusOf("new")).includes("CrashLoopBackOff"));
  await expectOffer();
});

it("only offers the data of a trial that release 0.8.0 has recorded", async () => {
  await takeCrashingUpdate();
  await end("new");
  await bench.board.stopAgent();
  const [{ workload, from, beside, volumes }] = JSON.parse(await readFile(pathOf(".updates.json"), "utf8"));
  const stored = { update, workload, from, beside, state: "trial", volumes };
  await writeFile(pathOf(".updates.json"), JSON.stringify([stored]));
  await cutPower();
  await start("undo", "db:1");
  expect(await readData()).toEqual(["migrated", "migrated"]);
  expect(await follow()).toContainEqual(expect.objectContaining({ state: "offered" }));
});

it("only offers the data if a person has changed files during the trial", async () => {
  await takeCrashingUpdate();
  await bench.board.agent.claims.directories.changeFiles(pathOf("db"), () => writeFile(pathOf("db/upload"), ""));
  await expectOffer();
});

it.each([
  ["returned", () => crashTwice()],
  ["offered", async () => {}],
])("keeps the data again if an update whose data was %s is ordered with the same ID", async (_, fail) => {
  await takeUpdate();
  await fail();
  await undo();
  await writeData("new rows");
  await expect.poll(follow, { timeout: 30_000 }).toContainEqual({ volume: "files", update, state: "prepared" });
  await end("undo");
  const earlier = await readTrash("updated");
  await start("again", "db:2");
  expect(await readTrash("updated")).toEqual(["new rows", "new rows", ...earlier]);
});

it("no longer reports a return once the update runs again without an order", async () => {
  await takeCrashingUpdate();
  await undo();
  await end("undo");
  const again = buildPod("again", "db:2");
  update = undefined;
  bench.board.voter.put(...claims.map(buildVolume), again);
  await bench.settled("again", "Running");
  expect(await follow()).toEqual([]);
});

it("keeps the data of a trial on a full disk, also right after a restart", async () => {
  await takeCrashingUpdate();
  await makeTrashGiveWay();
  await end("new");
  await bench.board.stopAgent();
  await bench.board.startAgent();
  await makeTrashGiveWay();
  bench.board.voter.connect();
  await start("undo", "db:1");
  expect(await readData()).toEqual(["old, to the end", "old, to the end"]);
});

it("lets the data make way after the trial, and then reports it as lost", async () => {
  bench.commands.isWell = true;
  await takeUpdate();
  await bench.advanceUntil("it is Ready", () => bench.conditionsOf("new")["Ready"] === "True");
  await makeTrashGiveWay();
  expect(await follow()).toMatchObject([{ state: "lost" }, { state: "lost" }]);
});

it("leaves the migrated data to a corrected image, and to the undo after that", async () => {
  await takeCrashingUpdate();
  await undo("db:3");
  await end("undo");
  await start("last", "db:1");
  expect(await readData()).toEqual(["migrated", "migrated"]);
});

it("only offers the data of claims that another pod uses, too", async () => {
  await start("worker", "db:1", { workload: "worker" });
  await takeUpdate();
  await undo();
  expect(await readData()).toEqual(["migrated", "migrated"]);
  expect(bench.board.voter.eventReasons).toContain("DataNotReturned");
});

it("leaves data alone that somebody has restored since the update", async () => {
  await takeCrashingUpdate();
  await end("new");
  const [entry] = listEntries();
  await writeFile(join(entry?.path ?? "", "rows"), "restored");
  await rename(pathOf("files"), pathOf("aside"));
  await rename(entry?.path ?? "", pathOf("files"));
  await start("undo", "db:1");
  expect(await readData()).toEqual(["migrated", "restored"]);
});

it("does not replace the data under an undo that an earlier release has started", async () => {
  await takeCrashingUpdate();
  await bench.board.stopAgent();
  // That release does not read the record.
  await rename(pathOf(".updates.json"), pathOf("hidden"));
  update = undefined;
  bench.board.voter.put(...claims.map(buildVolume));
  await cutPower();
  await undo();
  await bench.board.stopAgent();
  await rename(pathOf("hidden"), pathOf(".updates.json"));
  await bench.board.startAgent();
  await expect.poll(() => readFile(pathOf(".updates.json"), "utf8")).toContain('"state":"offered"');
  expect(await readData()).toEqual(["migrated", "migrated"]);
});

it("goes back to a position that outranks what the new version wrote", async () => {
  const { directories } = bench.board.agent.claims;
  await takeCrashingUpdate();
  const migrated = await directories.positionOf(pathOf("db"));
  expect(comparePositions(listEntries().find(({ note }) => note.name === "db")?.note.position, migrated)).toBe("older");
  await undo();
  expect(comparePositions(await directories.positionOf(pathOf("db")), migrated)).toBe("newer");
});

it("does not return on a clone of the card from the time of the trial", async () => {
  await takeCrashingUpdate();
  await end("new");
  const cloned = (await bench.board.agent.claims.directories.positionOf(pathOf("db"))) ?? expect.unreachable();
  bench.board.voter.put({ ...buildVolume("db"), status: { position: stepPosition(cloned, "later") } });
  bench.board.voter.put(buildPod("undo", "db:1"));
  await eventually("it waits", () => JSON.stringify(bench.statusOf("undo") ?? "").includes("DataOlder"));
  expect(await readData()).toEqual(["migrated", "migrated"]);
});

it("keeps no older data for an update, but the data that a person then chooses", async () => {
  await order("a1");
  await end("old");
  const { positions } = bench.board.agent.claims.directories;
  const cloned = (await positions.read(pathOf("db"))) ?? expect.unreachable();
  bench.board.voter.put({ ...buildVolume("db"), status: { position: stepPosition(cloned, "later") } });
  bench.board.voter.put(buildPod("new", "db:2"));
  await eventually("it waits", () => JSON.stringify(bench.statusOf("new") ?? "").includes("may lack"));
  expect([await readTrash("updated"), await positions.read(pathOf("db"))]).toEqual([[], cloned]);
  await writeData("chosen");
  await positions.choose(pathOf("db"));
  await bench.advanceUntil("the pod runs", () => bench.running().length === 2);
  expect(await readTrash("updated")).toEqual(["chosen", "chosen"]);
});

it("says so if the trash has lost the data", async () => {
  await takeCrashingUpdate();
  await bench.board.agent.claims.directories.trash.remove(listEntries()[0]?.id ?? "", "emptied");
  await undo();
  expect(await readData()).toEqual(["migrated", "migrated"]);
  expect(JSON.stringify(bench.board.voter.items)).toContain("the trash no longer has the data");
  expect(await follow()).toContainEqual({ volume: "db", update, state: "stayed" });
});

it("starts the new pod only after the old one has ended", async () => {
  await order("a1");
  const stopped = Promise.withResolvers<void>();
  const stop = bench.engine.stop.bind(bench.engine);
  bench.engine.stop = (id, graceSeconds) => stopped.promise.then(() => stop(id, graceSeconds));
  const ending = end("old");
  bench.board.voter.put(buildPod("new", "db:2"));
  await eventually("it waits", () => JSON.stringify(bench.statusOf("new") ?? "").includes("the end of pod old"));
  await writeData("shut down");
  stopped.resolve();
  await ending;
  await passTime(bench.clock, 2_000);
  await bench.settled("new", "Running");
  expect(await readTrash("updated")).toEqual(["shut down", "shut down"]);
});

it.each([8, 12.5])("reports a disk with %d percent free, and leaves the pod running", async (percent) => {
  const { calls } = bench.board.agent.claims.directories;
  const space = await calls.space(bench.board.dataDir);
  calls.space = async () => ({ ...space, sizeBytes: 1e9, freeBytes: percent * 1e7 });
  const problem = expect.stringContaining("no room");
  expect(await order("a1")).toMatchObject([{ problem }, { problem }]);
  expect(bench.running()).toHaveLength(2);
});

it("keeps no data if that would push another namespace's data out of the trash", async () => {
  const { calls, trash } = bench.board.agent.claims.directories;
  await writeFile(pathOf("former"), "");
  const origin = { namespace: "blog", claim: "former" };
  await trash.put(pathOf("former"), { name: "former", origin, bytes: 1e8, reason: "deleted", keepMs: 1e9 });
  calls.space = async () => ({ device: 1, sizeBytes: 1e9, freeBytes: 2e8 });
  calls.bytesIn = async () => 8e7;
  const problem = expect.stringContaining("no room");
  expect(await order("a1")).toMatchObject([{ problem }, { problem }]);
});

it("removes the early copies of an order that is withdrawn", async () => {
  const listCopies = async () => (await readdir(pathOf(""))).filter((name) => name.startsWith(".kept-"));
  await order("a1");
  expect(await listCopies()).toHaveLength(2);
  update = undefined;
  await follow();
  await expect.poll(listCopies).toEqual([]);
});

it("keeps the data from before the last two updates", async () => {
  await end("old");
  for (const id of ["a1", "a2", "a3"]) {
    await writeData(`before ${id}`);
    await order(id);
    await start(id, "db:2");
    await end(id);
  }
  await expect.poll(() => listEntries().map(({ note }) => note.update)).toEqual(["a3", "a3", "a2", "a2"]);
});
