/** The user `ann` has all rights in the namespace `team`, and none in `shop` or in the fleet. Requests go over HTTPS. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ApiRequest, ApiTransport } from "#api/exchange.ts";
import { createOperations, type OperationsOptions } from "#apiserver/operations/operations.ts";
import { backupListPath, backupObjectsPath, buildStateTags } from "#capabilities/backups/contract/backup-catalogue.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { logRunsPath } from "#protocol/log-runs.ts";
import { sharePath } from "#protocol/namespace-share.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { SimulatedBoards } from "#test/support/capabilities/backups/leader/simulated-boards.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

const fleet = await TestApi.open();
const repository = new SimulatedBoards();
const startMs = fleet.clock.nowMs();
const createdMs = startMs + 3_600_000;
const namespaces = ["shop", "team"];
const merge = "application/merge-patch+json";

const claims = namespaces.map((namespace) => ({ namespace, name: "data", node: "b1", copies: [] }));
// The other options are for requests that only an administrator may make.
const operations = createOperations({
  plugins: fleet.api.plugins,
  pluginSources: {
    api: fleet.api.asTransport(administrator),
    boards: repository,
    node: "b1",
    foundingCaSha256: async () => "0f",
  },
  overview: async () => ({ applications: [], attention: [], claims }),
} as Partial<OperationsOptions> as OperationsOptions);

const run = (pod: string, times: object) => ({ run: pod, pod, container: "app", ...times });
const runs = [
  run("former", { podCreatedMs: startMs, startMs: createdMs + 1 }),
  run("former-unmarked", { startMs }),
  run("own-with-wrong-clock", { podCreatedMs: createdMs, startMs: 0 }),
  run("own-unmarked", { startMs: createdMs + 1 }),
];
const boardStreams: BoardStreams = {
  open: async () => ({
    async *read() {
      yield Buffer.from(JSON.stringify(runs));
    },
    write: async () => {},
    finish() {},
    resize() {},
    close() {},
    ended: Promise.resolve({ type: "closed" }),
  }),
};
const server = await TestHttps.serve(fleet, 0, { operations, boardStreams });
afterAll(() => server.server.close());

async function askAs(user: string, { method, path, query, body, contentType }: ApiRequest) {
  const { status, json } = await server.ask(`${path}?${new URLSearchParams(query)}`, {
    method,
    headers: { "impersonate-user": user, "content-type": contentType ?? "application/json" },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  return { status, body: json };
}

/** Every command asks for all API groups first. That needs no rights, and is much quicker without TLS. */
const discoveryPath = /^\/(api(\/v1)?|apis(\/[^/]+){0,2})$/;
const api: ApiTransport = {
  request: (request) => (discoveryPath.test(request.path) ? fleet.get(request.path) : askAs("ann", request)),
  watch: () => expect.unreachable(),
};
const bramble = (line: string) =>
  brambleCommand(line, {
    actions: { connect: async () => connectionTo(api, { namespace: "team" }), checkVolumeFile: async () => {} },
  });
const askShare = (method: ApiRequest["method"], path: string, body?: object, user = "ann") =>
  askAs(user, { method, path: sharePath("team", path), body });

async function create(path: string, body: object): Promise<void> {
  const reply = await fleet.send("POST", path, body);
  expect(reply.status, reply.body.message).toBe(201);
}

async function createClaim(namespace: string, name: string, volumeName: string): Promise<void> {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, volumeName };
  await create(`/api/v1/namespaces/${namespace}/persistentvolumeclaims`, { metadata: { name }, spec });
}

async function bind(user: string, role: string): Promise<void> {
  await create("/apis/rbac.authorization.k8s.io/v1/namespaces/team/rolebindings", {
    metadata: { name: user },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
    subjects: [{ kind: "User", name: user }],
  });
}

function addBackup(digit: string, timeMs: number, authority = "0f"): void {
  const snapshot = digit.repeat(8);
  const saved = namespaces.map((namespace) => ({ claim: `${namespace}/data`, snapshot, files: 1, bytes: 1 }));
  const tags = buildStateTags({ fleet: "home", authority, schedule: "nightly" }, saved);
  repository.snapshots.push({ id: digit.repeat(64), time: new Date(timeMs).toISOString(), tags });
}

beforeAll(async () => {
  fleet.clock.advance(createdMs - startMs);
  const annotations = {
    "bramble.io/volume-copies": JSON.stringify(namespaces.map((name) => [name, { isKept: true }])),
  };
  await create("/api/v1/nodes", { metadata: { name: "b1", labels: { room: "hall" }, annotations } });
  for (const name of namespaces) {
    await create("/api/v1/namespaces", { metadata: { name } });
    await create("/api/v1/persistentvolumes", {
      metadata: { name, labels: { "bramble.io/board": "b1" } },
      spec: {
        accessModes: ["ReadWriteOnce"],
        capacity: { storage: "1Gi" },
        hostPath: { path: `/${name}` },
        claimRef: { namespace: name, name: "data" },
      },
    });
    await createClaim(name, "data", name);
  }
  await createClaim("team", "borrowed", "shop");
  await bind("ann", "cluster-admin");
  await bind("viewer", "system:aggregate-to-view");
  await create("/api/v1/namespaces/kube-system/secrets", {
    metadata: { name: "backups" },
    stringData: { password: "p" },
  });
  const spec = { repository: "/mnt/usb/backups", board: "b1", secretName: "backups" };
  await create("/apis/bramble.io/v1/backupschedules", { metadata: { name: "nightly" }, spec });
  addBackup("a", startMs);
  addBackup("b", createdMs);
  addBackup("c", createdMs, "ee");
});

describe("the commands", () => {
  it.each(["volume status -n team", "backup list -o json"])("%s shows only the namespace's own", async (line) => {
    const { code, out, err } = await bramble(line);
    expect([code, err]).toEqual([0, ""]);
    expect([out.includes("team"), out.includes("shop")]).toEqual([true, false]);
  });

  it.each(["volume status", "status --kubeconfig ann.yaml"])("%s warns that it shows one namespace", async (line) => {
    const { code, out, err } = await bramble(line);
    expect([code, out.includes("shop")]).toEqual([0, false]);
    expect(err).toContain("this shows only the namespace team");
  });

  it("mqtt status names the right to bridges that it lacks in another namespace", async () => {
    const { code, err } = await bramble("mqtt status -n shop");
    expect([code, err]).toEqual([1, expect.stringMatching(/cannot list .*mqttbridges.* namespace "?shop/)]);
  });

  it("values show finds a board's variant by its labels", async () => {
    const path = "/api/v1/namespaces/team/configmaps";
    await create(path, { metadata: { name: "v" }, data: { colour: "red" } });
    const marks = { labels: { "bramble.io/variant-of": "v" }, annotations: { "bramble.io/nodes": "room=hall" } };
    await create(path, { metadata: { name: "v-hall", ...marks }, data: { colour: "blue" } });
    expect((await bramble("values show v --board b1")).out).toMatch(/colour +blue +v-hall/);
  });

  it.each([
    "voters add b1",
    "encryption rotate",
    "boards remove b1 --leave-claims",
    "volume trash list",
    "volume restore data data.tar",
    "volume move data --to b1 --archive",
    "backup now",
    "backup restore namespace team",
    "devices list",
    "get rolloutpolicy stages",
  ])("%s names the role that it needs", async (line) => {
    const { code, err } = await bramble(line);
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(/User "ann" cannot .*ClusterRole.* (cluster-admin|bramble:rollout-policy-reader)\n$/),
    ]);
  });

  it.each(["get boards", "boards list", "sites"])("%s asks for no more than the right to look", async (line) => {
    expect((await bramble(line)).err).toContain("this needs a ClusterRoleBinding to view");
  });

  it.each(["telemetry grant wall", "access grant guest --role view"])(
    "%s is left to an administrator",
    async (line) => {
      expect((await bramble(line)).err).toMatch(
        /User "ann" cannot .*; ask an administrator of the fleet to run this\n$/,
      );
    },
  );

  it("names what the user can do instead of listing boards, or of signing in as an administrator", async () => {
    expect((await bramble("boards list")).err).toContain("`bramble get pods -o wide`");
    expect((await bramble("dashboard")).err).toMatch(/User "ann" cannot .*Access > Give access in the dashboard\n$/);
  });

  it("backup restore claim --to names the role that it needs, and leaves the claim as it is", async () => {
    await create("/api/v1/nodes", { metadata: { name: "spare" } });
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    await fleet.send("PATCH", "/api/v1/nodes/spare/status", { status }, merge);
    const readClaim = async () => (await fleet.get("/api/v1/namespaces/team/persistentvolumeclaims/data")).body;
    const before = await readClaim();
    const { code, err } = await bramble("backup restore claim data --to spare");
    expect([code, err]).toEqual([1, expect.stringMatching(/cannot patch .*persistentvolumes.* cluster-admin\n$/)]);
    expect(await readClaim()).toEqual(before);
    await fleet.send("DELETE", "/api/v1/nodes/spare");
  });
});

describe("the role for looking at the whole fleet", () => {
  it("gives nothing in a namespace, by any path", async () => {
    await bind("looker", "bramble:fleet-viewer");
    await create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
      metadata: { name: "owner" },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "bramble:fleet-viewer" },
      subjects: [{ kind: "User", name: "owner" }],
    });
    const statusOf = async (user: string, path: string) => (await askAs(user, { method: "GET", path })).status;
    for (const path of ["/api/v1/nodes", "/api/v1/nodes/b1", "/bramble/v1/overview"])
      expect([await statusOf("looker", path), await statusOf("owner", path)], path).toEqual([403, 200]);
    for (const path of ["/api/v1/namespaces/team/nodes", "/api/v1/namespaces/team/nodes/b1"])
      expect(await statusOf("looker", path), path).toBe(404);
    expect(await statusOf("looker", "/bramble/v1/overview/boards")).toBe(403);
  });
});

describe("the share", () => {
  const move = { metadata: { annotations: { "bramble.io/move-to": "b2" } } };

  it("has nothing of another namespace, even if a claim names its volume", async () => {
    for (const path of ["/api/v1/persistentvolumes", "/api/v1/nodes", "/api/v1/nodes/b1"]) {
      const text = JSON.stringify((await askShare("GET", path)).body);
      expect([text.includes("team"), text.includes("shop")]).toEqual([true, false]);
    }
    expect((await askShare("GET", "/api/v1/persistentvolumes/shop")).status).toBe(403);
    expect((await askShare("PATCH", "/api/v1/persistentvolumes/shop", move)).status).toBe(403);
    expect((await askAs("ann", { method: "GET", path: sharePath("shop", "/api/v1/nodes") })).status).toBe(403);
    const objects = { schedule: "nightly", backup: "bbbbbbbb", namespace: "shop" };
    expect((await askShare("POST", backupObjectsPath, objects)).status).toBe(405);
    const { body } = await askShare("GET", "/apis/bramble.io/v1/backupschedules/nightly");
    expect([body.metadata.name, JSON.stringify(body).includes("/mnt")]).toEqual(["nightly", false]);
  });

  it("has no backups before the first one has created the repository", async () => {
    repository.failures.set("list", "RepositoryMissing");
    const { body } = await askShare("POST", backupListPath, { schedule: "nightly" });
    repository.failures.clear();
    expect(body.backups).toEqual([]);
  });

  it("has no backups of another fleet that uses the same repository", async () => {
    const { body } = await askShare("POST", backupListPath, { schedule: "nightly" });
    expect(body.backups.map(({ id }: Loose) => id)).toEqual(["bbbbbbbb"]);
    const objects = { schedule: "nightly", backup: "cccccccc", namespace: "team" };
    expect((await askShare("POST", backupObjectsPath, objects)).status).toBe(405);
  });

  it("has another fleet's backups once an administrator has allowed them", async () => {
    const allow = (authority: string | null) =>
      fleet.send(
        "PATCH",
        "/api/v1/namespaces/team",
        { metadata: { annotations: { "bramble.io/backups-of-fleet": authority } } },
        merge,
      );
    await allow("ee");
    const { body } = await askShare("POST", backupListPath, { schedule: "nightly" });
    await allow(null);
    expect(body.backups.map(({ id }: Loose) => id)).toContain("cccccccc");
  });

  it("cannot be opened to another fleet's backups by its user", async () => {
    const body = { metadata: { annotations: { "bramble.io/backups-of-fleet": "ee" } } };
    const refusal = await askAs("ann", { method: "PATCH", path: "/api/v1/namespaces/team", body, contentType: merge });
    expect(refusal.body.message).toContain("opens the backups of another fleet");
  });

  it("takes requests for an own volume, but no other change, and none from a viewer", async () => {
    const path = "/api/v1/persistentvolumes/team";
    expect((await askShare("GET", path, undefined, "viewer")).status).toBe(200);
    expect((await askShare("PATCH", path, move, "viewer")).status).toBe(403);
    expect((await askShare("PATCH", path, move)).body.metadata.annotations).toMatchObject(move.metadata.annotations);
    for (const patch of [
      { ...move, spec: { claimRef: null } },
      { metadata: { ...move.metadata, labels: { "bramble.io/board": "b2" } } },
      { metadata: { annotations: { "bramble.io/begin-with": "another" } } },
    ])
      expect((await askShare("PATCH", path, patch)).status).toBe(405);
  });

  it("takes the order for a move that stops pods only for a user who may delete them, and none through a voter", async () => {
    const path = "/api/v1/persistentvolumes/team";
    const order = (more: object = {}) => ({ spec: { move: { id: "1", to: "b2", archive: "IfNeeded", ...more } } });
    const rules = [
      { verbs: ["patch"], apiGroups: [""], resources: ["persistentvolumeclaims"] },
      { verbs: ["create"], apiGroups: [""], resources: ["pods"] },
    ];
    await create("/apis/rbac.authorization.k8s.io/v1/clusterroles", { metadata: { name: "starter" }, rules });
    await bind("starter", "starter");
    expect((await askShare("PATCH", path, order({ paused: false }), "starter")).body.spec.move.paused).toBe(true);
    expect((await askShare("PATCH", "/api/v1/persistentvolumes/shop", order())).status).toBe(403);
    expect((await askShare("PATCH", path, order({ archive: "Always" }))).status).toBe(405);
    const { body } = await askShare("PATCH", path, order({ drain: "b1", only: true }));
    expect(body.spec.move).toEqual({
      by: "ann",
      id: "1",
      to: "b2",
      archive: "Never",
      force: false,
      paused: false,
      only: true,
    });
    expect((await askShare("PATCH", path, { spec: { move: null } })).body.spec.move).toBeUndefined();
  });

  it.each([
    ["shop", { from: "b1", namespace: "team" }, "serves no claim of the namespace team"],
    ["shop", { from: "b1", namespace: "shop" }, 'in the namespace "shop"'],
    ["team", { from: "b1", to: "b1", namespace: "team" }, "cluster-admin"],
    ["team", { from: "b2", namespace: "team" }, "cluster-admin"],
  ])("refuses the transfer of the volume %s with %j", async (volume, query, why) => {
    const headers = { "impersonate-user": "ann", connection: "Upgrade", upgrade: "websocket" };
    const { status, json } = await server.ask(`/bramble/v1/volumes/${volume}?${new URLSearchParams(query)}`, {
      headers,
    });
    expect([status, json.message]).toEqual([403, expect.stringContaining(why)]);
  });
});

describe("of a deleted namespace with the same name", () => {
  it("no logs are listed", async () => {
    const { body } = await askAs("viewer", { method: "GET", path: logRunsPath("team") });
    expect(body.runs.map(({ pod }: Loose) => pod)).toEqual(["own-with-wrong-clock", "own-unmarked"]);
  });

  it("no backups are listed or read, unless an administrator opens them", async () => {
    const ids = async () =>
      (await askShare("POST", backupListPath, { schedule: "nightly" })).body.backups.map(({ id }: Loose) => id);
    expect(await ids()).toEqual(["bbbbbbbb"]);
    const objects = { schedule: "nightly", backup: "aaaaaaaa", namespace: "team" };
    expect((await askShare("POST", backupObjectsPath, objects)).status).toBe(405);
    const path = "/api/v1/namespaces/team";
    const body = { metadata: { annotations: { "bramble.io/backups-since": new Date(startMs).toISOString() } } };
    const refusal = await askAs("ann", { method: "PATCH", path, body, contentType: merge });
    expect(refusal.body.message).toContain("opens the backups of a deleted namespace");
    await fleet.send("PATCH", path, body, merge);
    expect(await ids()).toEqual(["bbbbbbbb", "aaaaaaaa"]);
  });
});
