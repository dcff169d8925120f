import { afterEach, describe, expect, it } from "vitest";
import { z } from "zod";
import { configMapResource } from "#api/kinds/config-map.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import { imagePinName } from "#api/rules/images/pod-images.ts";
import { findSuccessorWait } from "#api/rules/successor-wait.ts";
import { announcedVersion, listAnnouncedPods } from "#capabilities/images/contract/announced-version.ts";
import { acceptsAnyArchitecture, anyArchitectureAnnotation } from "#capabilities/images/contract/architectures.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { isPinValid } from "#capabilities/images/contract/image-pins.ts";
import { successorRecheckMs } from "#controllers/successors.ts";
import {
  imageOf,
  type kinds,
  RolloutFleet,
  web,
} from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { buildReadinessCondition, type Readiness } from "../../contract/next-version.ts";

let fleet: RolloutFleet;
afterEach(() => fleet.small.stop());

const workloadSchema = z.object({
  status: z.object({
    conditions: z.array(z.object({ type: z.string(), reason: z.string(), message: z.string() })).optional(),
  }),
});

const recreate = { strategy: { type: "Recreate" } };
const noSurge = { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } };
const all = (image: string) => [image, image, image, image];
const readUids = async () => (await fleet.pods()).map(({ metadata }) => metadata.uid).sort();
const listAnnouncing = async () => (await fleet.pods()).filter((pod) => announcedVersion(pod) !== undefined);
const setContainer = (more: object) =>
  fleet.patch({ spec: { template: { spec: { containers: [{ name: "main", image: "v2", ...more }] } } } });

/** The test then gives the boards' answers. */
function slowDownFetches(): void {
  for (const board of fleet.small.boards.values()) board.fetchesAtOnce = false;
}

async function answer(reason: Readiness["reason"], pods?: readonly Pod[]): Promise<void> {
  for (const pod of pods ?? (await listAnnouncing())) {
    const others = pod.status.conditions?.filter(({ type }) => !type.startsWith("bramble.io/")) ?? [];
    const own = buildReadinessCondition(announcedVersion(pod)?.version ?? "", { reason, message: "no such image" });
    await fleet.small.client.mergePatchStatus(podResource, pod.metadata, { status: { conditions: [...others, own] } });
  }
  await fleet.small.pass(500);
}

/** As after a crash, or a boot of their boards. */
async function interruptPods(): Promise<void> {
  for (const { metadata, status } of await fleet.pods()) {
    const conditions = status.conditions?.map((each) =>
      ["Ready", "ContainersReady"].includes(each.type) ? { ...each, status: "False" } : each,
    );
    await fleet.small.client.mergePatchStatus(podResource, metadata, { status: { conditions } });
  }
  await fleet.small.pass(500);
}

async function readWait() {
  const { status } = workloadSchema.parse(await fleet.small.client.get(fleet.resource, web));
  return findSuccessorWait(status.conditions);
}

const waitsFor = (reason: string) =>
  fleet.small.until(`it waits: ${reason}`, async () => (await readWait())?.reason === reason);

const enforce = (level: string | null) =>
  fleet.small.client.mergePatch(
    namespaceResource,
    { name: "default" },
    { metadata: { labels: { "pod-security.kubernetes.io/enforce": level } } },
  );

async function createSettings(data: object): Promise<void> {
  const settings = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...web, name: "settings" }, data };
  await fleet.small.client.create(configMapResource, configMapResource.schema.parse(settings));
}
const setSettings = (data: object) =>
  fleet.small.client.mergePatch(configMapResource, { ...web, name: "settings" }, { data });

type Case = readonly [title: string, kind: keyof typeof kinds, spec: object];
const fetchingCases: readonly Case[] = [
  ["a Deployment with Recreate", "Deployment", recreate],
  ["a Deployment without surge", "Deployment", noSurge],
  ["a StatefulSet", "StatefulSet", {}],
];

describe.each(fetchingCases)("%s", (_, kind, spec) => {
  it("keeps its pods while the image cannot be fetched, and restarts none at an undo", async () => {
    fleet = await RolloutFleet.start(kind);
    slowDownFetches();
    await fleet.create({}, "v1", spec);
    const uids = await readUids();
    await fleet.setImage("mistyped");
    await waitsFor("Fetching");
    await answer("FetchFailed", (await listAnnouncing()).slice(0, 1));
    expect(await readWait()).toMatchObject({ reason: "FetchFailed" });
    expect(await fleet.events("SuccessorNotReady")).toEqual([
      expect.stringMatching(
        /^The old pod keeps running, because b\d cannot fetch the new images: no such image\. To give up the change: bramble rollout undo -n default \w+\/web$/,
      ),
    ]);
    await fleet.setImage("v1");
    await fleet.small.until("the wait ends", async () => (await readWait()) === undefined);
    expect(await listAnnouncing()).toEqual([]);
    expect(await readUids()).toEqual(uids);
    expect(fleet.reached.has("mistyped")).toBe(false);
  });

  it("starts the corrected version on the boards that have fetched it, with the builds that they have fetched", async () => {
    fleet = await RolloutFleet.start(kind);
    slowDownFetches();
    await fleet.create({}, "v1", spec);
    await fleet.setImage("mistyped");
    await waitsFor("Fetching");
    await answer("FetchFailed");
    await fleet.setImage("v2");
    await waitsFor("Fetching");
    const pinNameOf = (pod: Pod | undefined) => pod && imagePinName(pod, { image: "v2", policy: "Always" }, "pulled");
    const fetched = (await listAnnouncing()).map((pod) => pinNameOf(listAnnouncedPods(pod)[0]));
    await fleet.small.until("all pods are replaced", async () => {
      await answer("Ready");
      return `${await fleet.images()}` === `${all("v2")}`;
    });
    expect(new Set((await fleet.pods()).map(pinNameOf))).toEqual(new Set(fetched));
    expect(fleet.reached.get("v2")).toEqual(fleet.reached.get("v1"));
    expect(await readWait()).toBeUndefined();
  });

  it("scales down and to zero during a wait", async () => {
    fleet = await RolloutFleet.start(kind);
    slowDownFetches();
    await fleet.create({}, "v1", spec);
    await fleet.setImage("mistyped");
    await waitsFor("Fetching");
    await fleet.patch({ spec: { replicas: 2 } });
    await fleet.runs(["v1", "v1"]);
    await fleet.patch({ spec: { replicas: 0 } });
    await fleet.runs([]);
    await fleet.small.until("the wait ends", async () => (await readWait()) === undefined);
  });

  it("is undone if one board cannot fetch, which is no verdict on the build", async () => {
    fleet = await RolloutFleet.start(kind);
    slowDownFetches();
    await fleet.setPolicy({ deadlineSeconds: 10 });
    await fleet.create({ "bramble.io/rollout-policy": "careful" }, "v1", spec);
    const uids = await readUids();
    await fleet.setImage("v2");
    await waitsFor("Fetching");
    await answer("FetchFailed", (await listAnnouncing()).slice(-1));
    await fleet.is("Undone");
    expect((await fleet.status())?.failures).toMatchObject([{ unfetched: ["v2"] }]);
    expect(await readUids()).toEqual(uids);
  });
});

describe.each<Case>([...fetchingCases, ["a DaemonSet", "DaemonSet", {}]])(
  "%s whose boards have the images",
  (_, kind, spec) => {
    it("keeps its pods until Pod Security takes the new one, and its ConfigMap has the key", async () => {
      fleet = await RolloutFleet.start(kind);
      await enforce("baseline");
      await fleet.create({}, "v1", spec);
      const uids = await readUids();
      const env = [
        { name: "A", valueFrom: { configMapKeyRef: { name: "settings", key: "a" } } },
        { name: "B", valueFrom: { secretKeyRef: { name: "absent", key: "b", optional: true } } },
      ];
      await setContainer({ env, securityContext: { privileged: true } });
      await waitsFor("PodRefused");
      expect((await readWait())?.message).toMatch(
        /^the new pod would be refused: violates PodSecurity "baseline:latest"/,
      );
      await enforce(null);
      await waitsFor("ValuesMissing");
      expect((await readWait())?.message).toBe("ConfigMap settings does not exist: create it");
      await createSettings({ other: "1" });
      await fleet.small.pass(successorRecheckMs + 500);
      expect((await readWait())?.message).toMatch(/^ConfigMap settings has no key a on b\d: set it$/);
      expect(await readUids()).toEqual(uids);
      await setSettings({ a: "1" });
      await fleet.runs(all("v2"));
    });
  },
);

describe.each<Case>([...fetchingCases, ["a DaemonSet", "DaemonSet", {}]])("%s that waits", (_, kind, spec) => {
  it.each([
    ["a download", { image: "v2" }],
    ["a Secret", { envFrom: [{ secretRef: { name: "absent" } }] }],
  ])("keeps the pods that restart during the wait for %s", async (awaited, change) => {
    fleet = await RolloutFleet.start(kind);
    if (awaited === "a download") slowDownFetches();
    await fleet.create({}, "v1", spec);
    const uids = await readUids();
    await setContainer(change);
    await fleet.small.pass(1_000);
    await interruptPods();
    expect(await readUids()).toEqual(uids);
  });

  it("has an image of another architecture fetched if the new template allows that", async () => {
    fleet = await RolloutFleet.start(kind);
    slowDownFetches();
    await fleet.create({}, "v1", spec);
    await fleet.patch({ spec: { template: { metadata: { annotations: { [anyArchitectureAnnotation]: "true" } } } } });
    await fleet.small.until("it is announced", async () => (await listAnnouncing()).length > 0);
    const fetched = (await listAnnouncing()).flatMap(listAnnouncedPods);
    expect(new Set(fetched.map(acceptsAnyArchitecture))).toEqual(new Set([true]));
  });
});

it("keeps the pods of a Deployment with surge that lets all of them be unavailable", async () => {
  fleet = await RolloutFleet.start("Deployment");
  slowDownFetches();
  await fleet.create({}, "v1", { strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: "100%" } } });
  const uids = await readUids();
  await fleet.setImage("v2");
  await waitsFor("Fetching");
  expect(await readUids()).toEqual(uids);
  await answer("Ready");
  await fleet.runs(all("v2"));
});

describe("a Deployment with Recreate", () => {
  async function startOne(more: object = {}, annotations = {}): Promise<Pod | undefined> {
    fleet = await RolloutFleet.start("Deployment");
    await fleet.create(annotations, "v1", recreate);
    await fleet.patch({ spec: { replicas: 1, template: { spec: more } } });
    await fleet.small.pass(2_000);
    await fleet.runs(["v1"]);
    slowDownFetches();
    return (await fleet.pods())[0];
  }

  it("puts the successor on the board that has fetched, although another would score better", async () => {
    fleet = await RolloutFleet.start("Deployment");
    const cordon = (unschedulable: boolean) =>
      Promise.all(
        ["b1", "b2", "b3"].map((name) =>
          fleet.small.client.mergePatch(nodeResource, { name }, { spec: { unschedulable } }),
        ),
      );
    await cordon(true);
    slowDownFetches();
    await fleet.create({}, "v1", recreate);
    await cordon(false);
    await fleet.setImage("v2");
    await waitsFor("Fetching");
    await answer("Ready");
    await fleet.runs(all("v2"));
    await fleet.small.pass(500);
    expect(fleet.reached.get("v2")).toEqual(new Set(["b4"]));
  });

  it("does not wait for the sake of pods that do not work", async () => {
    fleet = await RolloutFleet.start("Deployment");
    slowDownFetches();
    await fleet.create({}, "crashes", recreate);
    await setContainer({ envFrom: [{ secretRef: { name: "absent" } }] });
    await fleet.runs(all("v2"));
  });

  it("counts only the successor against a quota", async () => {
    fleet = await RolloutFleet.start("Deployment");
    const requesting = (cpu: string) => ({ resources: { requests: { cpu } } });
    await fleet.create({}, "v1", recreate);
    await setContainer({ image: "v1.1", ...requesting("10m") });
    await fleet.runs(all("v1.1"));
    const quota = { apiVersion: "v1", kind: "ResourceQuota", metadata: web, spec: { hard: { pods: "4", cpu: "40m" } } };
    await fleet.small.client.create(resourceQuotaResource, resourceQuotaResource.schema.parse(quota));
    await fleet.small.pass(2_000);
    await setContainer(requesting("20m"));
    await waitsFor("PodRefused");
    expect((await readWait())?.message).toContain("exceeded quota: web, requested: cpu=20m, used: cpu=30m");
    await setContainer({});
    await fleet.small.pass(500);
    expect((await readWait())?.message).toContain("must specify cpu");
    await setContainer(requesting("10m"));
    await fleet.runs(all("v2"));
  });

  it("keeps a pod that a later quota would not admit again", async () => {
    await startOne({ containers: [{ name: "main", image: "v1", resources: { requests: { cpu: "20m" } } }] });
    const quota = { apiVersion: "v1", kind: "ResourceQuota", metadata: web, spec: { hard: { cpu: "10m" } } };
    await fleet.small.client.create(resourceQuotaResource, resourceQuotaResource.schema.parse(quota));
    await fleet.small.pass(2_000);
    await setContainer({ resources: { requests: { cpu: "20m" } } });
    await waitsFor("PodRefused");
    expect((await readWait())?.message).toContain("requested: cpu=20m, used: cpu=0, limited: cpu=10m");
  });

  it("keeps its pod while no board would take the new one, or its claim is missing", async () => {
    const old = await startOne({ nodeSelector: { ring: "canary" } });
    const says = (words: string) =>
      fleet.small.until(`it says: ${words}`, async () => (await readWait())?.message?.includes(words) === true);
    const setSpec = (spec: object) => fleet.patch({ spec: { template: { spec } } });
    const setBoard = (spec: object) => fleet.small.client.mergePatch(nodeResource, { name: "b3" }, { spec });
    await setSpec({ nodeSelector: { ring: "canry" } });
    await says("no board has the name or the labels that the new pod asks for");
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "absent" } }];
    await setSpec({ nodeSelector: { ring: "canary" }, volumes });
    await says("PersistentVolumeClaim absent does not exist: create it");
    await setBoard({ unschedulable: true });
    await setSpec({ volumes: null, containers: [{ name: "main", image: "v2" }] });
    await says("b3 is cordoned: run `bramble uncordon b3`");
    expect(await readUids()).toEqual([old?.metadata.uid]);
    await setBoard({ unschedulable: false });
    await waitsFor("Fetching");
  });

  it.each([
    ["waits for its offline board, and says so", { nodeSelector: { ring: "canary" } }, "BoardOffline", "v1"],
    ["leaves an offline board if it can run elsewhere", {}, undefined, "v2"],
  ])("%s", async (_, placement, reason, image) => {
    const name = (await startOne(placement))?.spec.nodeName ?? "";
    fleet.small.boards.get(name)?.cable.unplug();
    await fleet.small.until(
      "it is away",
      async () => !isNodeReady(await fleet.small.client.get(nodeResource, { name })),
    );
    await fleet.setImage("v2");
    await fleet.small.pass(35_000);
    expect((await readWait())?.reason).toBe(reason);
    expect((await fleet.pods()).map(imageOf)).toEqual([image]);
  });

  it("is undone if its pod is still refused at the deadline", async () => {
    fleet = await RolloutFleet.start("Deployment");
    await enforce("baseline");
    await fleet.setPolicy({ deadlineSeconds: 10 });
    await fleet.create({ "bramble.io/rollout-policy": "careful" }, "v1", recreate);
    const uids = await readUids();
    await setContainer({ securityContext: { privileged: true } });
    await fleet.is("Undone");
    expect((await fleet.status())?.message).toContain("not Ready after 10 s: the new pod would be refused");
    expect(await readUids()).toEqual(uids);
  });

  it("restarts for changed values only if the new pod is admitted, and leaves it the build", async () => {
    const main = { name: "main", image: "v1", envFrom: [{ configMapRef: { name: "settings", optional: true } }] };
    const old = await startOne({ hostPID: true, containers: [main] }, { "bramble.io/restart-on-change": "true" });
    if (old === undefined) throw new Error("the Deployment has no pod");
    const metadata = { ...web, name: imagePinName(old, { image: "v1", policy: "Always" }, "pulled") };
    const spec = {
      image: "v1",
      origin: "pulled",
      digest: `sha256:${"a".repeat(64)}`,
      size: 1,
      podUID: old.metadata.uid,
    };
    const pin = imagePinResource.schema.parse({ apiVersion: "bramble.io/v1", kind: "ImagePin", metadata, spec });
    await fleet.small.client.create(imagePinResource, pin);
    await enforce("baseline");
    await createSettings({ a: "1" });
    await fleet.small.pass(3_000);
    expect(await fleet.events("ValuesUnusable")).toEqual([expect.stringContaining("the new pod would be refused")]);
    expect(await fleet.events("ValuesChanged")).toEqual([]);
    await enforce(null);
    await fleet.small.until("it restarts", async () => (await fleet.events("ValuesChanged")).length > 0);
    const next = { ...old, metadata: { ...old.metadata, uid: "next" }, status: {} };
    expect(isPinValid(await fleet.small.client.get(imagePinResource, metadata), [next], [])).toBe(true);
  });
});

it("a DaemonSet keeps the pods of boards that lack the memory or the device for the new one", async () => {
  const requestMemory = (memory: string) => setContainer({ resources: { requests: { memory } } });
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.create({}, "v1");
  const uids = await readUids();
  await setContainer({ resources: { limits: { "example.com/camera": "1" } } });
  await waitsFor("Unschedulable");
  expect((await readWait())?.message).toMatch(/^b\d has no example.com\/camera: add it/);
  await requestMemory("2Gi");
  await fleet.small.pass(1_000);
  expect((await readWait())?.message).toMatch(/^b\d has less memory than the new pod requests/);
  expect(await readUids()).toEqual(uids);
  await requestMemory("600Mi");
  await fleet.runs(all("v2"));
  await setContainer({ image: "v3", resources: { requests: { memory: "700Mi" } } });
  await fleet.runs(all("v3"));
});

it("a DaemonSet keeps pods that are only starting, if their successors lack a value", async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.create({}, "v1");
  const uids = await readUids();
  await interruptPods();
  await setContainer({ envFrom: [{ secretRef: { name: "absent" } }] });
  await fleet.small.pass(1_000);
  expect(await readUids()).toEqual(uids);
  expect(await readWait()).toMatchObject({ reason: "ValuesMissing" });
});
