/** The life of pods on a board with Podman, where a sandbox is no container. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { sampleImageName } from "#scripts/sample-image.ts";
import { brambleProcess } from "./bramble-process.ts";
import { containersOn } from "./fleet-view.ts";
import { kubectlProgram } from "./kubectl.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-podman";
const soon = { timeout: 120_000, interval: 1_000 };
const story = { timeout: 300_000 };
let lab: Lab;

const kubectl = (line: string) => lab.kubectl(line.split(" "));
const inside = (pod: string, line: string) => lab.kubectl(["exec", pod, "-c", "main", "--", "sh", "-c", line]);
const restartsAndAddress = (pod: string) =>
  kubectl(`get pod ${pod} -o jsonpath={.status.containerStatuses[0].restartCount},{.status.podIP}`);
const sandboxMounts = async () =>
  (await lab.on("b1")(["cat", "/proc/mounts"])).split("\n").filter((line) => line.includes("bramble-sandboxes"));

async function startPod(pod: string, spec: object = {}): Promise<void> {
  const containers = [{ name: "main", image: sampleImageName, imagePullPolicy: "Never" }];
  const manifest = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: pod },
    spec: { terminationGracePeriodSeconds: 0, containers, ...spec },
  };
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify(manifest));
  await kubectl(`wait --for=condition=Ready pod/${pod} --timeout=120s`);
}

async function expectWebAnswers(): Promise<void> {
  const [, address] = (await restartsAndAddress("web")).split(",");
  await expect.poll(() => inside("sharing", `wget -qO- http://${address}:8080/`), soon).toContain("hello from web");
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 1, voters: 1, bramble: true, engines: ["podman"], say: () => {} });
}, 600_000);
afterAll(() => removeLab(name));

it("has a sandbox container only for a pod that shares its processes", story, async () => {
  await startPod("web");
  expect(await containersOn(lab, "b1")).toHaveLength(1);
  await startPod("sharing", { shareProcessNamespace: true });
  expect(await containersOn(lab, "b1")).toHaveLength(3);
  await expectWebAnswers();
});

it("runs a probe as the container's user, from within the service's limits, and without Podman", story, async () => {
  const readinessProbe = { exec: { command: ["sh", "-c", '[ "$(busybox id -u) $MODE $PWD" = "1000 quiet /tmp" ]'] } };
  const settings = {
    securityContext: { runAsUser: 1000 },
    env: [{ name: "MODE", value: "quiet" }],
    workingDir: "/tmp",
  };
  const container = { name: "main", image: sampleImageName, imagePullPolicy: "Never", readinessProbe, ...settings };
  await startPod("probed", { containers: [container] });
  const hasPodmanRunOne = async () =>
    /_probed_.*"Status":"exec"/.test(await lab.on("b1")(["cat", "/run/libpod/events/events.log"]));
  expect(await hasPodmanRunOne()).toBe(false);
  await inside("probed", "true");
  expect(await hasPodmanRunOne()).toBe(true);
  await kubectl("delete pod probed");
});

it("forwards a port", story, async () => {
  const client = spawn(kubectlProgram(), ["--kubeconfig", lab.kubeconfig, "port-forward", "web", ":8080"]);
  onTestFinished(() => void client.kill());
  const [line = ""] = await once(createInterface({ input: client.stdout }), "line");
  const port = /127\.0\.0\.1:(\d+)/u.exec(line)?.[1];
  expect(await (await fetch(`http://127.0.0.1:${port}/`)).text()).toContain("hello from web");
});

it("keeps containers and links when bramble restarts, and shared memory when a container does", story, async () => {
  const containers = await containersOn(lab, "b1");
  const link = await inside("web", "touch /dev/shm/note; ip -o link show eth0");
  process.kill(brambleProcess(name, "b1"), "SIGKILL");
  await expect.poll(() => startPod("late", { hostNetwork: true, hostIPC: true }).then(() => true), soon).toBe(true);
  expect(await containersOn(lab, "b1")).toEqual(expect.arrayContaining(containers));
  await kubectl("delete pod late");

  // The container may end before the command does.
  await inside("web", "kill 1").catch(() => {});
  await expect.poll(() => restartsAndAddress("web"), soon).toMatch(/^1,/);
  await expect.poll(() => inside("web", "ls /dev/shm; ip -o link show eth0"), soon).toBe(`note\n${link}`);
});

it("shows its writes a day, also right after a restart of bramble", story, async ({ skip }) => {
  const path = "/run/bramble/writes.json";
  const text = await lab.on("b1")(["sh", "-c", `cat ${path} || true`]);
  skip(text === "", "needs labs on a block device");
  // The first sample becomes an hour older.
  const aged = text.replace(/(?<="uptimeSeconds":)[\d.]+/, (seconds) => String(Number(seconds) - 3_600));
  await lab.on("b1")(["tee", path], aged);
  process.kill(brambleProcess(name, "b1"), "SIGTERM");
  const bramble = (...words: string[]) => lab.on("b1")([brambleProgram, ...words]);
  await expect.poll(() => bramble("status"), soon).toMatch(/^b1 +[\d.]+ .?B a day to \S+, measured over \d+m$/m);
  expect(await bramble("describe", "board", "b1")).toMatch(/^Disk Writes: .* a day to /m);
});

it("starts a pod again at its address after a power cut, before the board's voter", story, async () => {
  const [, address] = (await restartsAndAddress("web")).split(",");
  await lab.kill("b1");
  await lab.start("b1");
  await expect.poll(() => restartsAndAddress("web"), soon).toBe(`2,${address}`);
  await expectWebAnswers();
  const log = readFileSync(join(boardPaths(name, "b1").logs, "bramble.log"), "utf8");
  const order = log.match(/starting the pods first|opened the log and the state/g);
  expect(order?.slice(-2)).toEqual(["starting the pods first", "opened the log and the state"]);
});

it("leaves nothing of deleted pods", story, async () => {
  expect(await sandboxMounts()).not.toEqual([]);
  await kubectl("delete pods --all");
  await expect.poll(sandboxMounts, soon).toEqual([]);
  await expect.poll(() => lab.docker("b1", "ps", "--all", "--quiet"), soon).toBe("");
});
