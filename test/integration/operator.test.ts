/**
 * An operator, as people install them: its manifest brings a kind, an account and its rights, and its program makes a pod
 * of each object through Kubernetes' client library.
 */
import {
  ApiextensionsV1Api,
  CoreV1Api,
  CustomObjectsApi,
  KubeConfig,
  KubernetesObjectApi,
  loadAllYaml,
  makeInformer,
  PatchStrategy,
  setHeaderOptions,
} from "@kubernetes/client-node";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

const manifest = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: lamps.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Lamp, plural: lamps}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec: {type: object, properties: {room: {type: string}}}
          status: {type: object, properties: {pod: {type: string}}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: lamp-operator, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: lamp-operator}
rules:
- {apiGroups: [example.com], resources: [lamps, lamps/status], verbs: [get, list, watch, patch]}
- {apiGroups: [""], resources: [pods], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: lamp-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: lamp-operator}
subjects: [{kind: ServiceAccount, name: lamp-operator, namespace: default}]
`;
const lamps = { group: "example.com", version: "v1", plural: "lamps", namespace: "default" };
const finalizer = "example.com/lamp";

interface Lamp {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: { name?: string; uid?: string; deletionTimestamp?: Date; finalizers?: string[] };
  readonly spec?: { readonly room: string };
  readonly status?: { readonly pod: string };
}

let fleet: SmallFleet;
let https: TestHttps;
beforeAll(async () => {
  fleet = await SmallFleet.start(["b1"]);
  https = await TestHttps.serve(fleet.test);
});
afterAll(async () => {
  await https.server.close();
  await fleet.stop();
});

function configOf(user: { certData?: string; keyData?: string; token?: string }): KubeConfig {
  const config = new KubeConfig();
  const caData = Buffer.from(https.authority.caPem).toString("base64");
  const server = `https://127.0.0.1:${https.server.port}`;
  config.loadFromClusterAndUser({ name: "fleet", server, caData, skipTLSVerify: false }, { name: "user", ...user });
  return config;
}

/** Until it is stopped: gives each lamp a pod, and lets deleted ones go. */
async function startOperator(config: KubeConfig): Promise<() => Promise<void>> {
  const objects = config.makeApiClient(CustomObjectsApi);
  const core = config.makeApiClient(CoreV1Api);
  const merge = setHeaderOptions("Content-Type", PatchStrategy.MergePatch);
  const list = () => objects.listNamespacedCustomObject(lamps);
  const informer = makeInformer<Lamp>(config, "/apis/example.com/v1/namespaces/default/lamps", list);
  const reconcile = async ({ metadata: { name = "", uid = "", deletionTimestamp, finalizers } = {}, spec }: Lamp) => {
    const own = { ...lamps, name };
    if (deletionTimestamp !== undefined) {
      if (finalizers?.includes(finalizer)) {
        await objects.patchNamespacedCustomObject({ ...own, body: { metadata: { finalizers: null } } }, merge);
      }
      return;
    }
    if (finalizers?.includes(finalizer)) return;
    await objects.patchNamespacedCustomObject({ ...own, body: { metadata: { finalizers: [finalizer] } } }, merge);
    const owner = { apiVersion: "example.com/v1", kind: "Lamp", name, uid, controller: true, blockOwnerDeletion: true };
    const pod = await core.createNamespacedPod({
      namespace: "default",
      body: {
        metadata: { generateName: `${name}-`, ownerReferences: [owner] },
        spec: { containers: [{ name: "lamp", image: "lamp:1", env: [{ name: "ROOM", value: spec?.room ?? "" }] }] },
      },
    });
    const status = { pod: pod.metadata?.name };
    await objects.patchNamespacedCustomObjectStatus({ ...own, body: { status } }, merge);
  };
  // A rejection fails the test.
  for (const verb of ["add", "update"] as const) informer.on(verb as "add", (lamp) => void reconcile(lamp));
  await informer.start();
  return () => informer.stop();
}

it("an operator's custom resource becomes a pod, and goes with it", async () => {
  const base64 = (pem: string) => Buffer.from(pem).toString("base64");
  const { cert, key } = https.administrator;
  const administrator = configOf({ certData: base64(cert), keyData: base64(key) });
  const user = administrator.makeApiClient(CustomObjectsApi);
  const core = administrator.makeApiClient(CoreV1Api);
  const anything = KubernetesObjectApi.makeApiClient(administrator);
  for (const object of loadAllYaml(manifest)) await anything.create(object);
  const definitions = administrator.makeApiClient(ApiextensionsV1Api);
  await fleet.until("the kind is served", async () => {
    const { status } = await definitions.readCustomResourceDefinition({ name: "lamps.example.com" });
    return status?.conditions?.some(({ type, status: is }) => type === "Established" && is === "True") === true;
  });
  const { status: issued } = await core.createNamespacedServiceAccountToken({
    namespace: "default",
    name: "lamp-operator",
    body: { spec: { audiences: [] } },
  });
  const stop = await startOperator(configOf({ token: issued?.token ?? "" }));

  await user.createNamespacedCustomObject({
    ...lamps,
    body: { apiVersion: "example.com/v1", kind: "Lamp", metadata: { name: "desk" }, spec: { room: "kitchen" } },
  });
  const pods = async () => (await core.listNamespacedPod({ namespace: "default" })).items;
  await fleet.until("its pod runs", async () => (await pods())[0]?.status?.phase === "Running");
  const [pod] = await pods();
  expect(pod?.spec?.containers[0]?.env).toEqual([{ name: "ROOM", value: "kitchen" }]);
  const read = (): Promise<Lamp> => user.getNamespacedCustomObject({ ...lamps, name: "desk" });
  await fleet.until("its status names the pod", async () => (await read()).status?.pod === pod?.metadata?.name);

  await user.deleteNamespacedCustomObject({ ...lamps, name: "desk" });
  await fleet.until("its pod has gone", async () => (await pods()).length === 0);
  expect((await user.listNamespacedCustomObject(lamps)).items).toEqual([]);
  await stop();
}, 60_000);
