import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { podDisruptionBudgetResource } from "#api/kinds/policy/pod-disruption-budget.ts";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { planPreemption } from "./preemption.ts";

/** Boards have four processors. */
const boards = ["b1", "b2"].map((name) => makeNode(name));

const aPod = (name: string, priority: number, cpu: string, more: Readonly<Record<string, unknown>> = {}, minute = 0) =>
  makePod(name, {
    metadata: { labels: { app: name } },
    spec: { priority, containers: [{ name: "c", image: "i", resources: { requests: { cpu } } }], ...more },
    status: { startTime: `2026-01-01T00:${String(minute).padStart(2, "0")}:00Z` },
  });

const budgetOf = (app: string, disruptionsAllowed: number, disruptedPods = {}) =>
  podDisruptionBudgetResource.schema.parse({
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: { name: app, namespace: "default" },
    spec: { selector: { matchLabels: { app } } },
    status: { disruptionsAllowed, disruptedPods },
  });

/** `b1: who must go`, or `nobody`. */
function plan(pod: Pod, on: Readonly<Record<string, readonly Pod[]>>, budgets = [budgetOf("none", 0)]): string {
  const fleet = boards.map((node) => ({ node, pods: on[node.metadata.name] ?? [] }));
  const preemption = planPreemption({ pod, volumes: [], namespaceLabels: () => undefined }, fleet, budgets);
  if (preemption === undefined) return "nobody";
  return `${preemption.nodeName}: ${preemption.victims.map(({ metadata }) => metadata.name).join(" ")}`;
}

describe("a pod that finds no room", () => {
  const vip = aPod("vip", 10, "3");
  const full = { b2: [aPod("other", 10, "4")] };
  const alone = {
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "rival" } } },
        ],
      },
    },
  };
  it.each<[string, string, string]>([
    ["ends less important ones", plan(vip, { ...full, b1: [aPod("a", 1, "4")] }), "b1: a"],
    ["ends nobody as important", plan(vip, { ...full, b1: [aPod("a", 10, "4")] }), "nobody"],
    ["ends nobody in vain", plan(vip, { ...full, b1: [aPod("a", 1, "1"), aPod("b", 10, "2")] }), "nobody"],
    [
      "ends nobody where it must not",
      plan(aPod("vip", 10, "3", { preemptionPolicy: "Never" }), { ...full, b1: [aPod("a", 1, "4")] }),
      "nobody",
    ],
    [
      "ends as few as it needs, the least important",
      plan(vip, { ...full, b1: [aPod("a", 1, "1"), aPod("b", 2, "1"), aPod("c", 3, "1"), aPod("d", 4, "1")] }),
      "b1: c b a",
    ],
    [
      "ends the one that has run for less time",
      plan(aPod("vip", 10, "2"), { ...full, b1: [aPod("new", 1, "2", {}, 9), aPod("old", 1, "2")] }),
      "b1: new",
    ],
    [
      "takes the board where less is lost",
      plan(vip, { b1: [aPod("a", 5, "4")], b2: [aPod("b", 2, "2"), aPod("c", 2, "2")] }),
      "b2: b c",
    ],
    [
      "spares whom a budget keeps",
      plan(vip, { b1: [aPod("a", 1, "4")], b2: [aPod("b", 5, "4")] }, [budgetOf("a", 0)]),
      "b2: b",
    ],
    [
      "ends those all the same where nothing else helps",
      plan(vip, { ...full, b1: [aPod("a", 1, "4")] }, [budgetOf("a", 0)]),
      "b1: a",
    ],
    [
      "ends whom it may not be near",
      plan(aPod("vip", 10, "1", alone), {
        b1: [aPod("rival", 1, "1"), aPod("x", 1, "1")],
        b2: [aPod("rival", 20, "1")],
      }),
      "b1: rival",
    ],
  ])("%s", (_, planned, expected) => expect(planned).toBe(expected));
});
