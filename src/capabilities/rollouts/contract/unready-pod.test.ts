import { expect, it } from "vitest";
import { eventResource } from "#api/kinds/event.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { noticeGate } from "./notice-pod.ts";
import { explainUnreadyPod } from "./unready-pod.ts";

const container = (rest: object) => [{ name: "main", image: "", imageID: "", ready: false, restartCount: 0, ...rest }];
const running = { state: { running: {} } };
const waiting = (reason: string, message?: string) => ({ state: { waiting: { reason, message } } });
const crashed = (terminated: object) => ({ ...waiting("CrashLoopBackOff", "back-off"), lastState: { terminated } });

function explain(status: object, spec: object = {}, probes: readonly string[] = []) {
  const pod = podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web", uid: "1" },
    spec: { nodeName: "b1", containers: [{ name: "main", image: "web" }], ...spec },
    status,
  });
  const involvedObject = { uid: "1", fieldPath: "spec.containers{main}" };
  const event = { apiVersion: "v1", kind: "Event", metadata: { name: "e" }, involvedObject, reason: "Unhealthy" };
  const events = probes.map((message) => eventResource.schema.parse({ ...event, message }));
  return explainUnreadyPod(pod, events)?.words;
}

it.each<[object, string | undefined]>([
  [waiting("ContainerCreating"), undefined],
  [waiting("ContainerCreating", 'MountVolume.SetUp failed for volume "a"'), 'MountVolume.SetUp failed for volume "a"'],
  [waiting("CreateContainerConfigError", 'secret "db" not found'), 'secret "db" not found'],
  [
    { state: { waiting: { reason: "ContainerCreating", message: "MountVolume.SetUp failed", unboundClaim: "d" } } },
    "it waits for the volume of the claim d",
  ],
  [running, "the container main is still starting"],
  [crashed({ exitCode: 3, message: "a password" }), "the container main crashed with exit code 3"],
  [{ state: { terminated: { exitCode: 0 } } }, "the container main ended with exit code 0"],
  [crashed({ exitCode: 137, reason: "OOMKilled" }), "the container main ran out of memory (OOMKilled, exit code 137)"],
  [crashed({ exitCode: 128, reason: "StartError", message: "no sh" }), "the container main could not start: no sh"],
])("explains the container %j", (status, words) => {
  expect(explain({ containerStatuses: container(status) })).toBe(words);
});

it("explains a notice pod by its image, and not by its scheduling gate", () => {
  const conditions = [{ type: "PodScheduled", status: "False", message: "Scheduling is blocked" }];
  const containerStatuses = container(waiting("ImagePullBackOff", "b1 cannot fetch web"));
  const spec = { nodeName: undefined, schedulingGates: [{ name: noticeGate }] };
  expect(explain({ conditions, containerStatuses }, spec)).toBe("b1 cannot fetch web");
});

it("quotes the probe that keeps a container unready, or that has killed it", () => {
  const probes = ["Liveness probe failed: HTTP status 500", "Readiness probe failed: executable file not found"];
  expect(explain({ containerStatuses: container(running) }, {}, probes)).toContain(`is not ready yet: ${probes[1]}`);
  expect(explain({ containerStatuses: container(crashed({ exitCode: 137 })) }, {}, probes)).toContain(`${probes[0]}`);
});

it("explains init containers, the scheduler's refusal and readiness gates", () => {
  const containerStatuses = container(waiting("PodInitializing"));
  const explainInit = (status: object) => explain({ initContainerStatuses: container(status), containerStatuses });
  expect(explainInit(running)).toBe("the init container main has not finished");
  expect(explainInit(crashed({ exitCode: 1 }))).toBe("the init container main crashed with exit code 1");
  const conditions = [{ type: "PodScheduled", status: "False", message: "Insufficient memory" }];
  expect(explain({ conditions }, { nodeName: undefined })).toBe("Insufficient memory");
  const readinessGates = [{ conditionType: "example.com/warm" }];
  expect(explain({ containerStatuses: container({ ...running, ready: true }) }, { readinessGates })).toBe(
    "its readiness gate example.com/warm is not met",
  );
});
