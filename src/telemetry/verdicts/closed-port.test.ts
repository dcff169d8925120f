/** Verdicts and advice from the objects that lead to a pod, and from its board's report. */
import { describe, expect, it } from "vitest";
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import type { Service } from "#api/kinds/service.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import type { OpenPort } from "#protocol/telemetry/open-ports.ts";
import { verdictText } from "#protocol/telemetry/verdict.ts";
import { makePod, makeService, readyConditions } from "#test/support/client/objects.ts";
import { portTrouble } from "../attention/port-trouble.ts";
import { findClosedPort } from "./closed-port.ts";
import { judgeWorkload } from "./judge.ts";
import { listReachedPorts } from "./reached-ports.ts";

interface Case {
  readonly services?: readonly Service[];
  /** The port of an Ingress's backend `web`. */
  readonly backend?: object;
  readonly ports?: readonly object[];
  readonly open: readonly OpenPort[];
  readonly quietSeconds?: number;
  /** Further pods, which answer. */
  readonly others?: number;
}

function judge({ services = [], backend, ports, open, quietSeconds = 600, others = 0 }: Case) {
  const pod = makePod("web", {
    metadata: { labels: { app: "web" } },
    spec: { nodeName: "hall", containers: [{ name: "main", image: "web", ports }] },
    status: { phase: "Running", conditions: readyConditions },
  });
  const spec = { defaultBackend: { service: { name: "web", port: backend } } };
  const ingress = { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: { name: "site" }, spec };
  const ingresses = backend === undefined ? [] : [ingressResource.schema.parse(ingress)];
  const reached = listReachedPorts(pod, { services, ingresses });
  const closed = findClosedPort(reached, { uid: "", open: [...open], quietSeconds });
  const desired = 1 + others;
  const figures = { desired, updated: desired, ready: desired, available: desired };
  const rollout = { ...figures, uid: "", complete: true, images: [], created: "" };
  const pods = Array.from({ length: desired }, () => pod);
  const workload = { resource: "deployments", rollout, pods, closedPorts: closed ? [closed] : [] };
  const place = { kind: "Deployment", namespace: "default", name: "web", metadata: pod.metadata };
  return {
    ...workload,
    ...place,
    podLabels: {},
    canUndo: false,
    conditions: [],
    ...judgeWorkload(workload, () => false, 0),
  };
}

const service = (spec: object, metadata = {}) => [makeService("web", { spec: { ...spec }, metadata })];
const published = (...ports: (number | object)[]) =>
  service({ type: "LoadBalancer", ports: ports.map((port) => (typeof port === "number" ? { port } : port)) });
const inside = (port: object) => service({ ports: [{ port: 80, ...port }] });
const composeName = service({ clusterIP: "None", ports: [] }, { labels: { [composeProjectLabel]: "shop" } });
const at = (...ports: number[]) => ports.map((port) => ({ port }));
const loopback = [{ port: 3000, onlyAt: "127.0.0.1" }];
const wrong = "nothing listens at port 3000; the program listens at 8080";
const waits = "Updating: nothing listens at port 3000 yet";

describe("a closed port", () => {
  it.each<[string, Case]>([
    [`Down: ${wrong}`, { services: published(3000), open: at(8080), quietSeconds: 20 }],
    [`Down: ${wrong}`, { services: inside({ targetPort: 3000 }), open: at(8080, 41_000) }],
    [`Down: ${wrong}`, { ports: [{ containerPort: 3000, hostPort: 80 }], open: at(8080) }],
    [`Down: ${wrong}`, { services: composeName, backend: { number: 3000 }, open: at(8080) }],
    [
      `Down: ${wrong}`,
      { services: inside({ targetPort: "web" }), ports: [{ name: "web", containerPort: 3000 }], open: at(8080) },
    ],
    [`Degraded: ${wrong}`, { services: published(3000), open: at(8080), others: 1 }],
    [`Degraded: ${wrong}`, { services: published(3000, 8080), backend: { number: 3000 }, open: at(8080) }],
    ["Down: the program listens at port 3000 only on 127.0.0.1", { services: published(80, 3000), open: loopback }],
    ["Down: nothing listens at port 3000", { services: published(3000), open: [] }],
    [
      "Down: nothing listens at port 53; the program listens at 53/udp",
      { services: published(53), open: [{ port: 53, protocol: "UDP" }] },
    ],
    ["Down: nothing listens at port 1, 2, 3 or 3 others", { services: published(1, 2, 3, 4, 5, 6), open: [] }],
    [waits, { services: published(3000), open: at(8080), quietSeconds: 19 }],
    [waits, { services: published(3000), open: loopback, quietSeconds: 119 }],
    [waits, { services: published(3000), open: at(41_000), quietSeconds: 599 }],
  ])("gives %s (%#)", (expected, facts) => {
    expect(verdictText(judge(facts).verdict)).toBe(expected);
  });

  it.each<[string, Case]>([
    ["the right port", { services: published({ port: 80, targetPort: 8080 }), open: at(8080) }],
    [
      "the right UDP port",
      { services: published({ port: 53, protocol: "UDP" }), open: [{ port: 53, protocol: "UDP" }] },
    ],
    ["Pi-hole without DHCP", { services: published(80, { port: 67, protocol: "UDP" }), open: at(80) }],
    ["metrics that are off", { services: inside({ name: "http-metrics" }), open: at(8081) }],
    ["a worker with its template's Service", { services: inside({}), open: [] }],
    ["a port that is only declared", { ports: [{ containerPort: 3000 }], open: at(8080) }],
    ["a headless Service's placeholder", { services: service({ clusterIP: "None" }), open: at(8080) }],
    [
      "the address of a Compose service",
      { services: service({}, { annotations: { "bramble.io/all-ports": "1/1" } }), open: at(8080) },
    ],
    ["another application's Service", { services: [makeService("other")], open: at(8080) }],
    ["WireGuard's port", { services: published({ port: 51_820, protocol: "UDP" }), open: [] }],
    ["SCTP", { services: published({ port: 3868, protocol: "SCTP" }), open: at(8080) }],
  ])("is not found for %s", (_, facts) => {
    expect(judge(facts).verdict).toEqual({ state: "Running" });
  });

  it.each<[string | undefined, Case]>([
    [
      "the targetPort of the Service web to 8080: bramble edit -n default service/web",
      { services: published(3000), open: at(8080) },
    ],
    ["bramble edit -n default ingress/site", { services: composeName, backend: { number: 3000 }, open: at(8080) }],
    ["its containerPort to 80 or 443", { ports: [{ containerPort: 3000, hostPort: 80 }], open: at(80, 443) }],
    ["listen on 0.0.0.0", { services: published(3000), open: loopback }],
    ["bramble logs -n default deployments/web", { services: published(3000), open: [] }],
    [undefined, { services: published(3000), open: [], quietSeconds: 599 }],
  ])("has the remedy %s", (expected, facts) => {
    expect(portTrouble(judge(facts))?.advice).toEqual(expected && expect.stringContaining(expected));
  });
});
