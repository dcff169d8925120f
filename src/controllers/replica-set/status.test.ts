import { describe, expect, it } from "vitest";
import { replicationControllerResource } from "#api/kinds/replication-controller.ts";
import { formatTime } from "#api/meta/time.ts";
import { makePod, makeReplicaSet } from "#test/support/client/objects.ts";
import { observeReplicas } from "./status.ts";

const nowMs = Date.UTC(2026, 0, 2);
const labels = { app: "web" };
const readyFor = (name: string, seconds: number) => {
  const lastTransitionTime = formatTime(nowMs - seconds * 1000);
  return makePod(name, {
    metadata: { labels },
    status: { conditions: [{ type: "Ready", status: "True", lastTransitionTime }] },
  });
};

describe("observeReplicas", () => {
  it("counts pods by how far they are, and says when the next one is available", () => {
    const set = makeReplicaSet("web", { metadata: { generation: 7 }, spec: { replicas: 9, minReadySeconds: 30 } });
    const pods = [
      readyFor("available", 30),
      readyFor("nearly", 25),
      readyFor("hardly", 1),
      makePod("starting", { metadata: { labels } }),
      makePod("adopted"),
      makePod("ending", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } }),
      makePod("ended", { metadata: { labels }, status: { phase: "Failed" } }),
    ];
    expect(observeReplicas(set, pods, undefined, nowMs)).toEqual({
      status: {
        replicas: 5,
        fullyLabeledReplicas: 4,
        readyReplicas: 3,
        availableReplicas: 1,
        terminatingReplicas: 1,
        observedGeneration: 7,
      },
      availableInMs: 5000,
    });
  });

  it("keeps a failure's first words until it is over", () => {
    const failure = { reason: "FailedCreate", message: "pod a is refused" } as const;
    const first = observeReplicas(makeReplicaSet("web"), [], failure, nowMs).status;
    expect(first.conditions).toEqual([
      { type: "ReplicaFailure", status: "True", lastTransitionTime: formatTime(nowMs), ...failure },
    ]);
    const set = makeReplicaSet("web", { status: first });
    const again = { ...failure, message: "pod b is refused" };
    expect(observeReplicas(set, [], again, nowMs + 60_000).status).toEqual(first);
    expect(observeReplicas(set, [], undefined, nowMs).status.conditions).toBeUndefined();
  });

  it("says of a ReplicationController what its status has room for", () => {
    const controller = replicationControllerResource.schema.parse({
      apiVersion: "v1",
      kind: "ReplicationController",
      metadata: { name: "web" },
      spec: { selector: labels, template: makeReplicaSet("web").spec.template },
    });
    const { status } = observeReplicas(controller, [readyFor("a", 1)], undefined, nowMs);
    expect(replicationControllerResource.schema.parse({ ...controller, status }).status).toEqual(status);
  });
});
