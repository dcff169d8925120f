/** The causes of refusals: programs get Kubernetes' paths, and people the places in their manifest. */
import { beforeEach, describe, expect, it } from "vitest";
import type { Cause } from "#api/validation/cause.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";

type Request = readonly [path: string, body: object];

const core = "/api/v1/namespaces/default";
const metadata = { name: "web" };
const labels = { app: "web" };
const container = { name: "a", image: "a:1" };
const template = { metadata: { labels }, spec: { containers: [container] } };

const pod = (spec: object, more: object = {}): Request => [
  `${core}/pods`,
  { metadata, spec: { containers: [{ ...container, ...more }], ...spec } },
];
const volume = (source: object): Request => pod({ volumes: [{ name: "v", ...source }] });
const mount = (more: object): Request =>
  pod({ volumes: [{ name: "v", emptyDir: {} }] }, { volumeMounts: [{ name: "v", mountPath: "/v", ...more }] });
const workload = (plural: string, spec: object): Request => [
  `/apis/apps/v1/namespaces/default/${plural}`,
  { metadata, spec: { selector: { matchLabels: labels }, template, ...spec } },
];
const autoscaler = (metric: object, apiVersion = "apps/v1"): Request => [
  "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers",
  {
    metadata,
    spec: { maxReplicas: 2, scaleTargetRef: { apiVersion, kind: "Deployment", name: "a" }, metrics: [metric] },
  },
];
const schemaWith = (a: object): object => ({ schema: { openAPIV3Schema: { type: "object", properties: { a } } } });
const definition = (...versions: readonly object[]): Request => [
  "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
  {
    metadata: { name: "things.example.com" },
    spec: {
      group: "example.com",
      scope: "Cluster",
      names: { plural: "things", kind: "Thing" },
      versions: versions.map((version, index) => ({
        name: `v${index + 1}`,
        served: true,
        storage: index === 0,
        ...schemaWith({ type: "string" }),
        ...version,
      })),
    },
  },
];

let server: TestApi;
beforeEach(async () => {
  server = await TestApi.open();
});

async function causesOf([path, body]: Request): Promise<readonly Cause[]> {
  const reply = await server.send("POST", path, body);
  expect(reply.status).toBe(422);
  return reply.body.details.causes;
}

async function fieldsOf(request: Request): Promise<readonly string[]> {
  return (await causesOf(request)).map(({ field }) => field);
}

describe("a cause has Kubernetes' path, and its message the exact place", () => {
  const first = "spec.containers[0]";
  const volumes = "spec.volumes[0]";
  const terms = "spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0]";
  const term = { topologyKey: "a", labelSelector: {}, namespaces: ["A"] };
  const scopeSelector = { matchExpressions: [{ scopeName: "Wrong", operator: "In", values: ["a"] }] };
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name: "a" }];

  it.each<[reported: string, exact: string, Request]>([
    [
      "metadata.ownerReferences.uid",
      "metadata.ownerReferences[0].uid",
      [`${core}/configmaps`, { metadata: { ...metadata, ownerReferences } }],
    ],
    [
      "spec.template.labels",
      "spec.template.metadata.labels",
      workload("deployments", { template: { ...template, metadata: { labels: { ...labels, a: "!" } } } }),
    ],
    [
      "spec.accessModes",
      "spec.accessModes[0]",
      [
        `${core}/persistentvolumeclaims`,
        { metadata, spec: { accessModes: ["All"], resources: { requests: { storage: "1Gi" } } } },
      ],
    ],
    [`${first}.envFrom`, `${first}.envFrom[0]`, pod({}, { envFrom: [{}] })],
    [
      `${first}.resizePolicy`,
      `${first}.resizePolicy[0].restartPolicy`,
      pod({}, { resizePolicy: [{ resourceName: "cpu" }] }),
    ],
    [
      `${first}.livenessProbe.httpGet.httpHeaders`,
      `${first}.livenessProbe.httpGet.httpHeaders[0].name`,
      pod({}, { livenessProbe: { httpGet: { port: 80, httpHeaders: [{}] } } }),
    ],
    [`${first}.resources.claims[0]`, `${first}.resources.claims[0].name`, pod({}, { resources: { claims: [{}] } })],
    ["spec.schedulingGates[0]", "spec.schedulingGates[0].name", pod({ schedulingGates: [{ name: "!" }] })],
    [`${first}.volumeMounts.subPath`, `${first}.volumeMounts[0].subPath`, mount({ subPath: "../a" })],
    [
      `${volumes}.downwardAPI.path`,
      `${volumes}.downwardAPI.items[0].path`,
      volume({ downwardAPI: { items: [{ path: "/a", fieldRef: { fieldPath: "metadata.name" } }] } }),
    ],
    [
      `${volumes}.projected.path`,
      `${volumes}.projected.sources[0].serviceAccountToken.path`,
      volume({ projected: { sources: [{ serviceAccountToken: {} }] } }),
    ],
    [
      `${volumes}.csi.name`,
      `${volumes}.csi.nodePublishSecretRef.name`,
      volume({ csi: { driver: "a.io", nodePublishSecretRef: { name: "!" } } }),
    ],
    [
      "spec.securityContext.shareProcessNamespace",
      "spec.shareProcessNamespace",
      pod({ hostPID: true, shareProcessNamespace: true }),
    ],
    [
      `${terms}.namespace`,
      `${terms}.namespaces[0]`,
      pod({ affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }),
    ],
    ["spec.updateStrategy", "spec.updateStrategy.type", workload("daemonsets", { updateStrategy: { type: "Wrong" } })],
    [
      "metadata.taints[0].effect",
      "spec.taints[0].effect",
      ["/api/v1/nodes", { metadata, spec: { taints: [{ key: "a" }] } }],
    ],
    [
      "spec.scopeSelector.matchExpressions.scopeName",
      "spec.scopeSelector.matchExpressions[0].scopeName",
      [`${core}/resourcequotas`, { metadata, spec: { scopeSelector } }],
    ],
    [
      "scheduling.tolerations.tolerations[0].key",
      "scheduling.tolerations[0].key",
      ["/apis/node.k8s.io/v1/runtimeclasses", { metadata, handler: "a", scheduling: { tolerations: [{ key: "!" }] } }],
    ],
    [
      "spec.LoadBalancerSourceRanges[0]",
      "spec.loadBalancerSourceRanges[0]",
      [
        `${core}/services`,
        { metadata, spec: { type: "LoadBalancer", ports: [{ port: 80 }], loadBalancerSourceRanges: ["a"] } },
      ],
    ],
    [
      "spec.metrics[0].resource.target.averageUtilization",
      "spec.metrics[0].resource.target.averageValue",
      autoscaler({ type: "Resource", resource: { name: "cpu", target: { type: "AverageValue" } } }),
    ],
    [
      "spec.validation.openAPIV3Schema.properties[a].type",
      "spec.versions[0].schema.openAPIV3Schema.properties[a].type",
      definition(schemaWith({ type: "text" })),
    ],
    [
      "spec.additionalPrinterColumns[0].JSONPath",
      "spec.versions[0].additionalPrinterColumns[0].jsonPath",
      definition({ additionalPrinterColumns: [{ name: "A", type: "string", jsonPath: "a" }] }),
    ],
    [
      "spec.selectableFields[0].jsonPath",
      "spec.versions[0].selectableFields[0].jsonPath",
      definition({ selectableFields: [{ jsonPath: ".b" }] }),
    ],
    [
      "spec.subresources.scale.specReplicasPath",
      "spec.versions[0].subresources.scale.specReplicasPath",
      definition({ subresources: { scale: { specReplicasPath: "a", statusReplicasPath: ".status.a" } } }),
    ],
  ])("%s", async (reported, exact, [path, body]) => {
    const { message, details } = (await server.send("POST", path, body)).body;
    expect(details.causes).toMatchObject([{ field: reported, message: expect.stringContaining(` (at ${exact})`) }]);
    const cause = details.causes[0].inManifest ?? details.causes[0];
    expect(cause.field).toBe(exact);
    expect(message).toContain(`is invalid: ${exact}: ${cause.message}`);
  });

  it("for the fixed fields of a volume", async () => {
    const spec = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: "/a" } };
    await server.send("POST", "/api/v1/persistentvolumes", { metadata, spec });
    const changed = { metadata, spec: { ...spec, volumeMode: "Block", hostPath: { path: "/b" } } };
    const { body } = await server.send("PUT", "/api/v1/persistentvolumes/web", changed);
    expect(body.details.causes).toMatchObject([{ field: "volumeMode" }, { field: "spec.persistentvolumesource" }]);
  });

  it.each<[string, Request]>([
    ["spec.template.metadata.labels", workload("deployments", { selector: { matchLabels: { app: "other" } } })],
    [`${first}.volumeMounts[0].subPathExpr`, mount({ subPath: "a", subPathExpr: "b" })],
    ["spec.versions[1].schema.openAPIV3Schema.properties[a].type", definition({}, schemaWith({}))],
    ["spec.os.name", pod({ os: {} })],
    [
      "spec.securityContext.appArmorProfile.type",
      pod({ securityContext: { appArmorProfile: { localhostProfile: "a" } } }),
    ],
  ])("%s is both", async (field, request) => {
    expect(await causesOf(request)).toMatchObject([{ field, message: expect.not.stringContaining("(at ") }]);
  });
});

describe("a refusal also lists", () => {
  it("the selector that a wrong label makes unusable", async () => {
    const selector = { matchLabels: { app: "!" } };
    expect(await fieldsOf(workload("replicasets", { selector }))).toEqual([
      "spec.selector.matchLabels",
      "spec.selector",
    ]);
    const at = "aggregationRule.clusterRoleSelectors[0]";
    const role = { metadata, aggregationRule: { clusterRoleSelectors: [selector] } };
    expect(await fieldsOf(["/apis/rbac.authorization.k8s.io/v1/clusterroles", role])).toEqual([
      `${at}.matchLabels`,
      at,
    ]);
  });

  it("the labels that a missing selector does not match", async () => {
    const fields = await fieldsOf(workload("deployments", { selector: undefined }));
    expect(fields).toEqual(["spec.selector", "spec.template.metadata.labels"]);
  });

  it("what would only be a warning, last", async () => {
    const metric = { type: "Pods", pods: { metric: { name: "a" }, target: {} } };
    expect(await causesOf(autoscaler(metric, ""))).toMatchObject([
      { field: "spec.metrics[0].pods.target.type" },
      { field: "spec.metrics[0].pods.target.averageValue" },
      { field: "spec.scaleTargetRef.apiVersion", message: expect.stringMatching(/\(only a warning here\)$/) },
    ]);
  });

  it("the rules of a custom kind that were not checked", async () => {
    const a = { type: "object", properties: { b: { type: "integer", minimum: 1 } } };
    await server.send(
      "POST",
      ...definition(schemaWith({ ...a, "x-kubernetes-validations": [{ rule: "self.b < 5" }] })),
    );
    const status = {
      conditions: [{ type: "Established", status: "True" }],
      acceptedNames: { plural: "things", kind: "Thing" },
    };
    await server.send(
      "PATCH",
      `${definition()[0]}/things.example.com/status`,
      { status },
      "application/merge-patch+json",
    );
    const thing = (a: unknown): Request => ["/apis/example.com/v1/things", { metadata, a }];
    expect(await fieldsOf(thing({ b: "x" }))).toEqual(["a.b", "<nil>"]);
    expect(await fieldsOf(thing("x"))).toEqual(["a", "<nil>"]);
    expect(await fieldsOf(thing({ b: 0 }))).toEqual(["a.b"]);
  });
});
