import { expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { hasReachedOtherBoards } from "./left-behind.ts";

const labels = { app: "till" };
const containers = [{ name: "main", image: "till:2" }];
const counts = { currentNumberScheduled: 3, desiredNumberScheduled: 3, numberMisscheduled: 0, numberReady: 2 };
const set = daemonSetResource.schema.parse({
  apiVersion: "apps/v1",
  kind: "DaemonSet",
  metadata: { name: "till" },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  status: counts,
});

const podOn = (nodeName: string, version: string) =>
  podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: nodeName, labels: { "controller-revision-hash": version } },
    spec: { nodeName, containers },
    status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
  });

it("counts no offline board in the place of one that is still on its way", () => {
  const behind = [
    { board: "b1", reason: "LacksValue" },
    { board: "away", reason: "Pinned" },
  ] as const;
  const others = [podOn("away", "old"), podOn("b1", "old"), podOn("b2", templateHash(set))];
  const isReached = (last: string | undefined, away: readonly string[]) =>
    hasReachedOtherBoards({ set, pods: last === undefined ? others : [...others, podOn("b3", last)] }, behind, away);
  expect(isReached("old", [])).toBe(false);
  expect(isReached(undefined, ["away"])).toBe(false);
  expect(isReached(templateHash(set), ["away"])).toBe(true);
});
