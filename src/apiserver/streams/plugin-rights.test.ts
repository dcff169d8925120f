/** The streams that load images, copy volumes and reach boards need their rights, before any board is asked. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { StreamFleet } from "#test/support/apiserver/streams/stream-fleet.ts";
import { eventually } from "#test/support/lib/eventually.ts";

const fleet = await StreamFleet.open();
afterAll(() => fleet.close());
beforeEach(() => void fleet.board.opened.splice(0));

const image = "/bramble/v1/images/b1";
const release = `${image}?for=upgrade`;
const volume = "/bramble/v1/volumes/data?to=b1";
const ssh = "/bramble/v1/ssh/b1?action=open&id=0123456789abcdef";
const tunnel = "/bramble/v1/tunnel/b1?action=open&id=0123456789abcdef&host=192.0.2.50&port=80";
const onNodes = (verb: string, resource: string) => ({ apiGroups: [""], resources: [resource], verbs: [verb] });
const onPaths = (...verbs: string[]) => ({ nonResourceURLs: ["/bramble/v1/*"], verbs });
const creating = (resource: string) => ({ apiGroups: ["bramble.io"], resources: [resource], verbs: ["create"] });
const ruleOf = {
  getter: onPaths("get"),
  poster: onPaths("post"),
  both: onPaths("get", "post"),
  loader: creating("loadedimages"),
  upgrader: creating("upgrades"),
  reader: onNodes("get", "*"),
  proxier: onNodes("*", "nodes/proxy"),
  visitor: { ...onNodes("create", "nodes/ssh"), resourceNames: ["b1"] },
  tunneller: onNodes("create", "nodes/tunnel"),
};

beforeAll(async () => {
  const api = fleet.https.fleet;
  const rbac = "/apis/rbac.authorization.k8s.io/v1";
  // All may read /ready, which shows when their roles are in effect.
  const ready = { nonResourceURLs: ["/ready"], verbs: ["get"] };
  for (const [name, rule] of Object.entries(ruleOf)) {
    await api.send("POST", `${rbac}/clusterroles`, { metadata: { name }, rules: [rule, ready] });
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name };
    const subjects = [{ kind: "User", name }];
    await api.send("POST", `${rbac}/clusterrolebindings`, { metadata: { name }, roleRef, subjects });
    const review = { spec: { user: name, nonResourceAttributes: { verb: "get", path: "/ready" } } };
    const reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
    await eventually(`${name} has a right`, async () => (await api.send("POST", reviews, review)).body.status.allowed);
  }
  const onBoard = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["b1"] }] };
  const spec = {
    capacity: { storage: "1Gi" },
    accessModes: ["ReadWriteOnce"],
    local: { path: "/mnt/data" },
    nodeAffinity: { required: { nodeSelectorTerms: [onBoard] } },
  };
  expect((await api.send("POST", "/api/v1/persistentvolumes", { metadata: { name: "data" }, spec })).status).toBe(201);
});

/** The board of this fleet notes both kinds of streams and refuses them, so every answer is a plain one. */
function open(path: string, user: string) {
  return fleet.https.ask(path, { headers: { "impersonate-user": user, connection: "Upgrade", upgrade: "websocket" } });
}

describe("a plugin's stream", () => {
  it.each([
    [image, "both", 'create resource "loadedimages"'],
    [image, "upgrader", 'create resource "loadedimages"'],
    [release, "both", 'create resource "upgrades"'],
    [release, "loader", 'create resource "upgrades"'],
    [volume, "getter", "post path"],
    [volume, "poster", "get path"],
    [volume, "loader", "get path"],
    [ssh, "both", 'create resource "nodes/ssh"'],
    [ssh, "reader", 'create resource "nodes/ssh"'],
    [ssh, "proxier", 'create resource "nodes/ssh"'],
    [ssh, "tunneller", 'create resource "nodes/ssh"'],
    [ssh.replace("b1", "b2"), "visitor", 'create resource "nodes/ssh"'],
    [tunnel, "visitor", 'create resource "nodes/tunnel"'],
  ])("at %s is refused to %s, who cannot %s", async (path, user, right) => {
    const { status, json } = await open(path, user);
    expect(status).toBe(403);
    expect(json.message).toContain(`User "${user}" cannot ${right}`);
    expect(fleet.board.opened).toEqual([]);
  });

  it.each([
    [image, "loader", "imageUpload"],
    [release, "upgrader", "imageUpload"],
    [volume, "both", "volumeWrite"],
    [ssh, "visitor", "remoteAccess"],
    [tunnel, "tunneller", "remoteAccess"],
  ])("at %s reaches the board for %s", async (path, user, type) => {
    await open(path, user);
    expect(fleet.board.opened).toMatchObject([{ type }]);
  });
});
