import { expect, it } from "vitest";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { findShortages, hasSpace } from "./shortages.ts";

const camera = "example.com/camera";
const node = makeNode("b1", { status: { allocatable: { cpu: "1", memory: "1Gi", pods: "2", [camera]: "1" } } });
const asking = (name: string, requests: object) =>
  makePod(name, { spec: { containers: [{ name: "main", image: "a:1", resources: { requests } }] } });
const half = asking("half", { cpu: "500m", memory: "512Mi", [camera]: "1" });
const greedy = asking("greedy", { cpu: "2" });

it.each([
  ["what just fits", asking("a", { cpu: "500m", memory: "512Mi" }), [half], []],
  ["too much CPU", asking("a", { cpu: "501m" }), [half], ["cpu"]],
  ["too much memory", asking("a", { memory: "513Mi" }), [half], ["memory"]],
  ["a device that is taken", asking("a", { [camera]: "1" }), [half], [camera]],
  ["a device that the board does not have", asking("a", { "example.com/gpu": "1" }), [], ["example.com/gpu"]],
  ["one pod too many", asking("a", {}), [half, half], ["pods"]],
  ["nothing that is overcommitted", asking("a", { memory: "1Mi" }), [greedy], []],
])("the quick check and the list of shortages agree about %s", (_, pod, others, short) => {
  expect(findShortages(pod, node, others).map(({ name }) => name)).toEqual(short);
  expect(hasSpace(pod, node, others)).toBe(short.length === 0);
});
