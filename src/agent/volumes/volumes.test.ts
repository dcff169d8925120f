import { mkdir, mkdtemp, readdir, readFile, realpath, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { sliceKey } from "#protocol/board-link.ts";
import { podObject, TestMounts } from "#test/support/agent/test-board.ts";
import { testClaims, testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import type { CloneRepository } from "../ports/files.ts";
import { viewSlice } from "../slice/slice-view.ts";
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
  const images: ImageSource = {
    ensure: async ({ reference }) => `sha256:${reference}${removedImage === undefined ? "" : " again"}`,
    canMount: async () => canMountImages,
    has: async (imageId) => imageId !== removedImage,
    files: async function* () {},
    archiver: {
      sizeOf: async () => 0,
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
    const claims = testClaims({ mounts, directories: testDirectories(join(directory, "volumes")) });
    const tokens = { tokenFor: async () => granted };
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
});
