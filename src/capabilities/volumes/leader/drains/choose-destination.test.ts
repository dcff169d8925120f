import { expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { makeClaim, makeNode, makeVolume } from "#test/support/client/objects.ts";
import { chooseDestination } from "./board-volumes.ts";

it.each(["b2", "b3"])("a claim of a stopped Deployment follows its other claim to %s", (board) => {
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  const source = makeNode("b1", { status });
  const buildVolume = (name: string, on: string) =>
    makeVolume(name, { metadata: { labels: { "bramble.io/board": on } }, spec: { local: { path: name } } });
  const member = { volume: buildVolume("files", "b1"), claim: makeClaim("files", { spec: { volumeName: "files" } }) };
  const volumes = ["db", "files"].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  const template = { metadata: {}, spec: { volumes, containers: [{ name: "a", image: "a" }] } };
  const deployment = deploymentResource.schema.parse({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { namespace: "default", name: "wiki" },
    spec: { replicas: 0, selector: {}, template },
  });
  const fleet = {
    nodes: [source, makeNode("b2", { status }), makeNode("b3", { status })],
    volumes: [member.volume, buildVolume("db", board)],
    claims: [member.claim, makeClaim("db", { spec: { volumeName: "db" } })],
    pods: [],
    classes: [],
    workloads: [deployment],
  };
  expect(chooseDestination(fleet, source, [member])).toEqual({ to: board });
});
