import { mkdir, mkdtemp, readdir, readFile, realpath, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { podSchema } from "../../api/kinds/pod.ts";
import { testClaims, testDirectories } from "../../capabilities/volumes/board/testing/test-directories.ts";
import { boardDiskCalls } from "../../capabilities/volumes/linux/board-disk-calls.ts";
import type { SliceObject } from "../../protocol/board-link.ts";
import { sliceKey } from "../../protocol/board-link.ts";
import type { CloneRepository } from "../ports/files.ts";
import { viewSlice } from "../slice/slice-view.ts";
import { podObject, TestMounts } from "../testing/test-board.ts";
import { type ImageSource, imageMount } from "./image-volume.ts";
import { prepareVolume } from "./prepare-volume.ts";

const place = { hostAddress: undefined, podAddress: undefined, allocatable: {} };

describe("a pod's volumes", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await realpath(await mkdtemp(join(tmpdir(), "bramble-volumes-")));
    await mkdir(join(directory, "pod"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  const mounts = new TestMounts();
  let granted: string | undefined;
  /** Places of clones, and whether the server answers. */
  const cloned: string[] = [];
  let hasRepository = true;
  const cloneRepository: CloneRepository = async ({ revision }, place) => {
    if (!hasRepository) throw new Error("repository not found");
    cloned.push(place);
    await mkdir(place);
    await writeFile(join(place, "revision"), revision ?? "main");
  };
  let canMountImages = false;
  let removedImage: string | undefined;
  let isOriginUsed = false;
  let originBytes = 0;
  const images: ImageSource = {
    ensure: async ({ reference }) => `sha256:${reference}${removedImage === undefined ? "" : " again"}`,
    canMount: async () => canMountImages,
    has: async (imageId) => imageId !== removedImage,
    files: async function* () {},
    archiver: {
      sizeOf: async () => originBytes,
      pack: async function* () {},
      async unpack(_, place) {
        for (const name of ["dev/pts", "etc", "proc"]) await mkdir(join(place, name), { recursive: true });
        for (const name of [".dockerenv", "dev/console", "etc/resolv.conf"]) await writeFile(join(place, name), "");
        for (const name of ["page", "etc/hosts"]) await writeFile(join(place, name), "own");
      },
    },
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
        archiver: images.archiver,
        wasCreated: (name: string) => name === "lost",
        directoryOf(name: string) {
          if (isOriginUsed) throw new Error("other pods use it");
          return join(directory, "volumes", name);
        },
      },
    });
    const tokens = { current: async () => granted };
    const room = { mounts, tokens, podVolumes: join(directory, "pod"), cloneRepository, images, claims };
    return prepareVolume(pod, parsed, slice, place, room);
  };
  const object = (kind: string, name: string, rest: object): SliceObject => ({
    apiVersion: "v1",
    kind,
    metadata: { name, namespace: kind === "PersistentVolume" ? undefined : "default", resourceVersion: "1" },
    ...rest,
  });

  it.each([
    ["a missing ConfigMap", { configMap: { name: "c" } }, [], /configmap "c" not found/],
    [
      "a missing key",
      { configMap: { name: "c", items: [{ key: "k", path: "p" }] } },
      [object("ConfigMap", "c", {})],
      /has no key k/,
    ],
    [
      "a key that climbs",
      { configMap: { name: "c" } },
      [object("ConfigMap", "c", { data: { "../x": "" } })],
      /"\.\.\/x" is not allowed/,
    ],
    [
      "a key that climbs, where an empty list asks for all keys",
      { configMap: { name: "c", items: [] } },
      [object("ConfigMap", "c", { data: { "../x": "" } })],
      /"\.\.\/x" is not allowed/,
    ],
    [
      "a path that climbs",
      { secret: { secretName: "s", items: [{ key: "k", path: "a/../../x" }] } },
      [object("Secret", "s", { data: { k: "" } })],
      /not allowed/,
    ],
    [
      "an absolute path",
      { configMap: { name: "c", items: [{ key: "k", path: "/etc/x" }] } },
      [object("ConfigMap", "c", { data: { k: "" } })],
      /not allowed/,
    ],
    ["a relative hostPath", { hostPath: { path: "etc" } }, [], /must be absolute/],
    ["a hostPath that climbs", { hostPath: { path: "/tmp/../etc" } }, [], /without "\.\."/],
    ["a hostPath that is not there", { hostPath: { path: "/no/such", type: "Directory" } }, [], /does not exist/],
    ["a hostPath of another type", { hostPath: { path: "/dev/null", type: "Directory" } }, [], /is not a directory/],
    [
      "a hostPath below a file",
      { hostPath: { path: "/dev/null/x" } },
      [],
      /cannot be created on this board: not a dir/,
    ],
    ["a claim that nobody made", { persistentVolumeClaim: { claimName: "d" } }, [], /"d" not found/],
    [
      "an unbound claim",
      { persistentVolumeClaim: { claimName: "d" } },
      [object("PersistentVolumeClaim", "d", { spec: {} })],
      /not bound yet/,
    ],
    ["a network volume", { glusterfs: { endpoints: "e", path: "/" } }, [], /not supported/],
  ])("refuses %s", async (_, volume, objects, message) => {
    await expect(prepare(volume, ...objects)).rejects.toThrow(message);
    await expect(prepare(volume, ...objects)).rejects.toMatchObject({ reason: "FailedMount" });
  });

  it("leaves out what is optional", async () => {
    const volumes = [
      { configMap: { name: "c", optional: true } },
      { projected: { sources: [{ secret: { name: "s", optional: true } }] } },
    ];
    for (const volume of volumes) {
      const path = await prepare(volume);
      expect((await readdir(path)).filter((name) => !name.startsWith(".."))).toEqual([]);
      expect(await readdir(join(path, "..data"))).toEqual([]);
    }
  });

  it("keeps secrets and memory volumes off the disk", async () => {
    mounts.memory.clear();
    const path = await prepare({ secret: { secretName: "s" } }, object("Secret", "s", { data: { k: "YQ==" } }));
    expect([...mounts.memory]).toEqual([path]);
    await prepare({ emptyDir: {} });
    // As in earlier releases, which stored such pods and templates.
    await prepare({ emptyDir: { medium: "memory" } });
    expect(mounts.memory.size).toBe(1);
  });

  it("keeps tokens in memory, and does without where none can be had", async () => {
    mounts.memory.clear();
    const volume = { projected: { sources: [{ serviceAccountToken: { path: "token" } }] } };
    granted = undefined;
    const path = await prepare(volume);
    expect(await readdir(join(path, "..data"))).toEqual([]);
    granted = "a.b.c";
    await prepare(volume);
    expect(await readFile(join(path, "token"), "utf8")).toBe("a.b.c");
    expect([...mounts.memory]).toEqual([path]);
  });

  it("lets a container's user write into an empty directory", async () => {
    expect((await stat(await prepare({ emptyDir: {} }))).mode & 0o777).toBe(0o777);
  });

  it("mounts directories of NFS servers, and volumes with mount options, for the pod alone", async () => {
    const nfs = { server: "nas", path: "/srv/films", readOnly: true };
    const place = join(directory, "pod/v");
    expect(await prepare({ nfs })).toBe(place);
    expect(mounts.shares.get(place)).toEqual({ server: "nas", path: "/srv/films", options: ["ro"] });
    const claim = object("PersistentVolumeClaim", "d", { spec: { volumeName: "pv" } });
    const claimRef = { namespace: "default", name: "d" };
    const volume = (spec: object) => object("PersistentVolume", "pv", { spec: { claimRef, ...spec } });
    const desired = { persistentVolumeClaim: { claimName: "d" } };
    expect(await prepare(desired, claim, volume({ nfs, mountOptions: ["nfsvers=4.1"] }))).toBe(place);
    expect(mounts.shares.get(place)?.options).toEqual(["ro", "nfsvers=4.1"]);
    expect(await prepare(desired, claim, volume({ local: { path: "pv" }, mountOptions: ["noexec"] }))).toBe(place);
    expect(mounts.options.get(place)).toEqual(["noexec"]);
  });

  it("begins with a clone of a repository, which is made once and appears whole", async () => {
    const gitRepo = { repository: "https://user:secret@example.com/team/site.git", revision: "v1" };
    hasRepository = false;
    await expect(prepare({ gitRepo })).rejects.toThrow(
      "cannot clone https://example.com/team/site.git: repository not found",
    );
    expect(await readdir(join(directory, "pod"))).toEqual([]);
    hasRepository = true;
    const path = await prepare({ gitRepo });
    expect(await readFile(join(path, "site/revision"), "utf8")).toBe("v1");
    expect(await prepare({ gitRepo })).toBe(path);
    expect(cloned).toHaveLength(1);
  });

  it("copies the files of an image once, without those that the engine adds, or leaves them to the engine", async () => {
    const image = { reference: "assets:1" };
    const path = await prepare({ image });
    expect((await readdir(path, { recursive: true })).sort()).toEqual(["etc", "etc/hosts", "page"]);
    await rm(join(path, "page"));
    expect(await readdir(await prepare({ image }))).toEqual(["etc"]);
    expect(await imageMount(path, undefined)).toBeUndefined();
    await expect(imageMount(path, "css")).rejects.toThrow("the image of the volume has no css");
    await rm(path, { recursive: true });
    canMountImages = true;
    expect(await imageMount(await prepare({ image }), "./etc/")).toEqual({
      source: "sha256:assets:1",
      image: { subPath: "etc" },
    });
    removedImage = "sha256:assets:1";
    expect(await imageMount(await prepare({ image }), undefined)).toMatchObject({ source: "sha256:assets:1 again" });
    removedImage = undefined;
    // An older engine.
    canMountImages = false;
    expect(await readdir(await prepare({ image }))).toEqual(["etc", "page"]);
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
