/** `bramble drain`, `volume move` and `boards remove` against a leader that carries out their orders. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { Interruption } from "#lib/errors.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import {
  claimsPath,
  MovingFleet,
  podsPath,
  volumesPath,
} from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { copyPlanOrder, createInitialPlan } from "../../contract/copy-plan.ts";

const b1 = "/api/v1/nodes/b1";
const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
let fleet: MovingFleet;

/** The pod `app` uses the claims `db` and `files`, and the pod `web` none. */
beforeEach(async () => {
  fleet = await MovingFleet.open();
  await fleet.addVolume("db");
  await fleet.addVolume("files");
  await fleet.addPod("app", ["db", "files"]);
  await fleet.addPod("web");
});
afterEach(() => fleet[Symbol.dispose]());

const boardsOfClaims = async () => [await fleet.boardOf("db"), await fleet.boardOf("files")];
const conditionOf = async (path: string, type: string) =>
  (await fleet.read(path)).status.conditions?.find((condition: Loose) => condition.type === type);

/** Nothing holds a claim, and no volume has an order or a request. */
async function expectNothingPending(): Promise<void> {
  const { items: claims } = await fleet.read(claimsPath);
  const { items: volumes } = await fleet.read(volumesPath);
  expect(claims.flatMap(({ metadata }: Loose) => metadata.annotations?.["bramble.io/copying"] ?? [])).toEqual([]);
  expect(claims.flatMap(({ status }: Loose) => status.conditions ?? [])).toEqual([]);
  expect(
    volumes.flatMap((one: Loose) => one.spec.move ?? one.metadata.annotations?.["bramble.io/move-to"] ?? []),
  ).toEqual([]);
}

/** The command dies in its first pause, and cannot clean up. */
async function orderAndKill(line: string): Promise<void> {
  const killed = Promise.withResolvers<void>();
  void fleet.bramble(line, { meanwhile: () => new Promise(() => killed.resolve()) });
  await killed.promise;
}

async function forbidEviction(app: string): Promise<void> {
  const spec = { minAvailable: 1, selector: { matchLabels: { app } } };
  await fleet.create(budgets, { metadata: { name: app }, spec });
  const status = { observedGeneration: 1, disruptionsAllowed: 0, currentHealthy: 1, desiredHealthy: 1 };
  await fleet.patch(`${budgets}/${app}/status`, { status });
}

function buildTemplate(claims: readonly string[], more: object = {}) {
  const volumes = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  return { metadata: { labels: { app: "idle" } }, spec: { volumes, containers: [{ name: "a", image: "a" }], ...more } };
}

async function addStoppedWorkload(plural: string, more: object): Promise<void> {
  const spec = { replicas: 0, selector: { matchLabels: { app: "idle" } }, ...more };
  await fleet.create(`/apis/apps/v1/namespaces/default/${plural}`, { metadata: { name: "idle" }, spec });
}

describe("a drain of an application", () => {
  const addToProject = async (...claims: string[]) => {
    const metadata = { labels: { "bramble.io/compose-project": "shop" } };
    for (const claim of claims) await fleet.patch(`${claimsPath}/${claim}`, { metadata });
  };
  const drainAndListMoves = async () => {
    expect(await fleet.bramble("drain b1")).toMatchObject({ code: 0 });
    const { moves } = (await fleet.read(b1)).status.drain;
    return moves.map(({ volumes }: Loose) => volumes.map(({ claim }: Loose) => claim).sort()).sort();
  };

  it("takes the claims of all its services in one move", async () => {
    await fleet.addVolume("queue");
    await fleet.addPod("worker", ["queue"]);
    await addToProject("db", "queue");
    expect(await drainAndListMoves()).toEqual([["db", "files", "queue"]]);
  });

  it("moves the members of a StatefulSet one by one, so that a budget can let them stop", async () => {
    const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name: "set", uid: "set", controller: true };
    for (const name of ["set-0", "set-1"]) {
      await fleet.addVolume(`data-${name}`);
      await fleet.addPod(name, [`data-${name}`]);
      await fleet.patch(`${podsPath}/${name}`, { metadata: { ownerReferences: [owner] } });
    }
    await addToProject("data-set-0", "data-set-1");
    expect(await drainAndListMoves()).toEqual([["data-set-0"], ["data-set-1"], ["db", "files"]]);
  });
});

describe("a move", () => {
  it("takes the claims of a pod along, and prints its steps", async () => {
    expect(await fleet.bramble("volume move db --to b2")).toEqual({
      code: 0,
      out: "The volume of db has moved from b1 to b2.\nThe volume of files has moved from b1 to b2.\n",
      err: [
        "also moving files, which the same pods use",
        "copying db to b2 and verifying it, while its pods run",
        "copying files to b2 and verifying it, while its pods run",
        "pod/app stopped\n",
      ].join("\n"),
    });
    await fleet.pass(500);
    await expectNothingPending();
  });

  it("ends without its command", async () => {
    await orderAndKill("volume move db --to b2");
    await fleet.pass(10_000);
    expect([await boardsOfClaims(), fleet.ended]).toEqual([["b2", "b2"], ["app"]]);
    await expectNothingPending();
  });

  it.each(["volume operation files --undo", "volume move db --to b1"])(
    "goes on after Ctrl-C, shows on its claims, and is called off by %s",
    async (callOff) => {
      fleet.isCopying = false;
      const interruption = new AbortController();
      const meanwhile = async () => interruption.abort(new Interruption("interrupted"));
      const { err } = await fleet.bramble("volume move db --to b2", { interruption: interruption.signal, meanwhile });
      await fleet.pass(2_000);
      expect(await conditionOf(`${claimsPath}/files`, "bramble.io/Moving")).toMatchObject({
        reason: "Copying",
        message: "copying db, files to b2 and verifying it",
      });
      expect(err).toContain("`bramble volume operation db -n default`, or call it off with --undo");
      expect(await fleet.bramble(callOff)).toMatchObject({ code: 0, out: expect.stringContaining("is called off") });
      fleet.isCopying = true;
      await fleet.pass(3_000);
      expect([await boardsOfClaims(), fleet.ended]).toEqual([["b1", "b1"], []]);
      await expectNothingPending();
    },
  );

  it("is cancelled by removing the hold of a claim", async () => {
    await fleet.patch(`${podsPath}/app`, { metadata: { finalizers: ["example.com/slow"] } });
    await orderAndKill("volume move db --to b2");
    while ((await fleet.read(`${volumesPath}/pv-db`)).status.move?.phase !== "Stopping") await fleet.pass(500);
    await fleet.patch(`${claimsPath}/files`, { metadata: { annotations: { "bramble.io/copying": null } } });
    await fleet.pass(2_000);
    const { message } = (await fleet.read(`${volumesPath}/pv-db`)).status.move;
    expect([message, await boardsOfClaims()]).toEqual([
      expect.stringContaining("hold of files was removed"),
      ["b1", "b1"],
    ]);
    await expectNothingPending();
    expect((await fleet.read(`${claimsPath}/files`)).metadata.annotations).toBeUndefined();
  });

  it("says which other claims of the application it takes along", async () => {
    for (const name of ["queue", "tied"]) await fleet.addVolume(name);
    await fleet.addPod("camera", ["tied"], { nodeSelector: { camera: "yes" } });
    for (const name of ["db", "queue", "tied"])
      await fleet.patch(`${claimsPath}/${name}`, { metadata: { labels: { "bramble.io/compose-project": "shop" } } });
    const { err } = await fleet.bramble("volume move db --to b2");
    expect(err).toMatch(
      /also moving queue, which the same application uses.*\nWarning: tied of the same application stays on b1/,
    );
  });

  it.each(["move files --to b2", "operation files"])("is watched by a second command: volume %s", async (line) => {
    await orderAndKill("volume move db --to b2");
    await fleet.pass(500);
    expect(await fleet.bramble(`volume ${line}`)).toMatchObject({ code: 0 });
    expect(await boardsOfClaims()).toEqual(["b2", "b2"]);
  });

  it("releases the claims if the new board is lost after the pods have stopped", async () => {
    const meanwhile = async () => {
      if (fleet.ended.length > 0) await fleet.patch("/api/v1/nodes/b2/status", { status: { conditions: [] } });
    };
    const { code, err } = await fleet.bramble("volume move db --to b2", { meanwhile });
    expect([code, err]).toEqual([1, expect.stringContaining("db stays on b1: board b2 is not connected")]);
    await fleet.pass(500);
    await expectNothingPending();
  });

  it("stops no pod that nothing would start again", async () => {
    await fleet.patch(`${podsPath}/app`, { metadata: { ownerReferences: null } });
    const { code, err } = await fleet.bramble("volume move db --to b2");
    expect([code, err, fleet.ended]).toEqual([1, expect.stringContaining("use --force"), []]);
    expect((await fleet.bramble("volume move db --to b2 --force")).code).toBe(0);
  });

  it("that a command of 0.9.0 carries out itself is left to that command", async () => {
    const annotate = (path: string, key: string, value: string) =>
      fleet.patch(path, { metadata: { annotations: { [key]: value } } });
    await annotate(`${volumesPath}/pv-db`, "bramble.io/move-to", "b2");
    await fleet.pass(5_000);
    expect(fleet.ended).toEqual([]);
    await annotate(`${claimsPath}/db`, "bramble.io/copying", "moving to b2");
    await fleet.api.send("DELETE", `${podsPath}/app`);
    await fleet.pass(5_000);
    expect(await fleet.boardOf("db")).toBe("b2");
  });
});

describe("a drain", () => {
  it("moves claims and retained volumes, evicts the other pods last, and then writes nothing more", async () => {
    await fleet.addVolume("old", { isRetained: true });
    const { code, out } = await fleet.bramble("drain b1");
    expect([code, fleet.ended]).toEqual([0, ["app", "web"]]);
    expect(out).toMatch(/The retained volume pv-old has moved from b1 to b2\.\n.*node\/b1 drained\n$/s);
    expect([...(await boardsOfClaims()), await fleet.boardOf("old")]).toEqual(["b2", "b2", "b2"]);
    await fleet.pass(2_000);
    await expectNothingPending();
    expect(await conditionOf(b1, "bramble.io/Drained")).toMatchObject({ status: "True" });
    const { resourceVersion } = (await fleet.read(volumesPath)).metadata;
    await fleet.pass(5_000);
    expect((await fleet.read(volumesPath)).metadata.resourceVersion).toBe(resourceVersion);
  });

  it("ends without its command, and under a new leader after every few writes", async () => {
    await orderAndKill("drain b1");
    for (let round = 0; round < 40; round += 1) {
      fleet.elect();
      await fleet.pass(500);
    }
    expect([await boardsOfClaims(), fleet.ended]).toEqual([
      ["b2", "b2"],
      ["app", "web"],
    ]);
    expect((await fleet.read(b1)).status.drain.phase).toBe("Drained");
    await expectNothingPending();
  });

  it("waits for the budget of a claim's pod, says so on the Node, and is called off by an uncordon", async () => {
    await forbidEviction("app");
    await orderAndKill("drain b1");
    await fleet.pass(5_000);
    expect((await conditionOf(b1, "bramble.io/Drained")).message).toMatch(
      /^default\/app cannot be evicted yet: .*disruption budget.*`bramble get pdb -n default`$/,
    );
    // The second cordon comes before the leader has seen the uncordon.
    await fleet.patch(b1, { spec: { unschedulable: null } });
    await fleet.patch(b1, { spec: { unschedulable: true } });
    await fleet.api.send("DELETE", `${budgets}/app`);
    await fleet.pass(3_000);
    expect([await boardsOfClaims(), fleet.ended]).toEqual([["b1", "b1"], []]);
    await expectNothingPending();
    await fleet.bramble("uncordon b1");
    await fleet.pass(500);
    expect([(await fleet.read(b1)).status.drain, await conditionOf(b1, "bramble.io/Drained")]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it("gives up after its timeout, and leaves no move behind", async () => {
    fleet.isCopying = false;
    const { code, err } = await fleet.bramble("drain b1 --timeout 5s");
    expect([code, fleet.ended]).toEqual([1, []]);
    expect(err).toContain("b1 is not drained: the timeout has expired; db, files stays on b1");
    await fleet.pass(500);
    await expectNothingPending();
  });

  it("names all data that it leaves, and reports no plain success", async () => {
    await fleet.addVolume("tied");
    await fleet.addPod("camera", ["tied"], { nodeSelector: { camera: "yes" } });
    const containers = [{ name: "a", image: "a", volumeMounts: [{ name: "wiki", mountPath: "/wiki" }] }];
    await fleet.addPod("wiki", [], { containers, volumes: [{ name: "wiki", hostPath: { path: "/srv/wiki" } }] });
    const disk = { local: { path: "/dev/sda" }, volumeMode: "Block", nodeAffinity: nodeAffinityForBoard("b1") };
    const spec = { ...disk, accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" } };
    await fleet.create(volumesPath, { metadata: { name: "disk" }, spec });
    const trashed = (name: string, reason: string) => ({ id: name, name, reason, keepMs: 1 });
    const report = {
      strays: [{ id: "1", name: "pvc-stray" }],
      trash: [trashed("pvc-gone", "deleted"), trashed("pv-db", "moved")],
    };
    await fleet.patch(b1, { metadata: { annotations: { "bramble.io/volumes": JSON.stringify(report) } } });
    const { code, out, err } = await fleet.bramble("drain b1");
    expect([code, out.split("\n").at(-2)]).toEqual([
      0,
      "node/b1 drained, but data is left on it: do not erase the board",
    ]);
    expect(err.split("\n").filter((line) => line.startsWith("Warning"))).toEqual([
      "Warning: pod default/wiki writes to the hostPath /srv/wiki, which stays on b1",
      "Warning: the volume disk was created by hand, and stays on b1: copy its data yourself",
      expect.stringContaining("the claim default/tied stays on b1, and its pods wait: its pods can run on no other"),
      "Warning: the stray data of pvc-stray stays on b1: see `bramble volume strays`",
      "Warning: the trash with pvc-gone stays on b1: see `bramble volume trash list`",
    ]);
    // Its pod is gone and has no successor yet, but it could not follow the claim.
    expect([fleet.ended.includes("camera"), await fleet.boardOf("tied")]).toEqual([true, "b1"]);
    expect(await conditionOf(b1, "bramble.io/Drained")).toMatchObject({ status: "False", reason: "DataLeft" });
  });

  it("leaves claims without pods whose next pods could not follow", async () => {
    for (const name of ["dumps", "data-idle-2", "free"]) await fleet.addVolume(name);
    const template = buildTemplate(["dumps"], { nodeSelector: { camera: "yes" }, restartPolicy: "Never" });
    const spec = { schedule: "0 3 * * *", jobTemplate: { spec: { template } } };
    await fleet.create("/apis/batch/v1/namespaces/default/cronjobs", { metadata: { name: "nightly" }, spec });
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
    const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: claim }];
    await addStoppedWorkload("statefulsets", { template: buildTemplate([], { nodeName: "b1" }), volumeClaimTemplates });
    await addStoppedWorkload("deployments", { template: buildTemplate(["free"]) });
    const { out, err } = await fleet.bramble("drain b1");
    const boards = await Promise.all(["dumps", "data-idle-2", "free"].map((name) => fleet.boardOf(name)));
    expect([boards, out]).toEqual([["b1", "b1", "b2"], expect.stringContaining("but data is left on it")]);
    expect(err).toContain("the claim default/dumps stays on b1, and its pods wait: its pods can run on no other board");
  });

  it("names the backlog of a bridge on its board, and no other", async () => {
    const bridges = "/apis/bramble.io/v1/namespaces/default/mqttbridges";
    const spec = { url: "mqtt://broker.example", send: [{ topic: "#" }] };
    const figures = (node: string, backlogMessages: number) => ({ node, time: "", backlogMessages, backlogBytes: 0 });
    for (const [name, backlog] of Object.entries({ readings: 3, sent: 0 })) {
      await fleet.create(bridges, { metadata: { name }, spec });
      await fleet.patch(`${bridges}/${name}/status`, {
        status: { boards: [figures("b1", backlog), figures("b2", 9)] },
      });
    }
    const { out, err } = await fleet.bramble("drain b1");
    expect(out).toContain("node/b1 drained, but data is left on it");
    expect(err.match(/^Warning.*/gm)).toEqual([
      "Warning: the MqttBridge default/readings has unsent messages on b1: let the board run until `bramble mqtt status` shows none",
    ]);
  });

  it("with --leave-claims moves nothing", async () => {
    const { code, out } = await fleet.bramble("drain b1 --leave-claims");
    expect([code, await boardsOfClaims()]).toEqual([0, ["b1", "b1"]]);
    expect(out).toContain("but data is left on it");
  });
});

it("a retained volume that cannot move keeps its board from being removed, and the board takes pods again", async () => {
  await fleet.addVolume("old", { isRetained: true });
  await fleet.bramble("cordon b2");
  const { code, err } = await fleet.bramble("boards remove b1");
  expect([code, err]).toEqual([1, expect.stringMatching(/b1 is not removed.*retained volume pv-old of default\/old/)]);
  expect([(await fleet.read(b1)).spec.unschedulable, fleet.ended]).toEqual([undefined, []]);
  expect(err).toMatch(/^node\/b1 cordoned\n.*node\/b1 uncordoned\n/ms);
});

describe("an order", () => {
  const ann = { user: "ann", groups: ["system:authenticated"] };
  const rights = [
    ["patch", "nodes"],
    ["list", "pods"],
    ["create", "pods/eviction"],
    ["patch", "persistentvolumes"],
    ["patch", "persistentvolumeclaims"],
    ["delete", "pods"],
  ];

  async function orderAs(allowed: readonly string[][], path: string, spec: object) {
    const rbac = "/apis/rbac.authorization.k8s.io/v1";
    const rules = allowed.map(([verb, resource]) => ({ verbs: [verb], apiGroups: [""], resources: [resource] }));
    await fleet.create(`${rbac}/clusterroles`, { metadata: { name: "ann" }, rules });
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "ann" };
    const subjects = [{ kind: "User", name: "ann" }];
    await fleet.create(`${rbac}/clusterrolebindings`, { metadata: { name: "ann" }, roleRef, subjects });
    const request = { method: "PATCH", path, contentType: "application/merge-patch+json", body: { spec } } as const;
    return (await fleet.api.api.asTransport(ann).request(request)).body as Loose;
  }
  const drain = { unschedulable: true, drain: { id: "1" } };
  const without = (verb: string, resource: string) => rights.filter((one) => one.join() !== `${verb},${resource}`);

  it.each(rights.slice(1))("for a drain needs the right to %s %s", async (verb = "", resource = "") => {
    const { message } = await orderAs(without(verb, resource), b1, drain);
    expect(message).toContain(`needs the right to ${verb} ${resource} in the`);
  });

  it.each(rights.slice(4, 5))("for a move needs the right to %s %s", async (verb = "", resource = "") => {
    const { message } = await orderAs(without(verb, resource), `${volumesPath}/pv-db`, { move: { id: "1", to: "b2" } });
    expect(message).toContain(`needs the right to ${verb} ${resource} in the namespace default`);
  });

  it("for a drain of a board without volumes needs no right for them, and then moves none", async () => {
    const { spec } = await orderAs(without("patch", "persistentvolumes"), "/api/v1/nodes/b2", drain);
    expect(spec.drain.scope).toBe("Pods");
  });

  it("for a drain needs the right to evict only in the namespaces of the board's pods", async () => {
    const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
    const rules = [{ verbs: ["create"], apiGroups: [""], resources: ["pods/eviction"] }];
    await fleet.create(`${rbac}/roles`, { metadata: { name: "ann" }, rules });
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "ann" };
    await fleet.create(`${rbac}/rolebindings`, {
      metadata: { name: "ann" },
      roleRef,
      subjects: [{ kind: "User", name: "ann" }],
    });
    expect((await orderAs(without("create", "pods/eviction"), b1, drain)).spec.drain.id).toBe("1");
  });

  it.each([
    [true, "Failed", "b1"],
    [false, "Moved", "b2"],
  ])("for a move stops no pod without the right to delete pods (there is one: %s)", async (hasPod, phase, board) => {
    if (!hasPod) await fleet.api.send("DELETE", `${podsPath}/app`, { gracePeriodSeconds: 0 });
    await orderAs(without("delete", "pods"), `${volumesPath}/pv-db`, { move: { id: "1", to: "b2", drain: "b1" } });
    await fleet.pass(10_000);
    const { move } = (await fleet.read(`${volumesPath}/pv-db`)).status;
    expect([move.phase, await fleet.boardOf("db"), fleet.ended]).toEqual([phase, board, []]);
  });

  it("for a move stops no pod that has started during the copy, without that right", async () => {
    await fleet.api.send("DELETE", `${podsPath}/app`, { gracePeriodSeconds: 0 });
    fleet.isCopying = false;
    await orderAs(without("delete", "pods"), `${volumesPath}/pv-db`, { move: { id: "1", to: "b2" } });
    await fleet.pass(3_000);
    await fleet.addPod("late", ["db"]);
    fleet.isCopying = true;
    await fleet.pass(5_000);
    const { message } = (await fleet.read(`${volumesPath}/pv-db`)).status.move;
    expect([message, fleet.ended]).toEqual([expect.stringContaining("needs the right to delete pods"), []]);
    await expectNothingPending();
  });

  it("for a move by archive needs the right for archives", async () => {
    const move = { id: "1", to: "b2", archive: "Always" };
    expect((await orderAs(rights, `${volumesPath}/pv-db`, { move })).message).toContain("cluster-admin");
  });
});

describe("the answers of boards", () => {
  const readMove = async () => (await fleet.read(`${volumesPath}/pv-db`)).status.move;
  const readDrain = async () => (await fleet.read(b1)).status.drain;
  const annotate = (path: string, key: string, value: unknown) =>
    fleet.patch(path, { metadata: { annotations: { [key]: JSON.stringify(value) } } });
  const orderMove = () =>
    fleet.patch(`${volumesPath}/pv-db`, { spec: { move: { id: "second", to: "b2", archive: "IfNeeded" } } });

  it("are awaited by a move, however slow, which says for whom it waits and sends no archive", async () => {
    fleet.silent.add("b2");
    await orderMove();
    await fleet.pass(90_000);
    expect(await readMove()).toMatchObject({ byArchive: false, message: expect.stringContaining("waiting for b2") });
    expect(fleet.ended).toEqual([]);
    fleet.silent.clear();
    await fleet.pass(10_000);
    expect(await readMove()).toMatchObject({ phase: "Moved", byArchive: false });
  });

  it("do not get a volume on the verification of an earlier move", async () => {
    fleet.silent.add("b2");
    const report = { isKept: true, copy: { epoch: 1, verified: ["move", "move first"] } };
    await annotate("/api/v1/nodes/b2", "bramble.io/volume-copies", [
      ["pv-db", report],
      ["pv-files", report],
    ]);
    await orderMove();
    await fleet.pass(40_000);
    expect([(await readMove()).phase, fleet.ended]).toEqual(["Copying", []]);
    fleet.silent.clear();
    await fleet.pass(10_000);
    expect(await boardsOfClaims()).toEqual(["b2", "b2"]);
  });

  it.each([
    ["have put former data aside", true, []],
    [
      "have been silent about former data for minutes",
      false,
      [{ message: expect.stringContaining("may have former data") }],
    ],
  ])("are awaited by a drain until they %s", async (_, answers, left) => {
    await fleet.bramble("volume move db --to b2");
    fleet.silent.add("b1");
    const former = [{ board: "b1", epoch: 9, fate: "aside" } as const];
    const annotations = copyPlanOrder.entry({ ...createInitialPlan("b2"), epoch: 9, former });
    await fleet.patch(`${volumesPath}/pv-db`, { metadata: { annotations } });
    await orderAndKill("drain b1");
    await fleet.pass(90_000);
    expect(await readDrain()).toMatchObject({ phase: "Draining", message: expect.stringContaining("waiting for b1") });
    if (answers) fleet.silent.clear();
    await fleet.pass(answers ? 10_000 : 230_000);
    expect(await readDrain()).toMatchObject({ phase: "Drained", left });
  });

  it.each([
    ["a young backlog", true, ["has unsent messages"]],
    ["no backlog", false, []],
    ["nothing", undefined, ["may have unsent messages"]],
  ])("are asked by a drain for their bridges, and answer %s", async (_, hasBacklog, left) => {
    const id = "default.readings.12345678";
    await annotate(b1, "bramble.io/bridges", [{ id, drain: { id: "an earlier one", hasBacklog: false } }]);
    await orderAndKill("drain b1");
    await fleet.pass(20_000);
    const waiting = await readDrain();
    expect(waiting).toMatchObject({ phase: "Draining", message: expect.stringContaining("waiting for b1") });
    if (hasBacklog !== undefined)
      await annotate(b1, "bramble.io/bridges", [{ id, drain: { id: waiting.id, hasBacklog } }]);
    await fleet.pass(hasBacklog === undefined ? 70_000 : 2_000);
    const entries = left.map((text) => ({ type: "Backlog", message: expect.stringContaining(text) }));
    expect(await readDrain()).toMatchObject({ phase: "Drained", left: entries });
  });
});
