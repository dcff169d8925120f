/** Both controllers with a real API server, in virtual time. The claim `a` is on b2, `b` on b3, and the disk on b1. */

import { setImmediate as turn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { formatTime } from "#api/meta/time.ts";
import { ownBoardLabel } from "#api/rules/volumes/per-board-claims.ts";
import { runReader } from "#capabilities/board-jobs/contract/run-data.ts";
import { backupHoldings } from "#capabilities/theft/contract/holdings/backup-holdings.ts";
import { theftRecord, toExposure, unknownHolding } from "#capabilities/theft/contract/theft-record.ts";
import { findRepositoryExposure } from "#capabilities/theft/leader/exposed-repository.ts";
import { formatCommandToUse } from "#capabilities/volumes/contract/data-instances.ts";
import { beginChosenBranch, beginLineage, formatPosition } from "#capabilities/volumes/contract/position.ts";
import { claimOperationsController } from "#capabilities/volumes/leader/orders/reconcile.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { SimulatedBoards } from "#test/support/capabilities/backups/leader/simulated-boards.ts";
import {
  buildStateTags,
  findLastGroupBackup,
  findSavedClaim,
  parseBackups,
  wasRekeyedSince,
} from "../contract/backup-catalogue.ts";
import { listBackupInstances } from "../contract/backup-reader.ts";
import { backupScheduleResource } from "../contract/backup-schedule.ts";
import { restoreAnnotations } from "../contract/restoring.ts";
import {
  findBackupProblem,
  findBoardRepositoryProblem,
  findOlderBackupsProblem,
  findUnsavedBoardsProblem,
} from "./backup-troubles.ts";
import { pathRestoreController } from "./path-restore-controller.ts";
import { claimRestoreController } from "./restore-controller.ts";
import { backupScheduleController } from "./schedule-controller.ts";

const schedulePath = "/apis/bramble.io/v1/backupschedules/nightly";
const claimsPath = "/api/v1/namespaces/default/persistentvolumeclaims";
const minuteMs = 60_000;
const dayMs = 86_400_000;
let api: TestApi;
let boards: SimulatedBoards;
let ending: AbortController;
let isClockSet: boolean;
/** How far the leader's clock is ahead. */
let skewMs: number;
let fleetKeys: string;
let rekey: string | undefined;

async function send(method: "POST" | "PATCH", path: string, body: object): Promise<void> {
  const reply = await api.send(method, path, body, method === "PATCH" ? "application/merge-patch+json" : undefined);
  expect(reply.status, reply.body.message).toBeLessThan(300);
}

/** The second step makes the controllers look at the time to which the first has led. */
async function pass(ms = 0): Promise<void> {
  for (const stepMs of [ms, 10_000]) {
    api.clock.advance(stepMs);
    for (let count = 0; count < 30; count += 1) await turn().then(vi.dynamicImportSettled);
  }
}

const status = async (): Promise<Loose> => (await api.get(schedulePath)).body.status;
const reasons = async () =>
  Object.fromEntries((await status()).conditions.map(({ type, reason }: Loose) => [type, reason]));
const backups = () =>
  parseBackups(boards.snapshots).map(({ claims }) =>
    claims.map(({ claim, files }) => `${claim.at(-1)}${files}`).join(" "),
  );
const annotate = (claim: string, annotations: object) =>
  send("PATCH", `${claimsPath}/${claim}`, { metadata: { annotations } });
const annotationsOf = async (claim: string) => (await api.get(`${claimsPath}/${claim}`)).body.metadata.annotations;
const jobsOf = (type: string) => boards.jobs.filter(({ job }) => job.type === type);
const trouble = async () =>
  findBackupProblem(backupScheduleResource.schema.parse((await api.get(schedulePath)).body), api.clock.nowMs()).trouble;

async function createSchedule(spec: object = {}): Promise<void> {
  const usual = { repository: "/mnt/usb/backups", board: "b1", secretName: "backups", keep: { last: 2 } };
  await send("POST", "/apis/bramble.io/v1/backupschedules", {
    metadata: { name: "nightly" },
    spec: { ...usual, ...spec },
  });
  await pass();
}

async function createClaim(name: string, board: string, labels: object = {}): Promise<void> {
  const accessModes = ["ReadWriteOnce"];
  const storage = { storage: "1Gi" };
  const nodeAffinity = {
    required: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [board] }] }],
    },
  };
  await send("POST", "/api/v1/persistentvolumes", {
    metadata: { name, labels: { "bramble.io/board": board } },
    spec: {
      accessModes,
      capacity: storage,
      local: { path: name },
      nodeAffinity,
      claimRef: { namespace: "default", name },
    },
  });
  await send("POST", claimsPath, {
    metadata: { name, labels: { app: name, ...labels } },
    spec: { accessModes, resources: { requests: storage }, volumeName: name },
  });
  boards.files.set(name, 1);
}

function createPod(name: string, nodeName: string, sources: readonly object[]): Promise<void> {
  const volumes = sources.map((source, index) => ({ name: `v${index}`, ...source }));
  const volumeMounts = volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` }));
  const spec = { nodeName, volumes, containers: [{ name: "app", image: "app", volumeMounts }] };
  return send("POST", "/api/v1/namespaces/default/pods", { metadata: { name }, spec });
}

const claimed = (claimName: string) => ({ persistentVolumeClaim: { claimName } });
const message = async (): Promise<string> =>
  (await status()).conditions.find(({ type }: Loose) => type === "BackedUp").message;

beforeEach(async () => {
  [api, boards, ending, isClockSet] = [await TestApi.open(), new SimulatedBoards(), new AbortController(), true];
  skewMs = 0;
  fleetKeys = "old";
  rekey = undefined;
  await send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  await send("POST", "/api/v1/namespaces/kube-system/secrets", {
    metadata: { name: "backups" },
    stringData: { password: "pw\r\n" },
  });
  await createClaim("a", "b2");
  await createClaim("b", "b3");
  const client = new ApiClient(api.api.asTransport(administrator));
  const clock = {
    now: () => fleetDate(api.clock.nowMs() + skewMs),
    monotonicMs: () => api.clock.monotonicMs(),
    after: (delayMs: number, action: () => void) => api.clock.after(delayMs, action),
  };
  const environment = { clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const ports = {
    boards,
    node: "b1",
    fleet: "home",
    authority: "ca",
    get rekey() {
      return rekey;
    },
    timeMs: () => (isClockSet ? epochMs(clock.now()) : undefined),
    takeState: async () => ({ parts: [], keys: fleetKeys }),
  };
  void runControllers(
    context,
    [
      backupScheduleController(context, ports, findRepositoryExposure, runReader),
      claimRestoreController(context, ports),
      pathRestoreController(context, ports),
      claimOperationsController(context, boards),
    ],
    ending.signal,
  );
});
afterEach(() => ending.abort());

it("saves at once and then by the schedule, keeps so many, and writes nothing in between", async () => {
  await createSchedule();
  expect(await reasons()).toEqual({ BackedUp: "Saved", Readable: "Checked" });
  const { revision } = api.store.reader;
  await pass(60 * minuteMs);
  expect(api.store.reader.revision).toBe(revision);
  for (const files of [2, 3]) {
    boards.files.set("a", files);
    await pass(dayMs);
  }
  expect(backups()).toEqual(["a3 b1", "a2 b1"]);
  expect(boards.snapshots).toHaveLength(6);
  expect(jobsOf("check")).toHaveLength(1);
  expect(await trouble()).toBeUndefined();
});

it("makes one backup after a rekey, by which a restore of an earlier one sees the rekey", async () => {
  await createSchedule();
  rekey = "ca2";
  await pass();
  await pass(10 * minuteMs);
  const all = parseBackups(boards.snapshots);
  expect(all.map((backup) => wasRekeyedSince(all, backup, backup.rekey))).toEqual([false, true]);
});

it("records the position of saved data, in the repository and for advice, also while its board is away", async () => {
  const position = formatPosition(beginLineage("m"));
  boards.positions.set("a", position);
  await createSchedule();
  const { lastBackup } = await status();
  expect(parseBackups(boards.snapshots)[0]?.claims.map((saved) => saved.position)).toEqual([position, undefined]);
  const listCommands = async (lineage: string) => {
    const claim = { namespace: "default", name: "a" };
    const schedule = backupScheduleResource.schema.parse((await api.get(schedulePath)).body);
    return listBackupInstances(claim, lineage, [schedule]).map((instance) => formatCommandToUse(instance, claim));
  };
  const command = `bramble backup restore claim a -n default --backup ${lastBackup} --schedule nightly`;
  expect([await listCommands("m"), await listCommands("other")]).toEqual([[command], []]);
  boards.away.add("b2");
  await pass(dayMs);
  expect(await listCommands("m")).toEqual([command]);
});

it("gives the password only to the boards of the disk and of chosen claims", async () => {
  await createSchedule({ claims: { selector: { matchLabels: { app: "a" } } } });
  expect(new Set(boards.jobs.map(({ node }) => node))).toEqual(new Set(["b1", "b2"]));
  expect(boards.jobs[0]?.job.repository.credentials).toEqual({ password: "pw" });
});

it("keeps the backups of a board that is away, and saves only its claims when it is back", async () => {
  await createSchedule();
  boards.away.add("b3");
  for (let day = 0; day < 4; day += 1) await pass(dayMs);
  await pass(60 * minuteMs);
  expect(backups()).toEqual(["a1", "a1", "a1 b1"]);
  expect(await trouble()).toMatchObject({
    severity: "warning",
    advice: expect.stringContaining("default/b was not saved: board b3 is not connected"),
  });
  boards.away.clear();
  await pass(60 * minuteMs);
  expect(backups()).toEqual(["b1", "a1", "a1", "a1 b1"]);
  expect(await trouble()).toBeUndefined();
});

it("saves a volume that has come up empty only if its claim allows that", async () => {
  await createSchedule({ keep: { last: 1 } });
  boards.files.set("a", 0);
  await pass(dayMs);
  expect(backups()).toEqual(["b1", "a1 b1"]);
  await annotate("a", { "bramble.io/copy-empty": "true" });
  await pass(minuteMs);
  expect(backups()).toEqual(["a0", "b1"]);
});

it("tries again ever more slowly, at once with a new Secret, and calls an old backup critical", async () => {
  await createSchedule();
  boards.failures.set("open", "WrongPassword");
  await pass(dayMs);
  for (let minute = 0; minute < 8; minute += 1) await pass(minuteMs);
  expect(jobsOf("open").map(({ job }) => job.type === "open" && job.mayCreate)).toEqual([
    true,
    false,
    false,
    false,
    false,
  ]);
  await pass(dayMs);
  expect(await trouble()).toMatchObject({ severity: "critical", advice: "it is WrongPassword" });
  boards.failures.clear();
  await send("PATCH", "/api/v1/namespaces/kube-system/secrets/backups", { stringData: { password: "right" } });
  await pass();
  expect(await trouble()).toBeUndefined();
});

describe("a repository whose password a stolen board had", () => {
  const secretsPath = "/api/v1/namespaces/kube-system/secrets";
  const savedKeys = () => Array.from(boards.keysOfStates.values());
  const changePassword = () => send("PATCH", `${secretsPath}/backups`, { stringData: { password: "new" } });

  beforeEach(async () => {
    await createSchedule();
    const list = async () => [(await api.get(schedulePath)).body];
    const holdings = await backupHoldings.find({ name: "van", node: undefined, holdings: [], list });
    const secret = (await api.get(`${secretsPath}/backups`)).body;
    const fleet = { secret: () => secret, rootCa: undefined, schedules: [] };
    await send(
      "POST",
      secretsPath,
      theftRecord(
        "van",
        holdings.map((holding) => toExposure(holding, fleet)),
      ),
    );
    fleetKeys = "new";
    await pass();
  });

  it("gets the claims by the schedule, but the present state only once the item is dismissed", async () => {
    boards.files.set("a", 2);
    await pass(dayMs);
    await pass(120 * minuteMs);
    expect([backups(), savedKeys()]).toEqual([
      ["a2 b1", "a1 b1"],
      ["old", "old"],
    ]);
    expect((await trouble())?.advice).toMatch(/new spec.repository.*boards dismiss van backup-password\/nightly/);
    await api.send("DELETE", `${secretsPath}/bramble-stolen-board-van`);
    await pass();
    expect([savedKeys(), await trouble()]).toEqual([["old", "old", "new"], undefined]);
  });

  it.each([
    ["unknown/record", { exposures: btoa("damaged") }],
    ["unknown/backup-passwords", theftRecord("van", [unknownHolding("backup-passwords", "passwords")]).data],
  ])("does not get the state while the list has %s", async (id, data) => {
    await send("PATCH", `${secretsPath}/bramble-stolen-board-van`, { data });
    await pass(dayMs);
    expect(savedKeys()).toEqual(["old", "old"]);
    expect((await trouble())?.advice).toContain(`boards dismiss van ${id}`);
  });

  it("does not get the state with a new password", async () => {
    await changePassword();
    await pass(dayMs);
    expect([savedKeys(), await reasons()]).toMatchObject([["old", "old"], { BackedUp: "RepositoryExposed" }]);
  });

  it("is replaced only when both the place and the password are new", async () => {
    await send("PATCH", schedulePath, { spec: { repository: "/mnt/usb/second" } });
    await pass();
    expect([jobsOf("open").length, await reasons()]).toMatchObject([1, { BackedUp: "RepositoryExposed" }]);
    await changePassword();
    await pass();
    expect([savedKeys(), await trouble()]).toEqual([["old", "new"], undefined]);
  });
});

it("does not pause an application again after a pause that was too long, before the next run", async () => {
  boards.failures.set("saveClaim", "PauseTooLong");
  await createSchedule();
  await pass(120 * minuteMs);
  expect(jobsOf("saveClaim")).toHaveLength(2);
});

it("makes no second backup because old ones could not be removed", async () => {
  boards.failures.set("forget", "Locked");
  await createSchedule();
  expect(await reasons()).toMatchObject({ BackedUp: "NotPruned" });
  boards.failures.clear();
  await pass(minuteMs);
  expect([backups(), await reasons()]).toMatchObject([["a1 b1"], { BackedUp: "Saved" }]);
});

it("removes nothing from a damaged repository, and reads all of it the next time", async () => {
  boards.failures.set("check", "CheckFailed");
  await createSchedule({ keep: { last: 1 } });
  await pass(dayMs);
  expect(jobsOf("check").map(({ job }) => job.type === "check" && job.readsAll)).toEqual([false, true]);
  expect(backups()).toHaveLength(2);
  expect((await trouble())?.title).toContain("has failed its check");
});

it("removes nothing while a snapshot cannot be read, and still refuses an empty volume", async () => {
  await createSchedule({ keep: { last: 3 } });
  boards.unreadable = [(await status()).lastBackup];
  await pass(dayMs);
  expect((await trouble())?.advice).toContain(`not removed: the snapshot ${boards.unreadable[0]} cannot be read`);
  boards.unreadable.push((await status()).lastBackup);
  boards.files.set("a", 0);
  await pass(dayMs);
  expect(backups()).toEqual(["b1", "a1 b1", "a1 b1"]);
});

it("names the parent of each snapshot, so that restic need not load all of them", async () => {
  await createSchedule();
  const first = parseBackups(boards.snapshots)[0]?.claims.map(({ snapshot }) => snapshot) ?? [];
  await pass(dayMs);
  expect(jobsOf("saveClaim").map(({ job }) => job.type === "saveClaim" && job.parent)).toEqual([null, null, ...first]);
});

it("waits for the clock, and says so", async () => {
  isClockSet = false;
  await createSchedule();
  await pass(3 * minuteMs);
  expect([backups(), await reasons()]).toEqual([[], { BackedUp: "ClockNotSet" }]);
  isClockSet = true;
  await pass(minuteMs);
  expect(backups()).toHaveLength(1);
});

it("runs a suspended schedule only on request", async () => {
  await createSchedule({ suspend: true });
  await pass(3 * dayMs);
  expect([backups(), await trouble()]).toEqual([[], undefined]);
  await send("PATCH", schedulePath, { metadata: { annotations: { "bramble.io/backup-now": "1" } } });
  await pass();
  expect([backups(), (await status()).request]).toEqual([["a1 b1"], "1"]);
});

describe("backups between the scheduled ones", () => {
  const withFiles = async (files: number, start: () => Promise<void>) => {
    boards.files.set("a", files);
    await start();
    await pass();
  };
  const night = (files: number) => withFiles(files, () => pass(dayMs));
  const request = (files: number) =>
    withFiles(files, () =>
      send("PATCH", schedulePath, { metadata: { annotations: { "bramble.io/backup-now": String(files) } } }),
    );

  it("push out no scheduled backup, and expire themselves", async () => {
    await createSchedule();
    await night(2);
    for (const files of [3, 4, 5]) await request(files);
    expect(backups()).toEqual(["a5 b1", "a4 b1", "a2 b1", "a1 b1"]);
    await night(6);
    await night(7);
    expect(backups()).toEqual(["a7 b1", "a6 b1"]);
  });

  it("do not take the place of the day's scheduled backup", async () => {
    await createSchedule({ keep: { last: 1, daily: 2 } });
    await night(2);
    await request(3);
    await night(4);
    expect(backups()).toEqual(["a4 b1", "a3 b1", "a2 b1"]);
  });

  it("include those after an edit of the schedule, and the retries of a request", async () => {
    await createSchedule({ keep: { last: 1 } });
    await withFiles(2, () => send("PATCH", schedulePath, { spec: { maxPauseSeconds: 5 } }));
    expect(backups()).toEqual(["a2 b1", "a1 b1"]);
    boards.away.add("b2");
    await request(3);
    boards.away.clear();
    await pass(minuteMs);
    expect(backups()).toEqual(["a3", "b1", "a1 b1"]);
    boards.failures.set("open", "DiskMissing");
    await request(4);
    boards.failures.clear();
    await pass(minuteMs);
    expect(backups()).toEqual(["a4 b1", "a1 b1"]);
  });

  it("do not include the retry that completes a scheduled backup", async () => {
    await createSchedule({ keep: { last: 1 } });
    boards.away.add("b2");
    await night(2);
    boards.away.clear();
    await pass(5 * minuteMs);
    await request(3);
    expect(backups()).toEqual(["a3 b1", "a2", "b1"]);
  });

  it("leave the backups of 0.8.0 alone, until enough scheduled ones follow them", async () => {
    await createSchedule();
    await request(2);
    for (const snapshot of boards.snapshots) snapshot.tags = snapshot.tags?.filter((tag) => !tag.startsWith("run="));
    for (const files of [3, 4, 5]) await request(files);
    expect(backups()).toEqual(["a5 b1", "a4 b1", "a2 b1", "a1 b1"]);
    await night(6);
    expect(backups()).toEqual(["a6 b1", "a5 b1", "a2 b1", "a1 b1"]);
    await night(7);
    expect(backups()).toEqual(["a7 b1", "a6 b1"]);
  });
});

it("holds a claim until its data is back, and saves nothing of it meanwhile", async () => {
  await createSchedule({ keep: { last: 1 } });
  boards.files.set("a", 7);
  boards.failures.set("restoreClaim", "DiskFull");
  await annotate("a", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass(dayMs);
  expect(await annotationsOf("a")).toMatchObject({
    "bramble.io/copying": expect.any(String),
    "bramble.io/restore-failure": "it is DiskFull",
  });
  expect(backups()).toEqual(["b1", "a1 b1"]);
  boards.failures.clear();
  await pass(minuteMs);
  expect(Object.keys(await annotationsOf("a"))).toEqual(["bramble.io/restored"]);
  expect(boards.files.get("a")).toBe(1);
  const [, aside] =
    /its former data is in the claim (\S+)$/.exec((await annotationsOf("a"))["bramble.io/restored"]) ?? [];
  expect(await annotationsOf(aside ?? "")).toEqual({ "bramble.io/aside-of": "a" });
});

describe("an operation that restores claims on two boards, of which one is away", () => {
  const change = (operation: object) => send("PATCH", `${claimsPath}/a`, { spec: { operation } });
  const holds = () => Promise.all(["a", "b"].map(async (name) => (await annotationsOf(name))?.["bramble.io/copying"]));
  const progress = async (): Promise<Loose> => (await api.get(`${claimsPath}/a`)).body.status.operation;
  async function settle(): Promise<void> {
    for (let count = 0; count < 12; count += 1) await pass();
  }
  beforeEach(async () => {
    await createSchedule();
    const backup = (await status()).lastBackup;
    for (const name of ["a", "b"]) boards.files.set(name, 7);
    boards.away.add("b3");
    await change({
      id: "1",
      action: "RestoreBackup",
      claims: ["a", "b"].map((name) => ({ name, schedule: "nightly", backup })),
    });
    await settle();
  });

  it("holds the restored claim too, restores it once, and releases both when the board is back", async () => {
    expect([(await progress()).phase, await holds()]).toEqual(["Halted", [expect.any(String), expect.any(String)]]);
    boards.away.clear();
    await settle();
    expect([(await progress()).phase, await holds()]).toEqual(["Succeeded", [undefined, undefined]]);
    expect(jobsOf("restoreClaim").map(({ node }) => node)).toEqual(["b2", "b3"]);
  });

  it("is undone with the data that was put aside, and asks for the other claim no more", async () => {
    await change({ undo: true, attempt: 1 });
    await settle();
    boards.away.clear();
    await settle();
    expect([(await progress()).message, await holds()]).toEqual([
      expect.stringContaining("has its former data"),
      [undefined, undefined],
    ]);
    expect([boards.files.get("a"), boards.files.get("b")]).toEqual([7, 7]);
  });
});

describe("an operation whose board b2 has not answered yet", () => {
  const change = (operation: object) => send("PATCH", `${claimsPath}/a`, { spec: { operation } });
  const progress = async (): Promise<Loose> => (await api.get(`${claimsPath}/a`)).body.status.operation;
  const data = () => [boards.files.get("a"), boards.files.get("b")];
  const undone = { phase: "Failed", message: expect.stringContaining("has its former data") };
  async function settle(): Promise<void> {
    for (let count = 0; count < 10; count += 1) await pass();
  }
  async function restoreUntil(due: string, event: () => Promise<void>): Promise<void> {
    await createSchedule();
    const backup = (await status()).lastBackup;
    for (const name of ["a", "b"]) boards.files.set(name, 7);
    boards.away.add("b3");
    boards.duringRestore = async (_, stage) => (stage === due ? event() : undefined);
    const claims = ["a", "b"].map((name) => ({ name, schedule: "nightly", backup }));
    await change({ id: "1", action: "RestoreBackup", claims });
    await settle();
  }
  async function cutOff(): Promise<void> {
    boards.away.add("b2");
    boards.duringRestore = async () => {};
    throw new Error("the link is cut");
  }

  it.each(["fetched", "replaced"])("is undone when the board has just %s the data", async (stage) => {
    const goOn = Promise.withResolvers<void>();
    await restoreUntil(stage, () => goOn.promise);
    await change({ undo: true, attempt: 1 });
    await settle();
    expect((await progress()).phase).toBe(stage === "fetched" ? "Failed" : "Acting");
    goOn.resolve();
    await settle();
    expect([await progress(), data()]).toMatchObject([undone, [7, 7]]);
  });

  it("halts if the answer is lost, and is undone with the data from before its first attempt", async () => {
    await restoreUntil("replaced", cutOff);
    expect([(await progress()).phase, data()]).toEqual(["Halted", [1, 7]]);
    boards.away.delete("b2");
    await settle();
    await change({ undo: true, attempt: 1 });
    await settle();
    expect([await progress(), data()]).toMatchObject([undone, [7, 7]]);
  });
});

it("gives a namespace no backup that is older than itself, until an administrator allows it", async () => {
  await createSchedule();
  const since = (timeMs: number) =>
    send("PATCH", "/api/v1/namespaces/default", {
      metadata: { annotations: { "bramble.io/backups-since": formatTime(timeMs) } },
    });
  await since(api.clock.nowMs() + 1_000);
  await annotate("a", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass();
  expect((await annotationsOf("a"))["bramble.io/restore-failure"]).toContain("is older than the namespace default");
  expect(jobsOf("restoreClaim")).toEqual([]);
  await since(0);
  await pass(10 * minuteMs);
  expect(jobsOf("restoreClaim")).toHaveLength(1);
});

it("gives a namespace the backups that were made of it, although it is dated later", async () => {
  const annotations = { "bramble.io/backups-since": formatTime(api.clock.nowMs() + 30 * dayMs) };
  await send("PATCH", "/api/v1/namespaces/default", { metadata: { annotations } });
  await createSchedule();
  const { uid } = (await api.get("/api/v1/namespaces/default")).body.metadata;
  expect(parseBackups(boards.snapshots)).toMatchObject([{ misdated: [uid] }]);
  await annotate("a", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass();
  expect(jobsOf("restoreClaim")).toHaveLength(1);
});

it("gives a namespace no backup of another fleet, until an administrator allows it", async () => {
  await createSchedule();
  const moved = boards.snapshots.map((each) => JSON.parse(JSON.stringify(each).replaceAll("home/ca/", "home/ee/")));
  boards.snapshots.splice(0, moved.length, ...moved);
  await annotate("a", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass();
  expect((await annotationsOf("a"))["bramble.io/restore-failure"]).toContain("belongs to another fleet");
  expect(jobsOf("restoreClaim")).toEqual([]);
  const annotations = { "bramble.io/backups-of-fleet": "ee" };
  await send("PATCH", "/api/v1/namespaces/default", { metadata: { annotations } });
  await pass(10 * minuteMs);
  expect(jobsOf("restoreClaim")).toHaveLength(1);
});

it("gives a claim the saved data of the source that it names, but only from its own namespace", async () => {
  boards.files.set("a", 7);
  await createSchedule();
  const request = { schedule: "nightly", backup: (await status()).lastBackup };
  await annotate("b", restoreAnnotations({ ...request, source: "default/a" }));
  await pass();
  expect((await annotationsOf("b"))["bramble.io/restore-failure"]).toContain("has default/default/a");
  await annotate("b", { "bramble.io/copying": null });
  await pass();
  await annotate("b", restoreAnnotations({ ...request, source: "a" }));
  await pass();
  expect([boards.files.get("a"), boards.files.get("b")]).toEqual([7, 7]);
});

it("keeps a claim waiting that no backup has", async () => {
  await createSchedule({ claims: { selector: { matchLabels: { app: "a" } } } });
  await annotate("b", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass();
  expect((await annotationsOf("b"))["bramble.io/restore-failure"]).toContain("nor an earlier one has default/b");
  expect(jobsOf("restoreClaim")).toEqual([]);
});

it("names the trash for a claim that no backup has", async () => {
  await createSchedule({ claims: { selector: { matchLabels: { app: "a" } } } });
  const origin = { namespace: "default", claim: "b" };
  const trash = [{ id: "77a5b1", name: "former", origin, reason: "deleted", keepMs: 1 }];
  await send("PATCH", "/api/v1/nodes/b1", {
    metadata: { annotations: { "bramble.io/volumes": JSON.stringify({ trash }) } },
  });
  await annotate("b", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass();
  expect((await annotationsOf("b"))["bramble.io/restore-failure"]).toMatch(
    /^[^`]*the trash of b1 has data of default\/b[^`]*`bramble volume trash restore 77a5b1 --replace`/,
  );
});

it("neither saves nor replaces the volume of another claim for a claim that names it", async () => {
  await createSchedule();
  const { spec } = (await api.get(`${claimsPath}/b`)).body;
  await api.send("DELETE", `${claimsPath}/a`);
  await send("POST", claimsPath, { metadata: { name: "a" }, spec });
  boards.files.set("b", 7);
  await pass(dayMs);
  expect(backups()[0]).toBe("b7");
  expect((await status()).claims[0]).toMatchObject({ name: "a", reason: "VolumeMissing" });
  await annotate("a", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass(minuteMs);
  expect([jobsOf("restoreClaim"), boards.files.get("b")]).toEqual([[], 7]);
});

describe("claims that pods use together", () => {
  const saves = () =>
    boards.jobs.flatMap(({ job }) => {
      if (job.type === "saveGroup") return job.members.map(({ path }) => path).join("+");
      return job.type === "saveClaim" ? job.path : [];
    });

  beforeEach(async () => {
    await createClaim("c", "b2");
    await createClaim("d", "b2");
    await createPod("one", "b2", [claimed("a"), claimed("c")]);
    await createPod("other", "b2", [claimed("c"), claimed("d")]);
  });

  it("are saved in one job", async () => {
    await createSchedule();
    expect(saves()).toEqual(["a+c+d", "b"]);
    expect(parseBackups(boards.snapshots)[0]?.groups).toEqual([["default/a", "default/c", "default/d"]]);
  });

  it("keep their last whole moment, and repeated runs save all of them or none", async () => {
    await createSchedule({ keep: { last: 1 } });
    boards.files.set("a", 0);
    await pass(dayMs);
    await pass(60 * minuteMs);
    expect(backups()).toEqual(["c1 d1 b1", "a1 c1 d1 b1"]);
    boards.files.set("a", 2).set("c", 0);
    await pass(dayMs);
    expect(backups()).toEqual(["a2 d1 b1", "c1 d1 b1", "a1 c1 d1 b1"]);
    const all = parseBackups(boards.snapshots);
    for (const claim of ["default/a", "default/c"])
      expect(findLastGroupBackup(all, all[0]?.id ?? "", claim)).toBe(all[2]);
    boards.files.set("c", 3);
    await pass(60 * minuteMs);
    expect(backups()[0]).toBe("a2 c3 d1");
  });
});

describe("the last backup of former data stays", () => {
  async function expectKeptUntilReleased(): Promise<void> {
    const { lastBackup } = await status();
    boards.files.set("a", 2);
    for (let day = 0; day < 2; day += 1) await pass(dayMs);
    expect(backups()).toEqual(["a2 b1", "a1 b1"]);
    expect(await message()).toContain(`default/a has begun anew, so the backup ${lastBackup} stays`);
    await send("PATCH", schedulePath, { metadata: { annotations: { "bramble.io/released-backups": lastBackup } } });
    await pass(dayMs);
    expect(backups()).toEqual(["a2 b1"]);
  }

  it("when a claim starts empty again", async () => {
    await createSchedule({ keep: { last: 1 } });
    await annotate("a", { "bramble.io/started-empty": new Date(api.clock.nowMs()).toISOString() });
    await expectKeptUntilReleased();
  });

  it("when a claim is created anew under its name, also after a backup of 0.6.0", async () => {
    await createSchedule({ keep: { last: 1 } });
    for (const snapshot of boards.snapshots) snapshot.tags = snapshot.tags?.filter((tag) => !tag.startsWith("origin="));
    for (const path of [`${claimsPath}/a`, "/api/v1/persistentvolumes/a"]) {
      await send("PATCH", path, { metadata: { finalizers: null } });
      await api.send("DELETE", path);
    }
    await createClaim("a", "b2");
    await expectKeptUntilReleased();
  });
});

it("keeps no backup for former data when a claim has come back from the trash", async () => {
  const saved = beginLineage("a");
  boards.positions.set("a", formatPosition(saved));
  await createSchedule({ keep: { last: 1 } });
  for (const path of [`${claimsPath}/a`, "/api/v1/persistentvolumes/a"]) {
    await send("PATCH", path, { metadata: { finalizers: null } });
    await api.send("DELETE", path);
  }
  await createClaim("a", "b2");
  boards.positions.set("a", formatPosition(beginChosenBranch({ parent: saved, replaced: undefined, others: [] }, "b")));
  await pass(dayMs);
  expect([await message(), backups()]).toEqual(["the fleet's state and 2 claims are saved", ["a1 b1"]]);
});

describe("another fleet's backups of a claim of the same name", () => {
  const findQuestion = async () =>
    findOlderBackupsProblem(backupScheduleResource.schema.parse((await api.get(schedulePath)).body))?.advice;
  function addForeignBackup(ageMs: number): void {
    const time = new Date(api.clock.nowMs() - ageMs).toISOString();
    const claims = [{ claim: "default/a", snapshot: "000000fc", files: 9, bytes: 9 }];
    const tags = buildStateTags({ fleet: "home", authority: "lost", schedule: "nightly" }, claims);
    boards.snapshots.push({ id: "000000fc".padEnd(64, "0"), time }, { id: "000000fa".padEnd(64, "0"), time, tags });
  }

  it.each([
    ["restored", () => annotate("a", restoreAnnotations({ schedule: "nightly", backup: "000000fa" }))],
    [
      "released",
      () => send("PATCH", schedulePath, { metadata: { annotations: { "bramble.io/released-backups": "000000fa" } } }),
    ],
  ])("are a question until a person has %s them", async (_, answer) => {
    addForeignBackup(dayMs);
    await send("PATCH", "/api/v1/namespaces/default", {
      metadata: { annotations: { "bramble.io/backups-since": formatTime(0) } },
    });
    await createSchedule();
    await pass(dayMs);
    expect(await findQuestion()).toMatch(
      /^default\/a began anew.*restore fleet --repository \/mnt\/usb\/backups .*000000fa/,
    );
    const { revision } = api.store.reader;
    await pass(60 * minuteMs);
    expect(api.store.reader.revision).toBe(revision);
    await answer();
    await pass();
    await pass();
    expect(await findQuestion()).toBeUndefined();
    await pass(dayMs);
    expect(await findQuestion()).toBeUndefined();
  });

  it("are no question if that fleet has run beside this one", async () => {
    await pass(dayMs);
    addForeignBackup(minuteMs);
    await createSchedule();
    expect(await reasons()).toEqual({ BackedUp: "Saved", Readable: "Checked" });
  });
});

describe("with a wrong clock", () => {
  const nightWith = async (files: number) => {
    boards.files.set("a", files);
    await pass(dayMs);
  };

  /** The jump itself makes a run due. */
  const jumpWith = async (files: number, toSkewMs: number) => {
    boards.files.set("a", files);
    skewMs = toSkewMs;
    await pass(minuteMs);
  };

  it("a year ahead, no good backup goes, and the newest one is still the last one made", async () => {
    await createSchedule({ keep: { last: 2, monthly: 1 } });
    await nightWith(2);
    await jumpWith(3, 365 * dayMs);
    await nightWith(4);
    expect(backups()).toEqual(["a4 b1", "a3 b1", "a2 b1", "a1 b1"]);
    expect(await message()).toMatch(/more than 35 days after the one before.*check the time/);
    await jumpWith(5, 0);
    expect(backups()).toEqual(["a5 b1", "a4 b1", "a3 b1", "a2 b1"]);
    expect(await message()).toContain("because a clock is or was wrong");
  });

  it("back in 1970, nothing is saved or removed until it is set", async () => {
    await createSchedule({ keep: { last: 1 } });
    skewMs = -api.clock.nowMs();
    await nightWith(2);
    expect([backups(), await message()]).toEqual([["a1 b1"], expect.stringContaining("set the clock with date -s")]);
    skewMs = 0;
    await pass(60 * minuteMs);
    expect([backups(), await reasons()]).toMatchObject([["a2 b1"], { BackedUp: "Saved" }]);
  });
});

it("loses no backup while the disk is absent for weeks", async () => {
  await createSchedule({ keep: { last: 1, daily: 2 } });
  boards.failures.set("open", "DiskMissing");
  for (let week = 0; week < 4; week += 1) await pass(7 * dayMs);
  expect(await trouble()).toMatchObject({ severity: "critical", advice: "it is DiskMissing" });
  expect(jobsOf("open").filter(({ job }) => job.type === "open" && job.mayCreate)).toHaveLength(1);
  boards.failures.clear();
  boards.files.set("a", 2);
  await pass(60 * minuteMs);
  expect([backups(), await trouble()]).toEqual([["a2 b1", "a1 b1"], undefined]);
});

describe("paths of boards", () => {
  const path = "/srv/my, 100%+x";
  const keysOf = () => parseBackups(boards.snapshots).map(({ claims }) => claims.map(({ claim }) => claim));

  beforeEach(async () => {
    const paths = [`${path}/`, "/srv/docker.sock"].map((each) => ({ hostPath: { path: each } }));
    await createPod("app", "b2", [claimed("a"), ...paths]);
    boards.files.set(path, 1);
  });

  it("are saved by default, in one pause with their pod's claims", async () => {
    await createSchedule({ keep: { last: 1 } });
    expect(parseBackups(boards.snapshots)[0]?.groups).toEqual([[`b2:${path}`, "default/a"]]);
    expect((await status()).hostPaths).toMatchObject([{ board: "b2", path, bytes: 1_000 }]);
    expect(await reasons()).toMatchObject({ BackedUp: "Saved" });
  });

  it("are left out, like claims, only by name", async () => {
    await createSchedule({ exclude: ["b2:/srv", "default/b"] });
    expect([keysOf(), await reasons()]).toMatchObject([[["default/a"]], { BackedUp: "Saved" }]);
  });

  it("on an NFS server fail the run until they are excluded", async () => {
    await createPod("photos", "b2", [{ nfs: { server: "nas", path: "/photos" } }]);
    await createSchedule();
    expect(await reasons()).toMatchObject({ BackedUp: "ClaimsFailed" });
    expect(await message()).toContain("the NFS export nas:/photos was not saved");
    await send("PATCH", schedulePath, { spec: { exclude: ["nas:/photos"] } });
    await pass();
    expect(await reasons()).toMatchObject({ BackedUp: "Saved" });
  });

  it("keep their backups when they come up empty, or as a new directory", async () => {
    boards.origins.set(path, "first");
    await createSchedule({ keep: { last: 1 }, hostPaths: ["/srv"] });
    boards.files.set(path, 0);
    await pass(dayMs);
    expect(await message()).toContain(`bramble backup restore path '${path}' --board b2`);
    boards.files.set(path, 2);
    boards.origins.set(path, "second");
    await pass(dayMs);
    expect(backups()).toEqual(["x2 a1 b1", "x1 a1 b1"]);
  });

  it("stay in the status while no pod uses them", async () => {
    await createSchedule({ hostPaths: ["/srv"] });
    const { time, bytes, board } = (await status()).hostPaths[0];
    await api.send("DELETE", "/api/v1/namespaces/default/pods/app", { gracePeriodSeconds: 0 });
    await pass(dayMs);
    expect((await status()).hostPaths).toContainEqual({ board, path, time, bytes, message: "no pod uses it" });
    expect(await message()).toBe("the fleet's state and 2 claims are saved");
  });

  it("come back on the schedule's request, and their pods start again", async () => {
    await createSchedule({ hostPaths: ["/srv"] });
    boards.files.set(path, 7);
    const request = { id: "1", backup: (await status()).lastBackup, board: "b2", to: "b2", paths: [path] };
    const restore = async () => {
      await send("PATCH", schedulePath, {
        metadata: { annotations: { "bramble.io/restore-paths": JSON.stringify(request) } },
      });
      await pass();
      return (await api.get(schedulePath)).body.metadata.annotations["bramble.io/restored-paths"];
    };
    await createPod("above", "b2", [{ hostPath: { path: "/srv" } }]);
    expect(await restore()).toContain("the pod default/above mounts a directory above");
    await api.send("DELETE", "/api/v1/namespaces/default/pods/above", { gracePeriodSeconds: 0 });
    expect(await restore()).toContain(`the former data is in ${path}.aside-`);
    expect(boards.files.get(path)).toBe(1);
    expect((await api.get("/api/v1/namespaces/default/pods/app")).body.metadata.deletionTimestamp).toBeDefined();
  });
});

describe("the boards' own claims", () => {
  const shops = ["s1", "s2", "s3"];
  const readSchedule = async () => backupScheduleResource.schema.parse((await api.get(schedulePath)).body);
  const unsavedTrouble = async () => findUnsavedBoardsProblem(await readSchedule(), api.clock.nowMs()).trouble;
  const historyOf = (key: string) =>
    parseBackups(boards.snapshots).flatMap((backup) => findSavedClaim(backup, `default/${key}`)?.files ?? []);
  const saveJobs = () => boards.jobs.filter(({ node, job }) => job.type.startsWith("save") && node.startsWith("s"));

  async function setConnected(board: string, isConnected: boolean): Promise<void> {
    const conditions = [{ type: "Ready", status: isConnected ? "True" : "Unknown" }];
    await send("PATCH", `/api/v1/nodes/${board}/status`, { status: { conditions } });
  }

  async function addShop(board: string): Promise<void> {
    await send("POST", "/api/v1/nodes", { metadata: { name: board } });
    await setConnected(board, true);
    const labels = { [ownBoardLabel]: board, "bramble.io/compose-project": "shop" };
    for (const volume of ["data", "logs"]) await createClaim(`${volume}.${board}`, board, labels);
  }

  /** On each night, the volumes `data` have as many files as its number. */
  async function passNights(...nights: number[]): Promise<void> {
    for (const night of nights) {
      for (const board of shops) boards.files.set(`data.${board}`, night);
      await pass(dayMs);
    }
  }

  beforeEach(async () => {
    for (const board of shops) await addShop(board);
    await pass();
  });

  it("are saved in one pause for each board, and with its own password, also beside its other data", async () => {
    await createClaim("other", "s1");
    await createPod("till", "s2", [claimed("data.s2"), { hostPath: { path: "/srv/till" } }]);
    boards.files.set("/srv/till", 1);
    await pass();
    await createSchedule({ hostPaths: ["/srv"] });
    const described = saveJobs().map(({ node, job }: Loose) =>
      [node, job.repository.credentials.password, job.members?.length ?? 1, job.isJoint === true].join(),
    );
    expect(described.sort()).toEqual([
      "s1,password of s1,1,false",
      "s1,password of s1,2,false",
      "s2,password of s2,3,false",
      "s3,password of s3,2,false",
    ]);
    expect(await message()).toBe("the fleet's state, 9 claims and 1 path are saved");
  });

  it("get the login that the Secret has for their board", async () => {
    const stringData = { "access-key-id": "all", "secret-access-key": "all", "secret-access-key.s2": "of s2" };
    await send("PATCH", "/api/v1/namespaces/kube-system/secrets/backups", { stringData });
    await createSchedule({ repository: "s3:https://s3.example/bucket/" });
    const logins = saveJobs().map(({ job: { repository } }) => [
      repository.address,
      repository.credentials["secret-access-key"],
    ]);
    expect(logins.sort().slice(0, 2)).toEqual([
      ["s3:https://s3.example/bucket/board-s1", "all"],
      ["s3:https://s3.example/bucket/board-s2", "of s2"],
    ]);
  });

  it("of a board that is away fail no run, keep their backups, and make no other board keep more", async () => {
    await createSchedule();
    await passNights(2);
    const { lastBackupTime: time } = await status();
    await setConnected("s2", false);
    await passNights(3);
    const { lastBackupTime: since } = await status();
    await passNights(4, 5);
    expect([(await reasons())["BackedUp"], await trouble(), await unsavedTrouble()]).toEqual([
      "PartlySaved",
      undefined,
      undefined,
    ]);
    expect(await message()).toContain("6 claims are saved; the own claims of s2 are not");
    expect((await status()).boards).toEqual([{ name: "s2", reason: "BoardOffline", since, time }]);
    expect(["data.s1", "data.s2"].map(historyOf)).toEqual([
      [5, 4],
      [2, 1],
    ]);
    expect(shops.map((board) => boards.ownSnapshots.get(board)?.length)).toEqual([4, 4, 4]);

    await passNights(6);
    expect((await unsavedTrouble())?.title).toContain("has not saved the own claims of s2 for days");
    const { revision } = api.store.reader;
    await pass(60 * minuteMs);
    expect(api.store.reader.revision).toBe(revision);

    boards.jobs.length = 0;
    await setConnected("s2", true);
    await pass();
    expect(saveJobs().map(({ node }) => node)).toEqual(["s2"]);
    expect([historyOf("data.s2"), (await status()).boards, await unsavedTrouble()]).toEqual([
      [6, 2],
      undefined,
      undefined,
    ]);
  });

  it("that are deleted after a long absence keep their last backup for as long as any deleted claim", async () => {
    await createSchedule();
    await setConnected("s2", false);
    await passNights(2, 3, 4);
    for (const name of ["data.s2", "logs.s2"]) {
      await send("PATCH", `${claimsPath}/${name}`, { metadata: { finalizers: null } });
      await api.send("DELETE", `${claimsPath}/${name}`);
    }
    await passNights(5);
    expect(historyOf("data.s2")).toEqual([1]);
    await passNights(6);
    expect([historyOf("data.s2"), boards.ownSnapshots.get("s2")]).toEqual([[], []]);
  });

  it("that catch up one by one push out no night's backup of a deleted claim", async () => {
    await createSchedule();
    await send("PATCH", `${claimsPath}/data.s1`, { metadata: { finalizers: null } });
    await api.send("DELETE", `${claimsPath}/data.s1`);
    for (const board of ["s2", "s3"]) await setConnected(board, false);
    await passNights(2);
    for (const board of ["s2", "s3"]) {
      await setConnected(board, true);
      await pass(15 * minuteMs);
    }
    expect(["data.s1", "data.s2", "data.s3"].map(historyOf)).toEqual([[1], [2, 1], [2, 1]]);
    await passNights(3);
    expect(historyOf("data.s1")).toEqual([]);
  });

  it("are saved eight boards at a time, past a board that hangs, with few writes of the status", async () => {
    for (let number = 4; number <= 20; number += 1) await addShop(`s${number}`);
    const gate = Promise.withResolvers<void>();
    const hanging = Promise.withResolvers<void>();
    const begun: string[] = [];
    boards.beforeJob = async (node, { type }) => {
      if (type !== "saveGroup") return;
      begun.push(node);
      await (node === "s1" ? hanging : gate).promise;
    };
    const { revision } = api.store.reader;
    await createSchedule();
    expect(begun).toHaveLength(8);
    gate.resolve();
    await pass();
    expect(saveJobs()).toHaveLength(19);
    hanging.resolve();
    await pass();
    expect(await message()).toBe("the fleet's state and 42 claims are saved");
    expect(api.store.reader.revision - revision).toBeLessThan(15);
    expect(jobsOf("derivePasswords")).toHaveLength(1);
  });

  it("of a slow board keep the backup of the others waiting for half an hour, and go on afterwards", async () => {
    const link = Promise.withResolvers<void>();
    boards.beforeJob = async (node) => (node === "s1" ? link.promise : undefined);
    await createSchedule();
    await pass(29 * minuteMs);
    expect(historyOf("data.s2")).toEqual([]);
    await pass(minuteMs);
    expect([historyOf("data.s2"), (await status()).boards]).toMatchObject([
      [1],
      [{ name: "s1", reason: "Unfinished" }],
    ]);

    // Alone, it takes as long as it needs, but not beyond the next scheduled run.
    await pass(45 * minuteMs);
    expect((await status()).running).toContain("(0 of 1 done)");
    await passNights(2);
    await pass(minuteMs);
    await pass(30 * minuteMs);
    expect(historyOf("data.s2")).toEqual([2, 1]);
    link.resolve();
    await pass(minuteMs);
    expect([historyOf("data.s1"), (await status()).boards]).toEqual([[2], undefined]);
  });

  it("are left out and listed if their board is metered or removed", async () => {
    await send("PATCH", "/api/v1/nodes/s1", { metadata: { annotations: { "bramble.io/metered": "true" } } });
    await api.send("DELETE", "/api/v1/nodes/s3");
    await createSchedule();
    expect([(await reasons())["BackedUp"], saveJobs().map(({ node }) => node)]).toEqual(["PartlySaved", ["s2"]]);
    expect((await status()).boards).toEqual([
      { name: "s1", reason: "Metered" },
      { name: "s3", reason: "BoardRemoved" },
    ]);
    await send("PATCH", schedulePath, { spec: { includeMetered: true } });
    await pass();
    expect([historyOf("data.s1"), (await status()).boards.length]).toEqual([[1], 1]);
  });

  it("in a damaged repository keep all their backups, while other boards' expire", async () => {
    boards.damaged.add("s2");
    await createSchedule();
    await passNights(2, 3);
    expect(["data.s1", "data.s2"].map(historyOf)).toEqual([
      [3, 2],
      [3, 2, 1],
    ]);
    expect(await reasons()).toEqual({ BackedUp: "Saved", Readable: "Checked" });
    expect(findBoardRepositoryProblem(await readSchedule())).toMatchObject({ advice: "it is damaged" });
    boards.damaged.clear();
    await passNights(4);
    expect([historyOf("data.s2"), (await status()).boards]).toEqual([[4, 3], undefined]);
  });

  it("are saved again after their repository was deleted, and the status tells of the loss", async () => {
    await createSchedule();
    boards.ownSnapshots.delete("s2");
    await passNights(2);
    const { job }: Loose = saveJobs().findLast(({ node }) => node === "s2");
    expect(job.members.map(({ parent }: Loose) => parent)).toEqual([null, null]);
    expect(findBoardRepositoryProblem(await readSchedule())?.advice).toContain("s2 has lost 2 of its 4 snapshots");
  });

  it("are restored from their board's repository, and never with another board's data", async () => {
    boards.files.set("data.s2", 7);
    await createSchedule();
    const request = { schedule: "nightly", backup: (await status()).lastBackup };
    boards.files.set("data.s2", 8);
    await annotate("data.s2", restoreAnnotations(request));
    await annotate("data.s3", restoreAnnotations({ ...request, source: "data.s2" }));
    await pass();
    expect([boards.files.get("data.s2"), boards.files.get("data.s3")]).toEqual([7, 1]);
    expect(jobsOf("restoreClaim").map(({ job }) => job.repository.credentials.password)).toEqual(["password of s2"]);
    expect((await annotationsOf("data.s3"))["bramble.io/restore-failure"]).toContain("it belongs to s3");
  });

  it("go on with the backups of their folders of 0.9.0, also on a metered board", async () => {
    const path = "/var/lib/bramble-compose/default/old";
    await send("PATCH", "/api/v1/nodes/s1", { metadata: { annotations: { "bramble.io/metered": "true" } } });
    await createPod("till", "s1", [{ hostPath: { path } }]);
    boards.files.set(path, 5);
    await createSchedule({ hostPaths: [path], claims: { namespaces: ["other"] } });
    const { lastBackup: backup } = await status();

    await api.send("DELETE", "/api/v1/namespaces/default/pods/till?gracePeriodSeconds=0");
    await createClaim("old.s1", "s1", { [ownBoardLabel]: "s1" });
    await pass(dayMs);
    expect([await message(), historyOf("old.s1")]).toEqual(["the fleet's state and 1 claim are saved", [1, 5]]);
    await annotate("old.s1", restoreAnnotations({ schedule: "nightly", backup }));
    await pass();
    expect(boards.files.get("old.s1")).toBe(5);
  });
});
