/** Both controllers with a real API server, in virtual time. The claim `a` is on b2, `b` on b3, and the disk on b1. */
import { setImmediate as turn } from "node:timers/promises";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { backupScheduleResource } from "../api/kinds/bramble/backup-schedule.ts";
import { runtimeTimeZone } from "../api/rules/cron-job/time-zone.ts";
import { administrator, type Loose, TestApi } from "../apiserver/testing/test-api.ts";
import { ApiClient } from "../client/api-client.ts";
import { SharedInformers } from "../client/shared-informers.ts";
import { runControllers } from "../controllers/start-controllers.ts";
import { keepAside } from "../controllers/volume-copies/aside.ts";
import { silentLogger } from "../lib/logger.ts";
import { seededRandom } from "../lib/random.ts";
import { backupsOf } from "../protocol/backup-catalogue.ts";
import { backupTrouble } from "../telemetry/attention/backup-troubles.ts";
import { claimRestoreController } from "./restore-controller.ts";
import { backupScheduleController } from "./schedule-controller.ts";
import { SimulatedBoards } from "./testing/simulated-boards.ts";

const schedulePath = "/apis/bramble.io/v1/backupschedules/nightly";
const claimsPath = "/api/v1/namespaces/default/persistentvolumeclaims";
const [minuteMs, dayMs] = [60_000, 86_400_000];
let api: TestApi;
let boards: SimulatedBoards;
let ending: AbortController;
let isClockSet: boolean;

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
  backupsOf(boards.snapshots).map(({ claims }) =>
    claims.map(({ claim, files }) => `${claim.at(-1)}${files}`).join(" "),
  );
const annotate = (claim: string, annotations: object) =>
  send("PATCH", `${claimsPath}/${claim}`, { metadata: { annotations } });
const annotationsOf = async (claim: string) => (await api.get(`${claimsPath}/${claim}`)).body.metadata.annotations;
const jobsOf = (type: string) => boards.jobs.filter(({ job }) => job.type === type);
const trouble = async () =>
  backupTrouble(backupScheduleResource.schema.parse((await api.get(schedulePath)).body), api.clock.nowMs()).trouble;

async function createSchedule(spec: object = {}): Promise<void> {
  const usual = { repository: "/mnt/usb/backups", board: "b1", secretName: "backups", keep: { last: 2 } };
  await send("POST", "/apis/bramble.io/v1/backupschedules", {
    metadata: { name: "nightly" },
    spec: { ...usual, ...spec },
  });
  await pass();
}

beforeEach(async () => {
  [api, boards, ending, isClockSet] = [await TestApi.open(), new SimulatedBoards(), new AbortController(), true];
  await send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  await send("POST", "/api/v1/namespaces/kube-system/secrets", {
    metadata: { name: "backups" },
    stringData: { password: "pw\r\n" },
  });
  for (const [name, board] of [
    ["a", "b2"],
    ["b", "b3"],
  ] as const) {
    const [accessModes, storage] = [["ReadWriteOnce"], { storage: "1Gi" }];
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
      metadata: { name, labels: { app: name } },
      spec: { accessModes, resources: { requests: storage }, volumeName: name },
    });
    boards.files.set(name, 1);
  }
  const client = new ApiClient(api.api.asTransport(administrator));
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const ports = {
    ...{ boards, node: "b1", fleet: "home", authority: "ca", timeZones: runtimeTimeZone, keepAside },
    timeMs: () => (isClockSet ? api.clock.nowMs() : undefined),
    takeState: async () => ({ parts: [], keys: undefined }),
  };
  void runControllers(
    context,
    [backupScheduleController(context, ports), claimRestoreController(context, ports)],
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
  const first = backupsOf(boards.snapshots)[0]?.claims.map(({ snapshot }) => snapshot) ?? [];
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

it("keeps a claim waiting that no backup has", async () => {
  await createSchedule({ claims: { selector: { matchLabels: { app: "a" } } } });
  await annotate("b", { "bramble.io/copying": `restoring from backup nightly/${(await status()).lastBackup}` });
  await pass();
  expect((await annotationsOf("b"))["bramble.io/restore-failure"]).toContain("nor an earlier one has default/b");
  expect(jobsOf("restoreClaim")).toEqual([]);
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
