/** What a voter does for a pod on which a next version is announced. */
import { expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { nextVersionAnnotation, referencesOf } from "#api/pod-references.ts";
import { pinKeysOf } from "#capabilities/images/contract/image-pins.ts";
import { buildReadinessCondition } from "#capabilities/rollouts/contract/next-version.ts";
import { valueSlices } from "#capabilities/rollouts/leader/values/value-slices.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { VoterSocket } from "#test/support/boards/board-cable.ts";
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

async function rolloutHooks() {
  const { api, clock } = await TestApi.open();
  const client = new ApiClient(api.asTransport(administrator));
  const environment = { clock, random: seededRandom(1), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  return [
    valueSlices(
      { ...environment, client, informers, links: new VoterSocket(), touch() {}, touchAll() {}, addHeldPod() {} },
      () => [],
    ),
  ];
}

it("the pod refers to the next pod's pins and pull Secrets, beside its own", () => {
  const next = { version: "two", images: [{ image: "sensor:latest", policy: "Always" }], pullSecrets: ["farm"] };
  const announced = podOf("one", { [nextVersionAnnotation]: JSON.stringify(next) });
  expect(pinKeysOf(announced)).toEqual([...pinKeysOf(podOf("one")), ...pinKeysOf(podOf("two"))]);
  expect(referencesOf(announced)).toEqual([{ kind: "Secret", name: "farm" }]);
});

it("a Project's speaker refers to those of every pod that the turn starts", () => {
  const images = [{ image: "sensor:latest", policy: "Always" }];
  const sibling = { images, pullSecrets: ["shed"], successor: { controllerUID: "set", revision: "three" } };
  const next = { version: "shop", images: [], pullSecrets: ["farm"], siblings: [sibling] };
  const announced = podOf("one", { [nextVersionAnnotation]: JSON.stringify(next) });
  expect(pinKeysOf(announced)).toEqual([...pinKeysOf(podOf("one")), ...pinKeysOf(podOf("three"))]);
  expect(referencesOf(announced).map(({ name }) => name)).toEqual(["farm", "shed"]);
});

it("the board's answer goes when the board no longer reports it", async () => {
  const answered = podOf("one", {}, { conditions: [buildReadinessCondition("two", { reason: "Ready", message: "" })] });
  expect(planPodStatusReport("b1", "one", { conditions: [] }, answered, await rolloutHooks())).toMatchObject({
    kind: "update",
    status: { conditions: [] },
  });
});
