import { existsSync, globSync } from "node:fs";
import { mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject, type TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import type { VirtualClock } from "#test/support/lib/virtual-clock.ts";

describe("a board's agent", () => {
  let bench: AgentBench;
  let clock: VirtualClock;
  let engine: SimulatedRuntime;
  let board: TestBoard;

  beforeEach(async () => {
    bench = await agentBench();
    ({ clock, engine, board } = bench);
  });
  afterEach(() => board.remove());

  it("empties a volume that is recycled, but only once a voter says that this is still due", async () => {
    const path = join(board.dataDir, "volumes/photos");
    await mkdir(join(path, "summer"), { recursive: true });
    await writeFile(join(path, ".hidden"), "");
    const volume = (claim: string) => ({
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: "photos", uid: "uid-photos", annotations: { "bramble.io/used-on": "b1" } },
      spec: {
        hostPath: { path },
        persistentVolumeReclaimPolicy: "Recycle",
        claimRef: { namespace: "default", name: "album", uid: claim },
      },
      status: { phase: "Released" },
    });
    board.voter.put(nodeObject, volume("uid-1"));
    await board.startAgent();
    await passTime(clock, 60_000);
    expect(await readdir(path)).toHaveLength(2);
    board.voter.connect();
    await eventually("it is empty", () => board.voter.goneVolumes.length === 1);
    expect(await readdir(path)).toEqual([]);
    // Another claim has used it.
    await writeFile(join(path, "one"), "");
    board.voter.put(volume("uid-2"));
    await eventually("it is empty again", () => board.voter.goneVolumes.length === 2);
    expect(await readdir(path)).toEqual([]);
    // Without a voter, nobody can say whether it still belongs to no claim.
    await rm(path, { recursive: true });
    await writeFile(path, "");
    board.voter.put(volume("uid-3"));
    await eventually("it fails", () => board.voter.eventReasons.includes("VolumeFailedRecycle"));
    board.voter.disconnect();
    await rm(path);
    await mkdir(join(path, "winter"), { recursive: true });
    await passTime(clock, 300_000);
    expect(await readdir(path)).toEqual(["winter"]);
    board.voter.connect();
    await eventually("it is empty once more", () => board.voter.goneVolumes.length === 3);
  });

  it("gives a deleted volume up although a pod of another namespace names it in its claim", async () => {
    const volume = (metadata: object = {}) => ({
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: "pv-1", uid: "uid-pv-1", ...metadata },
      spec: { local: { path: "pv-1" }, claimRef: { namespace: "shop", name: "data" } },
    });
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "data", namespace: "default", uid: "uid-data" },
      spec: { volumeName: "pv-1" },
    };
    const pod = podObject("web", { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] });
    board.voter.put(nodeObject, volume(), claim, pod);
    await board.startAgent();
    board.voter.connect();
    await eventually("the pod waits", () => board.voter.eventReasons.includes("FailedMount"));
    board.voter.put(volume({ deletionTimestamp: "2026-01-01T00:00:00Z" }));
    await eventually("the volume is given up", () => board.voter.goneVolumes.length === 1);
  });

  it.each([
    ["Filesystem", "Delete", "volumes/.trash/*-pv-1/note"],
    ["Block", "Delete", "volumes/.trash/*-pv-1/note"],
    ["Filesystem", "Retain", "volumes/pv-1/note"],
  ])(
    "keeps a claim's directory until its volume goes (volumeMode %s), and with the policy %s leaves it at %s",
    async (volumeMode, persistentVolumeReclaimPolicy, place) => {
      const volume = (metadata: object = {}) => ({
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name: "pv-1", uid: "uid-pv-1", ...metadata },
        spec: {
          local: { path: "pv-1" },
          claimRef: { namespace: "default", name: "data" },
          volumeMode,
          persistentVolumeReclaimPolicy,
        },
      });
      const claim = {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "data", namespace: "default", uid: "uid-data" },
        spec: { volumeName: "pv-1", volumeMode },
      };
      const directory = `${board.dataDir}/volumes/pv-1`;
      board.voter.put(
        nodeObject,
        claim,
        volume(),
        podObject("db", {
          volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
          containers: [{ name: "main", image: "busybox:test", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
        }),
      );
      await board.startAgent();
      board.voter.connect();
      await bench.settled("db", "Running");
      await writeFile(`${directory}/note`, "");
      // Deleted while its pod still runs: the directory stays until the pod has gone.
      board.voter.put(volume({ deletionTimestamp: "2026-01-01T00:00:00Z" }));
      board.voter.remove("Pod default/db");
      await eventually("the volume is gone", () => board.voter.goneVolumes.includes("pv-1"));
      expect(globSync(place, { cwd: board.dataDir })).toHaveLength(1);
      expect(existsSync(directory)).toBe(persistentVolumeReclaimPolicy === "Retain");
      expect(engine.containers).toEqual([]);
    },
  );
});
