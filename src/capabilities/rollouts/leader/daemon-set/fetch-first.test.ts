import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { loadedImageName, namespacePinName } from "#api/rules/images/pod-images.ts";
import { announcedVersion } from "#capabilities/images/contract/announced-version.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { imageOf, RolloutFleet } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { buildReadinessCondition, type Readiness } from "../../contract/next-version.ts";

let fleet: RolloutFleet;
beforeEach(async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  // Only b4 answers by itself.
  for (const [name, board] of fleet.small.boards) board.fetchesAtOnce = name === "b4";
});
afterEach(() => fleet.small.stop());

const boards = ["b1", "b2", "b3", "b4"];
function answerForAllBoards(): void {
  for (const board of fleet.small.boards.values()) board.fetchesAtOnce = false;
}

async function answer(board: string, reason: Readiness["reason"]): Promise<void> {
  const pod = (await fleet.pods()).find(({ spec }) => spec.nodeName === board);
  const next = pod && announcedVersion(pod);
  if (pod === undefined || next === undefined) throw new Error(`nothing is announced to ${board}`);
  const others = pod.status.conditions?.filter(({ type }) => !type.startsWith("bramble.io/")) ?? [];
  const conditions = [...others, buildReadinessCondition(next.version, { reason, message: "no such image" })];
  await fleet.small.client.updateStatus(podResource, { ...pod, status: { ...pod.status, conditions } });
  await fleet.small.pass(500);
}

it("replaces a pod only when its board has the images of this very version", async () => {
  await fleet.create({});
  await fleet.setImage("v2");
  await fleet.runs(["v1", "v1", "v1", "v2"]);
  await answer("b1", "Fetching");
  await answer("b2", "Ready");
  expect(fleet.reached.get("v2")).toEqual(new Set(["b4", "b2"]));
  await answer("b1", "OutsideSwitchHours");
  await fleet.setImage("v3");
  await answer("b3", "Ready");
  expect(fleet.reached.get("v3")).toEqual(new Set(["b4", "b3"]));
});

it("announces a login that the account gets while the old pods wait", async () => {
  await fleet.create({});
  await fleet.setImage("private");
  await answer("b1", "FetchFailed");
  const findPod = async () => (await fleet.pods()).find(({ spec }) => spec.nodeName === "b1");
  const account = { namespace: (await findPod())?.metadata.namespace ?? "", name: "default" };
  await fleet.small.client.mergePatch(serviceAccountResource, account, { imagePullSecrets: [{ name: "login" }] });
  await fleet.small.pass(500);
  const pod = await findPod();
  expect(pod && announcedVersion(pod)?.pullSecrets).toEqual(["login"]);
});

it("announces a login that admission gave the old pods, although the account does not name it", async () => {
  const setLogins = (imagePullSecrets: readonly object[]) =>
    fleet.small.client.mergePatch(
      serviceAccountResource,
      { namespace: "default", name: "default" },
      { imagePullSecrets },
    );
  await setLogins([{ name: "added" }]);
  await fleet.create({});
  await setLogins([]);
  await fleet.setImage("private");
  const [pod] = await fleet.pods();
  expect(pod && announcedVersion(pod)?.pullSecrets).toEqual(["added"]);
});

it("shows an image that cannot be fetched on one pod that never runs, and restarts nothing when that is undone", async () => {
  await fleet.create({});
  const remaining = async () =>
    (await fleet.pods())
      .filter(({ spec }) => spec.nodeName !== "b4")
      .map(({ metadata }) => metadata)
      .sort((one, other) => one.name.localeCompare(other.name));
  const before = (await remaining()).map(({ uid }) => uid);
  await fleet.setImage("mistyped");
  await answer("b1", "FetchFailed");
  await answer("b2", "FetchDelayed");
  const notices = (await fleet.pods()).filter(({ spec }) => spec.nodeName === undefined);
  expect(notices.map(imageOf)).toEqual(["mistyped"]);
  expect(notices[0]?.status.containerStatuses?.[0]?.state.waiting).toEqual({
    reason: "ImagePullBackOff",
    message: "b1 keeps its old pod, because it cannot fetch this one's images: no such image",
  });
  await fleet.setImage("v1");
  await fleet.runs(["v1", "v1", "v1", "v1"]);
  expect((await remaining()).map(({ uid, annotations = {} }) => [uid, annotations])).toEqual(
    before.map((uid) => [uid, {}]),
  );
});

it("undoes a version whose image does not exist, but not one whose download is delayed", async () => {
  await fleet.setPolicy({ deadlineSeconds: 10 });
  answerForAllBoards();
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  await fleet.setImage("v2");
  for (const board of boards) await answer(board, "FetchDelayed");
  await fleet.small.pass(15_000);
  expect(await fleet.status()).toMatchObject({ phase: "Progressing" });
  for (const board of boards) await answer(board, "FetchFailed");
  await fleet.is("Undone");
  expect((await fleet.status())?.message).toMatch(/^revision 2 failed on b1.*: not Ready after 10 s: no such image$/);
});

it("gives the one place of a stage to the next board if the first cannot fetch, and updates that one later", async () => {
  await fleet.setPolicy({
    deadlineSeconds: 10,
    stages: [{ name: "one", count: 1, waitSeconds: 15 }, { name: "rest" }],
  });
  answerForAllBoards();
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  await fleet.setImage("v2");
  await answer("b1", "FetchFailed");
  await answer("b2", "Ready");
  await fleet.small.until("the last stage begins", async () => (await fleet.status())?.stages?.length === 2);
  await fleet.small.pass(500);
  for (const board of ["b3", "b4"]) await answer(board, "Ready");
  await fleet.is("Complete");
  expect((await fleet.status())?.leftBehind).toEqual([
    { board: "b1", reason: "CannotFetch", message: "no such image" },
  ]);
  await answer("b1", "Ready");
  await fleet.runs(["v2", "v2", "v2", "v2"]);
});

it("gives a board that can fetch again no second place in a stage", async () => {
  await fleet.setPolicy({ stages: [{ name: "one", count: 1, waitSeconds: 60 }, { name: "rest" }] });
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  await fleet.setImage("v2");
  await answer("b1", "FetchFailed");
  await answer("b2", "Ready");
  await answer("b1", "Ready");
  expect(fleet.reached.get("v2")).toEqual(new Set(["b2"]));
});

describe("a new template with the same images", () => {
  const image = "shop:1";
  const digest = `sha256:${"a".repeat(64)}`;
  const listImages = (name: string, names: readonly string[]) =>
    fleet.small.client.mergePatchStatus(nodeResource, { name }, { status: { images: [{ names }] } });

  beforeEach(async () => {
    await listImages("b1", [image, "shop:2", `shop@${digest}`]);
    await listImages("b2", [image, "shop:2"]);
    await listImages("b3", ["another:1"]);
  });

  /** Changes the template, and returns the boards that keep their pods until they have answered. */
  async function askedBoards(container: object = {}): Promise<readonly (string | undefined)[]> {
    const containers = [{ name: "main", image, args: ["again"], ...container }];
    await fleet.patch({ spec: { template: { spec: { containers } } } });
    await fleet.small.pass(1_000);
    const asked = (await fleet.pods()).filter((pod) => announcedVersion(pod) !== undefined);
    return asked.map(({ spec }) => spec.nodeName).sort();
  }

  it("is announced only to a board that does not list them", async () => {
    await fleet.create({}, image);
    expect(await askedBoards()).toEqual(["b3"]);
    expect((await fleet.pods()).filter(({ spec }) => spec.containers[0]?.args !== undefined)).toHaveLength(3);
  });

  it.each([{ imagePullPolicy: "Always" }, { image: "shop:2" }])("is announced with %j", async (container) => {
    await fleet.create({}, image);
    expect(await askedBoards(container)).toEqual(["b1", "b2", "b3"]);
  });

  it("is announced to the boards that lack the pinned build", async () => {
    await fleet.create({}, image);
    const metadata = { namespace: "default", name: namespacePinName(image) };
    const spec = { image: "docker.io/library/shop:1", origin: "pulled", digest, size: 1 };
    const pin = { apiVersion: "bramble.io/v1", kind: "ImagePin", metadata, spec };
    await fleet.small.client.create(imagePinResource, imagePinResource.schema.parse(pin));
    expect(await askedBoards()).toEqual(["b2", "b3"]);
  });

  it("is announced if the image was loaded, because it may be another build now", async () => {
    await fleet.create({}, image);
    const platforms = [{ architecture: "amd64", digest, size: 1, bytes: 1 }];
    const spec = { image: "docker.io/library/shop:1", digest, size: 1, platforms, receivedBy: "b1" };
    const loaded = {
      apiVersion: "bramble.io/v1",
      kind: "LoadedImage",
      metadata: { name: loadedImageName(image) },
      spec,
    };
    await fleet.small.client.create(loadedImageResource, loadedImageResource.schema.parse(loaded));
    expect(await askedBoards()).toEqual(["b1", "b2", "b3"]);
  });

  it("is announced in a staged rollout", async () => {
    await fleet.setPolicy({});
    await fleet.create({ "bramble.io/rollout-policy": "careful" }, image);
    expect(await askedBoards()).toContain("b1");
  });
});
