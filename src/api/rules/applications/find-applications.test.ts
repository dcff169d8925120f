import { describe, expect, test } from "vitest";
import type { PlainObject } from "../manifests/manifest-object.ts";
import { chooseByName, groupWorkloads } from "./application-ref.ts";
import { findApplications } from "./find-applications.ts";

function object(kind: string, name: string, fields: object = {}, metadata: object = {}): PlainObject {
  return {
    apiVersion: "v1",
    kind,
    metadata: { name, namespace: "home", uid: `${kind}/${name}`, ...metadata },
    ...fields,
  };
}

function workload(name: string, pod: object = {}, metadata: object = {}, kind = "Deployment", spec: object = {}) {
  const template = { metadata: { labels: { app: name } }, spec: { containers: [{ name, image: "hello" }], ...pod } };
  return object(kind, name, { spec: { template, ...spec } }, metadata);
}

const service = (name: string, app = name) => object("Service", name, { spec: { selector: { app } } });
const claim = (name: string, metadata: object = {}) => object("PersistentVolumeClaim", name, {}, metadata);
const mounting = (claimName: string) => ({ volumes: [{ name: "data", persistentVolumeClaim: { claimName } }] });
const ofProject = (key: string) => ({ labels: { "bramble.io/compose-project": key } });

function ingress(name: string, services: readonly string[]) {
  const paths = services.map((each) => ({ backend: { service: { name: each } } }));
  return object("Ingress", name, { spec: { rules: [{ http: { paths } }], tls: [{ secretName: `${name}-tls` }] } });
}

function summarize(objects: readonly PlainObject[]) {
  const uids = (list: readonly PlainObject[]) => list.map(({ metadata }) => metadata.uid);
  return findApplications(objects).map(({ type, name, workloads, parts, shared }) => [
    `${type}:${name}`,
    ...uids([...workloads, ...parts]),
    ...shared.map(({ object, users }) => `${object.metadata.uid} with ${users.join()}`),
  ]);
}

describe("findApplications", () => {
  test("gives a workload the objects that it alone uses", () => {
    const objects = [
      workload("notes", { ...mounting("data"), imagePullSecrets: [{ name: "login" }] }),
      service("notes"),
      ingress("site", ["notes"]),
      object("Secret", "site-tls"),
      object("Secret", "login", { type: "kubernetes.io/dockerconfigjson" }),
      object("NetworkPolicy", "deny-all", { spec: { podSelector: {} } }),
      claim("data"),
      claim("unused"),
    ];
    expect(summarize(objects)).toEqual([
      [
        "deployments:notes",
        "Deployment/notes",
        "Service/notes",
        "Ingress/site",
        "Secret/site-tls",
        "PersistentVolumeClaim/data",
      ],
    ]);
  });

  test("groups a project and a release by their marks, and keeps a project that has only its claim", () => {
    const release = { annotations: { "meta.helm.sh/release-name": "grafana" } };
    const objects = [
      workload("web", {}, ofProject("home.wiki")),
      workload("db", {}, ofProject("home.wiki")),
      service("web"),
      workload("grafana-server", {}, release),
      object("ConfigMap", "boards", {}, release),
      claim("old", ofProject("home.gone")),
    ];
    expect(summarize(objects)).toEqual([
      ["compose:gone", "PersistentVolumeClaim/old"],
      ["helm:grafana", "Deployment/grafana-server", "ConfigMap/boards"],
      ["compose:wiki", "Deployment/web", "Deployment/db", "Service/web"],
    ]);
  });

  test("shares what another application, a lone pod or another backend uses", () => {
    const pod = object("Pod", "debug", { spec: { containers: [{ name: "sh" }], ...mounting("data") } });
    const objects = [
      workload("web", mounting("data"), ofProject("home.wiki")),
      workload("copier", mounting("data")),
      pod,
      claim("data", ofProject("home.wiki")),
      service("web"),
      object("Service", "printer", { spec: { type: "ExternalName" } }),
      ingress("site", ["web", "printer"]),
    ];
    expect(summarize(objects)[1]).toEqual([
      "compose:wiki",
      "Deployment/web",
      "Service/web",
      "PersistentVolumeClaim/data with copier,the Pod debug",
      "Ingress/site with the Service printer",
    ]);
  });

  test("counts a workload's own pods and Jobs as the workload", () => {
    const owned = { ownerReferences: [{ kind: "StatefulSet", name: "db", uid: "StatefulSet/db", controller: true }] };
    const objects = [
      workload("db", {}, {}, "StatefulSet", { volumeClaimTemplates: [{ metadata: { name: "data" } }] }),
      object("Pod", "db-0", { spec: { containers: [{ name: "db" }], ...mounting("data-db-0") } }, owned),
      claim("data-db-0"),
      claim("data-db-copy-0"),
    ];
    expect(summarize(objects)).toEqual([["statefulsets:db", "StatefulSet/db", "PersistentVolumeClaim/data-db-0"]]);
  });
});

test("tells two applications of one name apart by their types", () => {
  const applications = groupWorkloads([
    { namespace: "home", resource: "deployments", name: "web" },
    { namespace: "home", resource: "deployments", name: "db", application: { type: "compose", name: "web" } },
  ]);
  expect(() => chooseByName(applications, "web")).toThrow("write compose:web or deployments:web");
  expect(chooseByName(applications, "compose:web")?.workloads).toMatchObject([{ name: "db" }]);
});
