/** The files that a volume gets from an image, and the `VOLUME`s of a Compose service's image, with a real engine. */
import { lstat, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { tarArchiver } from "#platform/host/volumes/tar-archiver.ts";
import { busyboxFiles, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { fillAnnotation } from "../contract/annotations.ts";
import { imageVolumesAnnotation, volumesAwaitingClaims } from "../contract/image-volumes.ts";

const runtime = await openRuntime(engineSocketPath(process.env));
const soon = { timeout: 60_000, interval: 200 };
let board: TestBoard;

beforeEach(async () => {
  board = await TestBoard.make(runtime, systemClock, boardMounts);
  board.options = { archiver: tarArchiver };
  board.voter.put(nodeObject);
  await board.startAgent();
  board.voter.connect();
});
afterEach(async () => {
  await board.stopAgent();
  for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
  await boardMounts.unmountBelow(board.dataDir);
  await board.remove();
});

async function loadImage(name: string, config: Readonly<Record<string, unknown>>): Promise<void> {
  const files = [
    ...busyboxFiles(["sh", "sleep", "cat"]),
    { name: "app/", mode: 0o755 },
    { name: "app/data/", mode: 0o700, owner: 999 },
    { name: "app/data/seed", mode: 0o600, owner: 999, content: "seed\n" },
    { name: "app/data/other", mode: 0o640, owner: 1234, content: "" },
    { name: "linked", mode: 0o777, linkname: "/app" },
  ];
  const path = join(board.dataDir, "image.tar");
  await writeImage(path, { name, architecture: ownArchitecture, createdBy: "a test", files, config });
  await runtime.load(await readFile(path));
  await rm(path);
}

const claimed = [
  {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "state", namespace: "default", uid: "claim" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } }, volumeName: "state" },
  },
  {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "state", uid: "volume" },
    spec: { local: { path: "state" }, claimRef: { namespace: "default", name: "state", uid: "claim" } },
  },
];

function podOf(image: string, annotations: object, mount?: { readonly name: string; readonly mountPath: string }) {
  const container = { name: "main", image, command: ["/bin/sleep", "3600"], volumeMounts: mount && [mount] };
  const volumes = mount && [{ name: mount.name, persistentVolumeClaim: { claimName: "state" } }];
  return podObject("db", { containers: [container], volumes }, { annotations });
}

const reported = () => podSchema.parse({ ...podOf("any", {}), status: board.voter.status("db") ?? {} });
const running = async () => (await runtime.list(`${label.container}=main`)).find(({ state }) => state === "running");
const shell = async (line: string) =>
  (await runtime.exec((await running())?.id ?? "", ["/bin/sh", "-c", line], 20_000)).output;

it.each([
  ["without USER", "plain:1", {}, "/app/data"],
  ["with USER and VOLUME", "user:1", { User: "1234", Volumes: { "/app/data": {} } }, "/app/data"],
  ["behind a link", "plain:1", {}, "/linked/data"],
])("fills a claim with the owners and modes of an image %s", async (_, image, config, mountPath) => {
  await loadImage(image, config);
  board.voter.put(...claimed, podOf(image, { [fillAnnotation]: "state" }, { name: "state", mountPath }));
  await expect.poll(running, soon).toBeDefined();
  const shown = async (name: string) => {
    const { uid, gid, mode } = await lstat(join(board.dataDir, "volumes/state", name));
    return `${uid}:${gid} ${(mode & 0o777).toString(8)}`;
  };
  expect(await Promise.all([".", "seed", "other"].map(shown))).toEqual(["999:999 700", "999:999 600", "1234:1234 640"]);
});

it("starts no container before its image's VOLUME has a claim", async () => {
  await loadImage("store:1", { Volumes: { "/app/data/": {} } });
  board.voter.put(podOf("store:1", { [imageVolumesAnnotation]: "claims" }));
  await expect.poll(() => volumesAwaitingClaims(reported()), soon).toEqual([{ container: "main", path: "/app/data" }]);
  expect(await runtime.list(`${label.container}=main`)).toEqual([]);
});

it("does not hide the files of an image behind the claim of a VOLUME that it no longer has", async () => {
  await loadImage("plain:1", {});
  const mount = { name: "bramble-image-volume-1", mountPath: "/app/data" };
  board.voter.put(...claimed, podOf("plain:1", { [imageVolumesAnnotation]: "claims" }, mount));
  await expect.poll(running, soon).toBeDefined();
  expect(await shell("cat /app/data/seed")).toBe("seed\n");
});

it("reports the data of a container that has started without a claim, and keeps it across crashes", async () => {
  await loadImage("store:1", { Volumes: { "/app/data/": {} } });
  board.voter.put(podOf("store:1", {}));
  await expect.poll(running, soon).toBeDefined();
  await shell("echo first >>/app/data/seed");
  const before = await running();
  board.voter.put(podOf("store:1", { [imageVolumesAnnotation]: "claims" }));
  await expect
    .poll(() => reported().status.conditions?.find(({ type }) => type === "bramble.io/ImageVolumesKept")?.message, soon)
    .toContain("VOLUME /app/data is in no claim");
  expect((await running())?.id).toBe(before?.id);
  await runtime.stop(before?.id ?? "", 0);
  await expect.poll(running, soon).toBeDefined();
  await shell("echo second >>/app/data/seed");
  // As after a power cut, the sandbox is lost, too.
  await board.stopAgent();
  for (const { id } of await runtime.list(label.uid)) await runtime.stop(id, 0);
  await board.startAgent();
  await expect.poll(running, soon).toBeDefined();
  expect(await shell("cat /app/data/seed")).toBe("seed\nfirst\nsecond\n");
});
