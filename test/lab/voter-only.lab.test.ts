/**
 * Two boards and a NAS, b3, which only votes: it has no engine, and its bramble runs as nobody. A laptop is their client.
 *
 * @module-tag long
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { fleetVotersSchema, votersPath } from "#protocol/operations-exchange.ts";
import { repetitions } from "#test/support/repetitions.ts";
import packageJson from "../../package.json" with { type: "json" };
import { FleetApi } from "./fleet-api.ts";
import { podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleOf, brambleProgram } from "./lab-board.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { type Laptop, packBramble, playLaptopStory } from "./laptop-story.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-voter-only";
const machines = ["b1", "b2", "b3"];
const configMaps = "/api/v1/namespaces/default/configmaps";
const sample = join(import.meta.dirname, "../../config/samples/hello-daemonset.yaml");
const rounds = repetitions({ usual: 1, long: 5, variable: "BRAMBLE_LAB_VOTER_LOSSES" });
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, voterOnly: true, bramble: true, say: () => {} });
});
afterAll(() => removeLab(name));

const api = (machine: string) => new FleetApi(name, boardNamed(lab.record, machine), { isPatient: true });
const throughNas = (...args: string[]) => lab.kubectl(["--context", "b3", ...args]);
const logOf = (machine: string) => readFileSync(join(boardPaths(name, machine).logs, "bramble.log"), "utf8");

function bramble(machine: string, line: string): Promise<string> {
  return lab.on(machine)([...brambleOf(lab.record, boardNamed(lab.record, machine)), ...line.split(" ")]);
}

async function leaderSeenBy(machine: string): Promise<string | undefined> {
  const answer = await api(machine)
    .send("GET", votersPath)
    .catch(() => undefined);
  return answer && fleetVotersSchema.parse(JSON.parse(answer)).voters.find(({ leader }) => leader)?.node;
}

describe("a voter-only machine", () => {
  it("votes, but is no Node: it gets no pod of a DaemonSet, and nothing misses it", async () => {
    await lab.kubectl(["apply", "-f", sample]);
    await lab.kubectl(["rollout", "status", "daemonset/hello", "--timeout=60s"]);
    expect(await lab.kubectl(["get", "nodes", "-o", "name"])).toBe("node/b1\nnode/b2\n");
    await expect.poll(() => bramble("b1", "voters list")).toMatch(/^b3 .* voter-only/m);
    expect((await lab.on("b1")(["wg", "show", "bramble-wg", "peers"])).trim().split("\n")).toHaveLength(1);
    expect(await lab.kubectl(["get", "componentstatuses"])).not.toContain("Unhealthy");
    const status = await bramble("b3", "status");
    expect(status).toMatch(/^b3 is a voter without pods .*, and Ready/);
    expect(status).not.toMatch(/^(warning|critical): .*b3/m);
    await expect(bramble("b1", "voters transfer b3")).rejects.toThrow(/it only votes/);
  });

  it("serves logs and commands of pods, and an API that a pod adds", async () => {
    await addApiOfPod();
    const [pod] = await podsOn(lab, "hello", ["b1", "b2"]);
    expect(await throughNas("exec", pod?.name ?? "", "--", "echo", "through")).toBe("through\n");
    const path = "/apis/custom.metrics.k8s.io/v1beta2/namespaces/default/services/queue/waiting";
    const ask = () => api("b3").send("GET", path).catch(String);
    await expect.poll(ask, { timeout: 60_000 }).toContain("MetricValueList");
    expect(await ask()).toContain("MetricValueList");
    expect(await throughNas("logs", "queue")).toContain(`admin: ${path}`);
    await lab.kubectl(["delete", "apiservice/v1beta2.custom.metrics.k8s.io", "pod/queue", "--wait=false"]);
  });
});

describe("npm's package on what calls itself macOS, without any other package", () => {
  const home = mkdtempSync(join(tmpdir(), "bramble-laptop-"));
  beforeAll(async () => void (await runCommand(["tar", "-xzf", await packBramble(home), "-C", home])));
  afterAll(() => rmSync(home, { recursive: true }));

  const command = ["--require", join(import.meta.dirname, "as-macos.cjs"), join("package", packageJson.bin.bramble)];
  const bramble: Laptop["bramble"] = (args, env) =>
    spawnSync(process.execPath, [...command, ...args], { cwd: home, env: { HOME: home, ...env }, encoding: "utf8" });
  playLaptopStory(
    () => lab,
    () => ({ home, separators: ["/", ":"], bramble }),
  );

  it("gives all of a long output to a slow reader", async () => {
    const metadata = { name: "long" };
    await api("b1").send("POST", configMaps, { metadata, data: { text: "x".repeat(500_000) } });
    const read = ["-c", '"$@" | (sleep 1; wc -c)', "sh", process.execPath, ...command];
    const get = "get configmap long -o json".split(" ");
    const { stdout } = spawnSync("sh", [...read, ...get], {
      cwd: home,
      env: { ...process.env, HOME: home },
      encoding: "utf8",
    });
    expect(Number(stdout)).toBeGreaterThan(500_000);
    await api("b1").send("DELETE", `${configMaps}/long`);
  });
});

describe("two boards and the third voter", () => {
  const acknowledged: string[] = [];
  let count = 0;

  async function write(machine: string): Promise<boolean> {
    count += 1;
    const metadata = { name: `write-${count}` };
    try {
      await api(machine).send("POST", configMaps, { apiVersion: "v1", kind: "ConfigMap", metadata });
      acknowledged.push(metadata.name);
      return true;
    } catch {
      return false;
    }
  }

  async function expectAllWrites(machine: string): Promise<void> {
    const list = () => api(machine).send("GET", configMaps).catch(String);
    await waitUntil(`${machine} answers`, 60_000, async () => (await list()).includes('"items"'));
    const listed = await list();
    expect(acknowledged.filter((each) => !listed.includes(`"${each}"`))).toEqual([]);
  }

  /** Cuts the power while a client writes; resolves with the time until a write that began after the cut is acknowledged. */
  async function lose(lost: string, writer: string): Promise<number> {
    await waitUntil("a write is taken", 30_000, () => write(writer));
    const cutMs = performance.now();
    const underWay = write(writer);
    await lab.unplug(lost);
    const killed = lab.kill(lost);
    await waitUntil("writes resume", 30_000, () => write(writer), 10);
    const resumedMs = performance.now() - cutMs;
    await Promise.all([underWay, killed]);
    await lab.plug(lost);
    return Math.round(resumedMs);
  }

  it.for(Array.from({ length: rounds }, () => ["the leader", "the other board", "the NAS"]).flat())(
    "lose %s, and no write; a board leads",
    async (role, { annotate }) => {
      const leader = (await leaderSeenBy("b3")) ?? "";
      const other = leader === "b1" ? "b2" : "b1";
      const lost = { "the leader": leader, "the other board": other }[role] ?? "b3";
      const writer = lost === other ? leader : other;
      await annotate(`writes resumed after ${await lose(lost, writer)} ms`);
      await expect.poll(() => leaderSeenBy(writer)).toMatch(/^b[12]$/);
      await lab.start(lost);
      for (const machine of machines) await expectAllWrites(machine);
    },
  );

  it("let the NAS win an election when it alone has the newest write, and hand leadership on", async () => {
    const leader = (await leaderSeenBy("b3")) ?? "";
    const other = leader === "b1" ? "b2" : "b1";
    await lab.partition([leader, "b3"], [other]);
    expect(await write(leader)).toBe(true);
    await lab.unplug(leader);
    await lab.heal();
    await waitUntil(`${other} leads`, 30_000, async () => (await leaderSeenBy("b3")) === other);
    await expectAllWrites(other);
    expect(logOf("b3")).not.toContain('"msg":"leading"');
    await lab.plug(leader);
    await expectAllWrites(leader);
  });
});

describe("the end of a voter-only machine", () => {
  it("is a problem while it is away", async () => {
    const status = () => bramble("b1", "status").catch(String);
    await lab.unplug("b3");
    await expect.poll(status, { timeout: 60_000, interval: 2_000 }).toContain("The voter b3 is offline");
    expect(await lab.kubectl(["get", "componentstatuses"])).toContain("the voter on b3 does not answer");
    await lab.plug("b3");
    await expect.poll(status, { timeout: 60_000, interval: 2_000 }).not.toContain("b3 is offline");
  });

  it("disturbs no doctor", async () => {
    const args = ["doctor", "--fleet", "--kubeconfig", lab.kubeconfig];
    expect(spawnSync(brambleProgram, args, { encoding: "utf8" }).stdout).toMatch(/^b2 +ready/m);
    const found = await bramble("b3", "doctor").catch(String);
    expect(found).not.toMatch(/\[(root|engine|wireguard|nftables)\]/);
  });

  it("leaves no key and no record when it is removed", async () => {
    await bramble("b1", "boards remove b3");
    await waitUntil("b3 says so", 60_000, () => logOf("b3").includes("b3 was removed from the voters"));
    expect(await lab.kubectl(["get", "configmaps", "-n", "kube-system", "-o", "name"])).not.toContain("voter-b3");
    await bramble("b3", "reset --yes");
    expect(readdirSync(boardPaths(name, "b3").bramble)).toEqual([]);
  });
});

/** The add-on of `tutorial-autoscaling.txt`. */
async function addApiOfPod(): Promise<void> {
  const key = join(labDirectory(name), "queue.key");
  const certificate = join(labDirectory(name), "queue.crt");
  const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=queue -addext subjectAltName=DNS:queue.default.svc";
  await runCommand(["openssl", ...request.split(" "), "-keyout", key, "-out", certificate]);
  await lab.kubectl(["create", "secret", "tls", "queue", `--cert=${certificate}`, `--key=${key}`]);
  const manifests = `
apiVersion: v1
kind: Pod
metadata: {name: queue, labels: {app: queue}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: main
    image: bramble/hello:1
    command: [/node/node, /lab/metrics-adapter.ts]
    readinessProbe: {tcpSocket: {port: 8443}, periodSeconds: 1}
    volumeMounts:
    - {name: lab, mountPath: /lab}
    - {name: tls, mountPath: /etc/tls}
    - {name: node, mountPath: /node}
    - {name: lib, mountPath: /lib}
    - {name: lib64, mountPath: /lib64}
  volumes:
  - {name: lab, hostPath: {path: ${import.meta.dirname}}}
  - {name: tls, secret: {secretName: queue}}
  - {name: node, hostPath: {path: ${dirname(process.execPath)}}}
  - {name: lib, hostPath: {path: ${realpathSync("/lib")}}}
  - {name: lib64, hostPath: {path: ${realpathSync("/lib64")}}}
---
apiVersion: v1
kind: Service
metadata: {name: queue}
spec: {selector: {app: queue}, ports: [{port: 443, targetPort: 8443}]}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta2.custom.metrics.k8s.io}
spec:
  group: custom.metrics.k8s.io
  version: v1beta2
  groupPriorityMinimum: 100
  versionPriority: 100
  service: {namespace: default, name: queue}
  caBundle: ${readFileSync(certificate, "base64")}`;
  await lab.kubectl(["apply", "-f", "-"], manifests);
}
