/** The commands on objects, against an API server in this process. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it, vi } from "vitest";
import { ApiError } from "#api/api-error.ts";
import type { ApiTransport } from "#api/exchange.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { takenPortsReport } from "#api/services/taken-ports.ts";
import { ApiClient } from "#client/api-client.ts";
import { FleetUnreachableError } from "#lib/errors.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { textTable } from "../output.ts";

const home = mkdtempSync(join(tmpdir(), "bramble-cli-"));
let fleet: TestApi;

beforeEach(async () => {
  fleet = await TestApi.open();
});
afterAll(() => rmSync(home, { recursive: true }));

function bramble(...words: string[]) {
  return brambleMeanwhile(async () => {}, ...words);
}

/** `meanwhile` happens whenever the command pauses. */
function brambleMeanwhile(meanwhile: () => Promise<void>, ...words: string[]) {
  const connect = async () => connectionTo(withTables(fleet.api.asTransport(administrator)));
  return brambleCommand(words, { actions: { connect }, meanwhile });
}

/** Tables are made behind the API, where it speaks HTTP. These have names alone. */
function withTables(api: ApiTransport): ApiTransport {
  return {
    watch: (...request) => api.watch(...request),
    async request(request, signal) {
      const reply = await api.request(request, signal);
      if (request.accept?.includes("as=Table") !== true || reply.status >= 400) return reply;
      const body = reply.body as { readonly items?: readonly Named[] } & Named;
      const rows = (body.items ?? [body]).map((object) => ({ cells: [object.metadata.name], object }));
      return { ...reply, body: { columnDefinitions: [{ name: "Name" }], rows } };
    },
  };
}

interface Named {
  readonly metadata: { readonly name: string };
}

function manifest(text: string): string {
  const path = join(home, "manifest.yaml");
  writeFileSync(path, text);
  return path;
}

const settings = (colour: string) =>
  manifest(`apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {colour: ${colour}}\n`);

const service = (spec: string) => `apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec: ${spec}\n`;

describe("bramble apply", () => {
  it("creates, changes and leaves alone", async () => {
    expect((await bramble("apply", "-f", settings("red"))).out).toBe("configmap/settings created\n");
    expect((await bramble("apply", "-f", settings("red"))).out).toBe("configmap/settings unchanged\n");
    expect((await bramble("apply", "-f", settings("blue"))).out).toBe("configmap/settings configured\n");
    const { body } = await fleet.get("/api/v1/namespaces/default/configmaps/settings");
    expect(body.data).toEqual({ colour: "blue" });
  });

  it("warns of a new port that a board leaves to its program", async () => {
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
    const annotations = takenPortsReport.entry(
      [80, 81].map((port) => ({ port, protocol: "TCP", holder: "the program nginx" })),
    );
    const report = async () =>
      void (await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b2", annotations } }));
    const { err } = await brambleMeanwhile(
      report,
      "apply",
      "-f",
      manifest(service("{type: LoadBalancer, ports: [{port: 80}]}")),
    );
    expect(err).toBe(
      "Warning: board b2 leaves port 80/TCP to the program nginx: stop that program or container, and the board takes the port over after a minute; or publish another port\n",
    );
  });

  it("warns a user who may not list boards, from the Service's status", async () => {
    const api = fleet.api.asTransport(administrator);
    const request: ApiTransport["request"] = async (asked, signal) =>
      asked.path === "/api/v1/nodes" ? { status: 403, body: {} } : api.request(asked, signal);
    const connect = async () => connectionTo({ request, watch: (asked, signal) => api.watch(asked, signal) });
    const ingress = [{ ip: "192.168.1.12", ports: [{ port: 80, protocol: "TCP", error: "PortTaken" }] }];
    async function meanwhile(): Promise<void> {
      const client = new ApiClient(api);
      for (const { metadata } of (await client.list(serviceResource, { namespace: "default" })).items)
        await client.mergePatchStatus(serviceResource, metadata, { status: { loadBalancer: { ingress } } });
    }
    const file = manifest(service("{type: LoadBalancer, ports: [{port: 80}]}"));
    const { err } = await brambleCommand(["apply", "-f", file], { actions: { connect }, meanwhile });
    expect(err).toMatch(/^Warning: board 192.168.1.12 leaves port 80\/TCP to another program: .*\n$/);
  });

  it("waits for a kind that the same file defines", async () => {
    const names = { kind: "Widget", listKind: "WidgetList", plural: "widgets", singular: "widget" };
    const file = manifest(`apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: ${JSON.stringify(names)}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
{apiVersion: example.org/v1, kind: Widget, metadata: {name: a}}
`);
    expect((await bramble("apply", "-f", file)).err).toContain("does not serve Widget");
    const establish = async () => {
      const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.org/status";
      const status = { acceptedNames: names, conditions: [{ type: "Established", status: "True" }] };
      await fleet.send("PATCH", path, { status }, "application/merge-patch+json");
    };
    expect((await brambleMeanwhile(establish, "apply", "-f", file)).out).toContain("widget.example.org/a created\n");
  });

  it("only says what it would do", async () => {
    const { out } = await bramble("apply", "--dry-run", "server", "-f", settings("red"));
    expect(out).toBe("configmap/settings created (server dry run)\n");
    expect((await fleet.get("/api/v1/namespaces/default/configmaps/settings")).status).toBe(404);
  });

  it.each([
    ["a ConfigMap", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {colour: red}"],
    ["a Service", service("{ports: [{port: 80}], type: NodePort, selector: {colour: red}}")],
    [
      "a Deployment",
      `apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a}
spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: red}]}}}`,
    ],
  ])("says in a dry run whether %s would change", async (_, text) => {
    const dryRun = async (changed: string) => (await bramble("apply", "-f", manifest(changed), "--dry-run")).out;
    await bramble("apply", "-f", manifest(text));
    expect(await dryRun(text.replace("red", "blue"))).toMatch(/ configured \(server dry run\)\n$/);
    expect(await dryRun(text)).toMatch(/ unchanged \(server dry run\)\n$/);
  });

  it("shows in a dry run a new namespace with its objects", async () => {
    const namespace = "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n---\n";
    const inside = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: shop}\n";
    expect((await bramble("apply", "-f", manifest(namespace + inside), "--dry-run")).out).toBe(
      "namespace/shop created (server dry run)\nconfigmap/a created (server dry run)\n",
    );
    expect((await bramble("apply", "-f", manifest(inside), "--dry-run")).code).toBe(1);
  });

  it("does not take an object's name for the kind of dry run", async () => {
    const { code, err } = await bramble("delete", "--dry-run", "configmap/a", "configmap/b");
    expect([code > 0, err]).toEqual([true, expect.stringContaining("put --dry-run last")]);
  });

  it("applies nothing if a later manifest has no name", async () => {
    const text = `${service("{ports: [{port: 80}]}")}---\napiVersion: v1\nkind: ConfigMap\nmetadata: {}\n`;
    expect(await bramble("apply", "-f", manifest(text))).toMatchObject({ code: 1, out: "" });
  });

  it("does not take fields over unless it is told to", async () => {
    await bramble("apply", "-f", settings("red"), "--field-manager", "somebody");
    const refused = await bramble("apply", "-f", settings("blue"));
    expect(refused.code).toBe(1);
    expect(refused.err).toContain("--force-conflicts");
    expect((await bramble("apply", "-f", settings("blue"), "--force-conflicts")).code).toBe(0);
  });

  it.each([
    [
      "a field that nobody knows",
      "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndta: {}\n",
      'unknown field "dta"',
    ],
    ["a kind in other letters", "apiVersion: v1\nkind: configmap\nmetadata: {name: a}\n", "did you mean ConfigMap?"],
    [
      "a removed version",
      "apiVersion: batch/v1beta1\nkind: CronJob\nmetadata: {name: a}\n",
      'no matches for kind "CronJob" in version "batch/v1beta1", which Kubernetes has removed: write it for batch/v1',
    ],
    ["a kind that is not served", "apiVersion: v9\nkind: Thing\nmetadata: {name: a}\n", "does not serve Thing of v9"],
    [
      "a kind of Flux",
      "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: a}\n",
      "helm install",
    ],
    ["what is no object", "just: text\n", "document 1 is no Kubernetes object: apiVersion is missing"],
    [
      "a label without quotes",
      "apiVersion: v1\nkind: A\nmetadata: {labels: {v: 1.10}}\n",
      "metadata.labels.v: must be text: put it in quotes",
    ],
    [
      "a number in quotes",
      service('{ports: [{port: "80"}]}'),
      'ports[0].port: Invalid value: "80": must be of type number',
    ],
    ["a value in other letters", service("{type: nodeport}"), 'supported values: "ClusterIP", "NodePort"'],
    ["a field in other letters", service("{ClusterIP: None}"), 'unknown field "spec.ClusterIP"'],
    ["a field without a value", service("{ports: [{port: }]}"), "ports[0].port: Required value"],
    ["what is no YAML", "a: [\n", "end with a ] (line 2 column 1)"],
    ["nothing", "# empty\n", "there is no object"],
    ["an object without a name", "apiVersion: v1\nkind: ConfigMap\nmetadata: {}\n", "without metadata.name"],
  ])("refuses %s, in one line", async (_, text, words) => {
    const { code, err } = await bramble("apply", "-f", manifest(text));
    expect(code).toBe(1);
    expect(err).toContain(words);
    expect(err.trim().split("\n")).toHaveLength(1);
  });

  it("reads files as kubectl does", async () => {
    const text =
      "apiVersion: v1\rkind: Pod\rmetadata:\r  creationTimestamp: null\r  labels:\r  name: octal\rspec:\r  hostNetwork: yes\r  containers: [{name: a, image: 'a:1'}]\r  volumes: [{name: v, secret: {secretName: s, defaultMode: 0400}}]\r";
    const { code, err } = await bramble("apply", "-f", manifest(text));
    expect({ code, err }).toEqual({ code: 0, err: "" });
    const { out } = await bramble("get", "pod", "octal", "-o", "json");
    const { hostNetwork, volumes } = JSON.parse(out).spec;
    expect({ hostNetwork, mode: volumes[0].secret.defaultMode }).toEqual({ hostNetwork: true, mode: 256 });
  });

  it("says how to apply what is on the web", async () => {
    const url = "https://example.org/web.yaml";
    expect((await bramble("apply", "-f", url)).err).toContain(`\`curl -fsSL ${url} | bramble apply -f -\``);
  });

  it("takes lists and several documents, in their order", async () => {
    const item = (name: string) => `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}}`;
    const { out } = await bramble(
      "apply",
      "-f",
      manifest(`${item("a")}\n---\napiVersion: v1\nkind: List\nitems:\n- ${item("b")}\n- ${item("c")}\n`),
    );
    expect(out).toBe("configmap/a created\nconfigmap/b created\nconfigmap/c created\n");
  });
});

describe("bramble get", () => {
  it("prints what apply takes back", async () => {
    await bramble("apply", "-f", settings("red"));
    const { out } = await bramble("get", "cm/settings", "-o", "yaml");
    expect((await bramble("apply", "-f", manifest(out), "--force-conflicts")).code).toBe(0);
    expect(JSON.parse((await bramble("get", "cm", "settings", "-o", "json")).out)).toMatchObject({
      kind: "ConfigMap",
      data: { colour: "red" },
    });
  });

  it("shows what it can read, and then fails for the rest", async () => {
    await bramble("apply", "-f", settings("red"));
    const { code, out, err } = await bramble("get", "cm/one", "cm/settings", "secret/other", "-o", "name");
    expect({ code, out }).toEqual({ code: 1, out: "configmap/settings\n" });
    for (const name of ["one", "other"]) expect(err).toContain(`"${name}" not found`);
  });

  it.each([
    ["name", "secret/late\n"],
    ["json", '"name": "late"'],
    ["yaml", "\n---\n"],
  ])("watches every kind that it is given, as %s", async (form, expected) => {
    await bramble("apply", "-f", settings("red"));
    const api = withTables(fleet.api.asTransport(administrator));
    const ended = new AbortController();
    const watch: ApiTransport["watch"] = async function* (request) {
      const isLast = request.path.endsWith("/secrets");
      if (isLast) await fleet.send("POST", request.path, { metadata: { name: "late" } });
      for await (const { type, object } of api.watch(request, ended.signal)) {
        yield { type, object: request.accept === undefined ? object : { rows: [{ cells: [], object }] } };
        if (isLast) ended.abort();
      }
    };
    const connect = async () => connectionTo({ ...api, watch });
    expect((await brambleCommand(`get cm,secrets -w -o ${form}`, { actions: { connect } })).out).toContain(expected);
  });

  it.each([
    ["exists", true, "NAME\ncn=ops,dc=x\ncn=ops,dc=x\n"],
    ["comes later", false, "cn=ops,dc=x\n"],
  ])("watches one object that %s, and needs no history for that", async (_, exists, expected) => {
    const name = "cn=ops,dc=x";
    const roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles";
    const create = () => fleet.send("POST", roles, { metadata: { name } });
    if (exists) await create();
    const api = withTables(fleet.api.asTransport(administrator));
    const watch: ApiTransport["watch"] = async function* (request, signal) {
      if (request.query?.["resourceVersion"] !== "0") throw new Error("compacted");
      if (!exists) await create();
      for await (const { type, object } of api.watch(request, signal)) {
        yield { type, object: { columnDefinitions: [{ name: "Name" }], rows: [{ cells: [name], object }] } };
        if (!exists || type === "DELETED") return;
        await fleet.send("DELETE", `${roles}/${name}`);
      }
    };
    const actions = { connect: async () => connectionTo({ ...api, watch }) };
    expect((await brambleCommand(`get role ${name} -w --ignore-not-found`, { actions })).out).toBe(expected);
  });

  it("prints several objects of a kind in one table", async () => {
    const two =
      "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\n";
    await bramble("apply", "-f", manifest(two));
    expect((await bramble("get", "configmaps", "a", "b")).out).toBe("NAME\na\nb\n");
    expect((await bramble("get", "cm/a", "cm/b", "-o", "name")).out).toBe("configmap/a\nconfigmap/b\n");
  });

  it("shows each object once, whatever versions its kind has", async () => {
    const spec = { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" }, maxReplicas: 3 };
    const path = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
    expect((await fleet.send("POST", path, { metadata: { name: "web" }, spec })).status).toBe(201);
    expect((await bramble("get", "all", "-o", "name")).out).toBe("horizontalpodautoscaler.autoscaling/web\n");
    const kinds = (await bramble("api-resources", "-o", "name")).out.trim().split("\n");
    expect(kinds).toContain("tokenreviews.authentication.k8s.io");
    expect(new Set(kinds).size).toBe(kinds.length);
    const shown = (await bramble("api-resources", "--verbs", "list", "-o", "name")).out;
    expect(shown).toContain("pods\n");
    expect(shown).not.toContain("reviews");
    expect((await bramble("get", "tokenreviews")).err).toContain("tokenreviews cannot be listed");
  });

  it("says what there is not", async () => {
    expect((await bramble("get", "things")).err).toContain('no kind "things": see `bramble api-resources`');
    expect((await bramble("get", "configmap/none", "-o", "json")).err).toBe(
      'bramble: configmaps "none" not found in namespace default\n',
    );
    expect(await bramble("get", "configmap/none", "-o", "json", "--ignore-not-found")).toEqual({
      code: 0,
      out: "",
      err: "",
    });
  });

  it("requests a named object only once", async () => {
    const api = fleet.api.asTransport(administrator);
    const request = vi.spyOn(api, "request");
    const connect = async () => connectionTo(api);
    await brambleCommand(["get", "namespace/default", "-o", "json"], { actions: { connect } });
    expect(request.mock.calls.filter(([{ path }]) => path === "/api/v1/namespaces/default")).toHaveLength(1);
  });
});

describe("bramble label", () => {
  beforeEach(async () => {
    await bramble("apply", "-f", settings("red"));
  });

  it("sets, refuses to replace, replaces, and takes away", async () => {
    expect((await bramble("label", "cm/settings", "a=1", "b=2")).out).toBe("configmap/settings labeled\n");
    expect((await bramble("label", "cm/settings", "a=2")).err).toContain("already has a value (1)");
    expect((await bramble("label", "cm", "settings", "a=2", "--overwrite")).out).toBe("configmap/settings labeled\n");
    expect((await bramble("label", "cm/settings", "a=2")).out).toBe("configmap/settings not labeled\n");
    expect((await bramble("label", "cm/settings", "a-", "b-")).out).toBe("configmap/settings unlabeled\n");
    expect((await fleet.get("/api/v1/namespaces/default/configmaps/settings")).body.metadata.labels ?? {}).toEqual({});
  });

  it("annotates with anything", async () => {
    await bramble("annotate", "cm/settings", "example.com/note=a = b");
    const { body } = await fleet.get("/api/v1/namespaces/default/configmaps/settings");
    expect(body.metadata.annotations).toEqual({ "example.com/note": "a = b" });
  });
});

describe("bramble delete", () => {
  it("does not take a kind alone for all of its objects", async () => {
    await bramble("apply", "-f", settings("red"));
    expect((await bramble("delete", "configmaps")).err).toContain("use --all");
    expect((await bramble("delete", "configmap", "settings")).out).toBe('configmap "settings" deleted\n');
    expect((await bramble("delete", "configmap", "settings")).code).toBe(1);
    expect((await bramble("delete", "configmap", "settings", "--ignore-not-found")).code).toBe(0);
  });

  it("deletes what manifests name", async () => {
    const file = settings("red");
    await bramble("apply", "-f", file);
    expect((await bramble("delete", "-f", file)).out).toBe('configmap "settings" deleted\n');
  });
});

describe("bramble drain", () => {
  const pod = (name: string, more: object = {}) => ({
    metadata: { name },
    spec: { nodeName: "b1", containers: [{ name: "c", image: "i" }], ...more },
  });

  beforeEach(async () => {
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  });

  it("evicts nothing where a person must decide, and says what about", async () => {
    await fleet.send("POST", "/api/v1/namespaces/default/pods", pod("alone"));
    const { code, err } = await bramble("drain", "b1");
    expect(code).toBe(1);
    expect(err).toContain("default/alone has no controller that would recreate it (--force deletes it for good)");
    expect((await fleet.get("/api/v1/namespaces/default/pods/alone")).body.metadata.deletionTimestamp).toBeUndefined();
    expect((await fleet.get("/api/v1/nodes/b1")).body.spec.unschedulable).toBe(true);
  });

  it("cordons and uncordons, and says when there is nothing to do", async () => {
    expect((await bramble("cordon", "b1")).out).toBe("node/b1 cordoned\n");
    expect((await bramble("cordon", "b1")).out).toBe("node/b1 already cordoned\n");
    expect((await bramble("uncordon", "b1")).out).toBe("node/b1 uncordoned\n");
    expect((await bramble("cordon", "b9")).err).toBe('bramble: nodes "b9" not found\n');
  });
});

describe("bramble rollout", () => {
  it("wants the kind of what it is about", async () => {
    expect((await bramble("rollout", "status", "hello")).err).toContain("`app/hello` or `daemonset/hello`");
  });

  const apps = "/apis/apps/v1/namespaces/default";
  const specWith = (image: string, labels: object) => ({
    selector: { matchLabels: { app: "web" } },
    template: { metadata: { labels: { app: "web", ...labels } }, spec: { containers: [{ name: "web", image }] } },
  });

  async function createSet(revision: string, uid: string): Promise<void> {
    const annotations = {
      "deployment.kubernetes.io/revision": revision,
      "kubernetes.io/change-cause": `picture ${revision}`,
    };
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "web", uid, controller: true }];
    const spec = specWith(`web:${revision}`, { "pod-template-hash": revision });
    const metadata = { name: `web-${revision}`, annotations, ownerReferences };
    expect((await fleet.send("POST", `${apps}/replicasets`, { metadata, spec })).status).toBe(201);
  }

  it("shows what a Deployment has been, and takes it back", async () => {
    const made = await fleet.send("POST", `${apps}/deployments`, {
      metadata: { name: "web" },
      spec: specWith("web:2", { since: "2" }),
    });
    for (const revision of ["1", "2"]) await createSet(revision, made.body.metadata.uid);
    const history = await bramble("rollout", "history", "deployment/web");
    expect(history.out).toMatch(
      /^deployment.apps\/web\nREVISION +CHANGE-CAUSE .*\n1 +picture 1 .*\n2 +picture 2 .*\n$/,
    );
    expect((await bramble("rollout", "undo", "deployment/web")).out).toBe("deployment.apps/web rolled back\n");
    const { body } = await fleet.get(`${apps}/deployments/web`);
    expect(body.metadata.annotations).toEqual({ "kubernetes.io/change-cause": "picture 1" });
    expect(body.spec.template.metadata.labels).toEqual({ app: "web" });
    expect(body.spec.template.spec.containers[0].image).toBe("web:1");
  });
});

describe("after a grant is revoked", () => {
  const runWith = (api: ApiTransport, line: string) =>
    brambleCommand(line, { actions: { connect: async () => connectionTo(api) } });

  it.each(["get pods --watch", "events --watch"])("%s reports that its watch has ended", async (line) => {
    const api = withTables({
      request: (request) => fleet.api.asTransport(administrator).request(request),
      async *watch() {
        yield { type: "BOOKMARK", object: {} };
      },
    });
    const ended = { code: 1, err: expect.stringContaining("later changes are not shown") };
    expect(await runWith(api, line)).toMatchObject(ended);
  });

  it("the next command names the cause and the remedy", async () => {
    const body = ApiError.unauthorized().toStatus();
    const api: ApiTransport = { request: async () => ({ status: 401, body }), watch: () => expect.unreachable() };
    expect((await runWith(api, "get pods")).err).toMatch(/^bramble: Unauthorized: .*revoked.*bramble access grant/);
  });
});

describe("bramble rollout status", () => {
  const deployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}
`;

  /** The voter goes away when the command begins to watch, and returns after the command's first `pauses` pauses. */
  async function followWhileVoterIsAway(pauses: number) {
    await bramble("apply", "-f", manifest(deployment));
    const real = fleet.api.asTransport(administrator);
    let paused = 0;
    const api: ApiTransport = {
      request: (...request) => real.request(...request),
      async *watch() {
        if (paused < pauses) throw new FleetUnreachableError("b1 does not answer");
        await bramble("delete", "deployment", "web");
        yield { type: "DELETED", object: {} };
      },
    };
    const meanwhile = async () => {
      paused += 1;
    };
    const connect = async () => connectionTo(api);
    return brambleCommand("rollout status deployment/web", { actions: { connect }, meanwhile });
  }

  it("goes on when a voter has restarted", async () => {
    const { err } = await followWhileVoterIsAway(3);
    expect(err).toMatch(/^Trying again for up to 120 s: b1 does not answer\nbramble: .*web was deleted\n$/);
  });

  it("pauses after a watch that the server has ended at once", async () => {
    await bramble("apply", "-f", manifest(deployment));
    const real = fleet.api.asTransport(administrator);
    let watches = 0;
    const api: ApiTransport = {
      request: (...request) => real.request(...request),
      // biome-ignore lint/correctness/useYield: it ends without an event
      async *watch() {
        watches += 1;
        expect(watches).toBe(1);
      },
    };
    const meanwhile = async () => void (await bramble("delete", "deployment", "web"));
    const actions = { connect: async () => connectionTo(api) };
    expect((await brambleCommand("rollout status deployment/web", { actions, meanwhile })).err).toMatch("was deleted");
  });

  it("gives up when the voter stays away", async () => {
    const result = await followWhileVoterIsAway(Number.POSITIVE_INFINITY);
    expect(result).toMatchObject({ code: 2, err: expect.stringMatching(/\nbramble: b1 does not answer\n$/) });
  });
});

describe("bramble rollout undo", () => {
  it("returns a StatefulSet to the template of an earlier revision, and changes nothing else in it", async () => {
    const sets = "/apis/apps/v1/namespaces/default/statefulsets";
    const template = (image: string) => ({
      metadata: { labels: { app: "db" } },
      spec: { containers: [{ name: "db", image }] },
    });
    const spec = { serviceName: "db", selector: { matchLabels: { app: "db" } }, template: template("db:2") };
    const { uid } = (await fleet.send("POST", sets, { metadata: { name: "db" }, spec })).body.metadata;
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "StatefulSet", name: "db", uid, controller: true }];
    for (const revision of [1, 2]) {
      const data = { spec: { template: { ...template(`db:${revision}`), $patch: "replace" } } };
      const body = { metadata: { name: `db-${revision}`, ownerReferences }, revision, data };
      const made = await fleet.send("POST", "/apis/apps/v1/namespaces/default/controllerrevisions", body);
      expect(made.status).toBe(201);
    }
    expect((await bramble("rollout", "history", "sts/db")).out).toMatch(
      /\n1 +<none> .*\n2 +<none> .* image db:1 -> db:2\n$/,
    );
    const before = structuredClone((await fleet.get(`${sets}/db`)).body.spec);
    expect((await bramble("rollout", "undo", "sts/db")).out).toBe("statefulset.apps/db rolled back\n");
    before.template.spec.containers[0].image = "db:1";
    expect((await fleet.get(`${sets}/db`)).body.spec).toEqual(before);
    expect((await bramble("rollout", "history", "job/x")).err).toContain("a job has no revisions");
  });
});

describe("bramble steers workloads", () => {
  const deployments = "/apis/apps/v1/namespaces/default/deployments";
  const batch = "/apis/batch/v1/namespaces/default";
  const pod = { containers: [{ name: "main", image: "main:1" }] };

  async function createDeployment(): Promise<void> {
    const template = { metadata: { labels: { app: "web" } }, spec: pod };
    const spec = { selector: { matchLabels: { app: "web" } }, template };
    expect((await fleet.send("POST", deployments, { metadata: { name: "web" }, spec })).status).toBe(201);
  }

  async function createCronJob(): Promise<string> {
    const template = { spec: { ...pod, restartPolicy: "Never" } };
    const jobTemplate = { metadata: { labels: { app: "backup" } }, spec: { backoffLimit: 2, template } };
    const spec = { schedule: "0 3 * * *", jobTemplate };
    return (await fleet.send("POST", `${batch}/cronjobs`, { metadata: { name: "backup" }, spec })).body.metadata.uid;
  }

  it("scales what has a number of pods", async () => {
    await createDeployment();
    expect((await bramble("scale", "deployment/web", "--replicas", "3")).out).toBe("deployment.apps/web scaled\n");
    expect((await fleet.get(`${deployments}/web`)).body.spec.replicas).toBe(3);
    expect((await bramble("scale", "daemonset/web", "--replicas=3")).err).toContain("a daemonset cannot be scaled");
    expect((await bramble("scale", "deployment/none", "--replicas=3")).err).toContain(
      'deployments.apps "none" not found',
    );
  });

  it("creates an autoscaler", async () => {
    await createDeployment();
    const { out } = await bramble("autoscale", "deployment", "web", "--min=2", "--max=5", "--cpu-percent=60");
    expect(out).toBe("horizontalpodautoscaler.autoscaling/web autoscaled\n");
    const { body } = await fleet.get("/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/web");
    expect(body.spec).toMatchObject({
      scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" },
      minReplicas: 2,
      maxReplicas: 5,
      metrics: [{ resource: { name: "cpu", target: { averageUtilization: 60 } } }],
    });
  });

  it("runs a CronJob now, as kubectl does", async () => {
    const uid = await createCronJob();
    expect((await bramble("create", "job", "now", "--from=cronjob/backup")).out).toBe("job.batch/now created\n");
    const { metadata, spec } = (await fleet.get(`${batch}/jobs/now`)).body;
    expect(metadata.annotations).toEqual({ "cronjob.kubernetes.io/instantiate": "manual" });
    expect(metadata.labels).toMatchObject({ app: "backup" });
    const owner = { apiVersion: "batch/v1", kind: "CronJob", name: "backup", uid, controller: true };
    expect(metadata.ownerReferences).toEqual([owner]);
    expect(spec.backoffLimit).toBe(2);
    expect((await bramble("create", "job", "x", "--from=deployment/web")).err).toContain("--from needs a CronJob");
  });

  it("suspends and resumes CronJobs, and pauses Deployments", async () => {
    await createCronJob();
    await createDeployment();
    const isSuspended = async () => (await fleet.get(`${batch}/cronjobs/backup`)).body.spec.suspend;
    expect((await bramble("suspend", "cronjob/backup")).out).toBe("cronjob.batch/backup suspended\n");
    expect(await isSuspended()).toBe(true);
    expect((await bramble("resume", "cronjob/backup")).out).toBe("cronjob.batch/backup resumed\n");
    expect(await isSuspended()).toBe(false);
    expect((await bramble("suspend", "deployment/web")).err).toContain("only a Job, CronJob or BoardJob can");
    expect((await bramble("rollout", "pause", "deployment/web")).out).toBe("deployment.apps/web paused\n");
    expect((await bramble("rollout", "resume", "deployment/web")).out).toBe("deployment.apps/web resumed\n");
    expect((await bramble("rollout", "restart", "deployment/web")).out).toBe("deployment.apps/web restarted\n");
    for (const verb of ["restart", "status"])
      expect((await bramble("rollout", verb, "cronjob/backup")).err).toContain("a cronjob has no rollout");
  });
});

describe("bramble completion", () => {
  it.each(["bash", "zsh", "fish"])("knows the commands and their options, for %s", async (shell) => {
    const { code, out } = await bramble("completion", shell);
    expect(code).toBe(0);
    for (const word of ["rollout", "cordon", "force-conflicts"]) expect(out).toContain(word);
    expect(out).toContain("bash zsh fish");
  });
});

describe("--dry-run", () => {
  it.each([
    ["false", 200],
    ["none", 200],
    ["true", 404],
    ["client", 404],
  ])("=%s", async (value, status) => {
    const path = "/api/v1/namespaces/default/configmaps/settings";
    await bramble("apply", `--dry-run=${value}`, "-f", settings("red"));
    expect((await fleet.get(path)).status).toBe(status);
    await bramble("apply", "-f", settings("red"));
    await bramble("label", "configmap", "settings", "a=b", `--dry-run=${value}`);
    expect((await fleet.get(path)).body.metadata.labels?.a).toBe(status === 200 ? "b" : undefined);
    await bramble("delete", "configmap", "settings", `--dry-run=${value}`);
    expect((await fleet.get(path)).status).toBe(status === 200 ? 404 : 200);
  });
});

describe("control characters in users' text", () => {
  const text = "a\u001b[2J\u001b]0;TITLE\u0007\u009b1m\u202eb\rc";

  beforeEach(async () => {
    const place = "/api/v1/namespaces/default";
    const metadata = { name: "settings", annotations: { note: text } };
    await fleet.send("POST", `${place}/configmaps`, { metadata, data: { colour: text } });
    const involvedObject = { kind: "ConfigMap", namespace: "default", name: "settings" };
    await fleet.send("POST", `${place}/events`, { metadata: { name: "e" }, involvedObject, message: text });
  });

  it.each([["events"], ["describe", "configmap", "settings"], ["get", text], ["diff", "-f", "FILE"]])(
    "do not reach the terminal from %s",
    async (...words) => {
      const { out, err } = await bramble(...words.map((word) => (word === "FILE" ? settings("red") : word)));
      expect(out + err).toContain("TITLE");
      expect((out + err).replaceAll("\n", "")).not.toMatch(/[\p{Cc}\u202e]/u);
    },
  );

  it.each(["json", "yaml"])("stay what they are in -o %s", async (form) => {
    const { out } = await bramble("get", "configmap", "settings", "-o", form);
    expect(out).toContain("\u202e");
  });

  it("begin no row of a table", () => {
    expect(textTable([["a\nforged", "b"]])).toBe("a forged   b\n");
  });
});
