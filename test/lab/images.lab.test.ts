/**
 * Images without a registry and from one, on boards with Docker 20.10, Docker 26 and the containerd store.
 *
 * @module-tag long
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { describeBlob, digestHex } from "#capabilities/images/board/bytes.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { signIn } from "#test/dashboard/browser.ts";
import {
  dockerArchive,
  file,
  makeImage,
  noise,
  ociArchive,
  shellLayer,
} from "#test/support/capabilities/images/board/made-image.ts";
import { type DockerRegistry, registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { joinAnew } from "./lab-fleet.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { trustRegistry } from "./lab-registry.ts";
import { type LabUplink, layUplink } from "./lab-uplink.ts";
import { MosquittoSub } from "./mosquitto-sub.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-images";
const boards = ["b1", "b2", "b3"];
const powerCuts = repetitions({ usual: 1, long: 50 });
const patiently = { timeout: 90_000, interval: 1_000 };
const directory = mkdtempSync(join(tmpdir(), "images-"));
let lab: Lab;
let uplink: LabUplink;

beforeAll(async () => {
  await removeLab(name);
  const systems = ["b1=debian-12", "b2=debian-13", "b3=debian-testing"];
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, systems, say: () => {} });
  uplink = await layUplink(lab.record);
});
afterAll(async () => {
  await removeLab(name);
  rmSync(directory, { recursive: true });
});

/** As on a laptop. */
const bramble = (...args: string[]) => runCommand([brambleProgram, ...args, "--kubeconfig", lab.kubeconfig]);
const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const perPod = async (app: string, field: string) =>
  (await lab.kubectl(["get", "pods", "-l", `app=${app}`, "-o", `jsonpath={.items[*].${field}}`])).split(" ");

async function dashboardAccess(): Promise<{ readonly token: string; readonly url: string }> {
  const printed = await lab.on("b1")([brambleProgram, "dashboard", "--data-dir", boardPaths(name, "b1").bramble]);
  return { token: printed.split("\n")[0] ?? "", url: /https:\/\/\S+/.exec(printed)?.[0] ?? "" };
}

function saved(fileName: string, bytes: Buffer): string {
  writeFileSync(join(directory, fileName), bytes);
  return join(directory, fileName);
}

async function runEverywhere(app: string, container: object, more: object = {}): Promise<void> {
  const labels = { app };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", ...container }], ...more } };
  const updateStrategy = { rollingUpdate: { maxUnavailable: "100%" } };
  const spec = { selector: { matchLabels: labels }, template, updateStrategy };
  await kubectl("apply -f -", { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: app }, spec });
  await kubectl(`rollout status daemonset/${app} --timeout=90s`);
}

const runPod = (pod: string, image: string, more: object = {}) =>
  kubectl("apply -f -", {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: pod },
    spec: { containers: [{ name: "main", image }], ...more },
  });

/** What the file `/version` says on each board. */
async function versionsOf(app: string): Promise<readonly string[]> {
  // An overloaded machine can cost a board its link for a moment, which ends a command that is running there.
  const read = (pod: string) => vi.waitFor(() => kubectl(`exec ${pod} -- cat /version`), patiently);
  return Promise.all((await perPod(app, "metadata.name")).map(read));
}

const library = noise("library", 9_000_000);
const program = noise("program", 2_000_000);
const shop = (version: string) =>
  makeImage([
    shellLayer(),
    [file("library", library)],
    [file("version", version), file("program", Buffer.concat([Buffer.from(version), program]))],
  ]);

describe("without a registry", () => {
  it("a loaded image runs on every board, as one build", async () => {
    const archive = saved("shop.tar.gz", gzipSync(await dockerArchive(await shop("first"), "shop:1"), { level: 1 }));
    const printed = await bramble("image", "load", archive, "--board", "b2");
    expect(printed).toMatch(
      /^shop:1 is loaded: build \w{12}, for \w+, 12(\.\d)? MB, of which 12(\.\d)? MB had to be sent\nIt is kept on b1, b2\.\n$/,
    );
    await runEverywhere("shop", { image: "shop:1", imagePullPolicy: "Never" });
    expect(await versionsOf("shop")).toEqual(["first", "first", "first"]);
    const ids = new Set(await perPod("shop", "status.containerStatuses[0].imageID"));
    expect([...ids]).toEqual([expect.stringMatching(/^docker-pullable:\/\/shop@sha256:/)]);
    await expect
      .poll(() => bramble("image", "list"), patiently)
      .toMatch(/^shop:1 +\w{12} +12(\.\d)? MB +\w+ +b1,b2 +b1,b2,b3 +2 of 2$/m);
  });

  it("the next build is sent as a difference, and runs after a restart", async () => {
    const archive = await ociArchive(await shop("second"), { "io.containerd.image.name": "docker.io/library/shop:1" });
    const printed = await bramble("image", "load", saved("shop.tar", archive));
    expect(Number(/of which ([\d.]+) kB had to be sent/.exec(printed)?.[1])).toBeLessThan(100);
    const [first] = await perPod("shop", "metadata.name");
    await kubectl(`delete pod ${first}`);
    await kubectl("rollout status daemonset/shop --timeout=90s");
    expect(await versionsOf("shop")).toEqual(["first", "first", "first"]);
    await kubectl("rollout restart daemonset/shop");
    await kubectl("rollout status daemonset/shop --timeout=160s");
    expect(await versionsOf("shop")).toEqual(["second", "second", "second"]);
    expect(await lab.docker("b3", "images", "--format", "{{.Repository}}")).not.toMatch(/unfinished|<none>/);
  });

  it.each(boards)("an image is loaded from the engine of %s", async (board) => {
    await lab.docker(board, "tag", "bramble/hello:1", `from/${board}`);
    const command = [
      brambleProgram,
      "image",
      "load",
      `from/${board}`,
      "--copies",
      "1",
      "--kubeconfig",
      lab.kubeconfig,
    ] as const;
    expect(await lab.on(board)(command)).toMatch(
      new RegExp(`^from/${board}:latest is loaded: .*\nIt is kept on b\\d\\.`),
    );
    expect(await bramble("image", "remove", `from/${board}`)).toBe(`from/${board}:latest is removed\n`);
  });

  it("a pod waits for a board of its image's architecture, and says so", async () => {
    const archive = await dockerArchive(await makeImage([[file("version", "far")]], ["riscv64"]), "foreign:1");
    await bramble("image", "load", saved("foreign.tar", archive));
    await runPod("foreign", "foreign:1");
    await expect
      .poll(() => kubectl("get pod foreign -o jsonpath={.status.conditions[0].message}"), patiently)
      .toMatch(/^0\/3 nodes are available: 3 node\(s\) are \w+, but image foreign:1 is built only for riscv64\.$/);
  });

  it("loading is a right of its own", async () => {
    await kubectl("create serviceaccount builder");
    await kubectl("create clusterrolebinding editor --clusterrole=edit --serviceaccount=default:builder");
    const config = JSON.parse(await kubectl("config view --minify --flatten -o json"));
    const request = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} };
    const issued = await kubectl("create --raw /api/v1/namespaces/default/serviceaccounts/builder/token -f -", request);
    config.users[0].user = { token: JSON.parse(issued).status.token };
    const kubeconfig = saved("builder.json", Buffer.from(JSON.stringify(config)));
    const load = () =>
      runCommand([brambleProgram, "image", "load", join(directory, "foreign.tar"), "--kubeconfig", kubeconfig]);
    await kubectl("create clusterrole looker --verb=list --resource=loadedimages,nodes");
    await kubectl("create clusterrolebinding looker --clusterrole=looker --serviceaccount=default:builder");
    await expect(load()).rejects.toThrow(/cannot create resource "loadedimages"/);
    await kubectl(
      "create clusterrolebinding loader --clusterrole=bramble:image-loader --serviceaccount=default:builder",
    );
    expect(await load()).toContain("foreign:1 is loaded");
  });
});

describe("from a registry", () => {
  let registry: DockerRegistry;
  const imagePullSecrets = [{ name: "farm" }];
  const tool = (version: string) =>
    makeImage([shellLayer(), [file("tool", noise("tool", 10_000_000))], [file("version", version)]]);
  const bytesDuring = async (work: () => Promise<unknown>) => {
    const before = await uplink.sentBytes();
    await work();
    return (await uplink.sentBytes()) - before;
  };

  beforeAll(async () => {
    registry = await startDockerRegistry({ ...uplink, port: 5000 });
    await trustRegistry(lab, registry);
    await kubectl(
      `create secret docker-registry farm --docker-server=${registry.host} --docker-username=farm --docker-password=${registryPassword}`,
    );
  });
  afterAll(() => registry.stop());

  it("an image crosses the uplink once for all boards, which count it", async () => {
    await registry.upload(await tool("first"), "farm/tool:latest");
    const bytes = await bytesDuring(() =>
      runEverywhere("tool", { image: `${registry.host}/farm/tool` }, { imagePullSecrets }),
    );
    expect(bytes).toBeGreaterThan(10_000_000);
    expect(bytes).toBeLessThan(10_800_000);
    expect(await kubectl("get events --field-selector reason=Pulled")).toMatch(
      /Successfully pulled image ".*tool": 10 MB from b\d/,
    );
    expect(await bramble("uplink")).toMatch(/^together +10 MB /m);
  });

  it("each board's use of its uplink is a topic", async () => {
    const sub = new MosquittoSub({
      host: boardNamed(lab.record, "b1").address,
      caFile: join(boardPaths(name, "b1").bramble, "pki", "ca.crt"),
      user: "test",
      token: (await dashboardAccess()).token,
      filter: `bramble/${name}/telemetry/v1/nodes/+/uplink`,
    });
    onTestFinished(() => sub.close());
    await expect.poll(() => new Set(sub.heard.map(({ topic }) => topic)).size).toBe(boards.length);
    expect(JSON.parse(sub.heard[0]?.payload ?? "")).toMatchObject({ bytes: { images: expect.any(Number) } });
  });

  it("a rollout keeps its build when the tag moves, and the next one fetches only the changed layer", async () => {
    await registry.upload(await tool("second"), "farm/tool:latest");
    await kubectl(`delete pod ${(await perPod("tool", "metadata.name"))[0]}`);
    await kubectl("rollout status daemonset/tool --timeout=90s");
    expect(await versionsOf("tool")).toEqual(["first", "first", "first"]);
    const bytes = await bytesDuring(async () => {
      await kubectl("rollout restart daemonset/tool");
      await kubectl("rollout status daemonset/tool --timeout=160s");
    });
    expect(await versionsOf("tool")).toEqual(["second", "second", "second"]);
    expect(bytes).toBeLessThan(100_000);
    // Each board has fetched the build while its old pod ran.
    for (const pod of await perPod("tool", "metadata.name"))
      await expect
        .poll(() => kubectl(`get events --field-selector reason=Pulled,involvedObject.name=${pod}`), patiently)
        .toContain("already present on machine");
  });

  it("a private image goes from board to board only for a pod with its credentials", async () => {
    const image = await makeImage([shellLayer(), [file("version", "private")]]);
    await registry.upload(image, "farm/private:1");
    const reference = `${registry.host}/farm/private@${image.root.digest}`;
    await runPod("first", reference, { nodeName: "b1", imagePullSecrets });
    await kubectl("wait --for=condition=Ready pod/first --timeout=90s");
    const ask = ["curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}"] as const;
    const address = (await kubectl("get node b1 -o jsonpath={.spec.podCIDR}")).replace(/0\/\d+$/, "1");
    expect(await lab.on("b2")([...ask, `http://${address}:10060/v1/blobs/${image.layers[1]?.digest}?from=0`])).toBe(
      "404",
    );
    await runPod("stranger", reference, { nodeName: "b3" });
    await expect.poll(() => kubectl("describe pod stranger"), patiently).toContain("refuses access");
    await kubectl("delete pod stranger --wait=false");
  });

  it("the dashboard shows how far a download is, and from where", async ({ onTestFinished }) => {
    await registry.upload(await makeImage([shellLayer(), [file("slow", noise("slow", 3_000_000))]]), "farm/slow:1");
    const { token, url } = await dashboardAccess();
    await using browser = await openBrowser(lab);
    const { page } = await browser.page();
    await signIn(page, url, token);
    await uplink.limitTo("500kbit");
    onTestFinished(async () => void (await uplink.limitTo("100mbit")));
    await runPod("slow", `${registry.host}/farm/slow:1`, { nodeName: "b2", imagePullSecrets });
    await page.goto(`${url}#/pods/default/slow/log`);
    await page.getByText(/^Pulling \S+slow:1 from \S+: [\d.]+ [kM]B of [\d.]+ MB$/).waitFor({ timeout: 40_000 });
    await uplink.limitTo("100mbit");
    await page.getByText("Running", { exact: true }).first().waitFor({ timeout: 60_000 });
    expect(await page.locator(".progress").count()).toBe(0);
  });

  it(`power cuts (${powerCuts}) cost little of a download through a mirror, whose image runs whole`, async () => {
    const mirror = await startDockerRegistry({ ...uplink, port: 5001, isOpen: true });
    // A cut loses the bytes that are on their way. The step is larger, so a download that starts over fails the test.
    const lossBytesMax = 4 * 2 ** 20;
    const stepBytes = 6_000_000;
    const content = noise("large", (powerCuts + 1) * (stepBytes + 3_000_000));
    const image = await makeImage([shellLayer(), [file("large", content)]]);
    await mirror.upload(image, "library/large:1");
    const data = { mirrors: `docker.io http://${mirror.host}` };
    await kubectl("apply -f -", {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "fleet-images", namespace: "kube-system" },
      data,
    });
    await uplink.limitTo("30mbit");
    const bytes = await bytesDuring(async () => {
      const tolerations = [{ operator: "Exists" }];
      await runPod("large", "large:1", { nodeName: "b2", tolerations });
      const start = await uplink.sentBytes();
      for (let cut = 1; cut <= powerCuts; cut += 1) {
        // From the start, or late cuts would add up and outlast the download. It must have gone on before each cut.
        const mark = Math.max(start + cut * stepBytes, (await uplink.sentBytes()) + 500_000);
        await expect.poll(uplink.sentBytes, { ...patiently, interval: 100 }).toBeGreaterThan(mark);
        await lab.kill("b2");
        // The download goes on before the board counts as started, and has to last for all cuts.
        await uplink.limitTo("1mbit");
        await lab.start("b2");
        await uplink.limitTo("30mbit");
      }
      await uplink.limitTo("200mbit");
      await expect.poll(() => kubectl("get pod large"), patiently).toContain("1/1");
    }).finally(mirror.stop);
    expect(bytes).toBeLessThan(content.length * 1.05 + powerCuts * lossBytesMax);
    await expect
      .poll(() => kubectl("exec large -- sha256sum /large"), patiently)
      .toContain(digestHex(describeBlob(content).digest));
  }, 3_600_000);
});

it("a loaded image is copied again when its first board is wiped, and the new board runs it", async () => {
  const archive = await dockerArchive(await makeImage([shellLayer(), [file("version", "kept")]]), "kept:1");
  expect(await bramble("image", "load", saved("kept.tar", archive), "--board", "b3")).toMatch(/kept on b\d, b3\./);
  await lab.kill("b3");
  await bramble("boards", "remove", "b3");
  const { bramble: data, engineData } = boardPaths(name, "b3");
  for (const path of [data, engineData]) rmSync(path, { recursive: true });
  await expect.poll(() => bramble("image", "list"), patiently).toMatch(/^kept:1 .* b1,b2 +- +2 of 2$/m);
  await lab.start("b3");
  await joinAnew(lab.record, boardNamed(lab.record, "b3"));
  await runPod("kept", "kept:1", { nodeName: "b3" });
  await kubectl("wait --for=condition=Ready pod/kept --timeout=90s");
  expect(await kubectl("exec kept -- cat /version")).toBe("kept");
});
