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

  it("leads to the same place", () => {
    const rules = [
      { host: "kubia.example.com", http: { paths: paths(80) } },
      { host: "named.example.com", http: { paths: paths("http") } },
    ];
    const backend = { serviceName: "kubia-nodeport", servicePort: 80 };
    const path = { path: "/", pathType: "ImplementationSpecific" };
    expect(stored("extensions/v1beta1", "Ingress", { metadata, spec: { backend, rules } })).toMatchObject({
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

it("each hidden version names today's in Kubernetes' words, and has no short names", () => {
  const hidden = resources.filter(({ isHidden }) => isHidden);
  expect(hidden.map(({ deprecationWarning }) => deprecationWarning)).toContain(
    "extensions/v1beta1 Deployment is deprecated in v1.8+, unavailable in v1.16+; use apps/v1 Deployment",
  );
  expect(hidden.flatMap(({ shortNames, categories }) => [...shortNames, ...categories])).toEqual([]);
  expect(hidden.every(({ deprecationWarning }) => deprecationWarning !== undefined)).toBe(true);
});
