import { expect, it } from "vitest";
import { tokenSecretName, tokenSecretType } from "#api/board-token.ts";
import type { ApiRequest, Identity } from "#api/exchange.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { variantOfLabel } from "#api/rules/variant-label.ts";
import { accessGrants, buildGrant } from "#protocol/access/account-grants.ts";
import { dashboardAccount } from "#protocol/dashboard-sign-in.ts";
import { HistoryFleet } from "#test/support/history/history-fleet.ts";
import { type HistoryFilter, historyPath } from "../../contract/read-history.ts";
import { historyPrefix } from "../record/stored-entry.ts";

const groups = ["system:masters"];
const anna = { user: "system:serviceaccount:bramble-access:anna", groups };
const operator = {
  user: "system:serviceaccount:default:operator",
  groups,
  extra: { "authentication.kubernetes.io/pod-name": ["operator-0"] },
};
const deployments = "/apis/apps/v1/namespaces/default/deployments";
const core = "/api/v1/namespaces/default";
const labels = { "bramble.io/compose-project": "default.wiki" };

function buildTemplate(image: string, env: readonly object[] = [], annotations = {}) {
  return { metadata: { labels: { app: "web" }, annotations }, spec: { containers: [{ name: "main", image, env }] } };
}

function buildDeployment(name: string) {
  const spec = { selector: { matchLabels: { app: "web" } }, template: buildTemplate("web:1") };
  return { metadata: { name, labels }, spec };
}

async function openFleet() {
  const fleet = await HistoryFleet.open();
  async function send(request: ApiRequest, identity: Identity = anna, isInProcess = false) {
    const contentType = request.method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const reply = await fleet.run.api.request({ contentType, ...request }, identity, { isInProcess });
    expect(reply.status, JSON.stringify(reply.body)).toBeLessThan(300);
    return reply;
  }
  async function told() {
    await fleet.pass(12);
    const { entries } = await fleet.read({ since: { seconds: 200_000 } });
    const others = entries.filter(({ type }) => type !== "problem" && type !== "absence");
    return others.map(({ title, detail }) => `${title} | ${detail ?? ""}`);
  }
  const addBoard = (name: string) =>
    send({ method: "POST", path: "/api/v1/nodes", body: { metadata: { name } } }, { user: "x", groups }, true);
  const readChanges = async (filter: HistoryFilter) =>
    (await fleet.read(filter)).entries.filter(({ type }) => type === "change");
  return { fleet, send, told, addBoard, readChanges };
}

it("tells of one apply in one entry, with images and names but no values", async () => {
  const { send, told } = await openFleet();
  await send({ method: "POST", path: `${core}/secrets`, body: { metadata: { name: "env", labels } } });
  for (const name of ["web", "db"]) await send({ method: "POST", path: deployments, body: buildDeployment(name) });
  await told();
  const template = buildTemplate("web:2", [{ name: "TOKEN", value: "horse" }]);
  await send({ method: "PATCH", path: `${deployments}/web`, body: { spec: { template } } });
  await send({ method: "PATCH", path: `${deployments}/db/scale`, body: { spec: { replicas: 3 } } });
  await send({ method: "PATCH", path: `${core}/secrets/env`, body: { stringData: { PASSWORD: "horse" } } });
  await told();
  for (const path of [`${deployments}/web`, `${deployments}/db`, `${core}/secrets/env`])
    await send({ method: "DELETE", path });
  expect(await told()).toEqual([
    "anna deployed default/wiki | web created: image web:1; db created: image web:1",
    "anna changed default/wiki | web: image web:1 -> web:2, variable TOKEN added; db: scaled from 1 to 3; Secret env: key PASSWORD added",
    "anna deleted default/wiki | web deleted: image web:2; db deleted: image web:1",
  ]);
});

it("tells what the owner did, and not which objects that has changed", async () => {
  const { send, told } = await openFleet();
  const file = { metadata: { name: "wiki-compose-file", labels }, type: "bramble/compose-file" };
  await send({ method: "POST", path: deployments, body: buildDeployment("web") });
  await send({ method: "POST", path: `${core}/secrets`, body: file });
  const change = async (body: object, text?: string) => {
    await told();
    await send({ method: "PATCH", path: `${deployments}/web`, body });
    const path = `${core}/secrets/wiki-compose-file`;
    if (text !== undefined) await send({ method: "PATCH", path, body: { stringData: { text } } });
  };
  await change({ spec: { template: buildTemplate("web:2") } }, "image: web:2");
  await change({}, "image: web:2 # a comment");
  await change({ spec: { replicas: 0 } });
  await change({ spec: { replicas: 1 } });
  await change({ spec: { paused: true }, metadata: { annotations: { "bramble.io/rollout-approved": "a.2/shops" } } });
  expect(await told()).toEqual([
    "anna deployed default/wiki | web created: image web:1",
    "anna changed default/wiki | web: image web:1 -> web:2",
    "anna changed default/wiki | the Compose file changed",
    "anna stopped web in default/wiki | ",
    "anna started web in default/wiki | ",
    "anna changed default/wiki | web: rollout paused, next stage approved",
  ]);
});

it("tells of boards, grants, files and git sources", async () => {
  const { fleet, send, told } = await openFleet();
  await send(
    { method: "POST", path: "/api/v1/nodes", body: { metadata: { name: "shed" } } },
    { user: "x", groups },
    true,
  );
  const cordon = { metadata: { labels: { site: "farm" } }, spec: { unschedulable: true } };
  await send({ method: "PATCH", path: "/api/v1/nodes/shed", body: cordon });
  const binding = {
    metadata: { name: "ben" },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" },
    subjects: [{ kind: "ServiceAccount", namespace: "bramble-access", name: "ben" }],
  };
  await send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body: binding });
  const source = { user: "system:serviceaccount:default:git", groups };
  await send(
    { method: "POST", path: deployments, body: buildDeployment("wiki"), query: { changedBy: "1a2b" } },
    source,
    true,
  );
  const claim = { kind: "PersistentVolumeClaim", namespace: "default", name: "data" };
  fleet.run.api.plugins[1]?.onStreamedChange?.({ user: "carl", ...claim, what: "a file put" });
  expect((await told()).filter((text) => !text.includes("offline")).sort()).toEqual([
    "anna changed the board shed | cordoned, label site=farm set",
    "anna created the ClusterRoleBinding ben | role view for ben",
    "carl changed the claim default/data | a file put",
    "default/git deployed default/wiki, for 1a2b | wiki created: image web:1",
  ]);
});

it("tells of an emptied trash although its author deploys at the same time", async () => {
  const { fleet, send, told } = await openFleet();
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  const body = { metadata: { name: "data", labels }, spec };
  await send({ method: "POST", path: `${core}/persistentvolumeclaims`, body });
  await send({ method: "POST", path: deployments, body: buildDeployment("web") });
  const claim = { kind: "PersistentVolumeClaim", namespace: "default", name: "data" };
  fleet.run.api.plugins[1]?.onStreamedChange?.({ user: anna.user, ...claim, what: "the trash emptied" });
  expect((await told()).sort()).toEqual([
    "anna changed the claim default/data | the trash emptied",
    "anna deployed default/wiki | web created: image web:1",
  ]);
});

it("calls a join token and a grant what the commands call them", async () => {
  const { send, told } = await openFleet();
  const token = { metadata: { name: tokenSecretName("3qnuvn") }, type: tokenSecretType };
  await send({ method: "POST", path: "/api/v1/namespaces/kube-system/secrets", body: token });
  const { binding } = buildGrant(accessGrants, "ben", { kind: "ClusterRole", name: "view", namespace: undefined });
  await send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body: binding });
  expect((await told()).sort()).toEqual([
    "anna created a join token | ",
    "anna created the access grant ben | role view for ben",
  ]);
});

it("tells of the dashboard's first sign-in without its account's name", async () => {
  const { send, told } = await openFleet();
  const { namespace, name } = dashboardAccount;
  await send({ method: "POST", path: `/api/v1/namespaces/${namespace}/serviceaccounts`, body: { metadata: { name } } });
  const binding = {
    metadata: { name },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", namespace, name }],
  };
  await send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body: binding });
  expect(await told()).toEqual(["anna created the dashboard's sign-in | role cluster-admin for Administrator"]);
});

it("ignores dry runs, statuses and controllers, except for an update and its undo", async () => {
  const { send, told } = await openFleet();
  const asFleet = (request: ApiRequest) => send(request, { user: "system:bramble-controller", groups }, true);
  const path = `${deployments}/web`;
  await asFleet({ method: "POST", path: deployments, body: buildDeployment("web") });
  await send({ method: "PATCH", path, body: { spec: { replicas: 2 } }, query: { dryRun: "All" } });
  await send({ method: "DELETE", path, body: { dryRun: ["All"] } });
  await send({ method: "PATCH", path: `${path}/status`, body: { status: { replicas: 1 } } });
  expect(await told()).toEqual([]);
  const taken = "bramble.io/taken-updates";
  await asFleet({ method: "PATCH", path, body: { spec: { template: buildTemplate("web:2", [], { [taken]: "[]" }) } } });
  await told();
  const metadata = { annotations: { "bramble.io/undone": "it crashed" } };
  await asFleet({
    method: "PATCH",
    path,
    body: { metadata, spec: { template: buildTemplate("web:1", [], { [taken]: null }) } },
  });
  expect(await told()).toEqual([
    "default/wiki got a newer image | image web:1 -> web:2",
    "default/wiki went back to its last good version | image web:2 -> web:1",
  ]);
});

it("does not take another group's kind Node for a board", async () => {
  const { fleet, told } = await openFleet();
  const before = { apiVersion: "longhorn.io/v1", kind: "Node", metadata: { namespace: "default", name: "shed" } };
  await fleet.run.api.plugins[1]?.onWritten?.({
    resource: { ...nodeResource, group: "longhorn.io" },
    subresource: undefined,
    identity: anna,
    query: {},
    isInProcess: false,
    before,
    after: { ...before, metadata: { ...before.metadata, labels: { disk: "fast" } } },
  });
  expect(await told()).toEqual(["anna changed the Node.longhorn.io default/shed | label disk added"]);
  expect((await fleet.read({ board: "shed" })).entries).toEqual([]);
});

it("gives one entry for a script's many objects", async () => {
  const { send, told } = await openFleet();
  for (let index = 0; index < 300; index += 1)
    await send({ method: "POST", path: `${core}/configmaps`, body: { metadata: { name: `map-${index}` } } });
  expect(await told()).toEqual(["anna made 300 changes in default | "]);
});

it("gives few entries for an operator that writes all day", async () => {
  const { fleet, send, told } = await openFleet();
  await send({ method: "POST", path: `${core}/configmaps`, body: { metadata: { name: "state" } } }, operator);
  for (let turn = 0; turn < 96; turn += 1) {
    await send({ method: "PATCH", path: `${core}/configmaps/state`, body: { data: { turn: `${turn}` } } }, operator);
    fleet.clock.time.advance(15 * 60_000);
  }
  const entries = await told();
  expect(entries.length).toBeGreaterThan(5);
  expect(entries.length).toBeLessThanOrEqual(12);
});

it("tells who has discarded a stray directory or emptied a board's trash", async () => {
  const { send, told } = await openFleet();
  const report = {
    strays: [{ id: "0000000a", name: "pvc-1" }],
    trash: [{ id: "0000000b", name: "pvc-2", reason: "deleted", keepMs: 1 }],
  };
  const metadata = { name: "shed", annotations: { "bramble.io/volumes": JSON.stringify(report) } };
  await send({ method: "POST", path: "/api/v1/nodes", body: { metadata } }, { user: "x", groups }, true);
  for (const ids of ["0000000a,0000000b", null]) {
    const body = { metadata: { annotations: { "bramble.io/discard": ids } } };
    await send({ method: "PATCH", path: "/api/v1/nodes/shed", body });
  }
  expect((await told()).join()).toMatch(
    /anna .*shed.* the directory 0000000a discarded, 0000000b removed from the trash/,
  );
});

it("tells of a Project's revision, of its pause and of its undo in one entry each", async () => {
  const { send, told } = await openFleet();
  const project = "/apis/bramble.io/v1/namespaces/default/projects";
  const sets = "/apis/apps/v1/namespaces/default/daemonsets";
  const fleetWrites = (path: string, body: object, query = {}) =>
    send({ method: "PATCH", path, body, query }, { user: "system:bramble-controller", groups }, true);
  const marks = (digest: string) => ({ labels, annotations: { "bramble.io/applied": digest } });
  const list = (digest: string, ...names: string[]) => names.map((name) => ({ kind: "DaemonSet", name, digest }));
  const current = (revision: number, versions: object) => {
    const services = Object.entries(versions).map(([name, version]) => ({ name, version }));
    return { revision, template: buildTemplate("web", [], { "bramble.io/global-services": JSON.stringify(services) }) };
  };
  const spec = { services: list("1", "db", "screen", "web"), description: "9f1c2ab Begin" };
  await send({ method: "POST", path: project, body: { metadata: { name: "default.wiki", labels }, spec } });
  for (const name of ["db", "screen", "web"])
    await send({ method: "POST", path: sets, body: { ...buildDeployment(name), metadata: { name, ...marks("1") } } });
  await told();
  const path = `${project}/default.wiki`;
  await send({
    method: "PATCH",
    path,
    body: { spec: { services: list("2", "db", "web"), description: "Fix the tax" } },
  });
  await send({ method: "PATCH", path: `${sets}/db`, body: { metadata: marks("2") } });
  const taken = buildTemplate("web:2", [], { "bramble.io/taken-updates": "[]" });
  await send({ method: "PATCH", path: `${sets}/web`, body: { metadata: marks("2"), spec: { template: taken } } });
  await fleetWrites(path, { spec: { current: current(2, { db: "a", web: "b" }) } });
  await told();
  await send({ method: "PATCH", path, body: { metadata: { annotations: { "bramble.io/rollout-paused": "true" } } } });
  await told();
  const template = buildTemplate("web:1", [], { "bramble.io/taken-updates": null });
  await fleetWrites(`${sets}/web`, { spec: { template } }, { fieldManager: "bramble-rollback" });
  await fleetWrites(path, {
    metadata: { annotations: { "bramble.io/undone": "it crashed" } },
    spec: { ...spec, current: current(1, { db: "a", screen: "a", web: "a" }) },
  });
  expect(await told()).toEqual([
    'anna deployed default/wiki | "9f1c2ab Begin"; db created: image web:1; screen created: image web:1; web created: image web:1',
    'anna changed default/wiki | "Fix the tax"; screen removed; web: image web:1 -> web:2',
    "anna changed default/wiki | rollout paused",
    "default/wiki went back to its last good version | from revision 2 to 1: screen, web",
  ]);
});

it("tells of pins and unpins with their revisions, also in the boards' histories", async () => {
  const { send, told, addBoard, readChanges } = await openFleet();
  await addBoard("b1");
  const path = "/apis/apps/v1/namespaces/default/daemonsets";
  const { metadata, spec } = buildDeployment("wiki");
  const { body } = await send({ method: "POST", path, body: { metadata, spec } });
  const owner = {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    name: "wiki",
    uid: Object(body).metadata.uid,
    controller: true,
  };
  const revision = {
    metadata: { name: "wiki-a", labels: { "controller-revision-hash": "a" }, ownerReferences: [owner] },
    revision: 3,
    data: { spec: { template: spec.template } },
  };
  const revisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  await send({ method: "POST", path: revisions, body: revision }, { user: "x", groups }, true);
  for (const boards of [["b1", "b2"], ["b2"], undefined]) {
    await told();
    const pins = boards && JSON.stringify([{ boards, version: "a", since: "2027-05-01T20:00:00Z" }]);
    const annotations = { "bramble.io/pinned-boards": pins ?? null };
    await send({ method: "PATCH", path: `${path}/wiki`, body: { metadata: { annotations } } });
  }
  expect((await told()).slice(1)).toEqual([
    "anna changed default/wiki | wiki: b1, b2 pinned to revision 3",
    "anna changed default/wiki | wiki: b1 unpinned",
    "anna changed default/wiki | wiki: b2 unpinned",
  ]);
  expect(await readChanges({ board: "b1" })).toHaveLength(2);
});

it("keeps only the fleet's boards of those that a user names, and no pin that pins nothing", async () => {
  const { send, told, addBoard, readChanges } = await openFleet();
  await addBoard("b1");
  const names = Array.from({ length: 2_000 }, (_, index) => `b${index}`);
  const annotations = { "bramble.io/nodes": `kubernetes.io/hostname in (${names.join()})` };
  const metadata = { name: "env-all", labels: { [variantOfLabel]: "env" }, annotations };
  await send({ method: "POST", path: `${core}/configmaps`, body: { metadata, data: { MODE: "off" } } });
  await send({ method: "POST", path: `${core}/serviceaccounts`, body: { metadata: { name: "till" } } });
  await told();
  const pins = JSON.stringify([{ boards: ["b1"], version: "a", since: "2027-05-01T20:00:00Z" }]);
  const body = { metadata: { annotations: { "bramble.io/pinned-boards": pins } } };
  await send({ method: "PATCH", path: `${core}/serviceaccounts/till`, body });
  expect((await told()).join()).not.toContain("b1 pinned");
  expect((await readChanges({ board: "b1" })).map(({ boards }) => boards)).toEqual([["b1"]]);
});

it("shows old and new values only to those who may list Secrets, and a Secret's values to nobody", async () => {
  const { fleet, send, told, addBoard, readChanges } = await openFleet();
  await addBoard("b1");
  const asFleet = (path: string, body: object) => send({ method: "POST", path, body }, { user: "x", groups }, true);
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  const rules = [{ apiGroups: [""], resources: ["events", "configmaps"], verbs: ["list"] }];
  await asFleet(`${rbac}/roles`, { metadata: { name: "viewer" }, rules });
  await asFleet(`${rbac}/rolebindings`, {
    metadata: { name: "viewer" },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "viewer" },
    subjects: [{ kind: "User", name: "vera" }],
  });
  await asFleet(`${core}/configmaps`, { metadata: { name: "env", labels }, data: { MODE: "eco", FILE: "short" } });
  await asFleet(`${core}/secrets`, { metadata: { name: "env", labels }, stringData: { PASSWORD: "horse" } });
  const data = { MODE: "fast", FILE: "long".repeat(20) };
  await send({ method: "PATCH", path: `${core}/configmaps/env`, body: { data } });
  await send({ method: "PATCH", path: `${core}/secrets/env`, body: { stringData: { PASSWORD: "battery" } } });
  await told();
  const metadata = {
    name: "env-b1",
    labels: { [variantOfLabel]: "env" },
    annotations: { "bramble.io/nodes": "kubernetes.io/hostname=b1" },
  };
  await send({ method: "POST", path: `${core}/configmaps`, body: { metadata, data: { MODE: "off" } } });
  expect(await told()).toEqual([
    'anna changed default/wiki | ConfigMap env: key MODE: "eco" -> "fast", key FILE changed; Secret env: key PASSWORD changed',
    'anna changed default/wiki | ConfigMap env-b1 created: key MODE for b1: none -> "off"',
  ]);
  const { entries } = await fleet.read({}, { user: "vera", groups: [] });
  expect(entries.map(({ detail }) => detail)).toEqual([
    "ConfigMap env: key MODE changed, key FILE changed; a Secret changed",
    "ConfigMap env-b1 created: key MODE added for b1",
  ]);
  const raw = await fleet.run.api.request({ method: "GET", path: historyPath }, { user: "vera", groups: [] });
  expect(JSON.stringify([raw.body, fleet.payloads])).not.toMatch(/eco|PASSWORD/);
  expect(fleet.payloads.join()).toContain("MODE");
  const { items } = await fleet.store.reader.range({ prefix: historyPrefix });
  expect(JSON.stringify(items)).not.toMatch(new RegExp(`horse|battery|${btoa("horse")}|${btoa("battery")}`));
  expect(await readChanges({ board: "b1" })).toHaveLength(1);
});
