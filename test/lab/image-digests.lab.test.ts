/** Loaded images that pods name by a digest, and a slow cache, on a board with Docker and one with Podman. There is no uplink. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { imageSettingsMap } from "#capabilities/images/contract/image-settings.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { ownArchitecture } from "#scripts/write-image.ts";
import {
  dockerFormat,
  file,
  type MadeImage,
  makeImage,
  ociArchive,
  shellLayer,
} from "#test/support/capabilities/images/board/made-image.ts";
import { TestRegistry } from "#test/support/capabilities/images/board/test-registry.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { joinAnew } from "./lab-fleet.ts";
import { boardPaths, uplinkAddress } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-digests";
const patiently = { timeout: 90_000, interval: 1_000 };
let directory: string;
let lab: Lab;

const bramble = (...args: string[]) => runCommand([brambleProgram, ...args, "--kubeconfig", lab.kubeconfig]);
const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const makeVersion = (version: string) =>
  makeImage([shellLayer(), [file("version", version)]], [ownArchitecture, "s390x"], 1, dockerFormat);
const first = await makeVersion("first");
const byIndex = `pinned:1@${first.root.digest}`;

async function load(image: MadeImage): Promise<void> {
  const path = join(directory, "pinned.tar");
  writeFileSync(path, await ociArchive(image, { "io.containerd.image.name": "docker.io/library/pinned:1" }));
  await bramble("image", "load", path, "--board", "b1");
}

/** Runs a container for each pair of image and pull policy on every board. */
function applyDaemonSet(app: string, uses: readonly (readonly [string, string])[]): Promise<string> {
  const labels = { app };
  const containers = uses.map(([image, imagePullPolicy], at) => ({ name: `c${at}`, image, imagePullPolicy }));
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } };
  return kubectl("apply -f -", { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: app }, spec });
}

const waitUntilRunning = (app: string) => kubectl(`rollout status daemonset/${app} --timeout=120s`);
const findPod = (app: string, board: string) =>
  kubectl(`get pods -l app=${app} --field-selector spec.nodeName=${board} -o jsonpath={.items[*].metadata.name}`);

describe("a fleet without an uplink", { tags: ["long"], timeout: 300_000 }, () => {
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "digests-"));
    await removeLab(name);
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, engines: ["b2=podman"], say: () => {} });
  });
  afterAll(async () => {
    await removeLab(name);
    rmSync(directory, { recursive: true });
  });

  it("finds an image that an earlier release has loaded by its build's digest, and asks to load it again for others", async () => {
    await load(first);
    const object = `loadedimage ${loadedImageName("pinned:1")}`;
    const removals = [0, 1].map((at) => ({ op: "remove", path: `/spec/platforms/${at}/sourceDigests` }));
    await kubectl(`patch ${object} --type=json -p ${JSON.stringify(removals)}`);
    await applyDaemonSet("own", [[`pinned@${await kubectl(`get ${object} -o jsonpath={.spec.digest}`)}`, "Never"]]);
    await waitUntilRunning("own");
    await kubectl("delete daemonset own");
    await applyDaemonSet("index", [[byIndex, "Never"]]);
    await expect.poll(() => kubectl("get pods -l app=index -o yaml"), patiently).toContain("ErrImageNeverPull");
    await load(first);
    await waitUntilRunning("index");
  });

  it("runs it by the digest of its index or manifest, with every pull policy", async () => {
    const [manifest] = [...first.blobs].find(([, { mediaType }]) => mediaType === dockerFormat.manifest) ?? [];
    await applyDaemonSet("all", [
      [`pinned@${first.root.digest}`, "Always"],
      [`docker.io/library/pinned:other@${manifest}`, "IfNotPresent"],
    ]);
    await waitUntilRunning("all");
    await kubectl("delete daemonset all");
  });

  it("waits for a cache that copies the image on demand, and pins that build", async () => {
    using cache = await TestRegistry.start(uplinkAddress(lab.record.subnet).split("/")[0]);
    const cached = await makeVersion("cached");
    cache.put("1", cached);
    const headers = { "docker-content-digest": cached.root.digest, "content-length": cached.root.size };
    cache.intercept = ({ url = "" }, response) =>
      url.includes("/manifests/1") && Boolean(setTimeout(() => response.writeHead(200, headers).end(), 20_000));
    const data = { mirrors: `${cache.host} http://${cache.host}` };
    await kubectl("apply -f -", { apiVersion: "v1", kind: "ConfigMap", metadata: imageSettingsMap, data });
    await applyDaemonSet("cached", [[`${cache.host}/cached:1`, "IfNotPresent"]]);
    await waitUntilRunning("cached");
    expect(cache.asked.filter(({ url }) => url.includes("/manifests/1"))).toHaveLength(1);
    expect(await kubectl("get imagepins -o jsonpath={.items[*].spec.digest}")).toContain(cached.root.digest);
    await kubectl("delete daemonset cached");
  });

  it("keeps the digest's build when the tag is loaded again, also for a board that joins later", async () => {
    await load(await makeVersion("second"));
    await lab.kill("b2");
    await bramble("boards", "remove", "b2");
    const { bramble: data, engineData } = boardPaths(name, "b2");
    for (const path of [data, engineData]) rmSync(path, { recursive: true });
    await lab.start("b2");
    await joinAnew(lab.record, boardNamed(lab.record, "b2"));
    const readVersion = async () => kubectl(`exec ${await findPod("index", "b2")} -- cat /version`);
    await expect.poll(readVersion, patiently).toBe("first");
  });
});
