import { expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { podTelemetry } from "./pod.ts";

function describeEnd(terminated: object): string | undefined {
  const container = { name: "main", image: "sensor:2" };
  const state = { waiting: { reason: "CrashLoopBackOff", message: "back-off 40s restarting failed container=main" } };
  const lastState = { terminated };
  const status = { ...container, imageID: "", ready: false, restartCount: 2, state, lastState };
  const pod = podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "sensor", namespace: "default", creationTimestamp: "2026-01-01T00:00:00Z" },
    spec: { containers: [container] },
    status: { phase: "Running", containerStatuses: [status] },
  });
  return podTelemetry(pod).message;
}

it("describes a crash by its exit code, without the container's own output", () => {
  const message = describeEnd({ exitCode: 3, message: "wrong password hunter2" });
  expect(message).toBe("the container main crashed with exit code 3");
});

it("does not describe a power cut as a crash", () => {
  const message = describeEnd({ exitCode: 255, reason: "BoardRestarted" });
  expect(message).toBe("the container main was stopped by a restart of its board");
});
