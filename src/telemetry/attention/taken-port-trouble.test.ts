/** What the status says of an application whose port another program has. */
import { expect, it } from "vitest";
import { takenPortsReport } from "#api/services/taken-ports.ts";
import { makeNode, makePod, makeService } from "#test/support/client/objects.ts";
import { applicationAddresses, listTakenPorts } from "../topics/addresses.ts";
import { planAttention } from "./plan.ts";

const port = { port: 8200, protocol: "TCP" };
const taken = { ip: "192.168.1.11", ports: [{ ...port, error: "PortTaken" }] };

function listProblems(...ingress: object[]) {
  const spec = { type: "LoadBalancer", selector: {}, ports: [port] };
  const services = [makeService("web", { spec, status: { loadBalancer: { ingress } } })];
  const lists = { nodes: [], pods: [], applications: [], volumes: [], claims: [], services };
  const view = {
    ...lists,
    presence: () => expect.unreachable(),
    metrics: () => undefined,
    isVoter: () => false,
    nowMs: 0,
  };
  return [...planAttention(view, [], new Map()).attentions.values()];
}

it("a port that no board serves is a problem of the Service's namespace", () => {
  expect(listProblems(taken)).toMatchObject([
    { namespace: "default", title: "No board serves port 8200/TCP of the Service default/web" },
  ]);
  expect(listProblems(taken, { ip: "192.168.1.12" })).toEqual([]);
  expect(listProblems()).toEqual([]);
});

it("an application that answers only at its node port names the port that it has asked for", () => {
  const spec = { type: "LoadBalancer", selector: {}, ports: [{ ...port, nodePort: 31_000 }] };
  const services = [makeService("web", { spec, status: { loadBalancer: { ingress: [taken] } } })];
  expect(listTakenPorts({ services, ingresses: [], pods: [], boards: [] })).toEqual(["8200/TCP"]);
});

it.each([
  { nodeName: "hall", hostNetwork: false, ports: [8300] },
  { nodeName: "shed", hostNetwork: false, ports: [8200, 8300] },
  { nodeName: "hall", hostNetwork: true, ports: [8200, 8300] },
])("a pod on $nodeName with hostNetwork $hostNetwork has addresses at $ports", ({ ports, ...spec }) => {
  const annotations = takenPortsReport.entry([{ ...port, holder: "the program nginx" }]);
  const published = [8200, 8300].map((hostPort) => ({ containerPort: hostPort, hostPort }));
  const pod = makePod("web", {
    spec: { ...spec, containers: [{ name: "main", image: "web", ports: published }] },
    status: { hostIP: "192.168.1.11" },
  });
  const boards = [makeNode("hall", { metadata: { annotations } }), makeNode("shed")];
  expect(applicationAddresses({ services: [], ingresses: [], pods: [pod], boards })).toEqual(
    ports.map((each) => `http://192.168.1.11:${each}`),
  );
});
