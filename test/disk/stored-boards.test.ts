/** What two boards of an earlier release hold besides the voter's state, and what today's controllers do with that state. */

import { createPrivateKey, hash, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Deployment, deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { type StatefulSet, statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import type { Resource } from "#api/resource.ts";
import { findLoadedImage } from "#capabilities/images/board/choose-build.ts";
import { BlobStore } from "#capabilities/images/board/store/blob-store.ts";
import { Catalogue } from "#capabilities/images/board/store/catalogue.ts";
import { volumeRecordSchema } from "#capabilities/volumes/board/copies/ports.ts";
import { findProvisionedDirectory } from "#capabilities/volumes/board/own-directory.ts";
import { requireBoundVolume } from "#capabilities/volumes/board/persistent-volume.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { Place } from "#capabilities/volumes/linux/copier/target/place.ts";
import type { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { openAnnouncedEntities } from "#daemon/voter/announced-entities-file.ts";
import { silentLogger as log } from "#lib/logger.ts";
import { conflictSchema } from "#network/board-ports/plan.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { secureRandom as random } from "#platform/host/secure-random.ts";
import { systemClock as clock } from "#platform/host/system-clock.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { offlineLeader } from "#test/support/offline-leader.ts";
import { askVoter, fleetsOfTwo, format5, format6, sliceOn, unpackFixture } from "./stored-fleet.ts";

type Workload = Deployment | DaemonSet | StatefulSet;
const workloadResources: readonly Resource<Workload>[] = [deploymentResource, daemonSetResource, statefulSetResource];
const madeResources: readonly Resource<ApiObject>[] = [
  podResource,
  replicaSetResource,
  controllerRevisionResource,
  persistentVolumeResource,
];

/** Everything that a restart or a rollout would change. */
async function running(client: ApiClient) {
  const found: unknown[] = [];
  for (const resource of madeResources)
    for (const { metadata } of (await client.list(resource)).items)
      found.push([metadata.name, metadata.uid, metadata.deletionTimestamp, metadata.generation]);
  for (const resource of workloadResources)
    for (const { spec } of (await client.list(resource)).items) found.push(spec.template);
  return found;
}

describe.each(fleetsOfTwo)("the two boards of $format", (fleet) => {
  const { format, text, notesVolume, workloadsOfFirst, workloadsOfSecond, blobsOfSecond } = fleet;
  let b1: string;
  let b2: string;

  beforeEach(() => {
    b1 = unpackFixture(format, "data.tar.gz", "second-board.tar.gz");
    b2 = join(b1, "b2");
  });

  it("each board has its identity, and a certificate of the fleet for its key", async () => {
    const authority = new X509Certificate((await new FleetDirectory(b1).readPki()).caPem);
    for (const [node, dataDir] of Object.entries({ b1, b2 })) {
      const directory = new FleetDirectory(dataDir);
      expect(await directory.readIdentity()).toMatchObject({
        fleet: format.replace("-", ""),
        node,
        bootstrap: node === "b1",
      });
      const { certificatePem, keyPem } = await directory.readPki();
      const certificate = new X509Certificate(certificatePem);
      expect(certificate.verify(authority.publicKey)).toBe(true);
      expect(certificate.checkPrivateKey(createPrivateKey(keyPem))).toBe(true);
    }
  });

  it.each([
    ["b1", workloadsOfFirst, "notes", "note"],
    ["b2", workloadsOfSecond, "diary", "page"],
  ])(
    "the slice of %s has its pods, and leads to the files of their volumes",
    async (board, workloads, writer, file) => {
      const dataDir = board === "b1" ? b1 : b2;
      const slice = await sliceOn(dataDir);
      const pods = Array.from(slice.pods.values());
      expect(pods.map(({ metadata }) => metadata.name.split("-")[0]).sort()).toEqual(workloads);
      const directories = pods
        .filter(({ metadata }) => metadata.name.startsWith(writer))
        .flatMap((pod) => claimsOfPod(pod).map((claim) => requireBoundVolume(pod, claim, slice)))
        .map((volume) => findProvisionedDirectory(volume, join(dataDir, "volumes")) ?? "");
      expect(directories.map((directory) => readFileSync(join(directory, file), "utf8"))).toEqual([text]);
    },
  );

  it("the copy is complete, and its board knows that it keeps it", async () => {
    const volume = (await sliceOn(b2)).persistentVolume(notesVolume);
    expect(volume && getCopyPlan(volume)).toMatchObject({ source: "b1", keepers: ["b2"], epoch: 1 });
    const record = JSON.parse(readFileSync(join(b2, "copies", `${notesVolume}.json`), "utf8"));
    expect(volumeRecordSchema.parse(record)).toMatchObject({ copy: { epoch: 1 } });
    const place = new Place(join(b2, "volumes", `.copy-${notesVolume}`));
    expect(await place.read()).toBeDefined();
    expect(readFileSync(join(place.files, "note"), "utf8")).toBe(text);
  });

  it("both boards have every blob of the loaded image", async () => {
    for (const dataDir of [b1, b2]) {
      const [build] = findLoadedImage(await sliceOn(dataDir), "docker.io/library/idle:1")?.builds ?? [];
      const store = new BlobStore(join(dataDir, "image-blobs/blobs"));
      const catalogue = new Catalogue(join(dataDir, "image-blobs/catalogue.json"));
      await catalogue.load(log);
      const blobs = await store.list();
      expect(blobs).toHaveLength(dataDir === b1 ? 4 : blobsOfSecond);
      expect(blobs.map(({ digest }) => digest)).toContain(build?.digest);
      for (const { digest } of blobs) {
        expect(`sha256:${hash("sha256", (await store.readDocument(digest)) ?? "")}`).toBe(digest);
        expect(catalogue.get(digest)).toBeDefined();
      }
    }
  });

  it("today's controllers restart no pod and start no rollout", () =>
    askVoter(b1, async (client) => {
      const before = await running(client);
      const environment = { clock, random, log };
      const context = { ...environment, client, informers: new SharedInformers(client, environment) };
      const { controllers } = offlineLeader(context, {
        caPem: readFileSync(join(b1, "pki/ca.crt"), "utf8"),
        apiServers: { current: () => ({ addresses: ["10.99.0.1"], port: 6443 }), onChange: () => {} },
        // So that the CronJob makes no pod for the nights since.
        timeMs: () => undefined,
      });
      const ending = new AbortController();
      const ended = runControllers(context, controllers, ending.signal);
      try {
        // A change without any effect shows when the controller has been through the workload.
        for (const resource of workloadResources)
          for (const { metadata } of (await client.list(resource)).items) {
            const changed = await client.mergePatch(resource, metadata, { spec: { revisionHistoryLimit: 77 } });
            await eventually(`${metadata.name} is reconciled`, async () => {
              const { status } = await client.get(resource, metadata);
              return status.observedGeneration === changed.metadata.generation;
            });
          }
      } finally {
        ending.abort(new Error("the test is over"));
        await ended;
      }
      expect(await running(client)).toEqual(before);
    }));
});

it("the boards of format-5 know that another program has a published port", () => {
  const b1 = unpackFixture(format5.format, "data.tar.gz", "second-board.tar.gz");
  for (const dataDir of [b1, join(b1, "b2")]) {
    const stored = JSON.parse(readFileSync(join(dataDir, "port-conflicts.json"), "utf8"));
    expect(conflictSchema.array().parse(stored)).toMatchObject([{ protocol: "TCP", port: 8200, isForwarded: false }]);
  }
});

it("the voter of format-5 knows the update entities that it has announced to Home Assistant", () => {
  expect(openAnnouncedEntities(unpackFixture(format5.format, "data.tar.gz"), log).keys).toEqual({
    "homeassistant/device/bramble_format5_barn_deployments_ledger/config": ["update_main"],
    "homeassistant/device/bramble_format5_barn_deployments_scales/config": ["update_main"],
  });
});

it.each(["b1", "b2"])("the global service of format-6 on %s has that board's own folder", async (board) => {
  const unpacked = unpackFixture(format6.format, "data.tar.gz", "second-board.tar.gz");
  const { pods } = await sliceOn(board === "b1" ? unpacked : join(unpacked, board));
  const db = pods.values().find(({ metadata }) => metadata.name.startsWith("db-"));
  const folders = db?.spec.volumes?.flatMap(({ hostPath }) => hostPath?.path ?? []);
  expect(folders).toEqual(["/var/lib/bramble-compose/tills/sales"]);
  expect(readFileSync(join(unpacked, "bramble-compose", board, "tills/sales/rows"), "utf8")).toBe(`sold at ${board}\n`);
});
