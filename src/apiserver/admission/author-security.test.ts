import { beforeEach, expect, it } from "vitest";
import { addedVariables } from "#api/rules/added-variables.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { describeConnection } from "../streams/connect-options.ts";

const team = { user: "team", groups: ["system:authenticated"] };
const core = "/api/v1/namespaces/shop";
const sets = "/apis/apps/v1/namespaces/shop/daemonsets";
const rbac = "/apis/rbac.authorization.k8s.io/v1";
let test: TestApi;

const binding = (name: string) => ({
  metadata: { name },
  roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
  subjects: [{ kind: "User", name }],
});
const podSpec = (spec: object = {}, container: object = {}) => ({
  containers: [{ name: "c", image: "till:1", ...container }],
  ...spec,
});
const root = podSpec({ volumes: [{ name: "root", hostPath: { path: "/" } }] });
const daemonSet = (spec: object, labels = {}) => ({
  metadata: { name: "till", labels },
  spec: { selector: { matchLabels: { app: "till" } }, template: { metadata: { labels: { app: "till" } }, spec } },
});
const create = (path: string, body: object, user = team) => test.api.request({ method: "POST", path, body }, user);
const patch = (path: string, body: object) =>
  test.api.request({ method: "PATCH", path, body, contentType: "application/merge-patch+json" }, team);

beforeEach(async () => {
  test = await TestApi.open();
  await test.send("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
  await test.send("POST", `${rbac}/namespaces/shop/rolebindings`, binding("team"));
});

it.each<[string, string, object]>([
  ["pod", `${core}/pods`, { metadata: { name: "till" }, spec: root }],
  ["DaemonSet", sets, daemonSet(root)],
  [
    "host port outside a Compose project",
    sets,
    daemonSet(podSpec({}, { ports: [{ containerPort: 80, hostPort: 81 }] })),
  ],
  [
    "CronJob",
    "/apis/batch/v1/namespaces/shop/cronjobs",
    {
      metadata: { name: "till" },
      spec: { schedule: "@daily", jobTemplate: { spec: { template: { spec: { ...root, restartPolicy: "Never" } } } } },
    },
  ],
  [
    "BoardJob",
    "/apis/bramble.io/v1/namespaces/shop/boardjobs",
    { metadata: { name: "till" }, spec: { template: { spec: { ...root, restartPolicy: "Never" } } } },
  ],
])(
  "refuses a %s that reaches the board from a user of one namespace, but not from the owner",
  async (_, path, body) => {
    const message = expect.stringMatching(/violates PodSecurity "baseline:latest".*bramble label namespace shop/);
    expect(await create(path, body)).toMatchObject({ status: 403, body: { message } });
    expect(await create(path, body, administrator)).toMatchObject({ status: 201 });
  },
);

it("accepts such a pod in a privileged namespace, and from a user of all namespaces", async () => {
  await test.send("POST", `${rbac}/clusterrolebindings`, binding("operator"));
  expect(await create(sets, daemonSet(root), { ...team, user: "operator" })).toMatchObject({ status: 201 });
  const labels = { "pod-security.kubernetes.io/enforce": "privileged" };
  await test.send("PUT", core, { metadata: { name: "shop", labels } });
  expect(await create(`${core}/pods`, { metadata: { name: "till" }, spec: root })).toMatchObject({ status: 201 });
});

it("accepts a Compose service's published port, unless another namespace serves it", async () => {
  const service = (hostPort: number) =>
    daemonSet(podSpec({}, { ports: [{ containerPort: 80, hostPort }] }), { "bramble.io/compose-project": "shop" });
  const spec = { type: "NodePort", ports: [{ port: 80, nodePort: 30080 }] };
  await test.send("POST", "/api/v1/namespaces/default/services", { metadata: { name: "web" }, spec });
  expect(await create(sets, service(30080))).toMatchObject({ status: 403 });
  expect(await create(sets, service(8080))).toMatchObject({ status: 201 });
});

it("lets the user restart the owner's privileged workload, but not change what it runs", async () => {
  await create(sets, daemonSet(root), administrator);
  const annotations = { "kubectl.kubernetes.io/restartedAt": "2027-01-01T00:00:00Z" };
  expect(await patch(`${sets}/till`, { spec: { template: { metadata: { annotations } } } })).toMatchObject({
    status: 200,
  });
  const spec = podSpec({}, { image: "shell:1" });
  expect(await patch(`${sets}/till`, { spec: { template: { spec } } })).toMatchObject({ status: 403 });
});

it("keeps the user out of the owner's privileged pod, but not out of others", async () => {
  await create(`${core}/pods`, { metadata: { name: "agent" }, spec: root }, administrator);
  await create(`${core}/pods`, { metadata: { name: "till" }, spec: podSpec() });
  const enter = (pod: string, user = team) => {
    const connection = describeConnection({ type: "exec", namespace: "shop", pod }, new URLSearchParams("command=sh"));
    return test.api.admitConnection(connection ?? expect.unreachable(), user, new AbortController().signal);
  };
  await expect(enter("agent")).rejects.toThrow("hostPath");
  await enter("agent", administrator);
  await enter("till");
});

it("refuses that user the values of a pod that reaches the board, but not those of another pod", async () => {
  const reading = (name: string) => ({ envFrom: [{ secretRef: { name } }] });
  await create(sets, daemonSet(podSpec({ hostPID: true }, reading("of-root"))), administrator);
  await create(`${core}/pods`, { metadata: { name: "plain" }, spec: podSpec({}, reading("of-plain")) });
  const annotations = { "bramble.io/nodes": "site=north" };
  const write = async (name: string, labels = {}) =>
    (await create(`${core}/secrets`, { metadata: { name, labels, annotations }, stringData: { A: "b" } })).status;
  const variant = { "bramble.io/variant-of": "of-root" };
  expect([await write("of-root"), await write("for-b1", variant), await write("of-plain")]).toEqual([403, 403, 201]);
});

it("counts the added variables of such a pod as its values", async () => {
  const add = (name: string) => ({
    annotations: addedVariables.entry([{ container: "c", kind: "Secret", name, key: "LD_PRELOAD" }]),
  });
  await create(sets, { ...daemonSet(root), metadata: { name: "till", ...add("of-root") } }, administrator);
  const written = await create(`${core}/secrets`, { metadata: { name: "of-root" }, stringData: { LD_PRELOAD: "x" } });
  const renamed = await patch(`${sets}/till`, { metadata: add("mine") });
  const labelled = await patch(`${sets}/till`, { metadata: { labels: { team: "a" } } });
  expect([written.status, renamed.status, labelled.status]).toEqual([403, 403, 200]);
});

it("lets that user neither add variables through the fleet's record, nor choose a Project's revision", async () => {
  const added = [{ container: "c", kind: "Secret", name: "mine", key: "LD_PRELOAD" }];
  const annotations = { "bramble.io/values-record": JSON.stringify({ first: "", seen: {}, added }) };
  await create(sets, daemonSet(root), administrator);
  const recorded = await patch(`${sets}/till`, { metadata: { annotations } });
  expect(recorded.status).toBe(200);
  expect.soft(JSON.stringify(recorded.body)).not.toContain("LD_PRELOAD");

  const projects = "/apis/bramble.io/v1/namespaces/shop/projects";
  const spec = (revision: number) => ({ current: { revision, template: { spec: podSpec() } } });
  await create(projects, { metadata: { name: "shop" }, spec: spec(2) }, administrator);
  expect(await patch(`${projects}/shop`, { spec: spec(1) })).toMatchObject({
    status: 200,
    body: { spec: { current: { revision: 2 } } },
  });
});
