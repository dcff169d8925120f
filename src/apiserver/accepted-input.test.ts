/** Unusual input that is accepted as in Kubernetes, and input that is refused because it could do nothing. */
import { beforeEach, describe, expect, it } from "vitest";
import type { LooseReply } from "#test/support/apiserver/test-api.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const core = "/api/v1/namespaces/default";
const metadata = { name: "web" };
const container = { name: "a", image: "a:1" };
const claimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };

let server: TestApi;
beforeEach(async () => {
  server = await TestApi.open();
});

const create = (plural: string, more: object): Promise<LooseReply> =>
  server.send("POST", `${core}/${plural}`, { metadata, ...more });
const createPod = (spec: object, more: object = {}): Promise<LooseReply> =>
  create("pods", { spec: { containers: [{ ...container, ...more }], ...spec } });
const patch = (path: string, body: object): Promise<LooseReply> =>
  server.send("PATCH", `${core}/${path}`, body, "application/strategic-merge-patch+json");
const warned = (text: string): object => ({ status: 201, warnings: [expect.stringContaining(text)] });
const refused = (field: string): object => ({ status: 422, body: { details: { causes: [{ field }] } } });

describe("is accepted", () => {
  it("a negative grace period, as one second; a template keeps it", async () => {
    const spec = { terminationGracePeriodSeconds: -1, containers: [container] };
    expect((await createPod(spec)).body.spec.terminationGracePeriodSeconds).toBe(1);
    const reply = await create("podtemplates", { template: { spec } });
    expect(reply).toMatchObject({ ...warned("treated as 1"), body: { template: { spec } } });
  });

  it("a container's own restart policy, with a warning", async () => {
    expect(await createPod({}, { restartPolicy: "Wrong" })).toMatchObject(refused("spec.containers[0].restartPolicy"));
    expect(await createPod({}, { restartPolicy: "Never" })).toMatchObject(warned("the pod's restartPolicy decides"));
  });

  it("an empty data source, as none", async () => {
    const { status, body } = await create("persistentvolumeclaims", { spec: { ...claimSpec, dataSource: {} } });
    expect([status, body.spec.dataSource]).toEqual([201, undefined]);
  });

  it("a node's podCIDR that differs from its list, if it is a range", async () => {
    const node = (podCIDR: string) =>
      server.send("POST", "/api/v1/nodes", { metadata, spec: { podCIDR, podCIDRs: ["10.42.1.0/24"] } });
    expect(await node("a")).toMatchObject(refused("spec.podCIDRs[0]"));
    expect((await node("10.42.2.0/24")).body.spec.podCIDRs).toEqual(["10.42.2.0/24"]);
  });

  it("an event about another namespace, in the newer form alone", async () => {
    const involvedObject = { kind: "Pod", name: "a", namespace: "other" };
    expect(await create("events", { involvedObject })).toMatchObject(refused("involvedObject.namespace"));
    expect((await create("events", { involvedObject, eventTime: "2020-01-01T00:00:00.000000Z" })).status).toBe(201);
  });
});

describe("a selector that can match nothing gets a warning", () => {
  const term = (operator: string, value: string): object => ({
    matchExpressions: [{ key: "a", operator, values: [value] }],
  });
  const noPod = "labelSelector: a null labelSelector results in matching no pod";
  const required = "requiredDuringSchedulingIgnoredDuringExecution";
  const preferred = "preferredDuringSchedulingIgnoredDuringExecution";

  it.each<[string, object]>([
    ["values[0]: Gt needs a whole number", { nodeAffinity: { [required]: { nodeSelectorTerms: [term("Gt", "b")] } } }],
    ["values[0]: ! is invalid", { nodeAffinity: { [preferred]: [{ weight: 1, preference: term("In", "!") }] } }],
    [`[0].${noPod}`, { podAffinity: { [required]: [{ topologyKey: "a" }] } }],
    [
      `podAffinityTerm.${noPod}`,
      { podAntiAffinity: { [preferred]: [{ weight: 1, podAffinityTerm: { topologyKey: "a" } }] } },
    ],
  ])("%s", async (text, affinity) => expect(await createPod({ affinity })).toMatchObject(warned(text)));

  it("in a spread constraint", async () => {
    const topologySpreadConstraints = [{ maxSkew: 1, topologyKey: "a", whenUnsatisfiable: "DoNotSchedule" }];
    expect(await createPod({ topologySpreadConstraints })).toMatchObject(warned(noPod));
  });

  it("in a volume", async () => {
    const nodeAffinity = { required: { nodeSelectorTerms: [term("Lt", "b")] } };
    const spec = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, local: { path: "/a" }, nodeAffinity };
    const reply = await server.send("POST", "/api/v1/persistentvolumes", { metadata, spec });
    expect(reply).toMatchObject(warned("Lt needs a whole number"));
  });
});

describe("is refused only if it can do nothing", () => {
  it("a bound of a LimitRange", async () => {
    const range = (item: object) => create("limitranges", { spec: { limits: [{ type: "Pod", ...item }] } });
    expect(await range({ max: { "a b": "1" } })).toMatchObject(refused("spec.limits[0].max[a b]"));
    const wide = { min: { cpu: "1" }, max: { cpu: "2" }, maxLimitRequestRatio: { cpu: "3" } };
    expect(await range(wide)).toMatchObject(warned("ratio 3 is greater than max/min = 2/1"));
  });

  it("a scope that does not fit a quota's resources", async () => {
    const scopeSelector = { matchExpressions: [{ scopeName: "PriorityClass", operator: "Exists" }] };
    const quota = (hard: object) => create("resourcequotas", { spec: { hard, scopeSelector } });
    expect(await quota({ services: "1" })).toMatchObject(refused("spec.scopeSelector.matchExpressions"));
    expect(await quota({ services: "1", pods: "1" })).toMatchObject(warned("applied to resource services"));
  });

  it("another class of service in a pod's status", async () => {
    await createPod({});
    expect(await patch("pods/web/status", { status: { qosClass: "Guaranteed" } })).toMatchObject(
      refused("status.qosClass"),
    );
    expect((await patch("pods/web/status", { status: { qosClass: null } })).status).toBe(200);
  });

  it("a resize of the policy", async () => {
    await createPod({}, { resources: { requests: { cpu: "1" } } });
    const resizePolicy = [{ resourceName: "cpu", restartPolicy: "RestartContainer" }];
    const resize = (more: object) =>
      patch("pods/web/resize", { spec: { containers: [{ name: "a", resizePolicy, ...more }] } });
    expect(await resize({})).toMatchObject(refused("spec"));
    expect((await resize({ resources: { requests: { cpu: "2" } } })).status).toBe(200);
  });

  it("a new address of a Service that is no LoadBalancer", async () => {
    const at = (ip: string) => patch("services/web/status", { status: { loadBalancer: { ingress: [{ ip }] } } });
    await create("services", { spec: { type: "LoadBalancer", ports: [{ port: 80 }] } });
    expect((await at("192.0.2.1")).status).toBe(200);
    expect((await patch("services/web", { spec: { type: "ClusterIP" } })).status).toBe(200);
    expect(await at("192.0.2.2")).toMatchObject(refused("status.loadBalancer.ingress"));
  });
});
