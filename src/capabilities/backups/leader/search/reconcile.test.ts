/**
 * A state is restored, and the leader's controllers run on it with a real API server, in virtual time. In the backup,
 * the claim `db` is on b3. The test plays the boards' reports.
 */

import { setImmediate as turn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { Position } from "#api/kinds/data-position.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { localProvisioner } from "#api/volume-names.ts";
import { copyPlanOrder, createInitialPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import {
  beginChosenBranch,
  beginLineage,
  formatPosition,
  stepPosition,
} from "#capabilities/volumes/contract/position.ts";
import { findSearchOrder } from "#capabilities/volumes/contract/search-order.ts";
import { claimsController } from "#capabilities/volumes/leader/claims/claims-reconcile.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import type { Mutation } from "#store/types.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { SimulatedBoards } from "#test/support/capabilities/backups/leader/simulated-boards.ts";
import { buildStateTags, parseBackups } from "../../contract/backup-catalogue.ts";
import { backupReader } from "../../contract/backup-reader.ts";
import { backupScheduling, findSearchCondition } from "../../contract/data-search.ts";
import { restoreAnnotations } from "../../contract/restoring.ts";
import { planBackupRestoreChanges, planRestoreChanges, putMutation } from "../../linux/restored-objects.ts";
import { findSearchProblem } from "../backup-troubles.ts";
import { claimRestoreController } from "../restore-controller.ts";
import { dataSearchController } from "./reconcile.ts";

const claimsPath = "/api/v1/namespaces/default/persistentvolumeclaims";
const earlier = beginLineage("a");
const saved = stepPosition(earlier, "a");
const written = stepPosition(saved, "a");
const chosen = (parent: Position) => beginChosenBranch({ parent, replaced: undefined, others: [] }, "b");
let api: TestApi;
let boards: SimulatedBoards;
let ending: AbortController;
let volumeName: string;

async function send(method: "POST" | "PATCH", path: string, body: object): Promise<Loose> {
  const reply = await api.send(method, path, body, method === "PATCH" ? "application/merge-patch+json" : undefined);
  expect(reply.status, reply.body.message).toBeLessThan(300);
  return reply.body;
}

async function pass(ms = 0): Promise<void> {
  for (const stepMs of [0, ms, 0, 2_000, 0, 2_000, 0]) {
    api.clock.advance(stepMs);
    for (let count = 0; count < 10; count += 1) await turn().then(vi.dynamicImportSettled);
  }
}

/** The board connects, and answers the search with these directories and this copy. */
async function connect(name: string, report: object = {}, copy?: object): Promise<void> {
  await api.send("POST", "/api/v1/nodes", { metadata: { name } });
  const { items } = (await api.get("/api/v1/persistentvolumeclaims")).body;
  const annotations = {
    "bramble.io/volumes": JSON.stringify({ search: findSearchOrder(items), ...report }),
    "bramble.io/volume-copies": JSON.stringify(
      copy === undefined ? [] : [[volumeName, { copy: { epoch: 1, ...copy } }]],
    ),
  };
  await send("PATCH", `/api/v1/nodes/${name}`, { metadata: { annotations } });
  await send("PATCH", `/api/v1/nodes/${name}/status`, { status: { conditions: [{ type: "Ready", status: "True" }] } });
}

const stray = (position: Position | undefined) => ({ strays: [{ id: "5747a1", name: volumeName, position }] });
const trashed = (position: Position) => ({
  trash: [{ id: "77a5b1", name: volumeName, position, reason: "moved", keepMs: 1 }],
});
const readClaim = async () => persistentVolumeClaimResource.schema.parse((await api.get(`${claimsPath}/db`)).body);
const restoreJobs = () => boards.jobs.filter(({ job }) => job.type === "restoreClaim");
const giveKeeper = (keeper: string) =>
  send("PATCH", `/api/v1/persistentvolumes/${volumeName}`, {
    metadata: { annotations: copyPlanOrder.entry({ ...createInitialPlan("b3"), keepers: [keeper] }) },
  });
/** Does what the scheduler's choice of a board does. */
const place = (board: string) =>
  send("PATCH", `${claimsPath}/db`, { metadata: { annotations: { "volume.kubernetes.io/selected-node": board } } });

async function readOutcome() {
  const claim = await readClaim();
  const { labels, annotations } = (await api.get(`/api/v1/persistentvolumes/${volumeName}`)).body.metadata;
  return {
    board: labels?.["bramble.io/board"],
    directory: annotations?.["bramble.io/begin-with"],
    isHeld: claim.metadata.annotations?.["bramble.io/copying"] !== undefined,
    reason: findSearchCondition(claim)?.reason,
  };
}

async function restoreBackup(
  keptBoards: readonly string[],
  position: string | null = formatPosition(saved),
  replacesFleet = false,
) {
  const owner = { fleet: "home", authority: "ca", schedule: "nightly" };
  const claims = [{ claim: "default/db", snapshot: "0000000c", files: 1, bytes: 1, position: position ?? undefined }];
  const time = new Date(api.clock.nowMs() + 1_000).toISOString();
  boards.snapshots.push(
    { id: "0000000c".padEnd(64, "0"), time },
    { id: "0000000a".padEnd(64, "0"), time, tags: buildStateTags(owner, claims) },
  );
  const backups = parseBackups(boards.snapshots);
  const [backup = expect.unreachable()] = backups;
  const fleet = { backup, backups, node: "new", repository: "/mnt/usb", allowSystemDisk: false, isSecondFleet: false };
  await startFleet(
    (await planBackupRestoreChanges(api.store.reader, { ...fleet, keptBoards, replacesFleet })).mutations,
  );
}

async function startFleet(mutations: readonly Mutation[]): Promise<void> {
  await api.store.transact({ compares: [], mutations });
  await connect("new");
  const client = new ApiClient(api.api.asTransport(administrator));
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const restores = claimRestoreController(context, { boards, node: "new", authority: "ca" });
  void runControllers(
    context,
    [dataSearchController(context), claimsController(context, backupReader), restores],
    ending.signal,
  );
  await pass();
}

beforeEach(async () => {
  api = await TestApi.open();
  boards = new SimulatedBoards();
  ending = new AbortController();
  for (const name of ["b2", "b3", "b4"]) await send("POST", "/api/v1/nodes", { metadata: { name } });
  await send("POST", "/api/v1/namespaces/kube-system/secrets", {
    metadata: { name: "backups" },
    stringData: { password: "pw" },
  });
  await send("POST", "/apis/bramble.io/v1/backupschedules", {
    metadata: { name: "nightly" },
    spec: { repository: "/mnt/usb", board: "b2", secretName: "backups" },
  });
  await send("POST", "/apis/storage.k8s.io/v1/storageclasses", {
    metadata: { name: "disk" },
    provisioner: localProvisioner,
    volumeBindingMode: "WaitForFirstConsumer",
  });
  const storage = { storage: "1Gi" };
  const shared = { accessModes: ["ReadWriteOnce"], storageClassName: "disk" };
  const spec = { ...shared, resources: { requests: storage } };
  const { uid } = (await send("POST", claimsPath, { metadata: { name: "db" }, spec })).metadata;
  volumeName = `pvc-${uid}`;
  await send("POST", "/api/v1/persistentvolumes", {
    metadata: { name: volumeName, labels: { "bramble.io/board": "b3" } },
    spec: {
      ...shared,
      capacity: storage,
      local: { path: volumeName },
      nodeAffinity: nodeAffinityForBoard("b3"),
      claimRef: { namespace: "default", name: "db", uid },
    },
  });
  await send("PATCH", `/api/v1/persistentvolumes/${volumeName}/status`, { status: { position: saved } });
  await send("PATCH", `${claimsPath}/db`, { spec: { volumeName } });
});
afterEach(() => ending.abort());

describe("a claim whose board counts as lost", () => {
  it("goes on where it has moved since the backup, however late that kept board returns", async () => {
    await restoreBackup(["b2"]);
    await pass(3_600_000);
    expect(backupScheduling.isFilledOnBoard(await readClaim())).toBe(false);
    expect(findSearchProblem(await readClaim())?.advice).toMatch(
      /b2 may have newer data.*`bramble backup restore claim db -n default --schedule nightly --backup 0000000a`/,
    );
    await connect("b2", stray(chosen(written)));
    await pass(30_000);
    expect([await readOutcome(), restoreJobs()]).toEqual([{ board: "b2", directory: "5747a1", isHeld: false }, []]);
  });

  it("goes on with the directory of a board that was not named, also at the backup's own position", async () => {
    await restoreBackup([]);
    await pass(40_000);
    await connect("b3", { search: undefined });
    await pass(15_000);
    expect(backupScheduling.isFilledOnBoard(await readClaim())).toBe(false);
    await connect("b3", stray(saved));
    await pass(15_000);
    expect([await readOutcome(), restoreJobs()]).toEqual([{ board: "b3", directory: "5747a1", isHeld: false }, []]);
  });

  it("waits for a slow board until that answers this search, and says so", async () => {
    await restoreBackup([]);
    await connect("b3", { search: "1" });
    await pass(600_000);
    expect(await readOutcome()).toMatchObject({ isHeld: true, reason: "WaitingForBoards" });
    expect(findSearchProblem(await readClaim())?.advice).toContain("b3 is connected, but has not reported its data");
    await connect("b3", stray(written));
    await pass();
    expect([await readOutcome(), restoreJobs()]).toEqual([{ board: "b3", directory: "5747a1", isHeld: false }, []]);
  });

  it("gets its backup after a minute, with its position, if boards have only older data", async () => {
    await restoreBackup([]);
    await connect("b4", stray(earlier));
    await pass();
    await place("new");
    await pass();
    expect(restoreJobs()).toEqual([]);
    await pass(60_000);
    expect(restoreJobs()).toMatchObject([{ node: "new", job: { position: formatPosition(saved), keepsNewer: true } }]);
    expect(await readOutcome()).toEqual({ board: "new", isHeld: false });
  });

  it("takes newer data that turns up before its first pod has a board, also from the trash", async () => {
    await restoreBackup([]);
    await pass(60_000);
    expect(backupScheduling.isFilledOnBoard(await readClaim())).toBe(true);
    boards.failures.set("restoreClaim", "DiskFull");
    await connect("b3", trashed(written));
    await pass();
    expect(await readOutcome()).toEqual({ board: "b3", directory: "77a5b1", isHeld: false });
  });

  it.each([
    ["had other data", chosen(beginLineage("other"))],
    ["was deleted, and restored from an earlier backup", chosen(earlier)],
  ])("gets its backup, and not the trash of a claim of its name that had moved, and %s", async (_, position) => {
    await restoreBackup([]);
    const origin = { namespace: "default", claim: "db" };
    await connect("b4", {
      trash: [{ id: "01d", name: "pvc-earlier", origin, position, reason: "deleted", keepMs: 1 }],
    });
    await pass(60_000);
    expect(await readOutcome()).toEqual({ isHeld: true, reason: "NoNewerData" });
  });

  it.each([
    ["the directory", chosen(beginLineage("other")), saved],
    ["the backup", beginLineage("other"), chosen(saved)],
  ])("asks a person about a directory with unrelated data, also if %s had moved", async (_, position, inBackup) => {
    await restoreBackup([], formatPosition(inBackup));
    await connect("b4", {
      strays: [{ id: "01d", name: "pvc-other", origin: { namespace: "default", claim: "db" }, position }],
    });
    await pass(60_000);
    expect(await readOutcome()).toEqual({ isHeld: true, reason: "NewestUnknown" });
  });

  it("advises the backup before unrelated data, and related data before both", async () => {
    await restoreBackup([]);
    const origin = { namespace: "default", claim: "db" };
    await connect("b4", {
      strays: [{ id: "01d", name: "pvc-other", origin, position: chosen(beginLineage("other")) }],
    });
    await pass(60_000);
    const firstCommand = async () => /`(.*?)`/.exec(findSearchProblem(await readClaim())?.advice ?? "")?.[1];
    expect(await firstCommand()).toMatch(/^bramble backup restore claim db /);
    await connect("b3", stray(written));
    await pass(60_000);
    expect(await firstCommand()).toBe("bramble volume adopt 5747a1 --replace");
  });

  it("does not ask about the data of a fleet that a person has replaced, and still finds its own on that board", async () => {
    await restoreBackup([], formatPosition(saved), true);
    const other = {
      id: "01d",
      name: "pvc-other",
      origin: { namespace: "default", claim: "db" },
      position: beginLineage("other"),
    };
    await connect("new", { strays: [other] });
    await pass(60_000);
    expect(await readOutcome()).toEqual({ isHeld: true, reason: "NoNewerData" });
    await connect("new", { strays: [other, ...stray(written).strays] });
    await pass(60_000);
    expect(await readOutcome()).toMatchObject({ board: "new", directory: "5747a1" });
  });

  it("asks a person if the backup has no position, and then follows that choice", async () => {
    await restoreBackup([], null);
    await connect("b3", stray(written));
    await pass(60_000);
    expect(findSearchProblem(await readClaim())?.advice).toContain(
      "To use it: `bramble volume adopt 5747a1 --replace`",
    );
    const annotations = restoreAnnotations({ schedule: "nightly", backup: "0000000a" });
    await send("PATCH", `${claimsPath}/db`, { metadata: { annotations } });
    await place("new");
    await pass();
    expect(restoreJobs()).toMatchObject([{ node: "new", job: { keepsNewer: false } }]);
  });

  it("keeps its question open while a person's restore has the hold, which that gives back if it fails", async () => {
    await restoreBackup([], null);
    await connect("b3", stray(written));
    await pass(60_000);
    const annotations = { "bramble.io/copying": "restoring from a file" };
    const hold = { id: "1", text: "restoring from a file", claims: ["db"] };
    await send("PATCH", `${claimsPath}/db`, { metadata: { annotations }, spec: { hold } });
    await pass(60_000);
    expect(findSearchCondition(await readClaim())?.reason).toBe("NewestUnknown");
  });

  it("asks about a volume whose position was damaged, and still does after that is adopted elsewhere", async () => {
    await restoreBackup([]);
    await connect("b3", stray(beginLineage("damaged")));
    await connect("b4", { strays: [{ id: "c0b1", name: volumeName, position: chosen(written), isCopy: true }] });
    await pass(60_000);
    expect(findSearchProblem(await readClaim())?.advice).toContain("`bramble volume adopt 5747a1 --replace`");
    await connect("b3");
    await pass(60_000);
    expect(findSearchProblem(await readClaim())?.advice).toContain("`bramble volume adopt c0b1 --replace`");
    expect(await readOutcome()).toEqual({ isHeld: true, reason: "NewestUnknown" });
  });

  it("does not count on a copy that is not complete", async () => {
    await giveKeeper("b2");
    await restoreBackup(["b2"]);
    await connect("b2");
    await pass(60_000);
    expect([await readOutcome(), restoreJobs().length]).toEqual([{ board: "b2", isHeld: false }, 1]);
  });

  it.each([
    ["newer than the backup: it waits for a promotion", written, "b3", 0],
    ["older: it gets the backup there", earlier, "b2", 1],
    ["of an unknown order: nothing is replaced", undefined, "b3", 0],
  ])("with a copy on a kept board that is %s", async (_, position, board, restores) => {
    await giveKeeper("b2");
    await restoreBackup(["b2"]);
    await connect("b2", {}, { position });
    await pass(60_000);
    expect([await readOutcome(), restoreJobs().length]).toEqual([{ board, isHeld: false }, restores]);
  });
});

it("gives a claim that had no volume in the state the directory that it has got since, and no other", async () => {
  const spec = {
    accessModes: ["ReadWriteOnce"],
    storageClassName: "disk",
    resources: { requests: { storage: "1Gi" } },
  };
  const { uid } = (await send("POST", claimsPath, { metadata: { name: "new" }, spec })).metadata;
  await startFleet(await planRestoreChanges(api.store.reader));
  const origin = { namespace: "default", claim: "new" };
  await connect("b2", { strays: [{ id: "01d", name: "pvc-of-an-earlier-claim", origin }] });
  await connect("b4", { strays: [{ id: "5747a1", name: `pvc-${uid}`, origin }] });
  await pass(60_000);
  const { metadata } = (await api.get(`/api/v1/persistentvolumes/pvc-${uid}`)).body;
  expect([metadata.labels["bramble.io/board"], metadata.annotations["bramble.io/begin-with"]]).toEqual([
    "b4",
    "5747a1",
  ]);
});

describe("a claim that does not get bound", () => {
  async function restoreUnbound(claimRef: object | null): Promise<string | undefined> {
    await send("PATCH", `/api/v1/persistentvolumes/${volumeName}`, { spec: { claimRef } });
    const claim = await readClaim();
    const unbound = { ...claim, spec: { ...claim.spec, volumeName: undefined } };
    await api.store.transact({ compares: [], mutations: [putMutation(unbound)] });
    await startFleet(await planRestoreChanges(api.store.reader));
    await connect("b3");
    await pass(30_000);
    expect(findSearchProblem(await readClaim())).toBeUndefined();
    await pass(30_000);
    expect(await readOutcome()).toEqual({ board: "b3", isHeld: true, reason: "ClaimNotBound" });
    return findSearchProblem(await readClaim())?.advice;
  }

  it("does not forget a question that a person has yet to answer", async () => {
    await restoreUnbound(null);
    const claim = await readClaim();
    const conditions = [{ ...(findSearchCondition(claim) ?? expect.unreachable()), reason: "NewestUnknown" }];
    await send("PATCH", `${claimsPath}/db/status`, { status: { conditions } });
    await pass(60_000);
    expect(await readOutcome()).toEqual({ board: "b3", isHeld: true, reason: "NewestUnknown" });
  });

  it("names the command that binds it, and then goes on", async () => {
    const advice = (await restoreUnbound(null)) ?? "";
    const [, name, patch = ""] = /`bramble patch pv (\S+) --type merge -p '(.*)'`/.exec(advice) ?? [];
    await send("PATCH", `/api/v1/persistentvolumes/${name}`, JSON.parse(patch));
    await pass();
    expect(await readOutcome()).toEqual({ board: "b3", isHeld: false });
  });

  it("does not advise taking the volume from another claim, nor name that claim", async () => {
    const advice = await restoreUnbound({ namespace: "shop", name: "orders", uid: "other" });
    expect(advice).toContain("belongs to another claim now: delete this claim");
    expect(advice).not.toMatch(/orders|patch/);
  });
});

describe("a claim whose board is kept", () => {
  it("goes on with the copy that was promoted since, although its former board returns first", async () => {
    await giveKeeper("b2");
    await restoreBackup(["b2", "b3"]);
    await connect("b3", { positions: [{ volume: volumeName, id: "01d", position: written }] });
    await pass(600_000);
    expect(await readOutcome()).toEqual({ board: "b3", isHeld: true, reason: "KeptBoardAway" });
    await connect("b2", stray(chosen(saved)));
    await pass(30_000);
    expect(await readOutcome()).toEqual({ board: "b2", directory: "5747a1", isHeld: false });
  });

  it("follows its move after a snapshot is restored, and not the trash that the move has left", async () => {
    await startFleet(await planRestoreChanges(api.store.reader));
    await connect("b3", { ...trashed(written), missing: [{ volume: volumeName }] });
    await connect("b4", stray(chosen(written)));
    await pass(60_000);
    expect(await readOutcome()).toEqual({ board: "b4", directory: "5747a1", isHeld: false });
  });

  it("keeps its own directory, and waits only a minute for the dead boards of a snapshot", async () => {
    await giveKeeper("b2");
    await startFleet(await planRestoreChanges(api.store.reader));
    await connect("b3");
    await connect("b4", { ...stray(earlier), ...trashed(written) });
    await pass(50_000);
    expect(await readOutcome()).toEqual({ board: "b3", isHeld: true, reason: "WaitingForBoards" });
    await pass(10_000);
    expect(await readOutcome()).toEqual({ board: "b3", isHeld: false });
  });

  it("asks a person if another board has a directory without a position", async () => {
    await restoreBackup(["b3", "b4"]);
    await connect("b3");
    await connect("b4", stray(undefined));
    await pass(60_000);
    expect(await readOutcome()).toEqual({ board: "b3", isHeld: true, reason: "NewestUnknown" });
  });
});

it("a board's own claim takes no directory from another board, and waits for no other", async () => {
  await send("PATCH", `${claimsPath}/db`, { metadata: { labels: { "bramble.io/own-board": "b3" } } });
  await restoreBackup(["b2", "b4"]);
  await connect("b2", stray(written));
  await pass(120_000);
  expect(await readOutcome()).toEqual({ board: undefined, directory: undefined, isHeld: true, reason: "NoNewerData" });
  await place("new");
  await pass();
  expect(restoreJobs()).toEqual([]);
});
