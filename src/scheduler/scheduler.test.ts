import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { ApiError } from "#api/api-error.ts";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { priorityClassResource } from "#api/kinds/scheduling/priority-class.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { schedulerController } from "./scheduler.ts";

describe("pods that wait for a board", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  async function create(name: string, spec: Readonly<Record<string, unknown>>): Promise<void> {
    const { metadata: _, ...rest } = makePod(name, { spec });
    await fleet.client.create(podResource, {
      ...rest,
      metadata: { name, namespace: "default", labels: { app: name } },
    });
  }
  const find = (name: string): Promise<Pod | undefined> =>
    fleet.client.find(podResource, { namespace: "default", name });
  const boardOf = async (name: string) => (await find(name))?.spec.nodeName;
  const waits = async (name: string) =>
    (await find(name))?.status.conditions?.some(({ reason }) => reason === "Unschedulable");

  it("follow the pods that they want to be near, as soon as these have one", async () => {
    fleet = await SmallFleet.start(["b1", "b2"]);
    const term = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "db" } } };
    await create("web", { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } });
    await fleet.until("it waits", async () => (await waits("web")) === true);
    await create("db", { nodeSelector: { "kubernetes.io/hostname": "b2" } });
    await fleet.until("it follows", async () => (await boardOf("web")) === "b2");
  });

  it("have less important ones ended, and get their room before any other", async () => {
    fleet = await SmallFleet.start(["b1"]);
    const resources = { requests: { cpu: "3" } };
    const containers = [{ name: "c", image: "i", resources }];
    await fleet.client.create(priorityClassResource, {
      apiVersion: "scheduling.k8s.io/v1",
      kind: "PriorityClass",
      metadata: { name: "vip" },
      value: 1000,
      preemptionPolicy: "PreemptLowerPriority",
    });
    await create("usual", { containers });
    await fleet.until("it runs", async () => (await boardOf("usual")) === "b1");
    await create("next", { containers });
    await fleet.until("another one waits", async () => (await waits("next")) === true);
    await create("vip", { containers, priorityClassName: "vip" });
    await fleet.until("the important one has the board", async () => (await boardOf("vip")) === "b1");
    expect([await find("usual"), await boardOf("next")]).toEqual([undefined, undefined]);
    const { items } = await fleet.client.list(eventResource, { namespace: "default" });
    expect(items.find(({ reason }) => reason === "Preempted")?.message).toBe("Preempted by default/vip on node b1");
  });
});

it("frees the room of a pod that was created bound, and deleted before the cache could show it", async () => {
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const { api, clock } = await TestApi.open();
  const transport = api.asTransport(administrator);
  const gap = Promise.withResolvers<void>();
  let isGapOver = false;
  const client = new ApiClient({
    ...transport,
    request: (...given) => transport.request(...given),
    // The first watches deliver nothing, and then find their version compacted.
    async *watch(...given) {
      if (isGapOver) return yield* transport.watch(...given);
      await gap.promise;
      yield { type: "ERROR", object: ApiError.expired().toStatus() };
    },
  });
  const node = await client.create(nodeResource, { ...makeNode("b1"), metadata: { name: "b1" } });
  await client.updateStatus(nodeResource, { ...node, status: makeNode("b1").status });
  const environment = { clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const scheduler = schedulerController(context);
  void runControllers(context, [scheduler], ending.signal);
  await context.informers.whenSynced(ending.signal);
  const makeRival = (name: string) => {
    const nodeSelectorTerms = [{ matchFields: [{ key: "metadata.name", operator: "In", values: ["b1"] }] }];
    const spec = {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      tolerations: [{ operator: "Exists" }],
      containers: [{ name: "c", image: "i", ports: [{ containerPort: 80, hostPort: 80 }] }],
    };
    return { ...makePod(name, { spec }), metadata: { name, namespace: "default" } };
  };

  const first = await scheduler.createBound(makeRival("first"), ending.signal);
  expect(first.spec.nodeName).toBe("b1");
  await client.remove(podResource, first, { gracePeriodSeconds: 0 });
  await client.create(podResource, makeRival("second"));
  isGapOver = true;
  gap.resolve();
  const boardOfSecond = async () => {
    clock.advance(100);
    return (await client.find(podResource, { namespace: "default", name: "second" }))?.spec.nodeName;
  };
  await expect.poll(boardOfSecond, { timeout: 10_000 }).toBe("b1");
});
