/** Tries the references of pods and workloads. */
import { expect } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { readEngineAdditions } from "#capabilities/compose/board/engine-settings.ts";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { readReferenceTable } from "#test/support/reference-table.ts";
import { annotated, deployment, expectRefused, pod, service, type Trials } from "./trial.ts";

const onBoard = { nodeName: "b1" };

export const podTrials: Trials = {
  async "Values of a pod"({ fleet, shop, team }) {
    for (const kind of ["Secret", "ConfigMap"]) await shop.create(kind, "db");
    await team.create("Secret", "own");
    const names = ["own", "db", "shop/db", "../shop/db"];
    const volumes = names.flatMap((name, index) => [
      { name: `secret-${index}`, secret: { secretName: name, optional: true } },
      { name: `map-${index}`, projected: { sources: [{ configMap: { name, optional: true } }] } },
    ]);
    const next = annotated({ "bramble.io/next-version": JSON.stringify({ pullSecrets: names }) });
    await team.create(
      "Pod",
      "app",
      pod({ ...onBoard, volumes, imagePullSecrets: [{ name: "db" }] }, {}, next.metadata),
    );
    const slice = () => Array.from(fleet.boards.get("b1")?.slice.keys() ?? []);
    await fleet.until("the board has the pod's own Secret", () => slice().includes("Secret team/own"));
    expect(slice().filter((key) => key.endsWith("/db"))).toEqual([]);
  },

  async Accounts({ fleet, shop, team }) {
    const { uid } = (await shop.create("ServiceAccount", "deployer")).metadata;
    await expectRefused(team.tryCreate("Pod", "app", pod({ serviceAccountName: "deployer" })), "team/deployer");
    const annotations = { "kubernetes.io/service-account.name": "deployer", "kubernetes.io/service-account.uid": uid };
    await team.create("Secret", "token", { ...annotated(annotations), type: "kubernetes.io/service-account-token" });
    await fleet.until("the Secret is deleted", async () => (await team.find("Secret", "token")) === undefined);
  },

  async Roles({ team }) {
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" };
    const subjects = [{ kind: "ServiceAccount", namespace: "team", name: "user" }];
    await expectRefused(team.tryCreate("RoleBinding", "more", { roleRef, subjects }), "not currently held");
    const rules = [{ verbs: ["create"], apiGroups: [""], resources: ["endpoints"] }];
    await expectRefused(team.tryCreate("Role", "more", { rules }), "not currently held");
    const edit = { roleRef: { ...roleRef, name: "edit" }, subjects };
    await expectRefused(team.in("shop").tryCreate("RoleBinding", "more", edit), "cannot create");
  },

  async Owners({ fleet, shop, team }) {
    const { uid } = (await shop.create("ConfigMap", "owner")).metadata;
    const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid, blockOwnerDeletion: true }];
    await team.create("ConfigMap", "owned", { metadata: { ownerReferences } });
    await fleet.until("the object is deleted", async () => (await team.find("ConfigMap", "owned")) === undefined);
    expect(await shop.find("ConfigMap", "owner")).toBeDefined();
  },

  async Selectors({ fleet, shop, team }) {
    const selector = { app: "web" };
    await shop.create("Pod", "web", pod(onBoard, {}, { labels: selector }));
    await team.create("ReplicaSet", "web", deployment());
    await team.create("Service", "web", service({ selector }));
    await team.create("PodDisruptionBudget", "web", { spec: { selector: { matchLabels: selector }, minAvailable: 1 } });
    const targets = async () => (await team.list("EndpointSlice")).flatMap(({ endpoints }) => endpoints ?? []);
    await fleet.until("the Service has its own pod", async () => (await targets()).length > 0);
    await fleet.pass(1000);
    expect((await targets()).map(({ targetRef }) => targetRef.namespace)).toEqual(["team"]);
    expect((await team.find("PodDisruptionBudget", "web")).status.expectedPods).toBe(1);
    expect((await shop.find("Pod", "web")).metadata.ownerReferences).toBeUndefined();
  },

  async Projects({ fleet, shop, team }) {
    const marks = { labels: { "bramble.io/compose-project": "shop" }, annotations: { "bramble.io/applied": "1" } };
    const { selector, template } = deployment().spec;
    await shop.create("DaemonSet", "till", { metadata: marks, spec: { selector, template } });
    await shop.create("Secret", "files", { metadata: marks });
    const services = ["till", "../shop/till"].map((name) => ({ kind: "DaemonSet", name, digest: "1" }));
    await team.create("Project", "shop", { spec: { services, files: "../shop/files" } });
    await fleet.until("the service has its pod", async () => (await shop.list("Pod")).length === 1);
    await fleet.pass(5_000);
    expect((await team.find("Project", "shop")).spec.current).toBeUndefined();
    await team.patch("Project", "shop", { spec: { services: [], files: null } });
    await fleet.pass(5_000);
    expect((await shop.list("Pod")).map(({ metadata }) => metadata.labels["bramble.io/project"])).toEqual([undefined]);
    expect((await shop.find("DaemonSet", "till")).metadata.ownerReferences).toBeUndefined();
    expect(await shop.find("Secret", "files")).toBeDefined();
  },

  async Autoscalers({ fleet, shop, team }) {
    await shop.create("Deployment", "web", deployment());
    const scaling = (name: string) => ({
      spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name }, minReplicas: 3, maxReplicas: 3 },
    });
    const climbing = scaling("../../shop/deployments/web");
    await expectRefused(team.tryCreate("HorizontalPodAutoscaler", "web", climbing), "scaleTargetRef.name", 422);
    await team.create("HorizontalPodAutoscaler", "web", scaling("web"));
    await fleet.until("it finds no target", async () => (await team.events("web")).includes("FailedGetScale"));
    expect((await shop.find("Deployment", "web")).spec.replicas).toBe(1);
  },

  async "The board itself"({ team }) {
    const withContext = (securityContext: object) => pod({}, { securityContext });
    const pods = [
      pod({ volumes: [{ name: "root", hostPath: { path: "/" } }] }),
      ...["hostNetwork", "hostPID", "hostIPC"].map((field) => pod({ [field]: true })),
      pod({}, { ports: [{ containerPort: 80, hostPort: 80 }] }),
      pod({}, { livenessProbe: { httpGet: { host: "board.invalid", port: 80 } } }),
      pod({}, { lifecycle: { preStop: { tcpSocket: { host: "board.invalid", port: 80 } } } }),
      pod({ securityContext: { sysctls: [{ name: "kernel.msgmax", value: "1" }] } }),
      withContext({ privileged: true }),
      withContext({ capabilities: { add: ["SYS_ADMIN"] } }),
      withContext({ procMount: "Unmasked" }),
      withContext({ appArmorProfile: { type: "Localhost", localhostProfile: "unconfined" } }),
      pod({}, {}, { annotations: { "container.apparmor.security.beta.kubernetes.io/app": "localhost/unconfined" } }),
    ];
    for (const each of pods) await expectRefused(team.tryCreate("Pod", "app", each), "violates PodSecurity");
    const labels = { "pod-security.kubernetes.io/enforce": "privileged" };
    await expectRefused(team.tryPatch("Namespace", "team", { metadata: { labels } }), "cannot patch");
  },

  async "Settings of the engine"({ team }) {
    const annotations = { "engine.bramble.io/app": JSON.stringify({ deviceRules: ["b 179:* rwm"] }) };
    const volumes = [{ name: "devices", hostPath: { path: "/dev" } }];
    await expectRefused(team.tryCreate("Pod", "app", pod({ volumes }, {}, { annotations })), "violates PodSecurity");
    const admitted = podSchema.parse(await team.create("Pod", "app", pod({}, {}, { annotations })));
    expect(() => readEngineAdditions(admitted, "app")).toThrow("has privileged settings");
  },

  async "Paths and programs"({ team }) {
    const withVolume = (source: object, mount: object = {}) =>
      pod(
        { volumes: [{ name: "files", ...source }] },
        { volumeMounts: [{ name: "files", mountPath: "/a", ...mount }] },
      );
    const repository = "https://git.invalid/a.git";
    const pods = {
      subPath: withVolume({ emptyDir: {} }, { subPath: "../other" }),
      path: withVolume({ downwardAPI: { items: [{ path: "../other", fieldRef: { fieldPath: "metadata.name" } }] } }),
      directory: withVolume({ gitRepo: { repository, directory: "../other" } }),
      revision: withVolume({ gitRepo: { repository, revision: "--option" } }),
      localhostProfile: pod({ securityContext: { seccompProfile: { type: "Localhost", localhostProfile: "../a" } } }),
    };
    for (const [field, each] of Object.entries(pods))
      await expectRefused(team.tryCreate("Pod", "app", each), field, 422);
  },

  async "The fleet's facts about a pod"({ fleet, team }) {
    const annotations = {
      "bramble.io/runtime-handler": "other",
      "kubernetes.io/config.mirror": "uid-of-a-static-pod",
      "kubernetes.io/config.source": "file",
    };
    const written = [await team.create("Pod", "app", pod({}, {}, { annotations }))];
    const { body, warnings } = await team.tryPatch("Pod", "app", annotated(annotations));
    expect(warnings).toHaveLength(3);
    await team.create("Deployment", "web", deployment({ annotations }));
    await fleet.until("the template makes a pod", async () => (await team.list("Pod")).length === 2);
    written.push(body, ...(await team.list("Pod")));
    expect(written.flatMap(({ metadata }) => Object.keys(metadata.annotations ?? {}))).toEqual([]);
  },

  async "The fleet's reports"({ team }) {
    const keys = readReferenceTable().get("The fleet's reports") ?? [];
    expect(keys.toSorted()).toEqual(apiPlugins.flatMap(({ fleetReports = [] }) => fleetReports).sort());
    const { metadata } = annotated(Object.fromEntries(keys.map((key) => [key, "forged"])));
    const { body, warnings } = await team.tryCreate("Deployment", "web", { metadata, ...deployment(metadata) });
    expect(warnings).toHaveLength(keys.length);
    expect(JSON.stringify(body)).not.toContain("forged");
  },

  async Devices({ fleet, shop, team }) {
    await shop.create("Device", "stick", { spec: { nodeName: "b1", path: "/dev/ttyUSB0", namespaces: ["shop"] } });
    await team.create("Pod", "app", pod({}, { resources: { limits: { "devices.bramble.io/stick": "1" } } }));
    await fleet.until("the pod waits", async () => (await team.events("app")).includes("may not use the Device"));
  },

  async "Boards and classes"({ fleet, shop, team }) {
    const critical = pod({ ...onBoard, priorityClassName: "system-node-critical" });
    await team.create("Pod", "first", critical);
    const matchExpressions = [{ scopeName: "PriorityClass", operator: "In", values: ["system-node-critical"] }];
    const spec = { hard: { pods: "0" }, scopeSelector: { matchExpressions } };
    await shop.in("team").create("ResourceQuota", "critical", { spec });
    await fleet.until("it is counted", async () => (await team.find("ResourceQuota", "critical")).status?.used);
    await expectRefused(team.tryCreate("Pod", "second", critical), "exceeded quota");
  },

  async "Servers that a board asks"({ shop, team }) {
    const volumes = [
      { name: "share", nfs: { server: "nas.invalid", path: "/shop" } },
      { name: "site", gitRepo: { repository: "https://git.invalid/a.git" } },
    ];
    await team.create("Pod", "first", pod({ volumes }, { image: "registry.invalid/shop:1" }));
    await shop.patch("Namespace", "team", {
      metadata: { labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
    });
    for (const volume of volumes)
      await expectRefused(team.tryCreate("Pod", "second", pod({ volumes: [volume] })), "restricted volume type");
  },
};
