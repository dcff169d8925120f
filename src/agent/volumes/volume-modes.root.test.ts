/** Volumes as a container's user finds them, made by a service whose umask closes what it makes. */
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { podObject, TestMounts } from "#test/support/agent/test-board.ts";
import { testClaims, testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { viewSlice } from "../slice/slice-view.ts";
import { prepareVolume } from "./prepare-volume.ts";
import { applyFsGroup } from "./volume-group.ts";

const place = { hostAddress: undefined, podAddress: undefined, allocatable: {} };
const metadata = { name: "v", namespace: "default", resourceVersion: "1" };
const claimRef = { namespace: "default", name: "v" };
let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "bramble-modes-"));
  const directories = [root, join(root, "pod"), join(root, "volumes")];
  for (const path of directories) mkdirSync(path, { recursive: true });
  // A container gets its volumes alone, and does not have to come by here.
  for (const path of directories) chmodSync(path, 0o755);
});
afterEach(() => rmSync(root, { recursive: true }));

const asGrafana = (...command: readonly string[]) =>
  execFileSync("setpriv", ["--reuid=472", "--regid=0", "--groups=1472", ...command], { encoding: "utf8" });

/** Makes the one volume of a pod whose group is 1472, and returns its path. */
async function make(volume: object, objects: readonly SliceObject[] = [], securityContext: object = {}) {
  const spec = { volumes: [{ name: "v", ...volume }], securityContext: { fsGroup: 1472, ...securityContext } };
  const pod = podSchema.parse(podObject("web", spec));
  const slice = viewSlice(new Map(objects.map((object) => [sliceKey(object), object])), "b1", () => {});
  const mounts = new TestMounts();
  const room = {
    mounts,
    tokens: { tokenFor: async () => "a.b.c" },
    podVolumes: join(root, "pod"),
    claims: testClaims({ mounts, directories: testDirectories(join(root, "volumes")) }),
  };
  const [parsed] = pod.spec.volumes ?? [];
  if (parsed === undefined) throw new Error("the pod has no volume");
  const path = await prepareVolume(pod, parsed, slice, place, room);
  const failures: string[] = [];
  await applyFsGroup(pod, slice, room, (_, reason) => failures.push(reason));
  expect(failures).toEqual([]);
  return path;
}

const owner = (path: string) => {
  const { uid, gid, mode } = statSync(path);
  return `${uid}:${gid} ${(mode & 0o7777).toString(8)}`;
};

const claim = { persistentVolumeClaim: { claimName: "v" } };
const claimObjects = (spec: object): SliceObject[] => [
  { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { volumeName: "pv" } },
  { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pv", resourceVersion: "1" }, spec },
];

describe("a user that is not root", () => {
  it("reads a ConfigMap's files, in subdirectories too", async () => {
    const items = [
      { key: "a", path: "a" },
      { key: "a", path: "deep/er/a" },
    ];
    const configMap: SliceObject = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { a: "text" } };
    const volume = await make({ configMap: { name: "v", items } }, [configMap], { fsGroup: undefined });
    expect(asGrafana("cat", join(volume, "a"), join(volume, "deep/er/a"))).toBe("texttext");
  });

  it("reads its token, which only the pod's user and group may read", async () => {
    const volume = { projected: { defaultMode: 0o400, sources: [{ serviceAccountToken: { path: "token" } }] } };
    const token = async (securityContext: object) => owner(join(await make(volume, [], securityContext), "token"));
    expect(await token({ fsGroup: undefined })).toBe("0:0 400");
    expect(await token({})).toBe("0:1472 640");
    expect(await token({ runAsUser: 472 })).toBe("472:1472 640");
    expect(await token({ runAsUser: 472, fsGroup: undefined })).toBe("472:0 600");
    expect(asGrafana("cat", join(root, "pod/v/token"))).toBe("a.b.c");
  });

  it("gets into directories and files of the board that were made for it", async () => {
    const created = join(root, "media/films");
    await make({ hostPath: { path: created, type: "DirectoryOrCreate" } });
    expect([owner(join(root, "media")), owner(created)]).toEqual(["0:0 755", "0:0 755"]);
    const file = join(created, "list");
    await make({ hostPath: { path: file, type: "FileOrCreate" } });
    expect(owner(file)).toBe("0:0 644");
  });

  it("writes where the pod's group is, and its files belong to the group", async () => {
    for (const volume of [{ emptyDir: {} }, claim]) {
      const path = await make(volume, claimObjects({ local: { path: "pv" }, claimRef }));
      asGrafana("touch", join(path, "written"));
      expect([owner(path), statSync(join(path, "written")).gid]).toEqual(["0:1472 2777", 1472]);
    }
  });
});

describe("a directory that a person prepared", () => {
  /** As a person restored them: files of the user 1000 that nobody else may read. */
  function prepareMedia(): string {
    const media = join(root, "media");
    mkdirSync(join(media, "films"), { recursive: true, mode: 0o700 });
    writeFileSync(join(media, "films/one"), "film", { mode: 0o600 });
    writeFileSync(join(root, "outside"), "", { mode: 0o600 });
    symlinkSync(join(root, "outside"), join(media, "link"));
    for (const path of [media, join(media, "films"), join(media, "films/one")]) chownSync(path, 1000, 1000);
    return media;
  }

  it("keeps its owner, and the pod's group may read and write all that is in it, and nothing outside", async () => {
    const media = prepareMedia();
    expect(await make(claim, claimObjects({ local: { path: media }, claimRef }))).toBe(media);
    expect(asGrafana("cat", join(media, "films/one"))).toBe("film");
    expect([owner(media), owner(join(media, "films/one"))]).toEqual(["1000:1472 2770", "1000:1472 660"]);
    expect(owner(join(root, "outside"))).toBe("0:0 600");
  });

  it("is not looked through where its root has the group and the pod asks for no more", async () => {
    const media = prepareMedia();
    const objects = claimObjects({ local: { path: media }, claimRef });
    await make(claim, objects);
    chownSync(join(media, "films/one"), 1000, 1000);
    await make(claim, objects, { fsGroupChangePolicy: "OnRootMismatch" });
    expect(statSync(join(media, "films/one")).gid).toBe(1000);
    await make(claim, objects);
    expect(statSync(join(media, "films/one")).gid).toBe(1472);
  });

  it("stays as it is where it is a hostPath", async () => {
    const media = prepareMedia();
    await make({ hostPath: { path: media } });
    await make(claim, claimObjects({ hostPath: { path: media }, claimRef }));
    expect([owner(media), owner(join(media, "films/one"))]).toEqual(["1000:1000 700", "1000:1000 600"]);
    expect(existsSync(join(media, "link"))).toBe(true);
  });
});
