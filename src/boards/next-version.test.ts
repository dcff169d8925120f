/** What a voter does for a pod on which a next version is announced. */
import { expect, it } from "vitest";
import { podSchema } from "../api/kinds/pod.ts";
import { nextVersionAnnotation, referencesOf } from "../api/pod-references.ts";
import { pinKeysOf } from "../capabilities/images/contract/image-pins.ts";
import { readinessCondition } from "../capabilities/rollouts/contract/next-version.ts";
import { planPodStatusReport } from "./reports/plan.ts";

function podOf(version: string, annotations: object = {}, status: object = {}) {
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "DaemonSet", name: "sensor", uid: "set", controller: true }];
  const labels = { "controller-revision-hash": version };
  return podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    status,
    metadata: { name: version, namespace: "default", uid: version, labels, annotations, ownerReferences },
    spec: { nodeName: "b1", containers: [{ name: "main", image: "sensor:latest" }] },
  });
}

it("the pod refers to the next pod's pins and pull Secrets, beside its own", () => {
  const next = { version: "two", images: [{ image: "sensor:latest", policy: "Always" }], pullSecrets: ["farm"] };
  const announced = podOf("one", { [nextVersionAnnotation]: JSON.stringify(next) });
  expect(pinKeysOf(announced)).toEqual([...pinKeysOf(podOf("one")), ...pinKeysOf(podOf("two"))]);
  expect(referencesOf(announced)).toEqual([{ kind: "Secret", name: "farm" }]);
});

it("the board's answer goes when the board no longer reports it", () => {
  const answered = podOf("one", {}, { conditions: [readinessCondition("two", { reason: "Ready", message: "" })] });
  expect(planPodStatusReport("b1", "one", { conditions: [] }, answered)).toMatchObject({
    kind: "update",
    status: { conditions: [] },
  });
});
