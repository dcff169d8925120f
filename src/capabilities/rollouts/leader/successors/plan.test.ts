import { expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { explainNoBoard, explainNoRoom } from "./plan.ts";

const board = (name: string, spec: object = {}) =>
  nodeResource.schema.parse({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels: { "kubernetes.io/hostname": name } },
    spec,
    status: { conditions: [{ type: "Ready", status: "True" }] },
  });
const podSpec = (more: object = {}) =>
  podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web" },
    spec: { containers: [{ name: "main", image: "v2" }], ...more },
  }).spec;
const dataOnB1 = persistentVolumeResource.schema.parse({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name: "data" },
  spec: { nodeAffinity: nodeAffinityForBoard("b1") },
});
const cordoned = [board("b1", { unschedulable: true }), board("b2")];

it("finds no place while the board of the data is cordoned or tainted", () => {
  expect(explainNoBoard(podSpec(), [dataOnB1], cordoned)).toContain("b1 is cordoned");
  const taints = [{ key: "node.kubernetes.io/disk-pressure", effect: "NoSchedule" }];
  expect(explainNoBoard(podSpec(), [dataOnB1], [board("b1", { taints }), board("b2")])).toContain(
    "b1 has the taint node.kubernetes.io/disk-pressure",
  );
});

it("finds a place for a pod without data, one that tolerates the cordon, and one that leaves its data's board", () => {
  expect(explainNoBoard(podSpec(), [], cordoned)).toBeUndefined();
  expect(explainNoBoard(podSpec({ tolerations: [{ operator: "Exists" }] }), [dataOnB1], cordoned)).toBeUndefined();
  const onB2 = podSpec({ nodeSelector: { "kubernetes.io/hostname": "b2" } });
  expect(explainNoBoard(onB2, [dataOnB1], cordoned)).toBeUndefined();
});

it("counts the pods that would stay beside a DaemonSet's next one", () => {
  const requesting = (name: string, priority: number, ownerReferences: readonly object[] = []) => {
    const containers = [{ name: "main", image: "v1", resources: { requests: { memory: "600Mi" } } }];
    return makePod(name, { metadata: { ownerReferences }, spec: { containers, priority } });
  };
  const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "web", uid: "web", controller: true };
  const old = requesting("old", 10, [owner]);
  const node = makeNode("b1", { status: { allocatable: { memory: "1Gi", pods: "110" } } });
  const explainBeside = (other: ReturnType<typeof makePod>) => explainNoRoom(old, old, node, [old, other]);
  expect(explainBeside(requesting("equal", 10))).toContain("other pods leave too little memory on b1");
  expect(explainBeside(requesting("preempted", 0))).toBeUndefined();
  expect(explainBeside({ ...requesting("ended", 10), status: { phase: "Succeeded" } })).toBeUndefined();
});
