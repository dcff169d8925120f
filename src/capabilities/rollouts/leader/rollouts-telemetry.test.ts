import { expect, it, onTestFinished } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import type { ExtensionContext, Follow } from "#telemetry/extension.ts";
import { RolloutFleet, web } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { rolloutsTelemetry } from "./rollouts-telemetry.ts";

it("names the stages that have begun, and the stage of each of their boards", async () => {
  const fleet = await RolloutFleet.start("DaemonSet");
  const { client, environment } = fleet.small;
  const ending = new AbortController();
  onTestFinished(() => {
    ending.abort();
    return fleet.small.stop();
  });
  const informers = new SharedInformers(client, environment);
  const follow: Follow = (resource) => informers.for(resource).cache;
  const telemetry = rolloutsTelemetry({ follow } as ExtensionContext);
  void informers.run(ending.signal);
  const read = async () => {
    await fleet.small.pass(500);
    const set = await client.get(daemonSetResource, web);
    const { items: nodes } = await client.list(nodeResource);
    const steps = telemetry.boardSteps?.({ set, nodes, pods: await fleet.pods(), nowMs: 0, isAway: () => false });
    return { stages: telemetry.rolloutFields?.(set).staging?.stages, boards: steps?.map(({ stage }) => stage) };
  };
  const canary = { name: "canary", nodeSelector: { matchLabels: { ring: "canary" } }, waitSeconds: 1 };
  await fleet.setPolicy({ stages: [canary, { name: "rest", approval: true }] });
  await fleet.create({ "bramble.io/rollout-policy": "careful" });
  expect((await read()).stages).toBeUndefined();
  await fleet.setImage("v2");
  await fleet.says("waits for `bramble rollout approve`");
  expect(await read()).toEqual({
    stages: [{ name: "canary", passed: true }],
    boards: [undefined, undefined, "canary", undefined],
  });
});
