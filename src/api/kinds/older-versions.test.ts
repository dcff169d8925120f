/** Manifests as older books print them, and the objects of today that they become. */
import { describe, expect, it } from "vitest";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { createErrors, kindUnderTest } from "#test/support/api/kind-under-test.ts";
import { parseOrRefuse } from "../parse-object.ts";

const { resources } = builtInKinds;

const metadata = { name: "kubia", namespace: "default" };
const labels = { app: "kubia" };
const template = { metadata: { labels }, spec: { containers: [{ name: "nodejs", image: "luksa/kubia" }] } };

/** The body as the store keeps it. */
function stored(apiVersion: string, kind: string, body: object): unknown {
  const resource = kindUnderTest(apiVersion, kind);
  expect(createErrors(resource, body)).toEqual([]);
  return JSON.parse(JSON.stringify(resource.conversion?.toStored(parseOrRefuse(resource, body))));
}

describe("a workload of an older version", () => {
  it.each([
    ["extensions/v1beta1", "Deployment", "Deployment"],
    ["extensions/v1beta1", "DaemonSet", "DaemonSet"],
    ["extensions/v1beta1", "ReplicaSet", "ReplicaSet"],
    ["apps/v1beta1", "Deployment", "Deployment"],
    ["apps/v1beta1", "StatefulSet", "StatefulSet"],
    ["apps/v1alpha1", "PetSet", "StatefulSet"],
  ])("%s %s selects what its template makes", (apiVersion, kind, today) => {
    expect(stored(apiVersion, kind, { metadata, spec: { template } })).toMatchObject({
      apiVersion: "apps/v1",
      kind: today,
      spec: { selector: { matchLabels: labels } },
    });
  });

  it("keeps a selector that it has", () => {
    const selector = { matchExpressions: [{ key: "app", operator: "Exists" }] };
    expect(stored("extensions/v1beta1", "ReplicaSet", { metadata, spec: { selector, template } })).toMatchObject({
      spec: { selector },
    });
  });

  it("needs one in apps/v1beta2, as Kubernetes demanded", () => {
    expect(createErrors(kindUnderTest("apps/v1beta2", "Deployment"), { metadata, spec: { template } })).toEqual([
      "spec.selector: Required value",
    ]);
  });

  it("is scaled like today's", () => {
    const { scale, ...resource } = kindUnderTest("extensions/v1beta1", "Deployment");
    const object = parseOrRefuse(resource, { metadata, spec: { template, replicas: 2 } });
    expect(scale?.desired(object)).toBe(2);
    expect(scale?.withDesired(object, 5)).toMatchObject({ apiVersion: "extensions/v1beta1", spec: { replicas: 5 } });
  });
});

describe("an Ingress with serviceName and servicePort", () => {
  const service = (port: object) => ({ service: { name: "kubia-nodeport", port } });
  const paths = (port: number | string) => [
    { path: "/", backend: { serviceName: "kubia-nodeport", servicePort: port } },
  ];

  it.each(["extensions/v1beta1", "networking.k8s.io/v1beta1"])("leads to the same place in %s", (apiVersion) => {
    const rules = [
      { host: "kubia.example.com", http: { paths: paths(80) } },
      { host: "named.example.com", http: { paths: paths("http") } },
    ];
    const backend = { serviceName: "kubia-nodeport", servicePort: 80 };
    const path = { path: "/", pathType: "ImplementationSpecific" };
    expect(stored(apiVersion, "Ingress", { metadata, spec: { backend, rules } })).toMatchObject({
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      spec: {
        defaultBackend: service({ number: 80 }),
        rules: [
          { host: "kubia.example.com", http: { paths: [{ ...path, backend: service({ number: 80 }) }] } },
          { host: "named.example.com", http: { paths: [{ ...path, backend: service({ name: "http" }) }] } },
        ],
      },
    });
  });

  it("needs the service", () => {
    expect(createErrors(kindUnderTest("extensions/v1beta1", "Ingress"), { metadata, spec: { backend: {} } })).toEqual([
      'spec.defaultBackend: Invalid value: "": resource or service backend is required',
    ]);
  });
});

describe("a CustomResourceDefinition of v1beta1", () => {
  const names = { kind: "Website", plural: "websites", singular: "website" };
  const spec = { group: "example.com", version: "v1", names };
  const body = (more: object) => ({ metadata: { name: "websites.example.com" }, spec: { ...spec, ...more } });
  const version = "apiextensions.k8s.io/v1beta1";
  const kind = "CustomResourceDefinition";
  const open = { "x-kubernetes-preserve-unknown-fields": true };

  it("needs no schema, and then takes any fields", () => {
    const openAPIV3Schema = { type: "object", ...open };
    expect(stored(version, kind, body({}))).toMatchObject({
      apiVersion: "apiextensions.k8s.io/v1",
      spec: {
        scope: "Namespaced",
        versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema } }],
      },
    });
  });

  it("gives each version what stands beside them, with the types that a schema left out", () => {
    const replicas = { type: "integer", minimum: 1 };
    const openAPIV3Schema = { properties: { spec: { properties: { replicas, tags: { type: "array" } } } } };
    const columns = [{ name: "Replicas", type: "integer", JSONPath: ".spec.replicas" }];
    const shared = { validation: { openAPIV3Schema }, subresources: { status: {} }, additionalPrinterColumns: columns };
    const versions = [
      { name: "v1", served: true, storage: true },
      { name: "v2", served: true, storage: false, schema: { openAPIV3Schema: { type: "object" } } },
    ];
    const today = {
      subresources: { status: {} },
      additionalPrinterColumns: [{ name: "Replicas", type: "integer", jsonPath: ".spec.replicas" }],
    };
    const properties = { replicas, tags: { type: "array", items: open } };
    const inner = { type: "object", properties: { spec: { type: "object", properties } } };
    expect(stored(version, kind, body({ ...shared, versions, preserveUnknownFields: false }))).toMatchObject({
      spec: {
        versions: [
          { name: "v1", ...today, schema: { openAPIV3Schema: inner } },
          { name: "v2", ...today, schema: { openAPIV3Schema: { type: "object" } } },
        ],
      },
    });
  });

  it("shows what its versions share beside them, so that a changed manifest changes them all", () => {
    const resource = kindUnderTest(version, kind);
    const validation = { openAPIV3Schema: { type: "object", ...open } };
    const shown = JSON.parse(JSON.stringify(parseOrRefuse(resource, body({ validation }))));
    expect(shown.spec).toMatchObject({ version: "v1", validation, versions: [{ name: "v1" }] });
    expect(shown.spec.versions[0]).not.toHaveProperty("schema");
  });
});

it("an autoscaler of v2beta1 says its targets in today's fields", () => {
  const scaleTargetRef = { apiVersion: "extensions/v1beta1", kind: "Deployment", name: "kubia" };
  const metrics = [
    { type: "Resource", resource: { name: "cpu", targetAverageUtilization: 30 } },
    { type: "Pods", pods: { metricName: "qps", targetAverageValue: "100" } },
    {
      type: "Object",
      object: { metricName: "latencyMillis", target: { kind: "Ingress", name: "frontend" }, targetValue: "20" },
    },
  ];
  const spec = { scaleTargetRef, maxReplicas: 5, metrics };
  expect(stored("autoscaling/v2beta1", "HorizontalPodAutoscaler", { metadata, spec })).toMatchObject({
    apiVersion: "autoscaling/v2",
    spec: {
      metrics: [
        { resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 30 } } },
        { pods: { metric: { name: "qps" }, target: { type: "AverageValue", averageValue: "100" } } },
        {
          object: {
            describedObject: { kind: "Ingress", name: "frontend" },
            metric: { name: "latencyMillis" },
            target: { type: "Value", value: "20" },
          },
        },
      ],
    },
  });
});

it("each hidden version names today's in Kubernetes' words, and has no short names", () => {
  const hidden = resources.filter(({ isHidden }) => isHidden);
  expect(hidden.map(({ deprecationWarning }) => deprecationWarning)).toContain(
    "extensions/v1beta1 Deployment is deprecated in v1.8+, unavailable in v1.16+; use apps/v1 Deployment",
  );
  expect(hidden.flatMap(({ shortNames, categories }) => [...shortNames, ...categories])).toEqual([]);
  expect(hidden.every(({ deprecationWarning }) => deprecationWarning !== undefined)).toBe(true);
});
