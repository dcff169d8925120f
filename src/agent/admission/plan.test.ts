import { expect, it } from "vitest";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { planAdmission } from "./plan.ts";

const node = makeNode("b1", {
  metadata: { labels: { zone: "barn" } },
  status: { allocatable: { cpu: "2", memory: "1Gi", pods: "3", "example.com/camera": "1" } },
});

const board = { hasAppArmor: false };

const container = (more: object) => ({ containers: [{ name: "main", image: "hello:1", ...more }] });
const asking = (requests: object) => container({ resources: { requests } });
const onPort = (hostPort: number, more: object = {}) =>
  container({ ports: [{ containerPort: 80, hostPort, ...more }] });
const pod = (name: string, spec: Record<string, unknown> = {}, second = 0) =>
  makePod(name, { metadata: { creationTimestamp: `2026-01-01T00:00:0${second}Z` }, spec });

it.each<[string, Record<string, unknown>, string, string]>([
  [
    "processors",
    asking({ cpu: "1500m" }),
    "OutOfcpu",
    "Node didn't have enough resource: cpu, requested: 1500, used: 1000, capacity: 2000",
  ],
  [
    "memory",
    asking({ memory: "2Gi" }),
    "OutOfmemory",
    "Node didn't have enough resource: memory, requested: 2147483648, used: 0, capacity: 1073741824",
  ],
  [
    "devices",
    asking({ "example.com/camera": "2" }),
    "OutOfexample.com/camera",
    "Node didn't have enough resource: example.com/camera, requested: 2, used: 0, capacity: 1",
  ],
  [
    "a label",
    { nodeSelector: { zone: "field" } },
    "NodeAffinity",
    "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
  ],
  [
    "a port",
    onPort(8080),
    "NodePorts",
    "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
  ],
])("refuses a pod for want of %s", (_, spec, reason, message) => {
  const taken = [pod("web", onPort(8080)), pod("busy", asking({ cpu: "1" }))];
  expect(planAdmission(node, taken, [pod("late", spec)], board)).toEqual(new Map([["uid-late", { reason, message }]]));
});

it("takes pods that fit, and those that ask for a device that no node of the fleet advertises", () => {
  const arrived = [
    pod("exact", asking({ cpu: "1", memory: "1Gi" })),
    pod("other-protocol", onPort(8080, { protocol: "UDP" })),
    pod("abroad", asking({ "example.com/licence": "1" })),
  ];
  expect(planAdmission(node, [], arrived, board)).toEqual(new Map());
});

it("considers pods in order of creation, and counts only those that it takes", () => {
  const arrived = [
    pod("fourth", {}, 4),
    pod("third", onPort(80), 3),
    pod("second", onPort(80), 2),
    pod("first", {}, 1),
    pod("fifth", {}, 5),
  ];
  const refusals = planAdmission(node, [], arrived, board);
  expect(Array.from(refusals, ([uid, { reason }]) => `${uid} ${reason}`)).toEqual([
    "uid-third NodePorts",
    "uid-fifth OutOfpods",
  ]);
});

it("takes no pod whose AppArmor profile the board would ignore", () => {
  const profile = (appArmorProfile: object) => container({ securityContext: { appArmorProfile } });
  const arrived = [
    pod("tight", profile({ type: "Localhost", localhostProfile: "tight" })),
    pod("usual", profile({ type: "RuntimeDefault" })),
    pod("open", profile({ type: "Unconfined" })),
  ];
  const refusals = planAdmission(node, [], arrived, board);
  expect(Array.from(refusals, ([uid, { reason }]) => `${uid} ${reason}`)).toEqual(["uid-tight AppArmor"]);
  expect(planAdmission(node, [], arrived, { hasAppArmor: true }).size).toBe(0);
});
