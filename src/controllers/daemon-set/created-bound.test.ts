import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { podResource } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

let fleet: SmallFleet;
beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  await fleet.pass(500);
});
afterEach(() => fleet.stop());

async function create(path: string, object: object): Promise<void> {
  expect((await fleet.test.send("POST", path, object)).status).toBe(201);
}

async function createSet(name: string, spec: object = {}, container: object = {}): Promise<void> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image: "hello:1", ...container }], ...spec } };
  const set = {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name, namespace: "default" },
    spec: { selector: { matchLabels: labels }, template },
  };
  await fleet.client.create(daemonSetResource, daemonSetResource.schema.parse(set));
}

/** The board of each pod, or why it has none. */
async function places(): Promise<readonly (string | undefined)[]> {
  await fleet.pass(1_000);
  const { items } = await fleet.client.list(podResource);
  return items
    .map(({ spec, status }) => spec.nodeName ?? findCondition(status.conditions, "PodScheduled")?.message)
    .sort();
}

it("creates a pod as a binding would leave it", async () => {
  const watch = fleet.test.watch("/api/v1/pods?watch=true");
  const first = watch.next();
  await createSet("hello");
  await fleet.pass(500);
  const { type, object } = await first;
  watch.end();
  expect([type, object.spec.nodeName, object.status.phase]).toEqual(["ADDED", "b1", "Pending"]);
  expect(object.status.conditions).toMatchObject([{ type: "PodScheduled", status: "True" }]);
});

it("judges the pod with what admission has added", async () => {
  await create("/api/v1/namespaces/default/limitranges", {
    apiVersion: "v1",
    kind: "LimitRange",
    metadata: { name: "large" },
    spec: { limits: [{ type: "Container", defaultRequest: { memory: "2Gi" } }] },
  });
  await createSet("hello");
  expect(await places()).toEqual([expect.stringContaining("1 Insufficient memory")]);
});

it("gives a board's last memory to only one of two pods that are created together", async () => {
  const container = { resources: { requests: { memory: "600Mi" } } };
  await Promise.all([createSet("one", {}, container), createSet("two", {}, container)]);
  expect(await places()).toEqual([expect.stringContaining("1 Insufficient memory"), "b1"]);
});

it("frees the place of a pod that could not be stored", async () => {
  const { store } = fleet.test;
  const transact = store.transact.bind(store);
  let failures = 0;
  vi.spyOn(store, "transact").mockImplementation(async (txn) => {
    if (failures > 0 || !txn.mutations.some(({ key }) => key.includes("/pods/"))) return transact(txn);
    failures += 1;
    throw new Error("the disk fails");
  });
  await createSet("hello", {}, { resources: { requests: { memory: "600Mi" } } });
  await fleet.pass(5_000);
  expect([failures, ...(await places())]).toEqual([1, "b1"]);
});

it.each([
  { schedulerName: "another" },
  { schedulingGates: [{ name: "example.com/wait" }] },
  { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "missing" } }] },
])("leaves a pod with %j unbound", async (spec) => {
  await createSet("hello", spec);
  expect((await places()).map((place) => place === "b1")).toEqual([false]);
});

it("lets an admission policy refuse the binding", async () => {
  const apiVersion = "admissionregistration.k8s.io/v1";
  const rule = { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods/binding"] };
  await create(`/apis/${apiVersion}/validatingadmissionpolicies`, {
    apiVersion,
    kind: "ValidatingAdmissionPolicy",
    metadata: { name: "closed" },
    spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: "false" }] },
  });
  await create(`/apis/${apiVersion}/validatingadmissionpolicybindings`, {
    apiVersion,
    kind: "ValidatingAdmissionPolicyBinding",
    metadata: { name: "closed" },
    spec: { policyName: "closed", validationActions: ["Deny"] },
  });
  await createSet("hello");
  await fleet.until("there is a pod", async () => (await fleet.client.list(podResource)).items.length === 1);
  expect(await places()).toEqual([undefined]);
});
