/** Pins through their commands, with a real voter, its controllers, and simulated boards. */
import { afterEach, describe, expect, it } from "vitest";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { configMapResource } from "#api/kinds/config-map.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { pinnedBoards, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { imagePinName } from "#api/rules/images/pod-images.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { secretHolding } from "#capabilities/theft/contract/holding.ts";
import { theftRecord, toExposure } from "#capabilities/theft/contract/theft-record.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { imageOf, RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

let fleet: RolloutFleet;
afterEach(() => fleet.small.stop());

const home = "/api/v1/namespaces/default";
const setPath = "/apis/apps/v1/namespaces/default/daemonsets/web";
const careful = { "bramble.io/rollout-policy": "careful" };
const restarts = { "bramble.io/restart-on-change": "true" };
const canary = { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } }, waitSeconds: 1 };
const withContainer = (container: object) => ({
  template: {
    metadata: { labels: { app: "web" } },
    spec: { containers: [{ name: "main", image: "v1", ...container }] },
  },
});

async function start(annotations: Record<string, string> = {}, spec: object = {}, rest: object = {}): Promise<void> {
  fleet = await RolloutFleet.start("DaemonSet");
  await fleet.setPolicy({ deadlineSeconds: 3, stages: [canary, { name: "rest", ...rest }] });
  await send("POST", `${home}/configmaps`, { metadata: { name: "sensor" }, data: { MODE: "one" } });
  await send("POST", `${home}/secrets`, { metadata: { name: "db" }, stringData: { PASSWORD: "first" } });
  await fleet.create(annotations, "v1", spec);
  if ("bramble.io/rollout-policy" in annotations) await fleet.is("Complete");
}

async function send(method: "POST" | "PATCH" | "PUT" | "DELETE", path: string, body?: object, type = "merge-patch") {
  const reply = await fleet.small.test.send(
    method,
    path,
    body,
    method === "PATCH" ? `application/${type}+json` : undefined,
  );
  expect(reply.status, JSON.stringify(reply.body)).toBeLessThan(300);
}

function bramble(words: string, laterMs = 0) {
  const connect = async () => connectionTo(fleet.small.test.api.asTransport(administrator));
  return brambleCommand(words, { actions: { connect }, nowMs: fleet.small.test.clock.nowMs() + laterMs });
}

async function rollout(verb: string, options = "") {
  const result = await bramble(`rollout ${verb} daemonset/web ${options}`.trim());
  expect(result, result.err).toMatchObject({ code: 0 });
  await fleet.small.pass(200);
  return result;
}

const findPod = async (board: string) => (await fleet.pods()).find(({ spec }) => spec.nodeName === board);
const readSet = () => fleet.small.client.get(daemonSetResource, web);
const listPinned = async () => Array.from(readBoardPins(await readSet()).keys());

/** Waits until the boards b1 to b4 have Ready pods with these images, or whatever else `read` returns. */
async function runs(expected: string, read: (pod: Pod) => string = imageOf): Promise<void> {
  let seen = "";
  const look = async () => {
    const pods = await Promise.all(["b1", "b2", "b3", "b4"].map(findPod));
    seen = pods.map((pod) => (pod && isPodReady(pod) ? read(pod) : "-")).join(" ");
    return seen === expected;
  };
  await fleet.small.until(expected, look).catch(() => expect(seen).toBe(expected));
}

async function deletePod(board: string): Promise<void> {
  const { metadata } = (await findPod(board)) as Pod;
  await fleet.small.client.delete(podResource, metadata);
  await fleet.small.until(
    "it has another pod",
    async () => ![undefined, metadata.uid].includes((await findPod(board))?.metadata.uid),
  );
}

/** Adds an admission policy that refuses the image v1. */
async function withdrawFirstImage(resource: "pods" | "daemonsets"): Promise<void> {
  const group = "/apis/admissionregistration.k8s.io/v1";
  const rule = { apiGroups: ["*"], apiVersions: ["v1"], operations: ["CREATE", "UPDATE"], resources: [resource] };
  const expression = `object.spec${resource === "pods" ? "" : ".template.spec"}.containers[0].image != 'v1'`;
  const spec = {
    matchConstraints: { resourceRules: [rule] },
    validations: [{ expression, message: "v1 is withdrawn" }],
  };
  const metadata = { name: "images" };
  await send("POST", `${group}/validatingadmissionpolicies`, { metadata, spec });
  await send("POST", `${group}/validatingadmissionpolicybindings`, {
    metadata,
    spec: { policyName: "images", validationActions: ["Deny"] },
  });
  await fleet.small.pass(500);
}

describe.each([
  ["without a policy", {}],
  ["with a policy", careful],
])("%s", (_, annotations) => {
  it("a pinned board keeps its pod and its revision through rollouts, and follows when it is unpinned", async () => {
    await start(annotations, { revisionHistoryLimit: 0 });
    const before = await fleet.pods();
    expect((await rollout("pin", "--board b3")).out).toBe("daemonset.apps/web pinned to revision 1 on 1 board: b3\n");
    expect(await fleet.pods()).toEqual(before);
    for (const image of ["v2", "v3"]) {
      await fleet.setImage(image);
      await runs(`${image} ${image} v1 ${image}`);
      if (annotations === careful) await fleet.is("Complete");
      await fleet.small.changeLeader();
    }
    expect((await findPod("b3"))?.metadata.uid).toBe(before.find(({ spec }) => spec.nodeName === "b3")?.metadata.uid);
    await fleet.small.pass(2_000);
    const status = await bramble("rollout status daemonset/web --watch=false", 100 * 86_400_000);
    expect(status.out).toMatch(/b3 +pinned +to revision 1, for 100d\n.*successfully rolled out/s);
    expect(status.err).toContain("pinned for more than 90 days");
    expect((await rollout("history")).out).toMatch(/\nPinned to revision 1, for \d+s: b3\n$/);

    await fleet.patch({ spec: { template: { spec: { nodeSelector: { "bramble.io/stopped": "true" } } } } });
    await fleet.runs([]);
    await fleet.small.pass(2_000);
    await fleet.patch({ spec: { template: { spec: { nodeSelector: null } } } });
    await runs("v3 v3 v1 v3");
    await deletePod("b3");
    await runs("v3 v3 v1 v3");
    expect(fleet.reached.get("v2")).not.toContain("b3");
    expect(fleet.reached.get("v3")).not.toContain("b3");

    expect((await rollout("unpin", "--board b3")).out).toBe("daemonset.apps/web unpinned on 1 board: b3\n");
    await runs("v3 v3 v3 v3");
    expect((await readSet()).metadata.annotations?.[pinnedBoards.key]).toBeUndefined();
  });

  it("a group moves to an earlier revision and back, one board at a time", async () => {
    await start(annotations, { minReadySeconds: 1 });
    await fleet.setImage("v2");
    await runs("v2 v2 v2 v2");
    await fleet.small.pass(4_000);
    let readyMin = 4;
    const follow = (images: string) =>
      fleet.small.until(images, async () => {
        const ready = (await fleet.pods()).filter(isPodReady);
        readyMin = Math.min(readyMin, ready.length);
        return ready.map(imageOf).sort().join(" ") === images;
      });
    const pinned = await bramble("rollout pin daemonset/web --boards ring!=canary --revision 1");
    expect(pinned.err).toContain("get these labels later, are not pinned");
    await follow("v1 v1 v1 v2");
    await bramble("rollout unpin daemonset/web --all-boards");
    await follow("v2 v2 v2 v2");
    expect(readyMin).toBe(3);
  });

  it("a pinned revision that fails reaches no further board, and holds no rollout", async () => {
    await start(annotations);
    await fleet.setImage("crashes");
    await fleet.small.until("it has failed", async () => fleet.reached.has("crashes"));
    await fleet.setImage("v2");
    await runs("v2 v2 v2 v2");
    await fleet.small.pass(4_000);
    fleet.reached.clear();
    await rollout("pin", "--board b1,b2 --revision 2");
    await runs("- v2 v2 v2");
    await fleet.setImage("v3");
    await runs("- v2 v3 v3");
    if (annotations === careful) await fleet.is("Complete");
    expect(fleet.reached.get("crashes")).toEqual(new Set(["b1"]));
    await fleet.small.pass(2_000);
    expect((await rollout("status", "--watch=false")).out).toMatch(/b1 +pinned .*crashed.*rolled out, except on/s);
  });
});

it("keeps what each board runs in the middle of a rollout, also through an automatic undo and a replaced card", async () => {
  await start(careful, {}, { approval: true });
  await fleet.setImage("crashes@b1");
  await fleet.says("approve");
  fleet.small.boards.get("b4")?.cable.unplug();
  expect((await rollout("pin", "--board b3,b4")).out).toMatch(
    /revision 2 on 1 board: b3\n.*revision 1 on 1 board: b4\n/,
  );
  await fleet.patch({ metadata: { annotations: { "bramble.io/rollout-approved": (await fleet.status())?.approval } } });
  await fleet.is("Undone");
  expect((await findPod("b3"))?.spec.containers[0]?.image).toBe("crashes@b1");

  await fleet.setImage("v3");
  await fleet.small.until("it asks again", async () => (await fleet.status())?.approval !== undefined);
  await rollout("approve");
  await fleet.is("Complete");
  await fleet.small.client.delete(nodeResource, { name: "b4" });
  await fleet.small.until("its pod is gone", async () => (await findPod("b4")) === undefined);
  expect((await rollout("status", "--watch=false")).out).toMatch(/b4 +pinned +to revision 3, .*does not run there/);
  fleet.small.addBoard("b4");
  await runs("v3 v3 crashes@b1 v1");
});

it("rolls out past a pinned board whose pod cannot be created, and warns of no pin", async () => {
  await start();
  await rollout("pin", "--board b1");
  await fleet.setImage("v2");
  await runs("v1 v2 v2 v2");
  await fleet.small.pass(2_000);
  expect((await readSet()).status.conditions).toMatchObject([{ reason: "Pinned", message: "pinned: b1" }]);
  expect(await fleet.events("BoardsLeftBehind")).toEqual([]);
  await withdrawFirstImage("pods");
  await fleet.small.client.delete(podResource, ((await findPod("b1")) as Pod).metadata);
  await fleet.setImage("v3");
  await runs("- v3 v3 v3");
});

it("does not pass the first stage because its canary is pinned in the middle of its test", async () => {
  await start(careful);
  await send("PATCH", "/apis/bramble.io/v1/rolloutpolicies/careful", { spec: { deadlineSeconds: 60 } });
  await fleet.setImage("unready");
  await fleet.small.until("the canary has it", async () => fleet.reached.has("unready"));
  await rollout("pin", "--board b3 --revision 1");
  await fleet.small.pass(5_000);
  expect(fleet.reached.get("unready")).toEqual(new Set(["b3"]));
  await fleet.says("the stage canary cannot test the new version, because its boards are pinned (b3)");
  await fleet.setImage("v3");
  await runs("v3 v3 v1 v3");
});

it("finds no version good while all boards are pinned", async () => {
  await start(careful);
  await rollout("pin", "--all-boards");
  await fleet.setImage("crashes");
  await fleet.says("all boards are pinned");
  await rollout("unpin", "--all-boards");
  await fleet.is("Undone");
  expect(fleet.reached.get("crashes")).toEqual(new Set(["b3"]));
});

describe("values", () => {
  const spec = withContainer({ envFrom: [{ configMapRef: { name: "sensor" } }, { secretRef: { name: "db" } }] });
  const setMode = (MODE: string) => send("PATCH", `${home}/configmaps/sensor`, { data: { MODE } });
  const listCopies = async () =>
    (await fleet.small.client.list(configMapResource)).items.filter(({ metadata }) => metadata.name.includes(".kept-"));
  /** Reads the values from the board's slice, under the names that its own copy of the pod has. */
  const readOnBoard = ({ metadata, spec: { nodeName = "" } }: Pod) => {
    const slice = fleet.small.boards.get(nodeName)?.slice;
    const [map, secret] =
      podSchema.safeParse(slice?.get(`Pod default/${metadata.name}`)).data?.spec.containers[0]?.envFrom ?? [];
    const read = (key: string) => Object(slice?.get(key)?.["data"]);
    return {
      ...read(`ConfigMap default/${map?.configMapRef?.name}`),
      ...read(`Secret default/${secret?.secretRef?.name}`),
    };
  };
  const modeOf = (pod: Pod) => `${readOnBoard(pod).MODE}`;

  it.each([
    ["change in place", {}],
    ["restart pods", restarts],
    ["are revisions", { ...restarts, ...careful }],
  ])("that %s stay as they were at each pin", async (_, annotations) => {
    await start(annotations, spec);
    const uid = (await findPod("b1"))?.metadata.uid;
    await rollout("pin", "--board b1");
    await setMode("two");
    await runs("one two two two", modeOf);
    await fleet.small.pass(5_000);
    await rollout("pin", "--board b2");
    await fleet.small.changeLeader();
    await setMode("three");
    await runs("one two three three", modeOf);
    await fleet.small.pass(5_000);
    expect((await findPod("b1"))?.metadata.uid).toBe(uid);
    await deletePod("b2");
    await runs("one two three three", modeOf);
    await fleet.small.pass(3_000);
    const { resourceVersion } = await fleet.small.client.list(podResource);
    await fleet.small.pass(40_000);
    expect((await fleet.small.client.list(podResource)).resourceVersion).toBe(resourceVersion);

    await rollout("unpin", "--all-boards");
    await runs("three three three three", modeOf);
    await fleet.small.pass(5_000);
    expect((await findPod("b1"))?.metadata.uid === uid).toBe(!("bramble.io/restart-on-change" in annotations));
    expect((await listCopies()).map(({ metadata }) => metadata.ownerReferences?.[0]?.kind)).not.toContain(
      "ControllerRevision",
    );
  });

  it("of an earlier revision return, and stay when the workload ceases to keep values", async () => {
    await start({ ...restarts, ...careful }, spec);
    await setMode("two");
    await runs("two two two two", modeOf);
    expect((await rollout("pin", "--board b1 --revision 1")).err).toBe("");
    await runs("one two two two", modeOf);
    await fleet.patch({ metadata: { annotations: { "bramble.io/rollout-policy": null } } });
    await fleet.small.pass(3_000);
    await deletePod("b1");
    await runs("one two two two", modeOf);
  });

  it("that are missing keep the old pod, until a person creates them", async () => {
    await start({}, spec);
    await fleet.setImage("v2");
    await runs("v2 v2 v2 v2");
    await send("DELETE", `${home}/configmaps/sensor`);
    expect((await rollout("pin", "--board b1 --revision 1")).err).toContain("as they are now");
    await fleet.small.pass(12_000);
    await runs("v2 v2 v2 v2");
    await send("POST", `${home}/configmaps`, { metadata: { name: "sensor" }, data: { MODE: "new" } });
    await runs("v1 v2 v2 v2");
    expect(modeOf((await findPod("b1")) as Pod)).toBe("new");
  });

  it("that were stolen and replaced are not kept", async () => {
    await start({}, spec);
    await rollout("pin", "--board b1");
    const secret = await fleet.small.client.get(secretResource, { ...web, name: "db" });
    const facts = { secret: () => secret, rootCa: undefined, schedules: [] };
    const exposure = toExposure(secretHolding("default", "db", "a Secret of its pods"), facts);
    await fleet.small.client.create(secretResource, theftRecord("van", [exposure]));
    await send("PATCH", `${home}/secrets/db`, { stringData: { PASSWORD: "second" } });
    await runs("second second second second", (pod) => atob(readOnBoard(pod).PASSWORD ?? ""));
  });

  it("that a quota keeps from being copied are reported, and hold no rollout", async () => {
    await start({}, spec);
    await send("POST", `${home}/resourcequotas`, { metadata: { name: "few" }, spec: { hard: { secrets: "1" } } });
    await fleet.small.pass(500);
    await rollout("pin", "--board b1");
    await fleet.setImage("v2");
    await runs("v1 v2 v2 v2");
    expect(await fleet.events("PinnedValuesNotKept")).toEqual([expect.stringContaining("exceeded quota")]);
  });
});

it("returns to the build that a revision ran, and holds it without a pod for as long as the pin", async () => {
  await start({}, withContainer({ imagePullPolicy: "Always" }));
  const { client } = fleet.small;
  const pod = (await findPod("b1")) as Pod;
  const place = { ...web, name: imagePinName(pod, { image: "v1", policy: "Always" }, "pulled") };
  const spec = {
    image: "docker.io/library/v1:latest",
    origin: "pulled",
    digest: `sha256:${"a".repeat(64)}`,
    size: 1,
  } as const;
  await client.create(imagePinResource, {
    apiVersion: "bramble.io/v1",
    kind: "ImagePin",
    metadata: place,
    spec: { ...spec, podUID: pod.metadata.uid },
  });
  const started = { name: "main", image: "v1", imageID: "", ready: true, restartCount: 0, containerID: "docker://1" };
  for (const { metadata } of await fleet.pods())
    await client.mergePatchStatus(podResource, metadata, { status: { containerStatuses: [started] } });
  await fleet.small.pass(500);
  await fleet.setImage("v2");
  await runs("v2 v2 v2 v2");
  const expires = () =>
    fleet.small.until("the build is released", async () => (await client.find(imagePinResource, place)) === undefined);
  await expires();

  await rollout("pin", "--board b1 --revision 1");
  await runs("v1 v2 v2 v2");
  await fleet.patch({ spec: { template: { spec: { nodeSelector: { "bramble.io/stopped": "true" } } } } });
  await fleet.runs([]);
  await fleet.small.pass(70_000);
  expect(await client.find(imagePinResource, place)).toMatchObject({ spec });
  await rollout("unpin", "--board b1");
  await expires();
});

describe("bad input", () => {
  const annotate = async (text: string, path = setPath) => {
    const body = { metadata: { annotations: { [pinnedBoards.key]: text } } };
    const reply = await fleet.small.test.send("PATCH", path, body, "application/merge-patch+json");
    return `${reply.status} ${Object(reply.body).message}`;
  };

  it("is refused by the command, and pins nothing", async () => {
    await start({}, { revisionHistoryLimit: 1 });
    for (const image of ["v2", "v3"]) {
      await fleet.setImage(image);
      await runs(Array(4).fill(image).join(" "));
    }
    await fleet.patch({ spec: { template: { spec: { nodeSelector: { ring: "canary" } } } } });
    await runs("- - v3 -");
    await fleet.small.pass(1_000);
    for (const [options, words] of [
      ["--board b3 --revision 1", "there is no revision 1: available are 3, 4"],
      ["--board b3 --revision 0", "there is no revision 0"],
      ["--board b1,b3", "does not run on b1"],
      ["--board b9", "there is no board b9"],
      ["--boards site=none", "no board has these labels"],
      ["", "no board is named"],
    ]) {
      const result = await bramble(`rollout pin daemonset/web ${options}`.trim());
      expect(result).toMatchObject({ code: 1, err: expect.stringContaining(words ?? "") });
    }
    expect((await bramble("rollout unpin daemonset/web")).err).toContain("no board is named");
    expect((await bramble("rollout unpin daemonset/web --board b9")).err).toContain("there is no board b9");
    expect((await bramble("rollout pin configmap/sensor --board b3")).err).toContain("only a DaemonSet");
    expect(await listPinned()).toEqual([]);
  });

  it("is refused by the API, which completes a pin that is written by hand", async () => {
    await start();
    const many = Array.from({ length: 1_001 }, (_, index) => `b${index}`);
    expect(await annotate("b1=1")).toMatch(/^422 .*write a list such as/);
    expect(await annotate('[{"boards":["B\\u001b"],"revision":1}]')).toMatch(/^422 .*write a list such as/);
    expect(await annotate('[{"boards":["b1"],"revision":7}]')).toMatch(/^422 .*no revision 7: available are 1/);
    expect(await annotate('[{"boards":["b1"],"version":"gone"}]')).toMatch(/^422 .*available are 1/);
    expect(await annotate('[{"boards":["b1","b1"],"revision":1}]')).toMatch(/^422 .*b1 is named twice/);
    expect(await annotate(JSON.stringify([{ boards: many, revision: 1 }]))).toMatch(/^422 .*at most 1000/);

    expect(await annotate('[{"boards":["b1"],"revision":1}]')).toMatch(/^200/);
    await fleet.small.pass(3_000);
    const { metadata, spec } = await readSet();
    expect(await annotate('[{"boards":["b1"],"revision":1}]')).toMatch(/^200/);
    expect((await readSet()).metadata).toEqual(metadata);
    await send("PUT", `${setPath}?fieldManager=kubectl-replace`, { metadata: web, spec });
    expect(await listPinned()).toEqual(["b1"]);
  });

  it("includes a revision that a policy refuses today", async () => {
    await start();
    await fleet.setImage("v2");
    await runs("v2 v2 v2 v2");
    await withdrawFirstImage("daemonsets");
    expect((await bramble("rollout pin daemonset/web --board b1 --revision 1")).err).toContain("v1 is withdrawn");
    await rollout("pin", "--board b1");
  });

  it("such as a deleted revision leaves the pod, and shows", async () => {
    await start();
    await rollout("pin", "--board b1");
    await fleet.setImage("v2");
    await runs("v1 v2 v2 v2");
    const { items } = await fleet.small.client.list(controllerRevisionResource);
    for (const { metadata } of items.filter(({ revision }) => revision === 1))
      await fleet.small.client.delete(controllerRevisionResource, metadata);
    await fleet.setImage("v3");
    await runs("v1 v3 v3 v3");
    expect(await fleet.events("PinnedRevisionGone")).toHaveLength(1);
    expect((await rollout("status", "--watch=false")).out).toMatch(/b1 +pinned +to a revision that is gone/);
    await deletePod("b1");
    await runs("v3 v3 v3 v3");
  });
});
