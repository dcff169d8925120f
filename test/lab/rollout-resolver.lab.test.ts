/** Unbound, as a Compose service, is the boards' only resolver. Only it knows the registry from which its updates come. */
import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { file, makeImage } from "#test/support/capabilities/images/board/made-image.ts";
import { type DockerRegistry, registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardNamed } from "./lab-record.ts";
import { trustRegistry } from "./lab-registry.ts";
import { layUplink } from "./lab-uplink.ts";
import { programFiles } from "./redis-image.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-resolver";
const registryName = "registry.home.example";
const registryHost = `${registryName}:5000`;
const soon = { timeout: 90_000, interval: 1_000 };
const askEveryMs = 100;

describe("the boards' only name server", { tags: "long", timeout: 180_000 }, () => {
  let lab: Lab;
  let registry: DockerRegistry;
  let registryAddress: string;
  let directory: string;

  const bramble = (line: string) => runCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
  const kubectl = (line: string) => lab.kubectl(line.split(" "));
  const readPods = (path: string) => kubectl(`get pods -o jsonpath={.items[*].${path}}`);

  async function push(tag: string, version = tag): Promise<void> {
    const configuration = `server:
      interface: 0.0.0.0
      access-control: 0.0.0.0/0 allow
      username: ""
      chroot: ""
      directory: /
      pidfile: ""
      use-syslog: no
      module-config: iterator
      local-zone: . static
      local-data: "${registryName} 0 A ${registryAddress}"
      local-data: "version.home.example 0 TXT ${version}"\n`;
    const layers = [await programFiles({ unbound: "/usr/sbin/unbound" }), [file("unbound.conf", configuration)]];
    await registry.upload(await makeImage(layers), `farm/dns:${tag}`);
  }

  function apply(tag: string, more: object = {}, flags = ""): Promise<string> {
    const image = `${registryHost}/farm/dns:${tag}`;
    const dns = { image, command: ["unbound", "-d", "-c", "/unbound.conf"], ports: ["53:53/udp"], ...more };
    const path = join(directory, "compose.yaml");
    writeFileSync(path, JSON.stringify({ name: "home", services: { dns } }));
    return bramble(`apply -f ${path} -n default ${flags}`.trim());
  }

  /** Asks at the address in the boards' resolv.conf. Returns undefined if no answer comes. */
  async function askVersion(): Promise<string | undefined> {
    const resolver = new Resolver({ timeout: 5_000, tries: 1 });
    resolver.setServers([boardNamed(lab.record, "b1").address]);
    const records = await resolver.resolveTxt("version.home.example").catch(() => []);
    return records[0]?.[0];
  }

  /** Asks all the time while `action` runs. Returns the number of queries without an answer, and prints the gap. */
  async function countUnanswered(what: string, action: () => Promise<void>): Promise<number> {
    const answeredMs: number[] = [];
    const queries: Promise<unknown>[] = [];
    const timer = setInterval(
      () => queries.push(askVersion().then((version) => version && answeredMs.push(performance.now()))),
      askEveryMs,
    );
    await pause(5 * askEveryMs);
    await action()
      .then(() => pause(5 * askEveryMs))
      .finally(() => clearInterval(timer));
    await Promise.all(queries);
    const gapMs = Math.max(...answeredMs.map((atMs, index) => atMs - (answeredMs[index - 1] ?? atMs)));
    const unanswered = queries.length - answeredMs.length;
    console.log(`${what}: ${unanswered} of ${queries.length} queries lost, longest gap ${Math.round(gapMs)} ms`);
    return unanswered;
  }

  /** Expects that the old pod's board has pulled the image, and that the new pod has found it there. */
  async function expectFetchedFirst(what: string, version: string, change: () => Promise<unknown>): Promise<void> {
    const old = await readPods("metadata.name");
    const board = await readPods("spec.nodeName");
    await countUnanswered(what, async () => {
      await change();
      await expect.poll(askVersion, soon).toBe(version);
    });
    const readPulls = (pod: string) =>
      kubectl(`get events --field-selector involvedObject.name=${pod},reason=Pulled -o jsonpath={..message}`);
    expect(await readPods("spec.nodeName")).toBe(board);
    await expect.poll(() => readPulls(old), soon).toContain("Successfully pulled");
    const next = await readPods("metadata.name");
    await expect.poll(() => readPulls(next), soon).toMatch(/^Container image "\S+" already present on machine$/);
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "resolver-"));
    await removeLab(name);
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
    const uplink = await layUplink(lab.record);
    registryAddress = uplink.address;
    registry = await startDockerRegistry({ ...uplink, port: 5000, dnsName: registryName });
    await trustRegistry(lab, { ...registry, host: registryHost });
    await kubectl(
      `create secret docker-registry farm --docker-server=${registryHost} --docker-username=farm --docker-password=${registryPassword}`,
    );
    await kubectl('patch serviceaccount default -p {"imagePullSecrets":[{"name":"farm"}]}');
    // Only the first download gets the registry's address from elsewhere.
    const onBoards = (script: string) => Promise.all(["b1", "b2"].map((board) => lab.on(board)(["sh", "-c", script])));
    await onBoards(`echo ${registryAddress} ${registryName} >>/etc/hosts`);
    await push("1.0.0");
    await apply("1.0.0");
    await vi.waitFor(async () => expect(await askVersion()).toBe("1.0.0"), soon);
    await onBoards(`sed -i /${registryName}/d /etc/hosts`);
  }, 300_000);
  afterAll(async () => {
    await registry?.stop();
    await removeLab(name);
    rmSync(directory, { recursive: true });
  });

  it("is updated by an apply", async () => {
    await push("1.1.0");
    await expectFetchedFirst("apply", "1.1.0", () => apply("1.1.0"));
  });

  it("answers throughout an apply with a wrong tag, and its undo", async () => {
    const pod = await readPods("metadata.uid");
    const unanswered = await countUnanswered("wrong tag", async () => {
      await apply("1.1.O");
      await expect
        .poll(() => bramble("status").catch(String), soon)
        .toContain("The update of default/home waits: its new image cannot be fetched");
      await bramble("rollout undo -n default deployment/dns");
      await bramble("rollout status deployment/dns");
    });
    expect(unanswered).toBe(0);
    expect(await readPods("metadata.uid")).toBe(pod);
  });

  it("is updated to a tag that is always pulled", async () => {
    await push("latest", "1.2.0");
    const change = () => apply("latest", { pull_policy: "always" }, "--force-conflicts");
    await expectFetchedFirst("pull_policy: always", "1.2.0", change);
  });

  it("is updated by the fleet", async () => {
    await push("1.3.0");
    await apply("1.3.0");
    await bramble("rollout status deployment/dns");
    // Together with a new tag, the label would make the fleet watch that version for ten minutes first.
    await apply("1.3.0", { deploy: { labels: { "bramble.io/updates": "patch" } } });
    await expect.poll(askVersion, soon).toBe("1.3.0");
    await push("1.3.1");
    await expectFetchedFirst("bramble.io/updates", "1.3.1", () => bramble("image updates --check"));
  });

  it("is not changed by an apply whose pod Pod Security would refuse", async () => {
    await kubectl("label namespace default pod-security.kubernetes.io/enforce=baseline");
    const readGeneration = () => kubectl("get deployment dns -o jsonpath={.metadata.generation}");
    const generation = await readGeneration();
    for (const flags of ["--dry-run=server", ""])
      await expect(apply("1.3.0", { cap_add: ["NET_ADMIN"] }, flags)).rejects.toThrow(
        /nothing is applied, because the pod of dns violates PodSecurity "baseline:latest".*NET_ADMIN/,
      );
    expect(await readGeneration()).toBe(generation);
  });
});
