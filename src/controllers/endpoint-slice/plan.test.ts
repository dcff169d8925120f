import { describe, expect, it } from "vitest";
import { endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { makePod, makeService, readyConditions } from "#test/support/client/objects.ts";
import { type EndpointSlicePlan, planEndpointSlices } from "./plan.ts";

const web = makeService("web", { spec: { ports: [{ port: 80, targetPort: "http" }] } });
const container = (port: number) => ({
  containers: [{ name: "main", image: "hello:1", ports: [{ name: "http", containerPort: port }] }],
});

const makeWebPod = (
  name: string,
  { ready = true, port = 8080, ip = "10.42.1.5", deleted = false, phase = "Running" },
) =>
  makePod(name, {
    metadata: { labels: { app: "web" }, ...(deleted && { deletionTimestamp: "2026-01-01T00:00:00Z" }) },
    spec: { nodeName: "b1", ...container(port) },
    status: { phase, podIP: ip, conditions: ready ? readyConditions : [{ type: "Ready", status: "False" }] },
  });

const plan = (
  service = web,
  pods = [makeWebPod("web-1", {})],
  current: Parameters<typeof planEndpointSlices>[2] = [],
) => planEndpointSlices(service, pods, current, () => undefined);

/** What the plan creates, as the API stores it. */
const stored = ({ create }: EndpointSlicePlan) =>
  create.map((slice, index) => {
    const parsed = endpointSliceResource.schema.parse({
      ...slice,
      metadata: { ...slice.metadata, name: `s${index}`, uid: `s${index}` },
    });
    expect(endpointSliceResource.validate(parsed)).toEqual([]);
    return parsed;
  });

describe("planEndpointSlices", () => {
  it("describes the pods as Kubernetes does", () => {
    const pod = makeWebPod("web-1", {});
    const [slice] = stored(planEndpointSlices(web, [pod], [], () => "attic"));
    expect(slice).toMatchObject({
      metadata: {
        generateName: "web-",
        labels: {
          "kubernetes.io/service-name": "web",
          "endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io",
        },
        annotations: { "endpoints.kubernetes.io/last-change-trigger-time": "2026-01-01T00:00:00Z" },
        ownerReferences: [{ kind: "Service", name: "web", uid: "uid-web", controller: true }],
      },
      addressType: "IPv4",
      ports: [{ name: "", port: 8080, protocol: "TCP" }],
      endpoints: [
        {
          addresses: ["10.42.1.5"],
          conditions: { ready: true, serving: true, terminating: false },
          nodeName: "b1",
          targetRef: { kind: "Pod", namespace: "default", name: "web-1", uid: "uid-web-1" },
          zone: "attic",
        },
      ],
    });
  });

  it.each([
    ["a pod that is ready", {}, "ready serving"],
    ["one that is not", { ready: false }, ""],
    ["one that ends and still serves", { deleted: true }, "serving terminating"],
    ["one that ends and does not", { deleted: true, ready: false }, "terminating"],
    ["one that has ended", { phase: "Succeeded" }, undefined],
    ["one without an address", { ip: "" }, undefined],
  ])("%s", (_, how, expected) => {
    const [slice] = stored(plan(web, [makeWebPod("web-1", how)]));
    const conditions = slice?.endpoints[0]?.conditions;
    const shown = conditions && Object.entries(conditions).flatMap(([name, holds]) => (holds ? name : []));
    expect(shown?.join(" ")).toBe(expected);
  });

  it("has a slice for each set of ports", () => {
    const pods = [makeWebPod("a", {}), makeWebPod("b", { port: 9090, ip: "10.42.1.6" })];
    expect(stored(plan(web, pods)).map(({ ports, endpoints }) => [ports[0]?.port, endpoints.length])).toEqual([
      [8080, 1],
      [9090, 1],
    ]);
  });

  it("writes nothing where nothing has changed, and one slice where a pod has", () => {
    const pods = ["1", "2"].map((end) => makeWebPod(`web-${end}`, { ip: `10.42.1.${end}` }));
    const slices = stored(plan(web, pods));
    expect(plan(web, pods, slices)).toEqual({ create: [], update: [], remove: [], missingPorts: [] });
    const later = { ...readyConditions[1], status: "False", lastTransitionTime: "2026-02-01T00:00:00Z" };
    const unready = makePod("web-2", { ...pods[1], status: { podIP: "10.42.1.2", conditions: [later] } });
    const { update } = plan(web, [...pods.slice(0, 1), unready], slices);
    expect(update).toHaveLength(1);
    expect(update[0]?.metadata.annotations).toEqual({
      "endpoints.kubernetes.io/last-change-trigger-time": "2026-02-01T00:00:00Z",
    });
  });

  it("keeps one empty slice for a Service whose pods are gone", () => {
    const slices = stored(plan());
    const [left] = plan(web, [], slices).update;
    expect(left).toMatchObject({ metadata: { name: "s0" }, endpoints: [], ports: [] });
    expect(stored(plan(web, []))).toMatchObject([{ endpoints: [] }]);
  });

  it("replaces slices of an earlier Service of the same name, and removes all without a selector", () => {
    const slices = stored(plan());
    const again = makeService("web", { metadata: { uid: "another" }, spec: web.spec });
    expect(plan(again, undefined, slices)).toMatchObject({ create: [{}], update: [], remove: slices });
    const bare = makeService("web", { spec: { selector: undefined } });
    expect(plan(bare, undefined, slices)).toMatchObject({ create: [], remove: slices });
    const alias = makeService("web", { spec: { type: "ExternalName", externalName: "example.com" } });
    expect(plan(alias, undefined, slices)).toMatchObject({ create: [], remove: slices });
  });

  it("makes no new slices for a Service that is being deleted", () => {
    const metadata = { deletionTimestamp: "2026-01-01T00:00:00Z" };
    expect(plan(makeService("web", { metadata, spec: web.spec })).create).toEqual([]);
  });

  it("names target ports that no pod has", () => {
    const service = makeService("web", { spec: { ports: [{ port: 80, targetPort: "admin" }] } });
    expect(plan(service).missingPorts).toEqual(["admin"]);
    expect(plan(service, []).missingPorts).toEqual([]);
  });
});
