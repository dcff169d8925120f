/** Pins and the scheduler's knowledge of architectures, against a real API server. */

import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { schedulerController } from "#scheduler/scheduler.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { listAnnouncedPods } from "../contract/announced-version.ts";
import { imagePinResource } from "../contract/image-pin.ts";
import { loadedImageResource } from "../contract/loaded-image.ts";
import { answerImageQuestion } from "./answer-image-question.ts";
import { imagePinController } from "./image-pin/reconcile.ts";
import { ImagePinner, type LookUpImage } from "./image-pinner.ts";
import { imagesLeader } from "./images-leader.ts";

const digestOf = (build: number) => `sha256:${`${build}`.repeat(64)}`;
let server: TestApi;
let client: ApiClient;
let informers: SharedInformers;
let voters: ImagePinner[];
let end: AbortController;
let running: Promise<unknown>;
/** What the registry has now, and how often it was asked. */
let registry: { build: number | undefined; asked: number; delay?: Promise<void> };

const lookUpImage: LookUpImage = async () => {
  registry.asked += 1;
  await registry.delay;
  if (registry.build === undefined) throw new Error("unreachable");
  return { digest: digestOf(registry.build), size: 1, architectures: ["arm"] };
};

beforeEach(async () => {
  server = await TestApi.open();
  client = new ApiClient(server.api.asTransport(administrator));
  const environment = { clock: server.clock, random: seededRandom(1), log: silentLogger };
  informers = new SharedInformers(client, environment);
  const context = { ...environment, client, informers };
  voters = [1, 2].map(() => new ImagePinner({ ...context, lookUpImage }));
  registry = { build: 1, asked: 0 };
  end = new AbortController();
  running = runControllers(
    context,
    [imagePinController(context), schedulerController(context, [imagesLeader(context, lookUpImage)])],
    end.signal,
  );
  await informers.whenSynced(end.signal);
});
afterEach(async () => {
  end.abort();
  await running;
  await server.store.close();
});

async function createPod(
  name: string,
  rollout: string,
  imagePullPolicy: string,
  more = {},
  annotations = {},
): Promise<Pod> {
  const ownerReferences = [
    { apiVersion: "apps/v1", kind: "ReplicaSet", name: rollout, uid: rollout, controller: true },
  ];
  const metadata = { name, namespace: "default", ownerReferences, annotations };
  const spec = { containers: [{ name: "main", image: "shop:1", imagePullPolicy }], ...more };
  const pod = await client.create(
    podResource,
    parseOrRefuse(podResource, { apiVersion: "v1", kind: "Pod", metadata, spec }),
  );
  await informers.for(podResource).whenCaughtUp(pod.metadata.resourceVersion, end.signal);
  return pod;
}

async function buildFor(name: string, rollout: string, policy = "Always", voter = 0): Promise<number> {
  const pin = await voters[voter]?.ensurePin(
    await createPod(name, rollout, policy, { nodeName: "b1" }),
    { image: "shop:1", policy },
    end.signal,
  );
  return Number(pin?.spec.digest.at(-1));
}

const remove = (name: string) => client.delete(podResource, { namespace: "default", name }, { gracePeriodSeconds: 0 });

async function addBoard(name: string, architecture: string, names: string[] = []): Promise<void> {
  const status = { nodeInfo: { architecture }, allocatable: { pods: "10" }, images: [{ names }] };
  const node = parseOrRefuse(nodeResource, { apiVersion: "v1", kind: "Node", metadata: { name }, status });
  const { metadata } = await client.updateStatus(nodeResource, {
    ...(await client.create(nodeResource, node)),
    status: node.status,
  });
  await informers.for(nodeResource).whenCaughtUp(metadata.resourceVersion, end.signal);
}

it("a rollout keeps its build while one of its pods stays, and the next one takes the newest", async () => {
  expect(await buildFor("a", "one")).toBe(1);
  registry.build = 2;
  expect([await buildFor("b", "one", "Always", 1), await buildFor("c", "two"), registry.asked]).toEqual([1, 2, 2]);
  await Promise.all([remove("a"), remove("b")]);
  expect(await buildFor("d", "one")).toBe(2);
});

it("a build that is fetched ahead holds until the next pod has started with it, and then as any other", async () => {
  const use = { image: "shop:1", policy: "Always" };
  const next = JSON.stringify({ version: "", images: [use], pullSecrets: [] });
  const old = await createPod("old", "one", "Never", { nodeName: "b1" }, { [nextVersionAnnotation]: next });
  await voters[0]?.ensurePin(listAnnouncedPods(old)[0] ?? old, use, end.signal, true);
  registry.build = 2;
  const pins = async () => {
    server.clock.advance(30_000);
    return (await client.list(imagePinResource)).items.map(({ spec }) => spec.podUID);
  };
  expect([await pins(), await pins(), await pins()]).toEqual([[undefined], [undefined], [undefined]]);
  await remove("old");
  expect(await buildFor("a", "one")).toBe(1);
  const pod = await client.get(podResource, { namespace: "default", name: "a" });
  const started = {
    name: "main",
    containerID: "docker://a",
    image: "",
    imageID: "",
    ready: true,
    restartCount: 0,
    state: {},
  };
  await client.updateStatus(
    podResource,
    parseOrRefuse(podResource, { ...pod, status: { containerStatuses: [started] } }),
  );
  await expect.poll(pins).toEqual([pod.metadata.uid]);
  await remove("a");
  expect(await buildFor("b", "one")).toBe(2);
});

it("voters that decide at the same time agree", async () => {
  const pods = [await createPod("a", "one", "Always"), await createPod("b", "one", "Always")];
  const pins = voters.map((voter, at) => {
    queueMicrotask(() => Object.assign(registry, { build: at + 2 }));
    return voter.ensurePin(pods[at] as Pod, { image: "shop:1", policy: "Always" }, end.signal);
  });
  const [one, other] = await Promise.all(pins);
  expect([one?.spec, registry.asked]).toEqual([other?.spec, 2]);
});

it("IfNotPresent keeps the build that a board has, across rollouts", async () => {
  await buildFor("a", "one", "IfNotPresent");
  await addBoard("b1", "arm64", [`shop@${digestOf(1)}`]);
  await remove("a");
  registry.build = 2;
  expect(await buildFor("b", "two", "IfNotPresent")).toBe(1);
});

it("a registry that is out of reach is asked once for all boards", async () => {
  registry.build = undefined;
  for (const name of ["a", "b"]) await expect(buildFor(name, "one")).rejects.toThrow("unreachable");
  expect(registry.asked).toBe(1);
});

it("a pin goes some time after its pods", async () => {
  await buildFor("a", "one");
  const count = async () => {
    server.clock.advance(30_000);
    return (await client.list(imagePinResource)).items.length;
  };
  expect([await count(), await count()]).toEqual([1, 1]);
  await remove("a");
  await expect.poll(count).toBe(0);
});

const placed = async (name: string) => {
  const { spec, status } = await client.get(podResource, { namespace: "default", name });
  return spec.nodeName ?? status.conditions?.[0]?.message;
};

it("where boards differ, the first pod already goes to one that can run its image", async () => {
  await addBoard("b1", "amd64");
  await addBoard("b2", "arm64");
  await createPod("a", "one", "Always");
  await expect.poll(() => placed("a")).toBe("b2");
  await client.delete(nodeResource, { name: "b2" });
  await addBoard("b3", "riscv64");
  await createPod("b", "one", "Always");
  await expect.poll(() => placed("b")).toContain("1 node(s) are amd64, but image shop:1 is built only for arm");
  await createPod("c", "one", "Always", {}, { "bramble.io/any-architecture": "true" });
  await expect.poll(() => placed("c")).toBe("b1");
});

it("a slow registry holds the scheduler up once, and gives its pin later", async () => {
  const answered = Promise.withResolvers<void>();
  registry.delay = answered.promise;
  await addBoard("b1", "arm");
  await addBoard("b2", "arm64");
  await createPod("a", "one", "Always");
  await expect.poll(() => registry.asked).toBe(1);
  await expect
    .poll(() => {
      server.clock.advance(4_000);
      return placed("a");
    })
    .toMatch(/^b\d$/);
  await createPod("b", "one", "Always");
  await expect.poll(() => placed("b")).toMatch(/^b\d$/);
  answered.resolve();
  await expect.poll(async () => (await client.list(imagePinResource)).items).toHaveLength(1);
  expect(registry.asked).toBe(1);
});

it("a digest finds a loaded image of that name, with the architectures below that digest", async () => {
  const image = "docker.io/library/shop:1";
  const platforms = [
    { architecture: "amd64", sourceDigests: [digestOf(2), digestOf(3)] },
    { architecture: "arm64", sourceDigests: [digestOf(2), digestOf(4)] },
  ];
  const spec = { image, digest: digestOf(1), size: 1, platforms, receivedBy: "b1" };
  const object = { apiVersion: "bramble.io/v1", kind: "LoadedImage", metadata: { name: loadedImageName(image) }, spec };
  const { metadata } = await client.create(loadedImageResource, parseOrRefuse(loadedImageResource, object));
  await informers.for(loadedImageResource).whenCaughtUp(metadata.resourceVersion, end.signal);
  const find = (name: string, build: number) =>
    voters[0]
      ?.findLoadedImage(`${name}@${digestOf(build)}`)
      ?.spec.platforms.map(({ architecture }) => architecture)
      .join();
  expect([find("shop", 1), find("shop:9", 2), find("docker.io/shop", 4)]).toEqual([
    "amd64,arm64",
    "amd64,arm64",
    "arm64",
  ]);
  expect([find("shop:1", 5), find("other", 2)]).toEqual([undefined, undefined]);
});

it("where they are alike, the scheduler asks no registry", async () => {
  await addBoard("b1", "amd64");
  await createPod("a", "one", "Always");
  await expect.poll(() => placed("a")).toBe("b1");
  expect(registry.asked).toBe(0);
});

it("a board gets the build of the announced service that it asks about, though another has the same tag", async () => {
  const use = { image: "shop:1", policy: "Always" };
  const nextPod = (controllerUID: string) => ({
    images: [use],
    pullSecrets: [],
    successor: { controllerUID, revision: "2" },
  });
  const next = JSON.stringify({ version: "two", ...nextPod("till"), siblings: [nextPod("added")] });
  const speaker = await createPod("old", "one", "Never", { nodeName: "b1" }, { [nextVersionAnnotation]: next });
  const digests: unknown[] = [];
  const send = (_board: string, _kind: string, body: Uint8Array) =>
    void digests.push(JSON.parse(new TextDecoder().decode(body)).build?.digest);
  const options = { links: { send }, pods: informers.for(podResource), clock: server.clock, log: silentLogger };
  const question = {
    id: "1",
    namespace: "default",
    name: "old",
    uid: speaker.metadata.uid ?? "",
    ...use,
    nextVersion: "two",
  };
  for (const pinner of voters.slice(0, 1))
    for (const rollout of ["till 2", "added 2", "till 2"]) {
      await answerImageQuestion({ ...options, pinner }, "b1", { ...question, rollout }, end.signal);
      registry.build = 2;
    }
  expect(digests).toEqual([digestOf(1), digestOf(2), digestOf(1)]);
});
