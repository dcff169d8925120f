/** The verdicts and problems while a site is away, from an API server in this process. The voter is b1, at home. */
import { expect, it, onTestFinished } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { backupScheduleResource } from "#capabilities/backups/contract/backup-schedule.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { telemetryExtensions } from "#daemon/lists/telemetry.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { overviewSchema } from "#protocol/telemetry/overview.ts";
import { verdictText } from "#protocol/telemetry/verdict.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import {
  makeClaim,
  makeDeployment,
  makeNode,
  makePod,
  makeVolume,
  readyConditions,
} from "#test/support/client/objects.ts";
import { observerReport } from "../../contract/observers.ts";
import { standbyResource, unknownReason } from "../../contract/standby.ts";

const barn = ["b2", "b3"];

/** Opens a fleet in which the Deployment `pump` has its pod on b3. */
async function openFleet() {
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
      extensions: telemetryExtensions,
      facts: () => ({ leadership: { term: 1 }, voters: [{ node: "b1", address: "", role: "voter" }] }),
    },
    ending.signal,
  );
  for (const name of ["b1", ...barn]) {
    const labels = { "bramble.io/site": name === "b1" ? "home" : "barn" };
    await client.create(nodeResource, { ...makeNode(name), metadata: { name, labels } });
  }
  const pump = { namespace: "default", name: "pump" };
  await client.create(deploymentResource, { ...makeDeployment("pump"), metadata: pump });
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "pump-abc", uid: "1", controller: true };
  const metadata = { ...pump, labels: { "pod-template-hash": "abc" }, ownerReferences: [owner] };
  await client.create(podResource, { ...makePod("pump", { spec: { nodeName: "b3" } }), metadata });
  await client.mergePatchStatus(podResource, pump, { status: { phase: "Running", conditions: readyConditions } });
  void informers.run(ending.signal);
  await informers.whenSynced(ending.signal);
  telemetry.watchAttention(ignore);

  const pass = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += 1) {
      await new Promise((resolve) => setImmediate(resolve));
      clock.advance(1_000);
    }
  };
  return {
    client,
    telemetry,
    pass,
    /** Returns the time of the change. */
    async setReady(status: "True" | "Unknown", ...names: readonly string[]) {
      const lastTransitionTime = formatTime(clock.nowMs());
      for (const name of names) {
        const conditions = [{ type: "Ready", status, lastTransitionTime }];
        const written = await client.mergePatchStatus(nodeResource, { name }, { status: { conditions } });
        await informers.for(nodeResource).whenCaughtUp(written.metadata.resourceVersion, ending.signal);
      }
      await pass(2);
      return lastTransitionTime;
    },
    annotate: (name: string, annotations: object) =>
      client.mergePatch(nodeResource, { name }, { metadata: { annotations } }),
    /** Returns the verdict of `pump`, and the IDs of all problems. */
    summarize() {
      const { applications, attention } = telemetry.overview(undefined);
      return [...applications.map(({ verdict }) => verdictText(verdict)), ...attention.map(({ id }) => id)];
    },
  };
}

it("never shows Down while the boards of a site leave and return some seconds apart", async () => {
  const { setReady, pass, summarize, telemetry } = await openFleet();
  await setReady("Unknown", "b3");
  await pass(30);
  expect(summarize()).toEqual(["Unknown: b3 is offline"]);
  const since = await setReady("Unknown", "b2");
  expect(summarize()).toEqual(["Unknown: the site barn is away", "site.barn.away"]);
  const overview = telemetry.overview(undefined);
  expect(overview.attention).toMatchObject([
    { since, nodes: barn, impact: "default/pump is Unknown: the site barn is away" },
  ]);
  expect(overview.sites).toMatchObject([
    { name: "barn", awaySince: since, hasMajority: false, applications: [{ name: "pump", survives: false }] },
    { name: "home", hasMajority: true },
  ]);
  expect(telemetry.overview("b2").sites).toBeUndefined();

  // As a voter of the previous release sends it.
  const sent = JSON.stringify(overview).replaceAll('"state":"Unknown"', '"state":"Degraded"');
  expect(overviewSchema.parse(JSON.parse(sent)).applications).toMatchObject([{ verdict: { state: "Unknown", since } }]);

  await setReady("True", "b2");
  await pass(50);
  expect(summarize()).toEqual(["Unknown: the site barn is coming back"]);
  await pass(10);
  expect(summarize()).toEqual(["Down: b3 is offline", "node.b3.offline"]);
});

it("does not claim that an application with a standby stops while its site is away", async () => {
  const { client, setReady, telemetry } = await openFleet();
  const metadata = { namespace: "default", name: "pump" };
  const podUid = (await client.get(podResource, metadata))?.metadata.uid ?? "";
  await client.create(standbyResource, {
    apiVersion: "bramble.io/v1",
    kind: "Standby",
    metadata,
    spec: { podUid, epoch: 1, holder: "b3", standby: "b2", deciders: barn, followers: [] },
    status: { ready: false, reason: unknownReason, message: "the pod's board b3 is offline" },
  });
  await setReady("Unknown", ...barn);
  const application = telemetry.overview(undefined).sites?.[0]?.applications[0];
  expect(application?.failover).toBe("unknown while b3 is offline; its standby is b2");
  expect(application?.survives).toBeUndefined();
});

it("keeps the problem of a board that is alone in its LAN, after the site's time", async () => {
  const { client, setReady, pass, summarize, annotate } = await openFleet();
  await client.mergePatch(nodeResource, { name: "b3" }, { metadata: { labels: { "bramble.io/site": null } } });
  const addresses = [{ type: "InternalIP", address: "192.0.2.7" }];
  await client.mergePatchStatus(nodeResource, { name: "b3" }, { status: { addresses } });
  await annotate("b3", { "bramble.io/site-alert-after": "1m" });
  await setReady("Unknown", "b3");
  expect(summarize()).toEqual(["Unknown: the site 192.0.2.0/24 is away"]);
  await pass(60);
  expect(summarize().slice(1)).toEqual(["node.b3.offline"]);
});

it("reports an unready pod at home, although its application also has a pod at a site that is away", async () => {
  const { client, setReady, pass, summarize, annotate } = await openFleet();
  await annotate("b2", { "bramble.io/site-alert-after": "7d" });
  const { metadata } = await client.get(podResource, { namespace: "default", name: "pump" });
  const home = { namespace: "default", name: "home" };
  const { labels, ownerReferences } = metadata;
  const pod = makePod("home", { spec: { nodeName: "b1" } });
  await client.create(podResource, { ...pod, metadata: { ...home, labels, ownerReferences } });
  await client.mergePatchStatus(podResource, home, { status: { phase: "Running" } });
  await setReady("Unknown", ...barn);
  await pass(600);
  expect(summarize()).toEqual(["Down: it does not start", "application.default.deployments.pump"]);
});

it("shows a dead board as soon as a neighbour confirms it, and keeps that problem when the site leaves", async () => {
  const { setReady, pass, summarize, annotate } = await openFleet();
  const lostTime = await setReady("Unknown", "b3");
  const expectAfterReport = async (sighting: { lostTime: string; isAlive: boolean }) => {
    await annotate("b2", observerReport.entry([{ board: "b3", ...sighting }]));
    await pass(3);
    return expect(summarize());
  };
  (await expectAfterReport({ lostTime: "2020-01-01T00:00:00Z", isAlive: false })).toEqual(["Unknown: b3 is offline"]);
  (await expectAfterReport({ lostTime, isAlive: true })).toEqual([
    "Unknown: b3 is offline, but b2 still reaches it",
    "node.b3.offline",
  ]);
  (await expectAfterReport({ lostTime, isAlive: false })).toEqual(["Down: b3 is offline", "node.b3.offline"]);
  await pass(60);
  await setReady("Unknown", "b2");
  expect(summarize().slice(1)).toEqual(["node.b3.offline", "site.barn.away"]);
});

it("waits for the site's own time, also with the problems of its copies, backups and rollouts", async () => {
  const { client, setReady, pass, summarize, annotate } = await openFleet();
  await expect(annotate("b2", { "bramble.io/site-alert-after": "soon" })).rejects.toThrow("must be a time such as 90s");
  await annotate("b2", { "bramble.io/site-alert-after": " 2M" });
  await setReady("Unknown", ...barn);

  const nobody = { dropped: [], former: [], passedOver: [], behind: [] };
  const plan = {
    source: "b1",
    keepers: ["b2"],
    epoch: 1,
    round: 0,
    intervalMs: 1e4,
    mayBeEmpty: false,
    wasCopied: true,
    ...nobody,
  };
  const annotations = { "bramble.io/copy-plan": JSON.stringify(plan) };
  const volume = makeVolume("pv", { spec: { nodeAffinity: nodeAffinityForBoard("b1") } });
  await client.create(persistentVolumeResource, { ...volume, metadata: { name: "pv", annotations } });
  const data = { namespace: "default", name: "data" };
  await client.create(persistentVolumeClaimResource, {
    ...makeClaim("data", { spec: { volumeName: "pv" } }),
    metadata: data,
  });
  const fail = (type: string, reason: string) => [
    { type, status: "False", reason, message: "", lastTransitionTime: formatTime(4e12) },
  ];
  await client.mergePatchStatus(persistentVolumeClaimResource, data, {
    status: { conditions: fail("bramble.io/Copied", "KeeperAway") },
  });
  const nightly = { name: "nightly" };
  const spec = { repository: "/mnt/disk", board: "b1", secretName: "key" };
  const schedule = { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: nightly, spec };
  await client.create(backupScheduleResource, backupScheduleResource.schema.parse(schedule));
  const failBackup = (reason: string) => {
    const status = { conditions: fail("BackedUp", "ClaimsFailed"), hostPaths: [{ board: "b3", path: "/srv", reason }] };
    return client.mergePatchStatus(backupScheduleResource, nightly, { status });
  };
  await failBackup("BoardAway");
  const stuck = { status: { conditions: fail("Progressing", "ProgressDeadlineExceeded") } };
  await client.mergePatchStatus(deploymentResource, { namespace: "default", name: "pump" }, stuck);

  // A drain deletes the pod, which may still run until its board learns of that.
  const pump = await client.get(podResource, { namespace: "default", name: "pump" });
  await client.remove(podResource, pump, {});

  await pass(110);
  expect(summarize()).toEqual(["Unknown: the site barn is away"]);
  await pass(10);
  expect(summarize().slice(1)).toEqual(["site.barn.away"]);
  await failBackup("DiskFull");
  await setReady("True", ...barn);
  expect(summarize().slice(1)).toEqual(["rollout.default.deployments.pump", "backup.nightly"]);
  await pass(60);
  expect(summarize()).toContain("copy.default.data");
});

it("lists a site's boards in their natural order", async () => {
  const { client, pass, telemetry } = await openFleet();
  const metadata = { name: "b10", labels: { "bramble.io/site": "barn" } };
  await client.create(nodeResource, { ...makeNode("b10"), metadata });
  await pass(2);
  expect(telemetry.overview(undefined).sites?.[0]?.boards.map(({ name }) => name)).toEqual(["b2", "b3", "b10"]);
});
