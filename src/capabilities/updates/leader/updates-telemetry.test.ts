/** Newer images in the public topics, from an API server in this process. */
import { expect, it, onTestFinished } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { formatTime } from "#api/meta/time.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { controllerReference } from "#controllers/pod-from-template.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { makeDeployment } from "#test/support/client/objects.ts";
import { type ContainerUpdates, imageUpdateResource } from "../contract/image-update.ts";
import { updatesTelemetry } from "./updates-telemetry.ts";

it("gives Home Assistant an update entity, and reports a registry that is away and data that needs a person", async () => {
  const { api, clock } = await TestApi.open();
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const client = new ApiClient(api.asTransport(administrator));
  const environment = { clock, random: seededRandom(3), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const ignore = () => {};
  const telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.1.0",
      client,
      informers,
      boards: { onTelemetry: ignore, onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set() },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      onFactsChange: () => ignore,
      extensions: [updatesTelemetry],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
    },
    ending.signal,
  );
  const retained = new Map<string, string | undefined>();
  const retain = (topic: string, payload: string | undefined) => void retained.set(topic, payload);
  const outlet = { hasReaders: true, onReadersChange: ignore, retain, publish: ignore };
  telemetry.outlets.add(outlet, { homeAssistant: true, hasWill: false });
  void informers.run(ending.signal);
  const expectTopic = (topic: string) =>
    expect.poll(() => {
      clock.advance(1_000);
      return JSON.parse(retained.get(topic) || "{}");
    });

  const web = { name: "web", namespace: "default" };
  const ownerReferences = [
    controllerReference(await client.create(deploymentResource, { ...makeDeployment("web"), metadata: web })),
  ];
  const metadata = { ...web, name: "deployment.web", ownerReferences };
  const state = imageUpdateResource.schema.parse({ apiVersion: "bramble.io/v1", kind: "ImageUpdate", metadata });
  await client.create(imageUpdateResource, state);
  const container: ContainerUpdates = {
    name: "main",
    image: "web:1.0",
    running: "sha256:111111111111ff",
    newer: [
      { tag: "1.1", level: "minor", digest: "sha256:33", build: "c", state: "Undone" },
      { tag: "1.0", level: "digest", digest: "sha256:222222222222ff", build: "b", state: "Available" },
    ],
    problem: "registry.home cannot be reached",
    problemSince: formatTime(clock.nowMs()),
  };
  await client.mergePatchStatus(imageUpdateResource, metadata, { status: { containers: [container] } });

  const topic = "bramble/home/telemetry/v1/namespaces/default/workloads/deployments/web";
  const updates = [{ container: "main", installed: "1.0 (111111111111)", latest: "1.0 (222222222222)" }];
  await expectTopic(topic).toMatchObject({ updates });
  await expectTopic("homeassistant/device/bramble_home_default_deployments_web/config").toMatchObject({
    components: { update_main: { platform: "update", state_topic: topic } },
  });
  const problem = "bramble/home/telemetry/v1/attention/updates.default.deployments.web";
  expect(retained.get(problem)).toBeUndefined();
  clock.advance(3 * 86_400_000);
  await expectTopic(problem).toMatchObject({ advice: expect.stringContaining("registry.home cannot be reached") });

  const dataProblem = "bramble/home/telemetry/v1/attention/update-data.default.deployments.web";
  const waiting = { waits: "b2 has no room", command: "bramble image update deployment/web --without-data" };
  await client.mergePatchStatus(imageUpdateResource, metadata, { status: { data: waiting } });
  await expectTopic(dataProblem).toMatchObject({ command: waiting.command });
  const setUndone = (text: string | null) =>
    client.mergePatch(deploymentResource, web, { metadata: { annotations: { "bramble.io/undone": text } } });
  await setUndone("the last update was undone");
  const returned = { undo: "its data has returned", waits: null, command: null };
  await client.mergePatchStatus(imageUpdateResource, metadata, { status: { data: returned } });
  await expectTopic(dataProblem).toMatchObject({ advice: expect.stringContaining("data has returned") });
  const offer = { undo: "the data stayed", undoCommand: "bramble volume trash restore 0000000a --replace" };
  await client.mergePatchStatus(imageUpdateResource, metadata, { status: { data: offer } });
  await expectTopic(dataProblem).toMatchObject({ advice: expect.stringContaining("data stayed") });
  await setUndone(null);
  await expectTopic(dataProblem).toEqual({});
  const observedGeneration = (await client.get(deploymentResource, web)).metadata.generation;
  const failure = { type: "ReplicaFailure", status: "True", reason: "FailedCreate", message: "it is down" };
  await client.mergePatchStatus(deploymentResource, web, { status: { observedGeneration, conditions: [failure] } });
  await expectTopic(dataProblem).toMatchObject({ command: offer.undoCommand });

  await client.mergePatchStatus(imageUpdateResource, metadata, { status: { mode: "off" } });
  await expectTopic("homeassistant/device/bramble_home_default_deployments_web/config").toHaveProperty(
    "components.update_main",
    { platform: "update" },
  );
});
