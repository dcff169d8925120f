/** What a ManifestSource does with its manifests, which come from a folder here. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { pathOfObject } from "#api/api-path.ts";
import { leaderIdentity } from "#api/leader-identity.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { isClaimObject } from "#capabilities/compose/contract/workload-data.ts";
import { undoneAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { pinsPatch } from "#capabilities/rollouts/contract/pins/pins-patch.ts";
import { readManifests } from "#cli/objects/manifests.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { changeFiles, type FileChanges } from "#test/support/git-server.ts";
import { configMap, mergePatch, openSourceFleet, type SourceFleet, sourcesPath } from "#test/support/source-fleet.ts";

let fleet: SourceFleet;

beforeEach(async () => {
  fleet = await openSourceFleet();
  await fleet.addSource({ folder: fleet.home });
});
afterEach(() => fleet[Symbol.dispose]());

function save(changes: FileChanges): Promise<string> {
  changeFiles(fleet.home, changes);
  return fleet.round();
}

const core = "/api/v1/namespaces/default";
const web = "/apis/apps/v1/namespaces/default/deployments/web";
const deployment = (container: string, replicas = 1) => `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          ${container}
`;
const object = (kind: string, name: string, rest = "") =>
  `apiVersion: v1\nkind: ${kind}\nmetadata: {name: "${name}"}\n${rest}\n`;
const claim = object(
  "PersistentVolumeClaim",
  "data",
  "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}",
);
const container = async () => (await fleet.api.get(web)).body.spec.template.spec.containers[0];

describe("a source", () => {
  it("applies, and then writes nothing, also under another leader", async () => {
    const others = [
      object("Secret", "key", "stringData: {a: b}"),
      object("Service", "web", "spec: {type: NodePort, ports: [{port: 80}]}"),
      object("ServiceAccount", "web"),
      "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: 'web:reader'}\n",
      "apiVersion: batch/v1\nkind: Job\nmetadata: {name: once}\nspec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}\n",
      claim,
    ];
    const said = await save({ "web.yaml": deployment("image: web:1"), "more/all.yml": others.join("---\n") });
    expect(said).toMatch(/^Synced: revision \w{10} is applied: 7 objects$/);
    const { transactions } = fleet.api.store;
    fleet.api.clock.advance(60_000);
    await fleet.round();
    await fleet.changeLeader();
    expect(await fleet.round()).toBe(said);
    expect(fleet.api.store.transactions).toBe(transactions);
  });

  it("keeps a finished Job, which would otherwise run again", async () => {
    const spec =
      "spec: {ttlSecondsAfterFinished: 0, template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}";
    await save({ "job.yaml": `apiVersion: batch/v1\nkind: Job\nmetadata: {name: once}\n${spec}\n` });
    const { body } = await fleet.api.get("/apis/batch/v1/namespaces/default/jobs/once");
    expect([body.kind, body.spec.ttlSecondsAfterFinished]).toEqual(["Job", undefined]);
  });

  it("leaves a board's pin alone", async () => {
    const daemonSet = (image: string) =>
      deployment(image).replace("Deployment", "DaemonSet").replace("  replicas: 1\n", "");
    await save({ "web.yaml": daemonSet("image: web:1") });
    const path = web.replace("deployments", "daemonsets");
    const { body } = await fleet.api.get(path);
    const patch = pinsPatch(body, new Map([["b1", templateHash(body)]]));
    await fleet.api.send("PATCH", path, patch, "application/merge-patch+json");
    expect(await save({ "web.yaml": daemonSet("image: web:2") })).toMatch(/^Synced/);
    expect(readBoardPins((await fleet.api.get(path)).body).get("b1")?.version).toBe(templateHash(body));
  });

  it("records the file of each object, and writes no object whose file was only renamed", async () => {
    await save({ "web.yaml": deployment("image: web:1") });
    const before = (await fleet.api.get(web)).body;
    await save({ "web.yaml": null, "apps/web.yaml": deployment("image: web:1") });
    const { status } = (await fleet.api.get(`${sourcesPath}/fleet`)).body;
    expect(status.objects).toMatchObject([{ name: "web", file: "apps/web.yaml" }]);
    expect((await fleet.api.get(web)).body).toEqual(before);
  });

  it("confirms a requested check, also one that fails", async () => {
    await fleet.change({ metadata: { annotations: { "bramble.io/sync": "1" } } });
    expect(await fleet.round()).toMatch(/^Empty/);
    expect((await fleet.api.get(`${sourcesPath}/fleet`)).body.status.syncRequest).toBe("1");
  });

  it("repairs what is changed, added to a pod template, or deleted by hand", async () => {
    await save({ "web.yaml": deployment("image: web:1"), "a.yaml": configMap("a"), "b.yaml": configMap("b") });
    const annotations = { "kubectl.kubernetes.io/restartedAt": "today" };
    const containers = [{ name: "web", image: "web:2", env: [{ name: "DEBUG", value: "1" }] }];
    const edit = { spec: { replicas: 3, template: { metadata: { annotations }, spec: { containers } } } };
    await fleet.api.send("PATCH", `${web}?fieldManager=kubectl-edit`, edit, mergePatch);
    await fleet.api.send("PATCH", `${core}/configmaps/a`, { data: { value: "2" } }, mergePatch);
    await fleet.api.send("DELETE", `${core}/configmaps/b`);
    await fleet.round();
    expect(await fleet.values()).toEqual({ a: "1", b: "1" });
    expect((await fleet.api.get(web)).body.spec).toMatchObject({
      replicas: 1,
      template: { metadata: { annotations } },
    });
    expect(await container()).toMatchObject({ image: "web:1" });
    expect(await container()).not.toHaveProperty("env");
    await expect.poll(fleet.events).toContain("Repaired: ConfigMap b was deleted, and is again as b.yaml:1 says");
  });

  it("adopts what kubectl created, without a rollout", async () => {
    changeFiles(fleet.home, { "web.yaml": deployment("image: web:1") });
    const [manifest = {}] = readManifests([fleet.home]);
    await fleet.create(web.replace("/web", "?fieldManager=kubectl-client-side-apply"), manifest);
    const { spec } = (await fleet.api.get(web)).body;
    expect(await fleet.round()).toMatch(/^Synced/);
    expect((await fleet.api.get(web)).body.spec).toEqual(spec);
  });

  it("does nothing while it is suspended", async () => {
    await fleet.change({ spec: { suspend: true } });
    expect(await save({ "a.yaml": configMap("a") })).toMatch(/^Suspended/);
    expect(await fleet.values()).toEqual({});
  });

  it("leaves an object to the source that has it", async () => {
    await save({ "a.yaml": configMap("a"), ".other/a.yaml": configMap("a", "2") });
    await fleet.addSource({ folder: join(fleet.home, ".other") }, "other");
    expect(await fleet.round("other")).toContain("a.yaml:1: ConfigMap a: the source default/fleet manages it");
    expect(await fleet.values()).toEqual({ a: "1" });
  });

  it("reads files as people save them", async () => {
    const windows = (name: string) => `\uFEFF${configMap(name, "ü").replaceAll("\n", "\r\n")}`;
    await save({
      "A.YAML": windows("a"),
      "b.Yml": Buffer.from(windows("b"), "utf16le"),
      "c.json": JSON.stringify({
        apiVersion: "v1",
        kind: "List",
        items: [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "c" } }],
      }),
      ".shared/d.txt": configMap("d"),
      "d.yaml": { link: ".shared/d.txt" },
      again: { link: "." },
      "notes.yaml": "# nothing yet\n",
      "README.md": "# Our fleet",
    });
    expect(await fleet.values()).toEqual({ a: "ü", b: "ü", c: undefined, d: "1" });
  });

  it("applies the sample with the sample's rights", async () => {
    const samples = join(import.meta.dirname, "../../config/samples");
    const text = readFileSync(join(samples, "sensor-fleet-source.yaml"), "utf8");
    await fleet.bind("cluster-admin", fleet.deployer, true);
    // The controller that gathers the role `edit` does not run here.
    expect(await save({ "source.yaml": text.replace("name: edit", "name: 'system:aggregate-to-edit'") })).toMatch(
      /^Synced/,
    );
    await fleet.bind("system:aggregate-to-view", { ...fleet.deployer, name: "sensor-fleet-source" });
    await fleet.addSource({ folder: join(samples, "sensor-fleet"), serviceAccountName: "sensor-fleet-source" }, "b");
    expect(await fleet.round("b")).toMatch(/^Synced/);
  });
});

describe("pruning", () => {
  beforeEach(() => save({ "a.yaml": configMap("a"), "b.yaml": configMap("b") }));

  it("deletes what has left, but no claim, no namespace and nothing of others", async () => {
    await fleet.bind("cluster-admin", fleet.deployer, true);
    await fleet.create(`${core}/configmaps`, { metadata: { name: "by-hand" } });
    await save({ "data.yaml": `${claim}---\n${object("Namespace", "shop")}`, "c.yaml": configMap("c") });
    await fleet.api.send("DELETE", `${core}/configmaps/c`);
    await fleet.create(`${core}/configmaps`, { metadata: { name: "c" } });
    await fleet.changeLeader();
    expect(await save({ "b.yaml": null, "c.yaml": null, "data.yaml": null })).toMatch(/1 object$/);
    expect(Object.keys(await fleet.values())).toEqual(["a", "by-hand", "c"]);
    for (const path of [`${core}/persistentvolumeclaims/data`, "/api/v1/namespaces/shop"])
      expect((await fleet.api.get(path)).body.metadata).not.toHaveProperty("deletionTimestamp");
    await expect.poll(async () => (await fleet.events()).join()).toContain("PersistentVolumeClaim data has left");
  });

  it("can be switched off", async () => {
    await fleet.change({ spec: { prune: false } });
    await save({ "b.yaml": null });
    expect(await fleet.values()).toEqual({ a: "1", b: "1" });
  });

  it("keeps an object that only has another API version", async () => {
    const old = deployment("image: web:1").replace("apps/v1", "extensions/v1beta1");
    expect(await save({ "web.yaml": old })).toMatch(/^Synced/);
    const { uid } = (await fleet.api.get(web)).body.metadata;
    expect(await save({ "web.yaml": deployment("image: web:1") })).toMatch(/3 objects$/);
    expect((await fleet.api.get(web)).body.metadata.uid).toBe(uid);
  });

  it("prunes nothing while a manifest has a removed API version, and names the successor", async () => {
    await save({ "web.yaml": deployment("image: web:1") });
    const { uid } = (await fleet.api.get(web)).body.metadata;
    const removed = deployment("image: web:2").replace("apps/v1", "apps/v1beta2");
    expect(await save({ "web.yaml": removed, "b.yaml": null })).toMatch(
      /^Refused: .*web.yaml:1: Deployment web: no matches for kind "Deployment" in version "apps\/v1beta2".* write it for apps\/v1$/,
    );
    expect(await container()).toMatchObject({ image: "web:1" });
    expect(await fleet.values()).toEqual({ a: "1", b: "1" });
    expect(await save({ "web.yaml": deployment("image: web:2") })).toMatch(/^Synced.* 2 objects$/);
    expect((await fleet.api.get(web)).body.metadata.uid).toBe(uid);
  });

  it("waits until a folder has been copied", async () => {
    fleet.state.whileSettling = () => changeFiles(fleet.home, { "b.yaml": configMap("b", "2") });
    await save({ "b.yaml": null });
    expect(await fleet.values()).toEqual({ a: "1", b: "2" });
  });

  it("needs a person's consent when nothing is left", async () => {
    const said = await save({ "a.yaml": null, "b.yaml": null });
    expect(said).toMatch(/^Empty: .* has no objects/);
    expect(await fleet.values()).toEqual({ a: "1", b: "1" });
    await fleet.accept(said);
    expect(await fleet.round()).toMatch(/0 objects$/);
    expect(await fleet.values()).toEqual({});
    await save({ "a.yaml": configMap("a") });
    expect(await save({ "a.yaml": null })).toMatch(/^Empty/);
  });

  it("removes a key that has left a Secret", async () => {
    await save({ "key.yaml": object("Secret", "key", "stringData: {a: b, c: d}") });
    await save({ "key.yaml": object("Secret", "key", "stringData: {a: b}") });
    expect((await fleet.api.get(`${core}/secrets/key`)).body.data).toEqual({ a: btoa("b") });
  });

  it("does not follow the older folder of another leader", async () => {
    const later = new Date(Date.now() + 60_000).toISOString();
    await fleet.api.send("PATCH", `${sourcesPath}/fleet/status`, { status: { appliedTime: later } }, mergePatch);
    await fleet.changeLeader("b2");
    expect(await save({ "b.yaml": null })).toMatch(/^Outdated: b2:\S+ is older than .* from b1:/);
    expect(await fleet.values()).toEqual({ a: "1", b: "1" });
  });

  const two = (text: string) => `${configMap("c")}---\n${text}`;
  it.each<[string, FileChanges[string], string]>([
    ["broken YAML", two("a: b\n  c: d\n"), "InvalidManifest: x.yaml:8: "],
    ["no object", two("colour: red\n"), "x.yaml:8 is no Kubernetes object: apiVersion is missing"],
    ["a name with a slash", two(object("ConfigMap", "a/status")), "x.yaml:10: metadata.name may not contain"],
    ["an empty file", "", "x.yaml is empty"],
    ["Latin-1", Buffer.from(configMap("c", "ü"), "latin1"), "x.yaml:6: a character is not UTF-8"],
    ["UTF-16 without a mark", Buffer.from(configMap("c"), "utf16le"), "x.yaml:1: there is a zero byte"],
    ["a link that leads outside", { link: "../other.yaml" }, "the link x.yaml leads outside the folder"],
    ["an absolute link", { link: import.meta.filename }, "the link x.yaml leads outside the folder"],
    ["a link to itself", { link: "x.yaml" }, "leads in a circle"],
    ["a link to nothing", { link: "y.yaml" }, "leads nowhere"],
    ["a large file", "#".repeat(1_000_001), "TooLarge: x.yaml is larger than 1 MB"],
    ["a huge document", two("- a\n".repeat(10_000)), "x.yaml:7: this document has more than 25000 tokens"],
    ["deep nesting", two(`a: ${"[".repeat(1_000)}`), "x.yaml:8: nested too deep: the limit is 100 levels"],
    [
      "aliases that make a huge object",
      object("ConfigMap", "d", `a: &a ${"x".repeat(1e5)}\nb: [${"*a,".repeat(40)}]`),
      "TooLarge: x.yaml:1: ConfigMap d is larger than 3 MB",
    ],
    ["too many objects", `${configMap("c")}---\n`.repeat(501), "TooLarge: there are more than 500 objects"],
    ["an unknown field", two(deployment("imag: web")), 'x.yaml:19: Deployment web: unknown field "spec.template'],
    ["an invalid value", two(deployment("image: web", -1)), "x.yaml:12: Deployment web: spec.replicas: Invalid value"],
    ["an unknown kind", two(object("Konfig", "d")), "x.yaml:8: Konfig d: the fleet does not serve Konfig of v1"],
    ["an object twice", configMap("a", "2"), "x.yaml:1: ConfigMap a: a.yaml:1 has it, too"],
    ["a missing right", object("Namespace", "shop"), "bind a role with that right to the ServiceAccount deployer"],
  ])("does not happen after %s, until that is mended", async (_, content, words) => {
    expect(await save({ "b.yaml": null, "x.yaml": content })).toContain(words);
    expect(await fleet.values()).toMatchObject({ a: "1", b: "1" });
    const { transactions } = fleet.api.store;
    await fleet.round();
    expect(fleet.api.store.transactions).toBe(transactions);
    expect(await save({ "x.yaml": null })).toMatch(/^Synced/);
    expect(await fleet.values()).toEqual({ a: "1" });
  });
});

it("does not bring back the objects of a service that an undone revision has added", async () => {
  const service = (name: string) => `  ${name}: {image: "${name}:1", environment: [A=1], deploy: {mode: global}}\n`;
  const list = async (path: string): Promise<Loose[]> => (await fleet.api.get(path)).body.items;
  await save({ "compose.yaml": `name: shop\nservices:\n${service("till")}` });
  const [{ spec }] = await list("/apis/bramble.io/v1/projects");
  await save({ "compose.yaml": `name: shop\nservices:\n${service("till")}${service("extra")}` });
  const [failed] = structuredClone(await list("/apis/bramble.io/v1/projects"));
  failed.metadata.annotations[undoneAnnotation] = "the last update was undone.";
  await fleet.api.api.request({ method: "PUT", path: pathOfObject(failed), body: { ...failed, spec } }, leaderIdentity);
  const secret = `/api/v1/namespaces/${failed.metadata.namespace}/secrets/extra-environment`;
  expect((await fleet.api.send("DELETE", secret)).status).toBe(200);

  expect(await fleet.round()).toMatch(/^Undone/);
  expect((await fleet.api.get(secret)).status).toBe(404);
});

describe("a version that the fleet has undone", () => {
  const good = "image: web:1\n          args: [old]";
  const undone = async () => (await fleet.api.get(web)).body.metadata.annotations[undoneAnnotation];

  beforeEach(async () => {
    await save({ "web.yaml": deployment(good) });
    const { template } = (await fleet.api.get(web)).body.spec;
    await save({ "web.yaml": deployment("image: web:2") });
    const { metadata, spec, ...rest } = (await fleet.api.get(web)).body;
    const annotations = { ...metadata.annotations, [undoneAnnotation]: "the last update was undone." };
    const restored = { ...rest, metadata: { ...metadata, annotations }, spec: { ...spec, template } };
    const leader = { user: "system:bramble-controller", groups: ["system:masters"] };
    await fleet.api.api.request({ method: "PUT", path: web, body: restored }, leader);
  });

  it("is not applied again, whatever else changes", async () => {
    expect(await fleet.round()).toMatch(/^Undone: .* Deployment web: the last update was undone\. Push a fix/);
    await fleet.changeLeader();
    expect(await save({ "a.yaml": configMap("a"), "web.yaml": deployment("image: web:2", 2) })).toMatch(/^Undone/);
    expect(await fleet.values()).toEqual({ a: "1" });
    expect(await container()).toMatchObject({ image: "web:1", args: ["old"] });
  });

  it("is named beside a refused object", async () => {
    const said = await save({ "x.yaml": object("Konfig", "x") });
    expect(said).toMatch(/^Refused: .* Konfig x: .* Also undone, .* Deployment web: the last update was undone$/);
    await expect.poll(fleet.events).toContain("Undone: Deployment web: the last update was undone");
  });

  it("gives way to a fix, with nothing left of the version that the fleet went back to", async () => {
    expect(await save({ "web.yaml": deployment("image: web:3") })).toMatch(/^Synced/);
    expect(await container()).toMatchObject({ image: "web:3" });
    expect(await container()).not.toHaveProperty("args");
    expect((await fleet.api.get(web)).body.metadata.annotations["bramble.io/changed-by"]).toMatch(/^source \w+/);
    expect(await undone()).toBeUndefined();
  });

  it("is forgotten when its commit is reverted", async () => {
    const { spec } = (await fleet.api.get(web)).body;
    await save({ "web.yaml": deployment(good) });
    expect(await fleet.round()).toMatch(/^Synced/);
    expect((await fleet.api.get(web)).body.spec).toEqual(spec);
  });
});

describe("the author of a source", () => {
  const git = { url: "https://git.example/fleet.git" };
  const send = async (method: "POST" | "PATCH", body: object) => {
    const request =
      method === "POST" ? { path: sourcesPath } : { path: `${sourcesPath}/fleet`, contentType: mergePatch };
    const author = accountTransport(fleet.api.api, { namespace: "default", name: "author" });
    const reply = await author.request({ method, ...request, body });
    return reply.status < 400 ? "allowed" : JSON.stringify(reply.body);
  };
  const create = (spec: object) =>
    send("POST", { metadata: { generateName: "a-" }, spec: { serviceAccountName: "deployer", ...spec } });
  const grant = (role: string) => fleet.bind(role, { ...fleet.deployer, name: "author" });

  it("needs the rights that the leader uses for it", async () => {
    await grant("bramble:manifest-source-writer");
    expect(await create({ git })).toContain("needs the right to impersonate serviceaccounts");
    expect(await send("PATCH", { spec: { folder: null, git } })).toContain("needs the right to impersonate");
    expect(await send("PATCH", { metadata: { labels: { a: "b" } } })).toBe("allowed");
    const rules = [{ apiGroups: [""], resources: ["serviceaccounts"], verbs: ["impersonate"] }];
    await fleet.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", { metadata: { name: "actor" }, rules });
    await grant("actor");
    expect(await create({ git })).toBe("allowed");
    expect(await create({ git: { ...git, secretName: "key" } })).toContain("needs the right to get secrets");
    expect(await create({ git, decryption: { secretName: "age" } })).toContain("the source decrypts files");
    expect(await create({ git, variablesFrom: [{ secretName: "env" }] })).toContain("the source gives the values");
    await grant("cluster-admin");
    expect(await create({ git: { ...git, secretName: "key" } })).toBe("allowed");
    expect(await create({ folder: "/srv/fleet" })).toContain("needs the right to get folders.bramble.io");
  });

  it.each([
    ...["http://git.example/a", "file:///srv/a", "/srv/a", "ext::true", "git://git.example/a", "-u@host:a"],
    ...["ssh://-oX=y/a", "git@host:-a", "https://git.example/a b", "https://git.example/a?b", "https://a:99999/b"],
  ])("cannot name the repository %s", async (url) => {
    const { body } = await fleet.change({ spec: { folder: null, git: { url, secretName: "key" } } });
    expect(body.message).toContain("spec.git.url: Invalid value");
  });

  it.each([
    [{ url: "https://anna:hunter2@git.example/a" }, "must not contain a user or password"],
    [{ url: "git@git.example:farm/a.git" }, "SSH needs a Secret"],
    [{ branch: "--upload-pack=x" }, "spec.git.branch"],
    [{ tag: "a:b" }, "spec.git.tag"],
    [{ path: "a/../.." }, "spec.git.path"],
  ])("is told what is wrong with %j", async (fields, words) => {
    const { body } = await fleet.change({ spec: { folder: null, git: { ...git, ...fields } } });
    expect(body.message).toContain(words);
    expect(JSON.stringify(body)).not.toContain("hunter2");
  });
});

describe("a Compose file", () => {
  const project = (more: string) =>
    `services:\n  web:\n    image: web:$TAG\n    volumes: [./site:/site:ro]\n    cgroup_parent: a\n${more}`;

  it("is applied with the files that it names, and its notes are shown", async () => {
    const others = { "shop/.env": "TAG=1", "shop/site/a/settings.yaml": "a: 1", "shop/map.yaml": configMap("beside") };
    const said = await save({ "shop/compose.yaml": project("  db: {image: db}"), ...others });
    expect(said).toMatch(/^Synced: .* 11 objects\. .*shop\/compose.yaml:5: cgroup_parent has no effect/);
    expect(Object.values((await fleet.api.get(`${core}/secrets/web-site`)).body.data)).toEqual([btoa("a: 1")]);
    await save({ "shop/.env": "TAG=2" });
    expect((await container()).image).toBe("web:2");
    await save({ "shop/compose.yaml": project("") });
    expect((await fleet.api.get(`${core}/services/db`)).status).toBe(404);
  });

  it.each([join(import.meta.dirname, "../../package.json"), "../../outside.env"])("cannot read %s", async (path) => {
    const said = await save({ "compose.yaml": `services: {web: {image: web, env_file: ${path}}}` });
    expect(said).toMatch(/^InvalidManifest: compose.yaml:1: .* cannot be read \(it is outside the folder/);
  });
});

describe("Compose projects in one source", () => {
  const apps = "/apis/apps/v1/namespaces/default";
  const project = (name: string, mount = "./data:/data", more = "") => ({
    [`${name}/compose.yaml`]: `services: {${name}: {image: hello, volumes: ["${mount}"]}}\n${more}`,
  });
  /** The claim or path of each workload. */
  async function places(kind = "deployments"): Promise<Record<string, string>> {
    const { items } = (await fleet.api.get(`${apps}/${kind}`)).body;
    const placeOf = ({ persistentVolumeClaim }: Loose) => persistentVolumeClaim.claimName;
    return Object.fromEntries(
      items.map(({ metadata, spec }: Loose) => [metadata.name, placeOf(spec.template.spec.volumes[0])]),
    );
  }

  it("have their own data, and keep it whichever comes, goes or is renamed", async () => {
    expect(await save({ ...project("wiki"), ...project("photos") })).toMatch(/^Synced/);
    const first = { wiki: "folder-data", photos: "photos-folder-data" };
    expect(await places()).toEqual(first);
    const { transactions } = fleet.api.store;
    await fleet.changeLeader();
    await fleet.round();
    expect(fleet.api.store.transactions).toBe(transactions);
    await save({ "wiki/compose.yaml": null, ...project("a") });
    expect(await places()).toEqual({ a: "a-folder-data", photos: first.photos });
    await save({ ...project("wiki"), ...project("photos", "./data:/data", "name: pictures") });
    expect(await places()).toEqual({ ...first, a: "a-folder-data" });
  });

  it.each([
    ["a named volume", "volumes: {data: }", "volumes: {data: }", "photos-data"],
    ["volumes with different names", "volumes: {data: {name: a}}", "volumes: {data: {name: b}}", "photos-data"],
    ["volumes with one name", "volumes: {data: {name: both}}", "volumes: {data: {name: both}}", "data"],
    ["an external volume", "volumes: {data: }", "volumes: {data: {external: true}}", "data"],
  ])("share only on purpose: %s", async (_, ofWiki, ofPhotos, photos) => {
    await save({ ...project("wiki", "data:/data", ofWiki), ...project("photos", "data:/data", ofPhotos) });
    expect(await fleet.round()).toMatch(/^Synced/);
    expect(await places()).toEqual({ wiki: "data", photos });
  });

  it("share a claim when one follows the note, and declares it as external", async () => {
    const volume = "volumes: {data: }";
    await save({ ...project("wiki", "data:/data", volume), ...project("photos", "data:/data", volume) });
    await expect.poll(async () => (await fleet.events()).join()).toContain("declare a volume of that name as external");
    expect(await save(project("photos", "data:/data", "volumes: {data: {external: true}}"))).toMatch(/^Synced/);
    expect(await places()).toEqual({ wiki: "data", photos: "data" });
    await expect.poll(async () => (await fleet.events()).join()).toContain("Its data stays in the claim photos-data");
  });

  it("run a failed one-shot service again at the next revision, and not before", async () => {
    const jobs = "/apis/batch/v1/namespaces/default/jobs";
    const getJob = async () => (await fleet.api.get(jobs)).body.items[0];
    await save({ "shop/compose.yaml": 'services: {migrate: {image: a, restart: "no"}}' });
    const job = await getJob();
    const conditions = ["FailureTarget", "Failed"].map((type) => ({ type, status: "True" }));
    const status = { conditions, startTime: job.metadata.creationTimestamp };
    await fleet.api.send("PUT", `${jobs}/${job.metadata.name}/status`, { ...job, status });
    await fleet.round();
    expect((await getJob()).metadata.uid).toBe(job.metadata.uid);
    await save({ "a.yaml": configMap("a") });
    expect((await getJob()).metadata.uid).not.toBe(job.metadata.uid);
  });

  it("have their own volumes for global services", async () => {
    const global = (name: string) => ({
      [`${name}/compose.yaml`]: `services: {${name}: {image: a, volumes: [./data:/data], deploy: {mode: global}}}`,
    });
    await save({ ...global("wiki"), ...global("photos") });
    expect(await fleet.round()).toMatch(/^Synced/);
    expect(await places("daemonsets")).toEqual({ wiki: "folder-data", photos: "photos.folder-data" });
  });

  it("keep a claim that an earlier release gave to both, and are told how to part", async () => {
    for (const name of ["photos", "wiki"]) {
      const { all } = converted(`name: ${name}\n${project(name)[`${name}/compose.yaml`]}`, { namespace: "default" });
      const workload = all.find(({ kind }) => kind === "Deployment");
      const path = `${apps}/deployments/${name}?fieldManager=bramble-source`;
      await fleet.api.send("PATCH", path, workload, "application/apply-patch+yaml");
      if (name === "wiki") await fleet.create(`${core}/persistentvolumeclaims`, all.find(isClaimObject));
    }
    expect(await save({ ...project("wiki"), ...project("photos") })).toMatch(
      /^Refused: .* photos.compose.yaml:1: this project and the project wiki both keep their data in the claim folder-data\. To separate/,
    );
    expect(await places()).toEqual({ wiki: "folder-data", photos: "folder-data" });
    await save(project("photos", "./pictures:/data"));
    expect(await fleet.round()).toMatch(/^Synced/);
    expect(await places()).toEqual({ wiki: "folder-data", photos: "folder-pictures" });
  });

  it("get a prefix for a service that another one has, and keep it whichever goes or is renamed", async () => {
    const text = "services: {db: {image: a, volumes: [./data:/d]}}";
    expect(await save({ "shop/compose.yaml": text, "wiki/compose.yaml": text })).toMatch(/^Synced/);
    const { transactions } = fleet.api.store;
    await fleet.changeLeader();
    await fleet.round();
    expect(fleet.api.store.transactions).toBe(transactions);
    expect(await save({ "a/compose.yaml": text })).toMatch(/^Synced/);
    const prefixed = { "wiki-db": "wiki-folder-data", "a-db": "a-folder-data" };
    expect(await places()).toEqual({ db: "folder-data", ...prefixed });
    await save({ "shop/compose.yaml": null });
    expect(await save({ "wiki/compose.yaml": `name: notes\n${text}` })).toMatch(/^Synced/);
    expect(await places()).toEqual(prefixed);
  });

  it("are not applied if they have the name of another one", async () => {
    await save(project("wiki"));
    expect(await save({ "a/wiki/compose.yaml": "services: {a: {image: a, volumes: [./data:/d]}}" })).toContain(
      "this project is not applied, because another project is also called wiki",
    );
    expect(await places()).toEqual({ wiki: "folder-data" });
    expect((await fleet.api.get(`${apps}/deployments/wiki`)).body.metadata.generation).toBe(1);
  });
});

describe("a Compose project with global services", () => {
  const project = "/apis/bramble.io/v1/namespaces/default/projects/default.shop";
  const sets = "/apis/apps/v1/namespaces/default/daemonsets";
  const get = async (path: string) => (await fleet.api.get(path)).body;
  const saveShop = (images: Record<string, string>) => {
    const services = Object.entries(images).map(([name, image]) => [name, { image, deploy: { mode: "global" } }]);
    return save({
      "compose.yaml": JSON.stringify({ name: "shop", services: Object.fromEntries(services) }),
      "a.yaml": configMap("a"),
    });
  };

  beforeEach(async () => {
    // A project stays in the namespace in which it has objects.
    const metadata = { name: "old", labels: { "bramble.io/compose-project": "default.shop" } };
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await fleet.create(`${core}/persistentvolumeclaims`, { metadata, spec });
    expect(await saveShop({ db: "v1", till: "v1" })).toMatch(/^Synced/);
  });

  it("leaves a removed service to its Project, and writes that only when a service changes", async () => {
    await saveShop({ till: "v1" });
    const before = await get(project);
    expect(before.spec).toMatchObject({ services: [{ name: "till" }], description: expect.stringMatching(/^\w+$/) });
    expect(await save({ "b.yaml": configMap("b") })).toMatch(/^Synced/);
    expect(await get(project)).toEqual(before);
    for (const path of [`${sets}/db`, `${core}/services/db-address`])
      expect((await get(path)).metadata.ownerReferences).toMatchObject([{ kind: "Project", controller: true }]);
  });

  it("leaves a removed service to its Project also in the manifests of `convert`", async () => {
    const saveManifests = (...names: string[]) => {
      const services = names.map((name) => `${name}: {image: a, deploy: {mode: global}}`);
      const { all } = converted(`name: barn\nservices: {${services.join(", ")}}`, { namespace: "default" });
      return save({ "barn.yaml": all.map((object) => JSON.stringify(object)).join("\n---\n") });
    };
    await saveManifests("fan", "lamp");
    expect(await saveManifests("lamp")).toMatch(/^Synced/);
    expect((await get(`${sets}/fan`)).metadata.ownerReferences).toMatchObject([{ name: "default.barn" }]);
  });

  it("is not applied again after the fleet's rollback, until a service changes", async () => {
    const good = { project: await get(project), till: await get(`${sets}/till`) };
    await saveShop({ till: "v2" });
    const leader = { user: "system:bramble-controller", groups: ["system:masters"] };
    const putBack = async (path: string, { spec, metadata }: Loose, added: object) => {
      const live = await get(path);
      const annotations = { ...live.metadata.annotations, ...added };
      const body = {
        ...live,
        spec,
        metadata: { ...live.metadata, annotations, ownerReferences: metadata.ownerReferences },
      };
      await fleet.api.api.request({ method: "PUT", path, body }, leader);
    };
    await putBack(`${sets}/till`, good.till, {
      "bramble.io/applied": good.till.metadata.annotations["bramble.io/applied"],
    });
    await putBack(project, good.project, { [undoneAnnotation]: "the last update was undone" });
    await fleet.api.send("PATCH", `${sets}/db`, { metadata: { ownerReferences: null } }, mergePatch);
    expect(await fleet.round()).toMatch(/^Undone: .* Project default.shop: the last update was undone/);
    expect((await get(`${sets}/till`)).spec).toEqual(good.till.spec);
    expect((await get(`${sets}/db`)).metadata.ownerReferences).toBeUndefined();
    expect(await saveShop({ till: "v3" })).toMatch(/^Synced/);
    expect((await get(project)).metadata.annotations[undoneAnnotation]).toBeUndefined();
    expect((await get(`${sets}/db`)).metadata.ownerReferences).toHaveLength(1);
  });
});
