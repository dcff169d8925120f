/** Rules that earlier releases did not have, and answers that clients of today's Kubernetes expect. */
import { beforeEach, describe, expect, it } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";

const core = "/api/v1/namespaces/default";
const jobs = "/apis/batch/v1/namespaces/default/jobs";
const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const metadata = { name: "web" };
const labels = { app: "web" };
const container = { name: "a", image: "a:1" };

type Request = readonly [path: string, body: object];
const pod = (spec: object, more = {}): Request => [
  `${core}/pods`,
  { metadata, spec: { containers: [{ ...container, ...more }], ...spec } },
];
const volume = (source: object) => pod({ volumes: [{ name: "v", ...source }] });
const template = { metadata: { labels }, spec: { containers: [container], restartPolicy: "Never" } };
const job = (spec: object): Request => [
  jobs,
  { metadata, spec: { completions: 4, completionMode: "Indexed", template, ...spec } },
];
const secret = (type: string, stringData: object): Request => [`${core}/secrets`, { metadata, type, stringData }];
const definition = (property: object): Request => {
  const schema = { openAPIV3Schema: { type: "object", properties: { a: property } } };
  const spec = { group: "example.com", scope: "Cluster", names: { plural: "things", kind: "Thing" } };
  return [
    definitions,
    { metadata: { name: "things.example.com" }, spec: { ...spec, versions: [{ name: "v1", storage: true, schema }] } },
  ];
};
const statefulSet = (spec: object): Request => [
  "/apis/apps/v1/namespaces/default/statefulsets",
  {
    metadata,
    spec: { selector: { matchLabels: labels }, template: { ...template, spec: { containers: [container] } }, ...spec },
  },
];

let server: TestApi;
beforeEach(async () => {
  server = await TestApi.open();
});

const fieldsOf = ({ details }: { details?: { causes: { field: string }[] } }) =>
  details?.causes.map(({ field }) => field);

describe("what Kubernetes refuses", () => {
  it.each<[string, Request]>([
    ["seccompProfile.localhostProfile", pod({ securityContext: { seccompProfile: { type: "Localhost" } } })],
    ["supplementalGroups[0]", pod({ securityContext: { supplementalGroups: [-1] } })],
    ["spec.resources.requests", pod({ resources: { requests: { cpu: "2" }, limits: { cpu: "1" } } })],
    ["resources.requests", pod({}, { resources: { requests: { "a.io/b": "1" }, limits: { "a.io/b": "2" } } })],
    [
      "resourceFieldRef.resource",
      pod({}, { env: [{ name: "A", valueFrom: { resourceFieldRef: { resource: "a" } } }] }),
    ],
    ["configMapRef.name", pod({}, { envFrom: [{ configMapRef: { name: "Bad Value!" } }] })],
    ["tolerations[0].value", pod({ tolerations: [{ key: "a", value: "Bad Value!" }] })],
    ["fieldRef.fieldPath", volume({ downwardAPI: { items: [{ path: "a", fieldRef: { fieldPath: "a" } }] } })],
    ["projected.path", volume({ projected: { sources: [{ serviceAccountToken: { path: "/a/../b" } }] } })],
    ["succeededIndexes", job({ successPolicy: { rules: [{ succeededIndexes: "2-1" }] } })],
    ["managedBy", job({ managedBy: "nobody" })],
    ["serviceName", statefulSet({ serviceName: "a.b" })],
    ["data[.dockerconfigjson]", secret("kubernetes.io/dockerconfigjson", { ".dockerconfigjson": "a" })],
    ["properties[a].default", definition({ type: "string", maxLength: 1, default: "long" })],
    [
      "x-kubernetes-list-map-keys",
      definition({ type: "array", items: { type: "object" }, "x-kubernetes-list-type": "map" }),
    ],
  ])("is refused, with the field %s", async (field, [path, body]) => {
    const reply = await server.send("POST", path, body);
    expect([reply.status, fieldsOf(reply.body)]).toEqual([422, [expect.stringContaining(field)]]);
  });

  it.each<[string, Request]>([
    ["procMount", pod({}, { securityContext: { procMount: "Unmasked" } })],
    [
      "mountPropagation",
      pod(
        { volumes: [{ name: "v" }] },
        { volumeMounts: [{ name: "v", mountPath: "/v", mountPropagation: "Bidirectional" }] },
      ),
    ],
    ["finalizers", [`${core}/configmaps`, { metadata: { ...metadata, finalizers: ["plain"] } }]],
    ["uniqueItems", definition({ type: "array", items: { type: "string" }, uniqueItems: true })],
  ])("gets a warning if it did something sensible before: %s", async (field, [path, body]) => {
    const reply = await server.api.request({ method: "POST", path, body }, administrator);
    expect([reply.status, reply.warnings]).toEqual([201, [expect.stringMatching(`${field}.*refused by Kubernetes`)]]);
  });

  it("can be changed and deleted if it is stored already", async () => {
    const [path, body] = job({ managedBy: "nobody" });
    await server.api.asTransport(administrator, server.store.leadership.term).request({ method: "POST", path, body });
    const { body: stored } = await server.send("GET", `${path}/web`);
    expect(
      (await server.send("PUT", `${path}/web`, { ...stored, spec: { ...stored.spec, suspend: true } })).status,
    ).toBe(200);
    expect((await server.send("DELETE", `${path}/web`)).status).toBe(200);
  });

  it("is named whole, also if the schema refuses a part", async () => {
    const { body } = await server.send("POST", `${core}/pods`, { metadata, spec: { containers: [{}], hostname: "A" } });
    expect(fieldsOf(body)).toEqual(["spec.containers[0].name", "spec.containers[0].image", "spec.hostname"]);
  });

  it("is not named again in what depends on it", async () => {
    const spec = { selector: { matchExpressions: [{ key: "a", operator: "in", values: ["b"] }] } };
    const { body } = await server.send("POST", "/apis/policy/v1/namespaces/default/poddisruptionbudgets", {
      metadata,
      spec,
    });
    expect(fieldsOf(body)).toEqual(["spec.selector.matchExpressions[0].operator"]);
  });
});

describe("the answer", () => {
  it("to a new Job without labels has those of its template", async () => {
    expect((await server.send("POST", ...job({}))).body.metadata.labels).toMatchObject(labels);
  });

  it("to a new pod gives its creator what that sent, and nothing that admission added", async () => {
    const { body } = await server.send("POST", ...pod({}));
    const owned = body.metadata.managedFields[0].fieldsV1["f:spec"];
    expect(body.spec.tolerations).toBeDefined();
    expect([owned["f:tolerations"], Object.keys(owned["f:containers"])]).toEqual([undefined, ['k:{"name":"a"}']]);
  });

  it("to an apply of another name than the path's is a refusal", async () => {
    const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "two" } };
    const request = {
      path: `${core}/configmaps/one`,
      query: { fieldManager: "a" },
      contentType: "application/apply-patch+yaml",
      body,
    };
    expect((await server.api.request({ method: "PATCH", ...request }, administrator)).status).toBe(400);
  });

  it("to the deletion of all namespaces is a refusal", async () => {
    expect((await server.send("DELETE", "/api/v1/namespaces")).status).toBe(405);
  });

  it("to a binding is a pod with a board", async () => {
    await server.send("POST", ...pod({}));
    expect((await server.send("POST", `${core}/bindings`, { metadata, target: { name: "b1" } })).status).toBe(201);
    expect((await server.send("GET", `${core}/pods/web`)).body.spec.nodeName).toBe("b1");
  });
});
