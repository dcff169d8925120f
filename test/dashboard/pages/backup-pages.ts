/** The data of the pages about backups and about the safety of data. */

import type { Page } from "playwright-core";
import { type BackupList, backupListPath } from "#capabilities/backups/contract/backup-catalogue.ts";
import { holdEntries, holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

const hourMs = 3_600_000;
const hoursAgo = (hours: number) => new Date(Date.now() - hours * hourMs).toISOString().replace(/\.\d+/, "");

export const schedulesPath = "/apis/bramble.io/v1/backupschedules";
export const shopPath = "/api/v1/namespaces/shop";
const claimNames = ["orders", "pictures"];
const board = "pi-2";
const authority = "ab".repeat(8);

const backupList: BackupList = {
  authority,
  backups: ["3f9a01c2", "77b0e4d9", "c01d5a3e"].map((id, days) => ({
    id,
    timeMs: Date.now() - (9 + 24 * days) * hourMs,
    fleet: "test",
    authority,
    schedule: "nightly",
    claims: claimNames.map((name) => ({ claim: `shop/${name}`, snapshot: id, files: 12, bytes: 48e6 })),
    groups: [claimNames.map((name) => `shop/${name}`)],
  })),
};
export const backupAnswers = { [backupListPath]: backupList };

/** The application `till` in `shop`, whose pod uses two claims, and a schedule that has saved them. */
export async function fillBackups(fixture: FixtureFleet): Promise<void> {
  const { fleet } = fixture.https;
  // Another page may have created these two.
  await fleet.send("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
  await fleet.send("POST", "/api/v1/nodes", { metadata: { name: board } });
  const ready = { status: { conditions: [{ type: "Ready", status: "True" }] } };
  await fleet.send("PATCH", `/api/v1/nodes/${board}/status`, ready, "application/merge-patch+json");
  for (const name of claimNames) await addClaim(fixture, name);
  const waiting = holdEntries(holdReasons.prepareBackup({ schedule: "nightly", backup: "77b0e4d9" }));
  await addClaim(fixture, "wiki", waiting);
  const labels = { app: "till" };
  await fixture.create("/apis/apps/v1/namespaces/shop/deployments", {
    metadata: { name: "till" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } },
  });
  fixture.say({ about: "workload", namespace: "shop", resource: "deployments", name: "till" }, sampleWorkload({}));
  await addTillPod(fixture);
  await addSchedule(fixture);
}

const podSpec = {
  volumes: claimNames.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  containers: [{ name: "till", image: "till:1" }],
};

/** No board ends this pod, so it stays until a test deletes it without a grace period. */
export async function addTillPod(fixture: FixtureFleet): Promise<void> {
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "till", uid: "1", controller: true }];
  const metadata = { name: "till-1", ownerReferences };
  await fixture.create(`${shopPath}/pods`, { metadata, spec: { ...podSpec, nodeName: board } });
}

async function addClaim(fixture: FixtureFleet, name: string, annotations = {}): Promise<void> {
  const accessModes = ["ReadWriteOnce"];
  const storage = { storage: "1Gi" };
  await fixture.create("/api/v1/persistentvolumes", {
    metadata: { name, labels: { "bramble.io/board": board } },
    spec: { accessModes, capacity: storage, hostPath: { path: `/${name}` }, claimRef: { namespace: "shop", name } },
  });
  await fixture.create(`${shopPath}/persistentvolumeclaims`, {
    metadata: { name, annotations },
    spec: { accessModes, resources: { requests: storage }, volumeName: name },
  });
  const safety = { copies: [{ node: "pi-3", state: "Complete", time: hoursAgo(0.05) }], backupTime: hoursAgo(9) };
  fixture.say(
    { about: "claim", namespace: "shop", name },
    { phase: "Bound", node: board, capacityBytes: 2 ** 30, created: hoursAgo(900), ...(name === "orders" && safety) },
  );
}

async function addSchedule(fixture: FixtureFleet): Promise<void> {
  const spec = { repository: "/mnt/usb/backups", board: "pi-4", secretName: "backups", keep: { last: 7, weekly: 4 } };
  const created = await fixture.create(schedulesPath, { metadata: { name: "nightly" }, spec });
  const time = hoursAgo(9);
  const message = "the fleet's state, 2 claims and 1 path are saved";
  await fixture.setStatus(`${schedulesPath}/nightly`, created, {
    lastBackup: "3f9a01c2",
    lastBackupTime: time,
    claims: claimNames.map((name) => ({ namespace: "shop", name, time, bytes: 48e6 })),
    hostPaths: [{ board, path: "/home/pi/zigbee2mqtt/data", time, bytes: 2e5 }],
    conditions: [{ type: "BackedUp", status: "True", reason: "Saved", message, lastTransitionTime: time }],
  });
}

export async function fillInSchedule(page: Page): Promise<void> {
  await page.getByLabel("Name", { exact: true }).fill("usb");
  await page.getByLabel("Board with the disk").selectOption("pi-1");
  await page.getByLabel("Folder on the disk").fill("/mnt/usb/backups");
  await page.getByLabel("I have stored the password").check();
  await page.getByRole("list", { name: "Planned changes" }).waitFor();
}
