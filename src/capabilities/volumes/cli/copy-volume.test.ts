import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { leadOrders, passTime } from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { type CopyPlan, copyPlanAnnotation, createInitialPlan } from "../contract/copy-plan.ts";
import { encodeNote } from "../contract/volume-copy.ts";
import { copyReportsAnnotation } from "../contract/volume-names.ts";

const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
const volumes = "/api/v1/persistentvolumes";
const merge = "application/merge-patch+json";
let fleet: TestApi;
let term: AbortController;
/** What the leader has asked of the boards, and what happens at the end of each archive that one receives. */
let asked: string[];
let endArchive: () => unknown;

/** The claim `notes` has its volume on b1. The leader carries out orders, and the tests write the plans of copies. */
beforeEach(async () => {
  fleet = await TestApi.open();
  term = new AbortController();
  asked = [];
  endArchive = () => {};
  leadOrders(fleet, term.signal, { open: openEmptyArchive });
  for (const name of ["b1", "b2"]) {
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name } });
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    await fleet.send("PATCH", `/api/v1/nodes/${name}/status`, { status }, merge);
  }
  const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local" };
  await fleet.send("POST", volumes, {
    metadata: { name: "pv", labels: { "bramble.io/board": "b1" } },
    spec: {
      ...storage,
      capacity: { storage: "1Gi" },
      local: { path: "/var/lib/bramble/volumes/pv" },
      claimRef: { namespace: "default", name: "notes" },
      ...onBoard("b1"),
    },
  });
  await fleet.send("POST", claims, {
    metadata: { name: "notes" },
    spec: { ...storage, volumeName: "pv", resources: { requests: { storage: "1Gi" } } },
  });
});

afterEach(() => term.abort(new Error("the test has ended")));

const openEmptyArchive: BoardStreams["open"] = async (board, request) => {
  asked.push(`${request.type} ${"volume" in request && request.volume} ${board}`);
  const sum = { bytes: 0, sha256: "" };
  return {
    async *read(channel) {
      if (request.type === "volumeWrite") {
        await endArchive();
        yield encodeNote({ type: "received", ...sum });
      } else if (channel === 2) yield* [encodeNote({ type: "size", bytes: 0 }), encodeNote({ type: "whole", ...sum })];
    },
    ended: Promise.resolve({ type: "closed" }),
    write: async () => {},
    finish() {},
    resize() {},
    close() {},
  };
};

function onBoard(board: string) {
  const expression = { key: "kubernetes.io/hostname", operator: "In", values: [board] };
  return { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] } } };
}

const isHeld = async () => (await fleet.get(`${claims}/notes`)).body.metadata.annotations?.["bramble.io/copying"];
const boardOfVolume = async () => (await fleet.get(`${volumes}/pv`)).body.metadata.labels["bramble.io/board"];

async function meanwhile(delayMs: number): Promise<void> {
  await passTime(fleet, delayMs);
  for (const { metadata } of (await fleet.get("/api/v1/pods")).body.items)
    if (metadata.deletionTimestamp !== undefined)
      await fleet.send("DELETE", `/api/v1/namespaces/default/pods/${metadata.name}`, { gracePeriodSeconds: 0 });
}

function move(end: () => unknown = () => {}) {
  endArchive = end;
  return withClaims("volume move notes --to b2 --archive");
}

it("a volume moves by archive, and its claim is free again", async () => {
  expect([(await move()).code, await boardOfVolume(), await isHeld()]).toEqual([0, "b2", undefined]);
  expect(asked).toEqual(["volumeRead pv b1", "volumeWrite pv b2", "volumeRemove pv b1"]);
});

it("a claim does not move the volume of another claim that it names", async () => {
  const spec = { claimRef: { namespace: "shop" } };
  await fleet.send("PATCH", `${volumes}/pv`, { spec }, "application/merge-patch+json");
  const { err } = await move();
  expect([asked, await boardOfVolume()]).toEqual([[], "b1"]);
  expect(err).toContain('persistentvolume "pv" belongs to another claim than "notes"');
});

it("a claim is free again after an archive that has failed", async () => {
  const { code, err } = await move(() => Promise.reject(new Error("the connection was lost")));
  expect([code, err]).toEqual([1, expect.stringContaining("the connection was lost")]);
  expect([await boardOfVolume(), await isHeld()]).toEqual(["b1", undefined]);
});

it("an archive that is called off leaves the volume where it is", async () => {
  const { err } = await move(() =>
    fleet.send("PATCH", `${volumes}/pv`, { spec: { move: null } }, merge).then(() => passTime(fleet, 200)),
  );
  expect([err, await boardOfVolume(), await isHeld()]).toEqual([
    expect.stringContaining("called off"),
    "b1",
    undefined,
  ]);
});

const hold = (why: string | null) =>
  fleet.send("PATCH", `${claims}/notes`, { metadata: { annotations: { "bramble.io/copying": why } } }, merge);

it("a move takes over a hold that has outlasted an earlier one", async () => {
  await hold("moving to b3");
  expect([(await move()).code, await isHeld()]).toEqual([0, undefined]);
});

it("a move to the volume's own board names a hold that is left, with the command that releases it", async () => {
  await hold("moving to b1");
  const { err } = await withClaims("volume move notes --to b1");
  expect(err).toContain("`bramble annotate pvc notes -n default bramble.io/copying-`");
});

it("a volume stays where pods may have changed it during the copy", async () => {
  const { code, err } = await move(() => hold(null));
  expect([code, await boardOfVolume()]).toEqual([1, "b1"]);
  expect(err).toContain("pods may have changed notes during the copy");
});

it("no pod stops if another one of the claim is on a board that is away", async () => {
  const pods = "/api/v1/namespaces/default/pods";
  await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b3" } });
  for (const nodeName of ["b1", "b3"]) {
    const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "notes", uid: "u", controller: true };
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "notes" } }];
    await fleet.send("POST", pods, {
      metadata: { name: `on-${nodeName}`, ownerReferences: [owner] },
      spec: { nodeName, volumes, containers: [{ name: "a", image: "a" }] },
    });
  }
  expect((await move()).err).toContain("is on board b3, which is not connected");
  expect((await fleet.get(`${pods}/on-b1`)).body.metadata.deletionTimestamp).toBeUndefined();
});

async function withClaims(line: string, afterPause = async () => {}) {
  const api = fleet.api.asTransport(administrator);
  return brambleCommand(line, {
    meanwhile: (delayMs) => meanwhile(delayMs).then(afterPause),
    actions: {
      connect: async () => connectionTo(api),
      transferArchive: async () => [],
      checkVolumeFile: async () => {},
    },
  });
}

it("a save respects the hold of another save, and does not call off a restore", async () => {
  await hold("saving to a file");
  expect([(await withClaims("volume save notes notes.tar")).code, await isHeld()]).toEqual([1, "saving to a file"]);
  const restoring = "restoring from backup nightly/0000000a";
  await hold(restoring);
  const { code, err } = await withClaims("volume save notes notes.tar");
  expect([code, err]).toEqual([1, expect.stringContaining(`notes is held (${restoring})`)]);
  expect([(await withClaims("volume save notes notes.tar --live")).code, await isHeld()]).toEqual([0, restoring]);
});

it("of two saves at once, one is refused, and the claim stays held for the other", async () => {
  const finished = Promise.withResolvers<readonly string[]>();
  const save = (seed: number) =>
    brambleCommand("volume save notes notes.tar", {
      seed,
      meanwhile,
      actions: {
        connect: async () => connectionTo(fleet.api.asTransport(administrator)),
        checkVolumeFile: async () => {},
        transferArchive: () => finished.promise,
      },
    });
  const saves = [save(0), save(1)];
  expect((await Promise.race(saves)).code).toBe(1);
  await expect.poll(isHeld).toBe("saving to a file");
  finished.resolve([]);
  expect([(await Promise.all(saves)).map(({ code }) => code).sort(), await isHeld()]).toEqual([[0, 1], undefined]);
});

async function bindClaim(): Promise<void> {
  await fleet.send("PATCH", `${volumes}/pv/status`, { status: { phase: "Bound" } }, merge);
}

it("a drain says that a pod's hostPath stays behind", async () => {
  const volumeMounts = [{ name: "data", mountPath: "/data" }];
  await fleet.send("POST", "/api/v1/namespaces/default/pods", {
    metadata: { name: "wiki" },
    spec: {
      nodeName: "b1",
      volumes: [{ name: "data", hostPath: { path: "/srv/wiki" } }],
      containers: [{ name: "a", image: "a", volumeMounts }],
    },
  });
  const { err } = await withClaims("drain b1 --force --leave-claims --timeout 1s");
  expect(err).toContain("wiki writes to the hostPath /srv/wiki, which stays on b1");
});

it("a claim that no board can take is a warning for a drain, and keeps its board from being removed", async () => {
  await bindClaim();
  await withClaims("cordon b2");
  expect(await withClaims("drain b1")).toMatchObject({ code: 0, err: expect.stringContaining("notes stays on b1") });
  const { code, err } = await withClaims("boards remove b1");
  expect([code, err]).toEqual([1, expect.stringMatching(/b1 is not removed.*default\/notes.*--leave-claims/)]);
});

it.each(["move notes --to b2", "promote notes --yes", "restore notes notes.tar --to b2", "verify notes"])(
  "volume %s changes nothing while the plan cannot be read",
  async (line) => {
    const annotations = { "bramble.io/copy-plan": '{"stage": "later"}' };
    await fleet.send("PATCH", `${volumes}/pv`, { metadata: { annotations } }, merge);
    const { code, err } = await withClaims(`volume ${line}`);
    expect([code, await boardOfVolume()]).toEqual([1, "b1"]);
    expect(err).toContain("is damaged or from a later release");
  },
);

it("during a takeover, a restore is refused on the new board, and allowed on another", async () => {
  const plan = { ...createInitialPlan("b1"), takeover: { from: "b2" } };
  const annotations = { [copyPlanAnnotation]: JSON.stringify(plan) };
  await fleet.send("PATCH", `${volumes}/pv`, { metadata: { annotations } }, merge);
  const { code, err } = await withClaims("volume restore notes notes.tar");
  expect([code, err]).toEqual([1, expect.stringContaining("notes cannot be restored on b1 until its move")]);
  expect((await withClaims("volume restore notes notes.tar --to b2")).code).toBe(0);
});

it("a restore on another board says that the lost one puts its data aside", async () => {
  await fleet.send("PATCH", "/api/v1/nodes/b1/status", { status: { conditions: [] } }, merge);
  const { out, err } = await withClaims("volume restore notes notes.tar --to b2");
  expect([out, err]).toEqual([expect.stringContaining("If b1 returns, it puts its data aside"), ""]);
});

/** The claim `logs` is on b1 too, and one pod uses both. */
async function addSibling(): Promise<void> {
  const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local" };
  const claimRef = { namespace: "default", name: "logs" };
  await fleet.send("POST", volumes, {
    metadata: { name: "pv-logs", labels: { "bramble.io/board": "b1" } },
    spec: { ...storage, capacity: { storage: "1Gi" }, local: { path: "/logs" }, claimRef, ...onBoard("b1") },
  });
  const spec = { ...storage, volumeName: "pv-logs", resources: { requests: { storage: "1Gi" } } };
  await fleet.send("POST", claims, { metadata: { name: "logs" }, spec });
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "notes", uid: "u", controller: true };
  const used = ["notes", "logs"].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  await fleet.send("POST", "/api/v1/namespaces/default/pods", {
    metadata: { name: "app", ownerReferences: [owner] },
    spec: { volumes: used, containers: [{ name: "a", image: "a" }] },
  });
}

const boardsOfBoth = async () => [
  await boardOfVolume(),
  (await fleet.get(`${volumes}/pv-logs`)).body.metadata.labels["bramble.io/board"],
];

it("the claims of one pod move together, with one stop", async () => {
  await addSibling();
  const { code, err } = await move();
  expect([code, await boardsOfBoth(), err.match(/stopped/g)?.length]).toEqual([0, ["b2", "b2"], 1]);
});

it("neither claim of a pod moves if the second one fails", async () => {
  await addSibling();
  let count = 0;
  const { code } = await move(() => {
    if (++count === 2) throw new Error("the disk is full");
  });
  expect([code, await boardsOfBoth(), await isHeld()]).toEqual([1, ["b1", "b1"], undefined]);
  expect(asked.at(-1)).toBe("volumeRemove pv b2");
});

/** Both claims have come to b1 in the epoch 2, and are sent to b2 together. */
async function addGroup(changeOfLogs: Partial<CopyPlan> = {}): Promise<void> {
  await addSibling();
  for (const [volume, sibling, change] of [
    ["pv", "logs", {}],
    ["pv-logs", "notes", changeOfLogs],
  ] as const) {
    const group = { claims: [sibling], keepers: ["b2"] };
    const plan = JSON.stringify({ ...createInitialPlan("b1"), epoch: 2, keepers: ["b2"], group, ...change });
    await fleet.send(
      "PATCH",
      `${volumes}/${volume}`,
      { metadata: { annotations: { [copyPlanAnnotation]: plan } } },
      merge,
    );
  }
}

it.each<[string, Partial<CopyPlan>, string, object, string]>([
  ["another claim of the pod is held", { stage: "held" }, "b1", {}, "together with logs, which another command holds"],
  ["its directory is missing", {}, "b1", { "pv-logs": { isMissing: true } }, "with logs, whose directory is missing"],
  ["its board cannot send it", {}, "b1", { "pv-logs": { problem: "no disk" } }, "with logs, which fails: no disk"],
  ["the keeper's report cannot be read", {}, "b2", { pv: { copy: "later" } }, "Node b2 is damaged"],
])("a verification ends with the cause if %s", async (_, change, board, reports, words) => {
  await addGroup(change);
  const annotations = { [copyReportsAnnotation]: JSON.stringify(Object.entries(reports)) };
  await fleet.send("PATCH", `/api/v1/nodes/${board}`, { metadata: { annotations } }, merge);
  const { code, out } = await brambleCommand("volume verify notes", {
    actions: { connect: async () => connectionTo(fleet.api.asTransport(administrator)) },
    meanwhile: () => Promise.reject(new Error("it waits for a pass that does not come")),
  });
  expect([code, out]).toEqual([1, expect.stringContaining(words)]);
});

it("a promotion to another board does not count as done because an earlier one is", async () => {
  await addGroup();
  const api = fleet.api.asTransport(administrator);
  const withOverview: ApiTransport = {
    watch: (...request) => api.watch(...request),
    request: async (request, signal) =>
      request.path === overviewPath
        ? { status: 200, body: { applications: [], attention: [], claims: [] } }
        : api.request(request, signal),
  };
  const promote = (flags: string) =>
    brambleCommand(`volume promote notes --yes ${flags}`, {
      actions: { connect: async () => connectionTo(withOverview) },
    });
  expect(await promote("")).toMatchObject({ code: 0, out: expect.stringContaining("nothing to promote") });
  expect(await promote("--to b2")).toMatchObject({ code: 1, err: expect.stringContaining("b2 has no complete copy") });
});

/** Runs `volume promote notes` while the overview has these copies of the claim. */
function promoteWithCopies(copies: readonly object[], offlineMs?: number) {
  const api = fleet.api.asTransport(administrator);
  const claims = [{ namespace: "default", name: "notes", node: "b1", copies, offlineMs }];
  const withOverview: ApiTransport = {
    watch: (...request) => api.watch(...request),
    request: async (request, signal) =>
      request.path === overviewPath
        ? { status: 200, body: { applications: [], attention: [], claims } }
        : api.request(request, signal),
  };
  return brambleCommand("volume promote notes --yes", { actions: { connect: async () => connectionTo(withOverview) } });
}

it("a promotion of an intact claim without copies advises a copy, not a restore or an empty start", async () => {
  const { code, err } = await promoteWithCopies([]);
  expect([code, err]).toEqual([
    1,
    expect.stringContaining("bramble annotate pvc notes -n default bramble.io/copies=1"),
  ]);
  expect(err).not.toMatch(/restore|start-empty/);
});

it("a promotion of an intact claim with a copy advises a move in the claim's namespace", async () => {
  const { err } = await promoteWithCopies([{ node: "b2", state: "Complete", ageMs: 1000, isOnline: true }]);
  expect(err).toContain("bramble volume move notes -n default --to b2");
});

it("a promotion does not advise a restore of another claim that returns to its data", async () => {
  await addGroup({ takeover: { from: "b2", along: ["notes"] } });
  const { out, err } = await promoteWithCopies(
    [{ node: "b2", state: "Complete", ageMs: 1000, isOnline: true }],
    60_000,
  );
  expect(out).toContain("logs, which the same pods use, returns to its data on b2.");
  expect(err).not.toContain("They start when it is there");
});

it("a promotion is refused while the standby is offline, and may be running the pod", async () => {
  await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b3" } });
  const plan = { ...createInitialPlan("b1"), keepers: ["b2", "b3"], standby: { board: "b3", pod: "uid" } };
  const annotations = { [copyPlanAnnotation]: JSON.stringify(plan) };
  await fleet.send("PATCH", `${volumes}/pv`, { metadata: { annotations } }, merge);
  const { code, err } = await promoteWithCopies(
    [{ node: "b2", state: "Complete", ageMs: 1000, isOnline: true }],
    60_000,
  );
  expect([code, err]).toEqual([1, expect.stringContaining("the standby b3 is offline, and may be running the pod")]);
});

it("no archive carries a damaged volume to another board, from which it would overwrite the intact copy", async () => {
  await addGroup();
  const reports = [["pv-logs", { copy: { epoch: 2, sourceDamage: '"photo" differs' } }]];
  const annotations = { [copyReportsAnnotation]: JSON.stringify(reports) };
  await fleet.send("PATCH", "/api/v1/nodes/b2", { metadata: { annotations } }, merge);
  const { code, err } = await withClaims("volume move notes --to b2 --archive");
  expect([code, await boardOfVolume()]).toEqual([1, "b1"]);
  expect(err).toContain("bramble volume move logs -n default --to b2");
});

it("a move that is called off after the handover says that it is too late", async () => {
  const { code, err } = await withClaims("volume move notes --to b2", async () => {
    const plan = { ...createInitialPlan("b2"), takeover: { from: "b1" } };
    const metadata = { annotations: { [copyPlanAnnotation]: JSON.stringify(plan) } };
    await fleet.send("PATCH", `${volumes}/pv`, { metadata, spec: { move: null } }, merge);
  });
  expect([code, err]).toEqual([1, expect.stringContaining("too late to stop: notes has been handed to b2")]);
});

it("the status lists retained volumes", async () => {
  await fleet.send("PATCH", `${volumes}/pv/status`, { status: { phase: "Released" } }, merge);
  const api = fleet.api.asTransport(administrator);
  const withOverview: ApiTransport = {
    watch: (...request) => api.watch(...request),
    request: async (request) =>
      request.path === overviewPath
        ? { status: 200, body: { applications: [], attention: [], claims: [] } }
        : api.request(request),
  };
  const status = (line: string) =>
    brambleCommand(line, { actions: { connect: async () => connectionTo(withOverview) } });
  expect((await status("volume status")).out).toMatch(/RETAINED VOLUME.*\npv +default\/notes +b1 +1Gi\n/);
  expect((await status("volume status -A -n shop")).out).toContain("default/notes");
  expect((await status("volume status -n shop")).out).not.toContain("RETAINED");
});

it.each([
  [{}, "still waiting"],
  [{ pv: { isMissing: true } }, "b2 has not finished taking notes over: EROFS"],
  [{ "pv-logs": { isMissing: true } }, "b2 has not finished taking notes over: EROFS"],
])("a move whose takeover fails waits only if the claims can go back (old board: %j)", async (oldReports, words) => {
  await addSibling();
  const annotate = (path: string, key: string, value: unknown) =>
    fleet.send("PATCH", path, { metadata: { annotations: { [key]: JSON.stringify(value) } } }, merge);
  let pauses = 0;
  const { err } = await brambleCommand("volume move notes --to b2", {
    actions: { connect: async () => connectionTo(fleet.api.asTransport(administrator)) },
    async meanwhile(delayMs) {
      await meanwhile(delayMs);
      if (++pauses > 3) throw new Error("still waiting");
      const plan = { ...createInitialPlan("b2"), takeover: { from: "b1" } };
      for (const volume of ["pv", "pv-logs"]) await annotate(`${volumes}/${volume}`, copyPlanAnnotation, plan);
      await annotate("/api/v1/nodes/b1", copyReportsAnnotation, Object.entries(oldReports));
      await annotate("/api/v1/nodes/b2", copyReportsAnnotation, [["pv", { problem: "EROFS" }]]);
    },
  });
  expect(err).toContain(words);
});
