/** Compose files with the command, against an API server in this process. */

import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { ApiClient } from "#client/api-client.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let home: string;
let fleet: TestApi;

const web = "  web: {image: web, ports: [80:80], volumes: [./data:/data], logging: {driver: syslog}}\n";
const db = "  db: {image: db, volumes: [db:/db], devices: [/dev/ttyUSB0], environment: [PASSWORD=$PASSWORD_OF_DB]}\n";
const file = (...services: string[]) => ({
  "compose.yaml": `name: shop\nservices:\n${services.join("")}volumes: {db: }\n`,
});
const changes = (out: string) => out.split("\n").filter((line) => line !== "" && !line.endsWith("unchanged"));

function bramble(line: string, board?: string) {
  const connect = async () => connectionTo(fleet.api.asTransport(administrator));
  const boardOfFleet = async () =>
    board === undefined ? undefined : { name: board, isRoot: true, namespace: "default" };
  return brambleCommand(`${line} -f ${home}`, { actions: { connect, boardOfFleet } });
}

beforeEach(async () => {
  fleet = await TestApi.open();
  home = mkdtempSync(join(tmpdir(), "bramble-compose-"));
  changeFiles(home, { ...file(web, db), ".env": "PASSWORD_OF_DB=1", "settings.yaml": "not: a manifest" });
});
afterEach(() => rmSync(home, { recursive: true }));

it.each(["apply", "apply --dry-run=server"])("%s changes nothing if Pod Security would refuse a pod", async (line) => {
  await bramble("apply");
  const client = new ApiClient(fleet.api.asTransport(administrator));
  const labels = { "pod-security.kubernetes.io/enforce": "baseline" };
  await client.mergePatch(namespaceResource, { name: "shop" }, { metadata: { labels } });
  changeFiles(home, file("  db: {image: db:2}\n", "  web: {image: web, cap_add: [NET_ADMIN]}\n"));
  const { code, out, err } = await bramble(line);
  expect({ code, out }).toEqual({ code: 1, out: "" });
  expect(err).toMatch(/compose.yaml:4: nothing is applied, because the pod of web violates PodSecurity .*NET_ADMIN/);
});

it("says how to avoid a hostPort that Pod Security refuses, and that works", async () => {
  await bramble("apply");
  const labels = { "pod-security.kubernetes.io/enforce": "baseline" };
  const client = new ApiClient(fleet.api.asTransport(administrator));
  await client.mergePatch(namespaceResource, { name: "shop" }, { metadata: { labels } });
  changeFiles(home, file("  tool: {image: tool, ports: [127.0.0.1:81:80]}\n"));
  expect((await bramble("apply")).err).toContain("To publish `ports` without a hostPort");
  changeFiles(home, file("  tool: {image: tool, ports: [81:80]}\n"));
  expect((await bramble("apply")).out).toContain("deployment.apps/tool created");
});

it("applies with notes, changes only what has changed, and removes services but no claim", async () => {
  expect(await bramble("apply")).toMatchObject({
    code: 0,
    err: expect.stringContaining("compose.yaml:3: the logging driver syslog has no effect"),
  });
  expect(changes((await bramble("apply")).out)).toEqual([]);
  changeFiles(home, { ".env": "PASSWORD_OF_DB=2" });
  expect((await bramble("diff")).code).toBe(1);
  expect(changes((await bramble("apply")).out)).toEqual([
    "project.bramble.io/shop configured",
    "secret/db-environment configured",
    "deployment.apps/db configured",
  ]);
  changeFiles(home, file(web));
  const { out, err } = await bramble("apply");
  expect(changes(out).sort()).toEqual([
    "deployment.apps/db pruned",
    "device.bramble.io/shop-db-ttyusb0 pruned",
    "networkpolicy.networking.k8s.io/db-networks pruned",
    "networkpolicy.networking.k8s.io/web-networks configured",
    "project.bramble.io/shop configured",
    "secret/db-environment pruned",
    "service/db pruned",
    "service/db-address pruned",
  ]);
  expect(err).toContain("persistentvolumeclaim/db has left the manifests, and is not pruned");
  await bramble("delete --wait=false");
  expect((await fleet.get("/apis/apps/v1/namespaces/shop/deployments")).body.items).toEqual([]);
  expect((await fleet.get("/api/v1/namespaces/shop/persistentvolumeclaims")).body.items).toHaveLength(2);
});

it("prunes a removed Secret only when the service's old pod has gone, or with the service", async () => {
  await bramble("apply");
  const pods = "/api/v1/namespaces/shop/pods";
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "db-abc", uid: "1", controller: true };
  const pod = {
    metadata: { name: "old", labels: { "pod-template-hash": "abc" }, ownerReferences: [owner] },
    spec: { containers: [{ name: "db", image: "db", envFrom: [{ secretRef: { name: "db-environment" } }] }] },
  };
  expect((await fleet.send("POST", pods, pod)).status).toBe(201);
  const pruned = "secret/db-environment pruned";
  changeFiles(home, file(web));
  expect((await bramble("apply --dry-run=server")).out).toContain(pruned);
  changeFiles(home, file(web, "  db: {image: mistyped, volumes: [db:/db]}\n"));
  const { out, err } = await bramble("apply");
  expect(out).not.toContain(pruned);
  expect(err).toContain("secret/db-environment stays for the pod old");
  await fleet.send("DELETE", `${pods}/old`, {});
  expect((await bramble("apply")).out).toContain(pruned);
});

it("leaves the services of a profile that this apply does not choose", async () => {
  changeFiles(home, file(web, "  tool: {image: tool, profiles: [tools]}\n"));
  expect((await bramble("apply --profile tools")).out).toContain("deployment.apps/tool created");
  // The Project names the kept files, which have the chosen profiles.
  expect(changes((await bramble("apply")).out)).toEqual(["project.bramble.io/shop configured"]);
});

it("does not move a service away from the folder that it uses in place", async () => {
  await bramble("apply", "shed");
  const { code, out, err } = await bramble("apply");
  expect({ code, out }).toEqual({ code: 1, out: "" });
  expect(err).toContain(
    `compose.yaml:3: web would lose sight of its data, which would change from ${home} of the board shed`,
  );
});

it("prints the manifests that an apply makes, apart from the salt", async () => {
  await bramble("apply");
  const { out } = await bramble("convert");
  changeFiles(home, { "compose.yaml": null, "settings.yaml": out });
  const changed = (await bramble("diff")).out.match(/^[-+] +[^:]+/gm)?.map((line) => line.replace(/ +/, " "));
  expect(changed?.filter((line) => !/digest|applied|files|generation/.test(line))).toEqual([
    "- annotations",
    "- bramble.io/content-salt",
    "+ bramble.io/restart-on-change",
    "- bramble.io/content",
  ]);
});

const apps = "/apis/apps/v1/namespaces";
const claimOf = async (name: string) =>
  (await fleet.get(`${apps}/default/deployments/${name}`)).body.spec.template.spec.volumes[0].persistentVolumeClaim
    .claimName;

it("gives each project in a namespace its own claims", async () => {
  changeFiles(home, file(web));
  await bramble("apply -n default");
  changeFiles(home, {
    ...file("  page: {image: web, volumes: [./data:/data]}\n"),
    "data/large": "x".repeat(1_100_000),
  });
  expect((await bramble("apply -n default -p blog")).err).toContain("restore -n default blog-folder-data data.tar");
  expect(changes((await bramble("apply -n default -p blog")).out)).toEqual([]);
  expect((await bramble("apply -n default -p diary --force-conflicts")).code).toBe(0);
  expect([await claimOf("web"), await claimOf("page")]).toEqual(["folder-data", "blog-folder-data"]);
});

it("gives a service the project's prefix if another project has its name, and keeps each name", async () => {
  const waiting = "  web: {image: web, depends_on: [db]}\n";
  const vpn = "  client: {image: a, network_mode: 'service:db', environment: [PASSWORD=1]}\n";
  const getDeployment = async (name: string) => (await fleet.get(`${apps}/default/deployments/${name}`)).body;
  changeFiles(home, file(db, vpn));
  await bramble("apply -n default");
  changeFiles(home, file(waiting, db, vpn));
  const { code, out, err } = await bramble("apply -n default -p blog");
  expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining("the objects of db are called blog-db") });
  expect(out.split("\n").filter((line) => line !== "" && !line.endsWith(" created"))).toEqual([]);
  expect((await getDeployment("web")).spec.template.metadata.annotations).toEqual({
    "bramble.io/starts-after": "blog-db=started",
  });
  expect([await claimOf("db"), await claimOf("blog-db")]).toEqual(["db", "blog-db"]);
  // The running project gets a prefix only for its new service.
  expect((await bramble("apply -n default")).out).toMatch(
    /apps.db unchanged.*shop-web created|shop-web created.*apps.db unchanged/s,
  );
  expect((await bramble("delete -n default")).code).toBe(0);
  expect(changes((await bramble("apply -n default -p blog")).out)).toEqual([]);
  await bramble("delete -n default -p blog");
  expect((await fleet.get(`${apps}/default/deployments`)).body.items).toEqual([]);
});

it("warns of a network whose project is missing, and joins it at the next apply", async () => {
  const joining = {
    "compose.yaml": "services: {a: {image: a, networks: [shop_default]}}\nnetworks: {shop_default: {external: true}}",
  };
  changeFiles(home, joining);
  expect((await bramble("apply -p blog")).err).toContain("no project has the network shop_default now");
  changeFiles(home, file(web));
  await bramble("apply");
  changeFiles(home, joining);
  expect((await bramble("apply -p blog")).err).toBe("");
  const { annotations } = (await fleet.get("/api/v1/namespaces/blog/services/a-address")).body.metadata;
  expect(JSON.parse(annotations["bramble.io/granted-networks"]).networks).toMatchObject([{ namespace: "shop" }]);
});

it.each([
  ["Service", "services", "web", { spec: { ports: [{ port: 1 }] } }],
  ["Secret", "secrets", "db-environment", {}],
])("does not overwrite a %s that a person has created", async (kind, resource, name, fields) => {
  await fleet.send("POST", `/api/v1/namespaces/default/${resource}`, { metadata: { name }, ...fields });
  expect(await bramble("apply -n default --force-conflicts")).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining(`the ${kind} ${name} exists already, and does not come from a Compose file`),
  });
});

it("refuses a second project with the same name, but follows a folder that has moved", async () => {
  const actions = { connect: async () => connectionTo(fleet.api.asTransport(administrator)) };
  const apply = (folder: string) => brambleCommand(`apply -f ${home}/${folder}`, { actions });
  const text = (service: string) => `services: {${service}: {image: a, volumes: [./data:/data]}}`;
  changeFiles(home, { "a/app/compose.yaml": text("web"), "b/app/compose.yaml": text("web") });
  await apply("a/app");
  const refusal = `compose.yaml:1: another project of this name was applied from ${home}/a/app/compose.yaml, and`;
  expect(await apply("b/app")).toMatchObject({ code: 1, out: "", err: expect.stringContaining(refusal) });
  changeFiles(home, { "a/app/compose.yaml": null, "c/app/compose.yaml": text("wiki") });
  expect((await apply("c/app")).err).toContain(`${refusal} has other services (web)`);
  expect((await apply("b/app")).code).toBe(0);
});

it("sends a file with the mode that it has on this computer", async () => {
  changeFiles(home, { ...file("  web: {image: web, volumes: [./key:/key:ro]}\n"), key: "private" });
  chmodSync(`${home}/key`, 0o600);
  expect((await bramble("convert")).out).toContain(`mode: ${0o600}`);
});

it.each([
  ["volumes: [db:/data]", "/data of web is now the claim db. Its data stays in the claim folder-data"],
  ["tmpfs: /data", "/data of web is no longer kept. Its data stays in the claim folder-data"],
])("says where the data stays when a mount changes to %s", async (mount, warning) => {
  await bramble("apply");
  changeFiles(home, file(`  web: {image: web, ${mount}}\n`));
  expect((await bramble("diff")).err).toContain(warning);
  await bramble("apply");
  expect((await bramble("apply")).err).not.toContain("Its data stays");
});

it("says where the data of an image's VOLUME stays when its service is renamed, or gets a mount there", async () => {
  changeFiles(home, file("  web: {image: web}\n"));
  await bramble("apply");
  await fleet.send("POST", "/api/v1/namespaces/shop/persistentvolumeclaims", {
    metadata: {
      name: "web-data-1",
      labels: { "bramble.io/compose-project": "shop", "app.kubernetes.io/name": "web" },
      annotations: { "bramble.io/image-volume": '{"container": "web", "path": "/data", "replica": "1"}' },
    },
    spec: { accessModes: ["ReadWriteOncePod"], resources: { requests: { storage: "1Mi" } } },
  });
  expect((await bramble("diff")).err).not.toContain("web-data-1");
  for (const service of ["site: {image: web}", "web: {image: web, volumes: [db:/data]}"]) {
    changeFiles(home, file(`  ${service}\n`));
    expect((await bramble("diff")).err).toContain(
      "Its data stays in the claim web-data-1: copy it with `bramble volume save`",
    );
  }
});

it("starts an ended server again, but neither a finished script nor anything in a dry run", async () => {
  changeFiles(home, file(web, "  seed: {image: seed}\n"));
  await bramble("apply");
  const pods = "/api/v1/namespaces/shop/pods";
  await fleet.send("POST", "/api/v1/namespaces/shop/serviceaccounts", { metadata: { name: "default" } });
  for (const [name, ready] of Object.entries({ web: "False", seed: "True" })) {
    const metadata = {
      name,
      labels: { "app.kubernetes.io/name": name },
      annotations: { "bramble.io/lifecycle": "{}" },
    };
    const { body } = await fleet.send("POST", pods, { metadata, spec: { containers: [{ name, image: name }] } });
    const state = { terminated: { exitCode: 0 } };
    const containerStatuses = [{ name, image: name, imageID: "", ready: false, restartCount: 0, state }];
    const status = { phase: "Running", conditions: [{ type: "Ready", status: ready }], containerStatuses };
    await fleet.send("PUT", `${pods}/${name}/status`, { ...body, status });
  }
  expect((await bramble("diff")).err).toContain("pod/web has failed or ended, and would run again");
  const listOrders = async () => {
    const { items } = await new ApiClient(fleet.api.asTransport(administrator)).list(deploymentResource);
    return items.map((each) => `${each.metadata.name} ${containerOrderAnnotation.read(each).value?.action}`);
  };
  expect(await listOrders()).toEqual(["seed undefined", "web undefined"]);
  await bramble("apply");
  expect(await listOrders()).toEqual(["seed undefined", "web start"]);
  expect((await fleet.get(pods)).body.items).toHaveLength(2);
});

it("does not restart a service whose data no claim has, unless it is forced to", async () => {
  await bramble("apply");
  const pods = "/api/v1/namespaces/shop/pods";
  await fleet.send("POST", "/api/v1/namespaces/shop/serviceaccounts", { metadata: { name: "default" } });
  const metadata = { name: "db-1", labels: { "app.kubernetes.io/name": "db" } };
  const { body: pod } = await fleet.send("POST", pods, {
    metadata,
    spec: { containers: [{ name: "db", image: "db" }] },
  });
  const condition = { type: "bramble.io/ImageVolumesKept", status: "False", reason: "StartedWithoutClaims" };
  await fleet.send("PUT", `${pods}/db-1/status`, {
    ...pod,
    status: { conditions: [{ ...condition, message: "it is lost" }] },
  });
  expect(await bramble("apply")).toMatchObject({ code: 0, err: expect.stringContaining("Warning: db: it is lost") });
  changeFiles(home, { ".env": "PASSWORD_OF_DB=2" });
  expect(await bramble("apply")).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining("db would be restarted"),
  });
  expect((await bramble("apply --force-conflicts")).out).toContain("deployment.apps/db configured");
});

it("an account that may not list claims applies a project, which keeps its own claim", async () => {
  const api = fleet.api.asTransport(administrator);
  const withoutList: ApiTransport = {
    watch: (...request) => api.watch(...request),
    request: async (request, signal) =>
      request.method === "GET" && request.path.endsWith("/persistentvolumeclaims")
        ? {
            status: 403,
            body: {
              apiVersion: "v1",
              kind: "Status",
              status: "Failure",
              code: 403,
              reason: "Forbidden",
              message: "no list",
            },
          }
        : api.request(request, signal),
  };
  const claims = "/api/v1/namespaces/shop/persistentvolumeclaims";
  changeFiles(home, file(db));
  await bramble("apply");
  const { metadata, spec } = (await fleet.get(`${claims}/db`)).body;
  const annotations = { "bramble.io/compose-claim": "db" };
  await fleet.send("POST", claims, { metadata: { name: "shop-db", labels: metadata.labels, annotations }, spec });
  const actions = { connect: async () => connectionTo(withoutList), boardOfFleet: async () => undefined };
  expect(await brambleCommand(`apply -f ${home}`, { actions })).toMatchObject({
    code: 0,
    err: expect.stringContaining("may not list"),
  });
  const { template } = (await fleet.get("/apis/apps/v1/namespaces/shop/deployments/db")).body.spec;
  expect(template.spec.volumes[0].persistentVolumeClaim.claimName).toBe("shop-db");
});

/** Applies the project as an account that may use these API groups in the namespace `default`. */
async function applyAsUser(apiGroups: readonly string[]) {
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  const metadata = { name: "user" };
  await fleet.send("POST", `${rbac}/roles`, { metadata, rules: [{ verbs: ["*"], apiGroups, resources: ["*"] }] });
  await fleet.send("POST", `${rbac}/rolebindings`, {
    metadata,
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "user" },
    subjects: [{ kind: "ServiceAccount", namespace: "default", name: "user" }],
  });
  const connect = async () => connectionTo(accountTransport(fleet.api, { namespace: "default", name: "user" }));
  return brambleCommand(`apply -n default -f ${home}`, { actions: { connect, boardOfFleet: async () => undefined } });
}

it("applies nothing for an account that may not write NetworkPolicies", async () => {
  changeFiles(home, file(web));
  expect(await applyAsUser(["", "apps", "bramble.io"])).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining("ask for the right to write NetworkPolicies"),
  });
});

it("applies nothing of a project with an address on the LAN that the user may not take", async () => {
  const networks = "networks: {lan: {driver: macvlan}}";
  changeFiles(home, {
    "compose.yaml": `services: {a: {image: a, networks: {lan: {ipv4_address: 192.0.2.5}}}}\n${networks}`,
  });
  expect(await applyAsUser(["*"])).toMatchObject({ code: 1, out: "", err: expect.stringContaining("ipv4_address") });
});

it("applies nothing of a project that joins a network of a namespace that the user may not enter", async () => {
  const project = (name: string) =>
    `name: ${name}\nservices:\n  ${name}: {image: a, networks: [proxy]}\nnetworks: {proxy: {external: true}}`;
  changeFiles(home, { "compose.yaml": project("shop") });
  expect(await bramble("apply")).toMatchObject({ code: 0, err: "" });
  changeFiles(home, { "compose.yaml": project("blog") });
  const { code, out, err } = await applyAsUser(["*"]);
  expect(err).toMatch(/compose.yaml:3: .*the network proxy belongs to the namespace shop/);
  expect({ code, out }).toEqual({ code: 1, out: "" });
});
