/** A real agent gets the successor of a pod that is slow to shut down. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";

const claimName = { namespace: "default", name: "data" };
let bench: AgentBench;

function buildPod(name: string, { workload = "db", readOnly = false, metadata = {}, more = {} } = {}) {
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: workload, uid: workload, controller: true };
  const container = {
    name: "main",
    image: "busybox:test",
    volumeMounts: [{ name: "data", mountPath: "/data", readOnly }],
    lifecycle: { preStop: { exec: { command: ["slow"] } } },
    ...more,
  };
  const spec = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }], containers: [container] };
  return podObject(name, spec, { ownerReferences: [owner], ...metadata });
}

function replaceOldPod(options: Parameters<typeof buildPod>[1] = {}): void {
  const ending = buildPod("old", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } });
  bench.board.voter.put(ending, buildPod("new", options));
}

const isNewPodWaiting = () => JSON.stringify(bench.statusOf("new") ?? "").includes("waiting for the end of pod old");
const waitUntilNewPodWaits = () => eventually("the new pod waits", isNewPodWaiting);

beforeEach(async () => {
  bench = await agentBench();
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: claimName, spec: { volumeName: "pv" } };
  const metadata = { name: "pv", uid: "pv", labels: { "bramble.io/board": "b1" } };
  const spec = { claimRef: claimName, local: { path: "pv" } };
  bench.board.voter.put(nodeObject, claim, { apiVersion: "v1", kind: "PersistentVolume", metadata, spec });
  await bench.board.startAgent();
  bench.board.voter.connect();
  bench.board.voter.put(buildPod("old"));
  await bench.settled("old", "Running");
});
afterEach(async () => {
  bench.commands.slow.resolve({ exitCode: 0, output: "" });
  await bench.board.remove();
});

it.each(["db", "renamed"])("a writer of the workload %s starts after the end of the old one", async (workload) => {
  replaceOldPod({ workload });
  await waitUntilNewPodWaits();
  bench.commands.slow.resolve({ exitCode: 0, output: "" });
  await bench.advanceUntil("the new pod runs", () => bench.statusOf("new")?.phase === "Running");
});

it("a writer that has come first, but has no container yet, waits as soon as the old one ends", async () => {
  const options = { workload: "renamed", more: { envFrom: [{ configMapRef: { name: "late" } }] } };
  const hasStatus = (text: string) => () => JSON.stringify(bench.statusOf("new") ?? "").includes(text);
  bench.board.voter.put(buildPod("new", options));
  await eventually("it has a sandbox", hasStatus("CreateContainerConfigError"));
  replaceOldPod(options);
  bench.board.voter.put({ apiVersion: "v1", kind: "ConfigMap", metadata: { namespace: "default", name: "late" } });
  await eventually("it waits", hasStatus("waiting for the end of pod old"));
});

it("a pod of another workload does not wait for a writer that stays", async () => {
  bench.board.voter.put(buildPod("new", { workload: "worker" }));
  await bench.settled("new", "Running");
  expect(bench.statusOf("old")?.phase).toBe("Running");
});

it("a pod that only reads does not wait", async () => {
  replaceOldPod({ readOnly: true });
  await bench.settled("new", "Running");
  expect(bench.statusOf("old")?.phase).toBe("Running");
});

it("replicas that share the claim do not wait for one another", async () => {
  bench.board.voter.put(buildPod("second"));
  await bench.settled("second", "Running");
  replaceOldPod();
  await bench.settled("new", "Running");
  expect(bench.statusOf("old")?.phase).toBe("Running");
});

it("a writer waits for a pod that the fleet counts as failed, but whose containers still run", async () => {
  bench.board.voter.put({ ...buildPod("old"), status: { phase: "Failed" } }, buildPod("new", { workload: "renamed" }));
  await waitUntilNewPodWaits();
});

it("a writer says that it waits for a pod that was deleted by force", async () => {
  bench.board.voter.remove("Pod default/old");
  bench.board.voter.put(buildPod("new", { workload: "renamed" }));
  await waitUntilNewPodWaits();
  bench.commands.slow.resolve({ exitCode: 0, output: "" });
  await bench.advanceUntil("the new pod runs", () => bench.statusOf("new")?.phase === "Running");
});

it("a pod that only reads does not wait for one that was deleted by force", async () => {
  bench.board.voter.remove("Pod default/old");
  bench.board.voter.put(buildPod("new", { readOnly: true }));
  await bench.settled("new", "Running");
});

it("a writer that has crashed beside the old one does not start again while that ends", async () => {
  bench.board.voter.put(buildPod("new", { workload: "renamed" }));
  await bench.settled("new", "Running");
  replaceOldPod({ workload: "renamed" });
  const own = bench.running().find(({ labels }) => labels[label.pod] === "new" && labels[label.role] === "app");
  bench.engine.exit(own?.id ?? "", 1);
  await bench.advanceUntil("the new pod waits", isNewPodWaiting);
});
