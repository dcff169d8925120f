import { mkdir, mkdtemp, readdir, readFile, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Archiver } from "#agent/ports/files.ts";
import { viewSlice } from "#agent/slice/slice-view.ts";
import { prepareVolume } from "#agent/volumes/prepare-volume.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { sliceKey } from "#protocol/board-link.ts";
import { podObject, TestMounts } from "#test/support/agent/test-board.ts";
import { testClaims, testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { boardDiskCalls } from "../linux/board-disk-calls.ts";

const place = { hostAddress: undefined, podAddress: undefined, allocatable: {} };

describe("a pod's claims", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await realpath(await mkdtemp(join(tmpdir(), "bramble-volumes-")));
    await mkdir(join(directory, "pod"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  const mounts = new TestMounts();
  let isOriginUsed = false;
  let originBytes = 0;
  const archiver: Archiver = {
    sizeOf: async () => originBytes,
    pack: async function* () {},
    unpack: (_, place) => writeFile(join(place, "page"), "own"),
  };
  const prepare = async (volume: object, ...objects: SliceObject[]) => {
    const pod = podSchema.parse(podObject("web", { volumes: [{ name: "v", ...volume }] }));
    const [parsed] = pod.spec.volumes ?? [];
    if (parsed === undefined) throw new Error("the pod has no volume");
    const slice = viewSlice(new Map(objects.map((object) => [sliceKey(object), object])), "b1", () => {});
    const claims = testClaims({
      mounts,
      directories: testDirectories(join(directory, "volumes"), {
        calls: { ...boardDiskCalls, requireAnswer: (path) => mounts.requireAnswer(path) },
      }),
      origins: {
        archiver,
        wasCreated: (name: string) => name === "lost",
        directoryOf(name: string) {
          if (isOriginUsed) throw new Error("other pods use it");
          return join(directory, "volumes", name);
        },
      },
    });
    const tokens = { tokenFor: async () => undefined };
    const context = { mounts, tokens, podVolumes: join(directory, "pod"), claims };
    return prepareVolume(pod, parsed, slice, place, context);
  };
  const object = (kind: string, name: string, rest: object): SliceObject => ({
    apiVersion: "v1",
    kind,
    metadata: { name, namespace: kind === "PersistentVolume" ? undefined : "default", resourceVersion: "1" },
    ...rest,
  });

  it("begins with a copy of another volume, made once while no other pod uses that", async () => {
    const claim = object("PersistentVolumeClaim", "d", { spec: { volumeName: "pv" } });
    const volume: SliceObject = {
      ...object("PersistentVolume", "pv", {
        spec: { local: { path: "pv" }, claimRef: { namespace: "default", name: "d" } },
      }),
      metadata: { name: "pv", resourceVersion: "1", annotations: { "bramble.io/copy-of": "origin" } },
    };
    await mkdir(join(directory, "volumes/origin"), { recursive: true });
    const desired = { persistentVolumeClaim: { claimName: "d" } };
    isOriginUsed = true;
    await expect(prepare(desired, claim, volume)).rejects.toThrow(
      'cannot copy persistentvolume "origin": other pods use it',
    );
    expect(await readdir(join(directory, "volumes"))).toEqual(["origin"]);
    isOriginUsed = false;
    originBytes = 1e18;
    await expect(prepare(desired, claim, volume)).rejects.toThrow(
      /needs 1000000000000 MB, and this board has .* MB free/,
    );
    originBytes = 0;
    const [path] = await Promise.all([prepare(desired, claim, volume), prepare(desired, claim, volume)]);
    expect(await readFile(join(path, "page"), "utf8")).toBe("own");
    await rm(join(path, "page"));
    isOriginUsed = true;
    expect(await readdir(await prepare(desired, claim, volume))).not.toContain("page");
  });

  it("makes no empty clone of a volume whose directory is missing", async () => {
    const claim = object("PersistentVolumeClaim", "d", { spec: { volumeName: "pv" } });
    const volume: SliceObject = {
      ...object("PersistentVolume", "pv", {
        spec: { local: { path: "pv" }, claimRef: { namespace: "default", name: "d" } },
      }),
      metadata: { name: "pv", resourceVersion: "1", annotations: { "bramble.io/copy-of": "lost" } },
    };
    isOriginUsed = false;
    await expect(prepare({ persistentVolumeClaim: { claimName: "d" } }, claim, volume)).rejects.toThrow(
      'cannot copy persistentvolume "lost": its directory is missing',
    );
    expect(await readdir(join(directory, "volumes"))).toEqual([]);
  });

  describe("on another board", () => {
    const desired = { persistentVolumeClaim: { claimName: "d" } };
    const claim = object("PersistentVolumeClaim", "d", { spec: { volumeName: "pv" } });
    const claimRef = { namespace: "default", name: "d" };
    const volumeOn = (board: string) =>
      object("PersistentVolume", "pv", {
        metadata: { name: "pv", labels: { "bramble.io/board": board } },
        spec: { local: { path: "pv" }, claimRef },
      });

    it("get no directory here", async () => {
      await expect(prepare(desired, claim, volumeOn("b2"))).rejects.toThrow(
        '"d" is on the board b2: run the pod there',
      );
      expect(await readdir(directory)).toEqual(["pod"]);
      expect(await prepare(desired, claim, volumeOn("b1"))).toBe(join(directory, "volumes/pv"));
    });

    it("get no directory here if the volume was made by hand", async () => {
      const node = object("Node", "b1", { metadata: { name: "b1", labels: { "kubernetes.io/hostname": "b1" } } });
      const hostPath = { path: join(directory, "data"), type: "DirectoryOrCreate" };
      const madeFor = (board: string) =>
        object("PersistentVolume", "pv", { spec: { hostPath, claimRef, nodeAffinity: nodeAffinityForBoard(board) } });
      await expect(prepare(desired, node, claim, madeFor("b2"))).rejects.toThrow(
        'nodeAffinity of persistentvolume "pv"',
      );
      expect(await readdir(directory)).toEqual(["pod"]);
      expect(await prepare(desired, node, claim, madeFor("b1"))).toBe(hostPath.path);
    });

    it("get no directory here if another board has used their host path", async () => {
      const hostPath = { path: join(directory, "data"), type: "DirectoryOrCreate" };
      const usedOn = (board: string) =>
        object("PersistentVolume", "pv", {
          metadata: { name: "pv", annotations: { "bramble.io/used-on": board } },
          spec: { hostPath, claimRef, accessModes: ["ReadWriteOnce"] },
        });
      await expect(prepare(desired, claim, usedOn("b2"))).rejects.toThrow("is on the board b2");
      expect(await readdir(directory)).toEqual(["pod"]);
      expect(await prepare(desired, claim, usedOn("b1"))).toBe(hostPath.path);
    });

    it("keep the second directory that an earlier release has created", async () => {
      await mkdir(join(directory, "volumes/pv"), { recursive: true });
      await writeFile(join(directory, "volumes/pv/page"), "own");
      expect(await readdir(await prepare(desired, claim, volumeOn("b2")))).toEqual(["page"]);
    });
  });

  it("uses an ephemeral claim only if it was made for this pod", async () => {
    const ephemeral = { volumeClaimTemplate: { spec: { resources: {} } } };
    const claim = (uid: string) => ({
      ...object("PersistentVolumeClaim", "web-v", { spec: { volumeName: "pv" } }),
      metadata: {
        name: "web-v",
        namespace: "default",
        resourceVersion: "1",
        ownerReferences: [{ apiVersion: "v1", kind: "Pod", name: "web", uid, controller: true }],
      },
    });
    const claimRef = { namespace: "default", name: "web-v" };
    const volume = object("PersistentVolume", "pv", { spec: { local: { path: "pv" }, claimRef } });
    expect(await prepare({ ephemeral }, claim("uid-web"), volume)).toBe(join(directory, "volumes/pv"));
    await expect(prepare({ ephemeral }, claim("other"), volume)).rejects.toThrow(/pod is not owner/);
  });

  it("creates a volume on another disk only if the disk is there", async () => {
    const name = "pvc-0a1b2c3d-0000-4000-8000-000000000001";
    const claim = object("PersistentVolumeClaim", "d", { spec: { volumeName: name } });
    const path = join(directory, "ssd", name);
    const volume: SliceObject = {
      ...object("PersistentVolume", name, {
        spec: { local: { path }, claimRef: { namespace: "default", name: "d" } },
      }),
      metadata: {
        name,
        resourceVersion: "1",
        annotations: { "pv.kubernetes.io/provisioned-by": "bramble.io/local" },
      },
    };
    const desired = { persistentVolumeClaim: { claimName: "d" } };
    await expect(prepare(desired, claim, volume)).rejects.toThrow(/mount the disk/);
    mounts.silent.add(join(directory, "ssd"));
    await expect(prepare(desired, claim, volume)).rejects.toThrow(/does not answer/);
    await expect(prepare({ hostPath: { path: join(directory, "ssd") } })).rejects.toThrow(/does not answer/);
    mounts.silent.clear();
    await mkdir(join(directory, "ssd"));
    expect(await prepare(desired, claim, volume)).toBe(path);
  });

  it.each([
    [{ local: { path: "/no/such/disk" } }, "/no/such/disk does not exist on this board"],
    [{ local: { path: "/tmp" } }, "/tmp is no block device on this board"],
    [{ hostPath: { path: "/dev/sda" } }, "which only the type local can have"],
  ])("refuses %j as a disk", async (source, message) => {
    const claim = object("PersistentVolumeClaim", "d", { spec: { volumeName: "pv", volumeMode: "Block" } });
    const claimRef = { namespace: "default", name: "d" };
    const volume = object("PersistentVolume", "pv", { spec: { ...source, claimRef, volumeMode: "Block" } });
    await expect(prepare({ persistentVolumeClaim: { claimName: "d" } }, claim, volume)).rejects.toThrow(message);
  });

  it("never takes another volume's claim, nor a path outside for one of ours", async () => {
    const claim = object("PersistentVolumeClaim", "d", { spec: { volumeName: "pv" } });
    const volume = (path: string, name = "d") =>
      object("PersistentVolume", "pv", { spec: { local: { path }, claimRef: { namespace: "default", name } } });
    const desired = { persistentVolumeClaim: { claimName: "d" } };
    expect(await prepare(desired, claim, volume("pv"))).toBe(join(directory, "volumes/pv"));
    await expect(prepare(desired, claim, volume("pv", "other"))).rejects.toThrow(/another claim/);
    await expect(prepare(desired, claim, volume("../pv"))).rejects.toThrow(/must be absolute/);
    await expect(prepare(desired, claim, volume("/no/such/disk"))).rejects.toThrow(/does not exist/);
    await expect(prepare(desired, claim, volume("/etc/hostname"))).rejects.toThrow(
      /^local volume .* is not a directory/,
    );
  });
});
