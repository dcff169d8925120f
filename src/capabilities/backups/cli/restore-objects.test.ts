/** `bramble backup restore claim` for the two claims of one pod, with a real API server. Its leader carries out operations, and the test restores. */

import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { ownBoardLabel } from "#api/rules/volumes/per-board-claims.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { buildHoldPatch, holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { copyPlanOrder, createInitialPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { beginLineage, formatPosition } from "#capabilities/volumes/contract/position.ts";
import { successBody } from "#client/reply.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { leadOrders, passTime } from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { type BackupList, backupListPath, backupObjectsPath } from "../contract/backup-catalogue.ts";
import { backupScheduleResource } from "../contract/backup-schedule.ts";
import { pathRestoreOrder, pathRestoreReport } from "../contract/path-restore.ts";
import { findUnfinishedRestore, readRestoreRequest } from "../contract/restoring.ts";
import { planRestore } from "../dashboard/plan-restore.ts";

const claimsPath = "/api/v1/namespaces/default/persistentvolumeclaims";
const names = ["db", "files"];
const unansweredBackup = "00000009";
let api: TestApi;
let list: BackupList;
let term: AbortController;

const authority = "0f".repeat(8);
const backupOf = (id: string, claims: readonly string[]) => ({
  id,
  timeMs: 0,
  fleet: "home",
  authority,
  schedule: "nightly",
  claims: claims.map((name) => ({ claim: `default/${name}`, snapshot: id, files: 1, bytes: 1 })),
  groups: claims.length > 1 ? [claims.map((name) => `default/${name}`)] : [],
});
const ownBackups = [backupOf("0000000b", ["db"]), backupOf("0000000a", names)];
const backups = [{ ...backupOf("0000000f", names), authority: "ee", timeMs: Date.UTC(2100, 0) }, ...ownBackups];

async function send(method: "POST" | "PATCH", path: string, body: object): Promise<void> {
  const reply = await api.send(method, path, body, method === "PATCH" ? "application/merge-patch+json" : undefined);
  expect(reply.status, reply.body.message).toBeLessThan(300);
}

const copying = async (name: string): Promise<string | undefined> =>
  (await api.get(`${claimsPath}/${name}`)).body.metadata?.annotations?.["bramble.io/copying"];

const pass = (delayMs: number) => passTime(api, delayMs);

/** An admission policy keeps the leader from deleting any pod. */
async function forbidStoppingPods(): Promise<void> {
  const group = "/apis/admissionregistration.k8s.io/v1";
  const resourceRules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["DELETE"], resources: ["pods"] }];
  const metadata = { name: "keep" };
  const spec = { matchConstraints: { resourceRules }, validations: [{ expression: "false" }] };
  await send("POST", `${group}/validatingadmissionpolicies`, { metadata, spec });
  const binding = { policyName: "keep", validationActions: ["Deny"] };
  await send("POST", `${group}/validatingadmissionpolicybindings`, { metadata, spec: binding });
  await pass(1_000);
}

/** The restores of `failing` fail. Returns also what each claim has asked for. */
const restore = (flags: string, failing: readonly string[] = []) =>
  run(`backup restore claim db --force ${flags}`, failing);

async function run(line: string, failing: readonly string[] = []) {
  const transport = api.api.asTransport(administrator);
  const withBackups = Object.assign(Object.create(transport), {
    request(request: Loose, signal: Loose) {
      return request.path === backupListPath ? { status: 200, body: list } : transport.request(request, signal);
    },
  });
  const asked: Record<string, string> = {};
  const said = await brambleCommand(line, {
    actions: { connect: async () => connectionTo(withBackups) },
    meanwhile: (delayMs) => restoreAsked(failing, asked, delayMs),
  });
  return { ...said, asked };
}

/** Answers the claims' requests as the controller of restores does, and notes them in `asked`. */
async function restoreAsked(failing: readonly string[], asked: Record<string, string>, delayMs: number) {
  await pass(delayMs);
  for (const name of [...names, "data.s1", "data.s2", "data.s3"]) {
    const text = await copying(name);
    if (text?.startsWith("restoring") !== true || text.endsWith(unansweredBackup)) continue;
    asked[name] = text.slice(-8);
    const { body: claim } = await api.get(`${claimsPath}/${name}`);
    const owner = claim.spec.hold;
    const kept = owner && { ...holdReasons.prepareBackup({ schedule: "nightly", backup: text.slice(-8) }), owner };
    const answer = failing.includes(name)
      ? { metadata: { annotations: { "bramble.io/restore-failure": "the disk is full" } } }
      : buildHoldPatch(claim, kept, { "bramble.io/restored": "done" });
    await send("PATCH", `${claimsPath}/${name}`, answer);
  }
}

async function planOnPage() {
  const transport = api.api.asTransport(administrator);
  const requests: RequestSession = {
    request: async (request) => successBody(await transport.request(request)),
    get io(): never {
      return expect.unreachable("a plan neither waits nor prints");
    },
  };
  const { body } = await api.get("/apis/bramble.io/v1/backupschedules/nightly");
  const source = { ...list, schedule: backupScheduleResource.schema.parse(body) };
  const claim = { namespace: "default", name: "db" };
  const wanted = { claim, backup: undefined, isBeside: false, only: false, to: undefined, force: true };
  return planRestore(requests, source, wanted);
}

/** `items` are the namespace's manifests in the backup. */
function restoreNamespace(backup: string, listed: BackupList, items: readonly object[]) {
  const bodies: Loose = { [backupListPath]: listed, [backupObjectsPath]: { metadata: {}, items } };
  const transport = api.api.asTransport(administrator);
  const withBackups = Object.assign(Object.create(transport), {
    request: (request: Loose, signal: Loose) =>
      request.path in bodies ? { status: 200, body: bodies[request.path] } : transport.request(request, signal),
  });
  return brambleCommand(`backup restore namespace default --backup ${backup}`, {
    actions: { connect: async () => connectionTo(withBackups) },
    meanwhile: (delayMs) => restoreAsked([], {}, delayMs),
  });
}

beforeEach(async () => {
  list = { authority, backups };
  api = await TestApi.open();
  term = new AbortController();
  leadOrders(api, term.signal);
  await send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  await send("PATCH", "/api/v1/nodes/b1/status", {
    status: { conditions: [{ type: "Ready", status: "True" }] },
  });
  const spec = { repository: "/mnt/usb/backups", board: "b1", secretName: "backups" };
  await send("POST", "/apis/bramble.io/v1/backupschedules", { metadata: { name: "nightly" }, spec });
  const accessModes = ["ReadWriteOnce"];
  const storage = { storage: "1Gi" };
  for (const name of names) {
    await send("POST", "/api/v1/persistentvolumes", {
      metadata: { name, labels: { "bramble.io/board": "b1" } },
      spec: {
        accessModes,
        capacity: storage,
        hostPath: { path: `/${name}` },
        claimRef: { namespace: "default", name },
      },
    });
    await send("POST", claimsPath, {
      metadata: { name },
      spec: { accessModes, resources: { requests: storage }, volumeName: name },
    });
  }
  const volumes = names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  await send("POST", "/api/v1/namespaces/default/pods", {
    metadata: { name: "app" },
    spec: { volumes, containers: [{ name: "app", image: "app" }] },
  });
});

afterEach(() => term.abort(new Error("the test has ended")));

it("restores the claims of one pod from the newest backup that has both, and says so first", async () => {
  const { code, err, asked } = await restore("");
  expect(err).toMatch(
    /^Pods use default\/db together with default\/files, so all are restored from the backup 0000000a/,
  );
  expect([code, asked]).toEqual([0, { db: "0000000a", files: "0000000a" }]);
});

describe("a restore names the newer backup that it passes over for an older one with the whole group", () => {
  const passed = /the backup 0000000b of .* has newer data of default\/db, but not all that belongs with it/;

  it("of a claim", async () => {
    expect((await restore("")).err).toMatch(passed);
    for (const flags of ["--only", "--backup 0000000a"]) expect((await restore(flags)).err).not.toMatch(passed);
  });

  it("of a namespace", async () => {
    const groups = [names.map((name) => `default/${name}`)];
    const items = [{ apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } }];
    const { apiVersion, kind, spec } = (await api.get(`${claimsPath}/db`)).body;
    const claim = { apiVersion, kind, metadata: { name: "db", namespace: "default" }, spec };
    const listed = { authority, backups: ownBackups.map((backup) => ({ ...backup, groups })) };
    expect((await restoreNamespace("0000000b", listed, [...items, claim])).err).toMatch(passed);
  });

  it("in the dashboard", async () => {
    expect((await planOnPage()).warnings.join()).toMatch(/backup 0000000b .* has newer data of default\/db/);
  });
});

it("asks which data is meant if the claim began anew beside another fleet's backup, and marks the fleets", async () => {
  const claims = [{ namespace: "default", name: "files", olderBackup: "0000000f" }];
  await send("PATCH", "/apis/bramble.io/v1/backupschedules/nightly/status", { status: { claims } });
  const { err, asked } = await restore("");
  expect(err).toMatch(/default\/files began anew .* --backup 0000000f .* this fleet's with --backup 0000000a/);
  expect(asked).toEqual({});
  await expect(planOnPage()).rejects.toMatchObject({ option: "backup", problem: expect.not.stringContaining("--") });
  expect((await run("backup restore namespace default")).err).toContain("default/files began anew");
  expect((await restore("--backup 0000000f")).asked).toEqual({ db: "0000000f", files: "0000000f" });
  expect((await run("backup list")).out).toMatch(
    /0000000f .* home \(another fleet, ee\) .*\n0000000b .* home \(this fleet\)/,
  );
});

describe("a stopped application of two services", () => {
  beforeEach(async () => {
    await api.send("DELETE", "/api/v1/namespaces/default/pods/app", { gracePeriodSeconds: 0 });
    for (const name of names) {
      const volumes = [{ name, persistentVolumeClaim: { claimName: name } }];
      const template = { metadata: { labels: { name } }, spec: { volumes, containers: [{ name, image: "app" }] } };
      await send("POST", "/apis/apps/v1/namespaces/default/deployments", {
        metadata: { name, labels: { [composeProjectLabel]: "shop" } },
        spec: { replicas: 0, selector: { matchLabels: { name } }, template },
      });
    }
  });

  it.each(["app/shop", "app shop"])("gets all its claims from one backup, as %s", async (words) => {
    const { err, code, asked } = await run(`backup restore ${words}`);
    expect([code, asked], err).toEqual([0, { db: "0000000a", files: "0000000a" }]);
    expect(err).toMatch(/the backup 0000000b of .* has newer data of default\/db/);
  });

  it("takes the claim that ties it to its board along to another board, and only then", async () => {
    const { spec } = (await api.get(`${claimsPath}/db`)).body;
    const metadata = { name: "same-board", labels: { [composeProjectLabel]: "shop" } };
    await send("POST", claimsPath, { metadata, spec: { ...spec, volumeName: undefined } });
    list = { authority, backups: [backupOf("0000000a", [...names, "same-board"])] };
    expect((await run("backup restore app/shop")).err).not.toContain("same-board");
    expect((await run("backup restore app/shop --to b1")).err).toMatch(/Restoring .*default\/same-board/);
  });

  it("is refused a backup that lacks one of them", async () => {
    const { err, asked } = await run("backup restore app/shop --backup 0000000b");
    expect(err).toMatch(/0000000b lacks default\/files.*--backup 0000000a/);
    expect(asked).toEqual({});
  });

  it("is not meant by another word", async () => {
    expect((await run("backup restore clam shop")).err).toContain("say what to restore: app/NAME, claim NAME");
  });
});

it("takes the claim of another service along, also without pods, and says if a release has saved them apart", async () => {
  for (const { metadata } of (await api.get("/api/v1/pods")).body.items)
    await api.send("DELETE", `/api/v1/namespaces/default/pods/${metadata.name}?gracePeriodSeconds=0`);
  for (const name of names)
    await send("PATCH", `${claimsPath}/${name}`, { metadata: { labels: { "bramble.io/compose-project": "shop" } } });
  list = { authority, backups: [{ ...backupOf("0000000a", names), groups: [] }] };
  const { code, asked, err } = await restore("");
  expect([code, asked]).toEqual([0, { db: "0000000a", files: "0000000a" }]);
  expect(err).toContain("the backup 0000000a has not saved them at one moment");
});

describe("a restore says when the trash has newer data than the backup, and not when it has older data", () => {
  const newer = "the trash of b1 has newer data of default/db than the backup. To use it:";
  const command = "bramble volume trash restore 77a5b1";
  beforeEach(async () => {
    const at = (counter: number) => ({ ...beginLineage("a"), counter });
    const backup = backupOf("0000000a", names);
    list = {
      authority,
      backups: [{ ...backup, claims: backup.claims.map((each) => ({ ...each, position: formatPosition(at(5)) })) }],
    };
    const origin = (claim: string) => ({ namespace: "default", claim });
    const trash = [
      { id: "77a5b1", name: "db", origin: origin("db"), position: at(6), reason: "deleted", keepMs: 1 },
      { id: "77a5b2", name: "files", origin: origin("files"), position: at(4), reason: "deleted", keepMs: 1 },
    ];
    await send("PATCH", "/api/v1/nodes/b1", {
      metadata: { annotations: { "bramble.io/volumes": JSON.stringify({ trash }) } },
    });
  });

  it("of a claim", async () => {
    const { err } = await restore("");
    expect(err.match(/^Warning.*/gm)).toEqual([`Warning: ${newer} \`${command} --replace\``]);
  });

  it("of a namespace whose claims were deleted, and names a claim that no backup has", async () => {
    const claims: Loose[] = (await api.get(claimsPath)).body.items;
    const items = [
      { apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } },
      ...[...names, "new"].map((name) => ({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name, namespace: "default", annotations: { "bramble.io/copying": "restoring from backup a/b" } },
        spec: { ...claims[0].spec, volumeName: undefined },
      })),
    ];
    for (const path of names.flatMap((name) => [`${claimsPath}/${name}`, `/api/v1/persistentvolumes/${name}`])) {
      await send("PATCH", path, { metadata: { finalizers: null } });
      await api.send("DELETE", path);
    }
    const { code, err } = await restoreNamespace("0000000a", list, items);
    expect([code, err.match(/^Warning.*/gm)]).toEqual([
      0,
      [`Warning: ${newer} \`${command} --replace\``, "Warning: no backup has data of the claim new"],
    ]);
  });

  it("in the dashboard", async () => {
    expect((await planOnPage()).warnings).toEqual([
      "The pod app belongs to no application, so it does not start again.",
      `Note that ${newer} ${command} --replace`,
      expect.stringContaining("older than the namespace default"),
    ]);
  });
});

it("restores neither claim while the board still turns a copy into the volume of one", async () => {
  const annotations = copyPlanOrder.entry({ ...createInitialPlan("b1"), takeover: { from: "b2" } });
  await send("PATCH", "/api/v1/persistentvolumes/files", { metadata: { annotations } });
  const { code, err, asked } = await restore("");
  expect([code, asked, await copying("db")]).toEqual([1, {}, undefined]);
  expect(err).toContain("files cannot be restored on b1 until its move or promotion has finished");
});

it("after a rekey, chooses among the backups of the CA that the voter names, not of the kubeconfig's", async () => {
  const rekeyed = { authority: "ab".repeat(8) };
  list = { ...rekeyed, backups: [backupOf("0000000c", names), { ...backupOf("0000000a", names), ...rekeyed }] };
  expect((await restore("")).asked).toEqual({ db: "0000000a", files: "0000000a" });
});

it.each(["--only", "--backup 0000000b"])("restores one claim with %s, and warns of the other", async (flags) => {
  const { code, err, asked } = await restore(flags);
  expect(err).toContain("together with default/files, which is not restored");
  expect([code, asked]).toEqual([0, { db: "0000000b" }]);
});

it("keeps the pods waiting while only a part of their data is back", async () => {
  const { code, err } = await restore("", ["files"]);
  expect(err).toContain("wait until all of their data is back");
  expect([code, await copying("files")]).toEqual([1, "restoring from backup nightly/0000000a"]);
});

it("leaves a claim that waits for a backup waiting for it, if the pods cannot be stopped", async () => {
  const waiting = `restoring from backup nightly/${unansweredBackup}`;
  await send("PATCH", `${claimsPath}/files`, { metadata: { annotations: { "bramble.io/copying": waiting } } });
  await forbidStoppingPods();
  const { err } = await restore("");
  expect(err).toContain("pod app cannot be stopped");
  expect([await copying("db"), await copying("files")]).toEqual([undefined, waiting]);
});

it("keeps a claim held after an interrupted restore, if the next attempt fails", async () => {
  const preparing = "preparing a restore from backup nightly/0000000a";
  await send("PATCH", `${claimsPath}/files`, { metadata: { annotations: { "bramble.io/copying": preparing } } });
  await forbidStoppingPods();
  const { err } = await restore("");
  expect(err).toContain("pods still wait for files");
  expect([await copying("db"), await copying("files")]).toEqual([undefined, preparing]);
});

it("lets the pods go on with the present data if nothing is restored", async () => {
  const { code } = await restore("", names);
  expect([code, await copying("db"), await copying("files")]).toEqual([1, undefined, undefined]);
});

/** Restores `db`. While `isLost` is true for a request, it reaches the voter, but its answer is lost. */
function restoreWithLostAnswers(isLost: (request: Loose) => Promise<boolean>) {
  const transport = api.api.asTransport(administrator);
  const losing = Object.assign(Object.create(transport), {
    async request(request: Loose, signal: Loose) {
      if (request.path === backupListPath) return { status: 200, body: list };
      const reply = await transport.request(request, signal);
      if (await isLost(request)) throw new Error("no answer");
      return reply;
    },
  });
  return brambleCommand("backup restore claim db --force", {
    actions: { connect: async () => connectionTo(losing) },
    meanwhile: pass,
  });
}

it("keeps a group held if the results of its claims cannot be read", async () => {
  const { code, err } = await restoreWithLostAnswers(
    async ({ method }) => method === "GET" && (await copying("files"))?.startsWith("restoring") === true,
  );
  expect(err).toContain("The leader goes on with the operation");
  const waiting = "restoring from backup nightly/0000000a";
  expect([code, await copying("db"), await copying("files")]).toEqual([1, waiting, waiting]);
});

describe("a group with a path", () => {
  const schedulePath = "/apis/bramble.io/v1/backupschedules/nightly";
  const readOrder = async () => pathRestoreOrder.read((await api.get(schedulePath)).body).value;
  beforeEach(() => {
    const backup = backupOf("0000000a", names);
    const claims = [...backup.claims, { claim: "b1:/srv/app", snapshot: backup.id, files: 1, bytes: 1 }];
    list = { authority, backups: [{ ...backup, claims, groups: [claims.map(({ claim }) => claim)] }] };
  });

  it("stays held if the result of the path cannot be read", async () => {
    const { code, err } = await restoreWithLostAnswers(
      async ({ path }) => path === schedulePath && (await readOrder()) !== undefined,
    );
    expect(err).toMatch(/The pods wait until.*it is unknown whether \/srv\/app is restored: no answer/s);
    expect([code, await copying("db")]).toEqual([1, "preparing a restore from backup nightly/0000000a"]);
  });

  it("stays held if the path is restored, but a deleted claim cannot be created", async () => {
    const { apiVersion, kind, spec } = (await api.get(`${claimsPath}/files`)).body;
    await send("PATCH", `${claimsPath}/files`, { metadata: { finalizers: null } });
    await api.send("DELETE", `${claimsPath}/files`);
    const items = [{ apiVersion, kind, metadata: { name: "files", namespace: "default" }, spec }];
    const transport = api.api.asTransport(administrator);
    const refusing = Object.assign(Object.create(transport), {
      request(request: Loose, signal: Loose) {
        if (request.path === backupListPath) return { status: 200, body: list };
        if (request.path === backupObjectsPath) return { status: 200, body: { items } };
        const isCreation = request.method === "POST" && request.path === claimsPath;
        return isCreation ? { status: 403, body: {} } : transport.request(request, signal);
      },
    });
    const { code, out } = await brambleCommand("backup restore claim db --force", {
      actions: { connect: async () => connectionTo(refusing) },
      async meanwhile(delayMs) {
        await pass(delayMs);
        const report = { id: (await readOrder())?.id ?? "", message: "done" };
        await send("PATCH", schedulePath, { metadata: { annotations: pathRestoreReport.entry(report) } });
      },
    });
    expect([code, out, await copying("db")]).toEqual([
      1,
      expect.stringContaining("The path is restored"),
      "preparing a restore from backup nightly/0000000a",
    ]);
  });

  it("gets the leader's result although the request had no answer, and is released if the path has failed", async () => {
    const { code, err } = await restoreWithLostAnswers(async ({ method, path }) => {
      if (method !== "PATCH" || path !== schedulePath) return false;
      const report = { id: (await readOrder())?.id ?? "", message: "the disk is full", failure: "DiskFull" };
      await send("PATCH", schedulePath, { metadata: { annotations: pathRestoreReport.entry(report) } });
      return true;
    });
    expect(err).toContain("/srv/app is not restored: the disk is full");
    expect([code, await copying("db")]).toEqual([1, undefined]);
  });
});

it("names the backup while it stops the pods of a group", async () => {
  await send("PATCH", "/api/v1/namespaces/default/pods/app", { metadata: { finalizers: ["example.com/slow"] } });
  const claims = names.map((name) => ({ name, schedule: "nightly", backup: "0000000a" }));
  const operation = { id: "1", action: "RestoreBackup", claims, force: true };
  await send("PATCH", `${claimsPath}/db`, { spec: { operation } });
  await pass(2_000);
  expect(findUnfinishedRestore((await api.get(`${claimsPath}/files`)).body)).toEqual({
    isPreparing: false,
    request: { schedule: "nightly", backup: "0000000a" },
  });
});

it("restores beside the present data into a new claim, once, and stops no pod", async () => {
  for (const _attempt of [1, 2]) expect((await restore("--beside")).code).toBe(0);
  const { body } = await api.get(`${claimsPath}/db-backup-0000000b`);
  expect(readRestoreRequest(body)).toEqual({ schedule: "nightly", backup: "0000000b", source: "db" });
  const pod = await api.get("/api/v1/namespaces/default/pods/app");
  expect([pod.status, await copying("db")]).toEqual([200, undefined]);
});

it("points to the repository's address if a schedule has no backups", async () => {
  const transport = api.api.asTransport(administrator);
  const empty = Object.assign(Object.create(transport), {
    request: (request: Loose, signal: Loose) =>
      request.path === backupListPath
        ? { status: 200, body: { authority, backups: [] } }
        : transport.request(request, signal),
  });
  const { code, err } = await brambleCommand("backup list", { actions: { connect: async () => connectionTo(empty) } });
  expect([code, err]).toEqual([0, expect.stringContaining("check spec.repository of the schedule nightly")]);
});

it("lists no backups without a schedule, which is not an error", async () => {
  await api.send("DELETE", "/apis/bramble.io/v1/backupschedules/nightly");
  const connect = async () => connectionTo(api.api.asTransport(administrator));
  const { code, out, err } = await brambleCommand("backup list", { actions: { connect } });
  expect([code, out, err]).toEqual([0, "There are no backups yet.\n", expect.stringContaining("no BackupSchedule")]);
});

it("opens another fleet's backups to the namespace only if one of them is restored", async () => {
  const opened = async () =>
    (await api.get("/api/v1/namespaces/default")).body.metadata.annotations?.["bramble.io/backups-of-fleet"];
  await restore("");
  expect(await opened()).toBeUndefined();
  const { code, err } = await restore("--backup 0000000f");
  expect([code, await opened(), err]).toEqual([0, "ee", expect.stringContaining("belongs to another fleet")]);
});

it("sends the user to `restore claim` for a namespace that is newer than a repeated state", async () => {
  const listed = { authority, backups: [{ ...backupOf("0000000c", names), stateTimeMs: 0 }] };
  const { err } = await restoreNamespace("0000000c", listed, []);
  expect(err).toMatch(/create the namespace and its claims, then run `bramble backup restore claim`/);
});

describe("a namespace that is newer than a backup", () => {
  const namespacePath = "/api/v1/namespaces/default";
  const enforce = "pod-security.kubernetes.io/enforce";
  const earlier = { ...backupOf("0000000a", names), timeMs: -1_000 };
  const saved = {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: "default", labels: { [enforce]: "baseline" } },
  };
  const readMetadata = async () => (await api.get(namespacePath)).body.metadata;

  beforeEach(async () => {
    const timeMs = Date.parse((await readMetadata()).creationTimestamp) + 1_000;
    list = { authority, backups: [{ ...backupOf("0000000b", ["db"]), timeMs }, earlier] };
  });

  it("gets the Pod Security level under which its users wrote the saved objects", async () => {
    const { code, err } = await restoreNamespace("0000000a", list, [saved]);
    expect((await readMetadata()).labels[enforce]).toBe("baseline");
    expect([code, err]).toEqual([0, expect.stringContaining("Pod Security level baseline")]);
  });

  it("keeps a level of its own, and gets none back that was removed after a backup of itself", async () => {
    await restoreNamespace("0000000b", list, [saved]);
    expect((await readMetadata()).labels[enforce]).toBeUndefined();
    await send("PATCH", namespacePath, { metadata: { labels: { [enforce]: "privileged" } } });
    await restoreNamespace("0000000a", list, [saved]);
    expect((await readMetadata()).labels[enforce]).toBe("privileged");
  });

  it("does not get that backup only because a user's pod names another claim of it", async () => {
    const { code, err, asked } = await restore("");
    expect([asked, (await readMetadata()).annotations]).toEqual([{}, undefined]);
    expect([code, err]).toEqual([1, expect.stringMatching(/--only.*--backup 0000000a/)]);
    expect((await restore("--backup 0000000a")).code).toBe(0);
  });

  it.each([false, true])("is not opened by the page without a warning (beside: %s)", async (isBeside) => {
    const transport = api.api.asTransport(administrator);
    const session = { request: async (request: Loose) => successBody(await transport.request(request)) };
    const schedule = backupScheduleResource.schema.parse(
      (await api.get("/apis/bramble.io/v1/backupschedules/nightly")).body,
    );
    const source = { schedule, backups: list.backups, authority: earlier.authority };
    const wanted = { claim: { namespace: "default", name: "db" }, isBeside, only: true, to: undefined, force: true };
    const warn = async (backup: string) =>
      (await planRestore(session as RequestSession, source, { ...wanted, backup })).warnings.join(" ");
    expect(await warn("0000000a")).toContain("older than the namespace default");
    expect(await warn("0000000b")).not.toContain("older than");
  });
});

it("points to `restore app/NAME` if a claim's name is that of an application", async () => {
  const labels = { app: "diary" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "diary", image: "diary" }] } };
  const spec = { selector: { matchLabels: labels }, template };
  await send("POST", "/apis/apps/v1/namespaces/default/deployments", { metadata: { name: "diary" }, spec });
  expect((await run("backup restore claim diary")).err).toContain("run `bramble backup restore app/diary -n default`");
});

describe("an application of which each board has its own claim", () => {
  const shops = ["s1", "s2", "s3", "s4"];
  const ofBoards = (id: string, boards: readonly string[]) => {
    const backup = backupOf(
      id,
      boards.map((board) => `data.${board}`),
    );
    return { ...backup, groups: [], claims: backup.claims.map((saved, index) => ({ ...saved, board: boards[index] })) };
  };

  /** s3 is not connected, and no backup has s4. */
  beforeEach(async () => {
    const labels = { [composeProjectLabel]: "shop" };
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
    const metadata = { labels, annotations: { "bramble.io/per-board-claims": "data" } };
    const template = { metadata, spec: { volumes, containers: [{ name: "till", image: "app" }] } };
    const spec = { selector: { matchLabels: labels }, template };
    await send("POST", "/apis/apps/v1/namespaces/default/daemonsets", { metadata: { name: "till", labels }, spec });
    const { status } = (await api.get("/api/v1/nodes/b1")).body;
    const volume = (await api.get("/api/v1/persistentvolumes/db")).body.spec;
    const claim = (await api.get(`${claimsPath}/db`)).body.spec;
    for (const board of shops) {
      const name = `data.${board}`;
      await send("POST", "/api/v1/nodes", { metadata: { name: board } });
      if (board !== "s3") await send("PATCH", `/api/v1/nodes/${board}/status`, { status });
      await send("POST", "/api/v1/persistentvolumes", {
        metadata: { name, labels: { "bramble.io/board": board } },
        spec: { ...volume, claimRef: { namespace: "default", name } },
      });
      const own = { name, labels: { ...labels, [ownBoardLabel]: board } };
      await send("POST", claimsPath, { metadata: own, spec: { ...claim, volumeName: name } });
    }
    list = {
      authority,
      backups: [
        ofBoards("0000000c", ["s1"]),
        ofBoards("0000000b", ["s1", "s3"]),
        ofBoards("0000000a", ["s1", "s2", "s3"]),
      ],
    };
  });

  it("restores one board from its newest backup, or from a named one", async () => {
    const { code, out, asked } = await run("backup restore app/shop --board s2");
    expect([code, asked]).toEqual([0, { "data.s2": "0000000a" }]);
    expect(out).toContain("application/shop restored on s2");
    expect((await run("backup restore app/shop --board s1 --backup 0000000b")).asked).toEqual({
      "data.s1": "0000000b",
    });
    expect((await run("backup restore claim data.s1")).asked).toEqual({ "data.s1": "0000000c" });
  });

  it.each([
    ["app/shop --board s9", "shop has no claim or folder of its own on s9: name one of s1, s2, s3, s4"],
    ["app/shop --board s4", "has data of shop on s4"],
    ["app/shop --board s2 --backup 0000000b", "add --backup 0000000a"],
    ["app/shop --board s3", "data.s3 belongs to the board s3, which is not connected"],
    ["claim data.s3 --to s1 --force", "cannot go to s1: to get its data there, in a new claim, add --beside"],
  ])("refuses %s", async (words, message) => {
    const { code, err, asked } = await run(`backup restore ${words}`);
    expect([code, asked]).toEqual([1, {}]);
    expect(err).toContain(message);
  });

  it("restores all boards that it can, and names the others", async () => {
    const { code, err, asked } = await run("backup restore app/shop --backup 0000000b --to s1", ["data.s1"]);
    expect([code, asked]).toEqual([1, { "data.s1": "0000000b", "data.s2": "0000000a" }]);
    expect(err).toMatch(/no backup has the data of s4.*one at a time: s1, s2\./s);
    expect(err).toMatch(/own data of s1, s3 is not restored.*--backup 0000000b --board s1/);
  });

  it("restores the rest of a namespace while a board is away", async () => {
    const { apiVersion, kind, metadata, spec } = (await api.get(`${claimsPath}/data.s3`)).body;
    const items = [
      { apiVersion, kind: "Namespace", metadata: { name: "default" } },
      { apiVersion, kind, metadata, spec },
      { apiVersion, kind: "ConfigMap", metadata: { name: "prices", namespace: "default" } },
    ];
    const { code, out, err } = await restoreNamespace("0000000b", list, items);
    expect([code, out]).toEqual([1, "configmap/prices created\n"]);
    expect(err).toContain("the own data of s3 is not restored");
  });

  it("lists a volume once, and the backups of one board", async () => {
    expect((await run("backup list")).out).toMatch(/data on s1\n.*data on s1 and s3\n.*data on 3 boards\n$/);
    expect((await run("backup list --board s2")).out).toMatch(/CLAIMS\n0000000a .*default\/data on s2\n$/);
  });
});
