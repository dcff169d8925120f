/** Saves and restores against a leader that carries out their orders. The test answers for the board's directories. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Interruption } from "#lib/errors.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import {
  claimsPath,
  MovingFleet,
  podsPath,
  volumesPath,
} from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import type { Trial } from "#test/support/cli/bramble-command.ts";
import type { ArchiveRequest } from "../../contract/archive-transfer.ts";
import { findHaltedOperationTrouble } from "../telemetry/data-troubles.ts";

const names = ["db", "files"];
const beginWith = "bramble.io/begin-with";
let fleet: MovingFleet;
/** The directory that each volume has, and the board's trash. */
let data: Record<string, string>;
let trash: Loose[];
/** The board cannot use these directories. */
let failing: string[];

function entryOf(id: string, claim: string, more: object = {}) {
  return { id, name: `pv-${claim}`, origin: { namespace: "default", claim }, reason: "updated", keepMs: 1, ...more };
}

/** The pod `app` uses `db` and `files`. The trash has the data of both from before an update. */
beforeEach(async () => {
  fleet = await MovingFleet.open();
  for (const name of names) await fleet.addVolume(name);
  await fleet.addPod("app", names);
  data = { db: "new-db", files: "new-files" };
  trash = [entryOf("old-db", "db", { update: "u" }), entryOf("old-files", "files", { update: "u" })];
  failing = [];
  await answer();
});
afterEach(() => fleet[Symbol.dispose]());

/** The board b1 carries out its orders, and reports. */
async function answer(): Promise<void> {
  const begun = [];
  for (const { metadata, spec } of (await fleet.read(volumesPath)).items) {
    const id = metadata.annotations?.[beginWith];
    const claim = spec.claimRef.name;
    if (id === undefined) continue;
    begun.push({ volume: metadata.name, id, ...(failing.includes(id) && { problem: "input/output error" }) });
    if (failing.includes(id) || data[claim] === id) continue;
    trash = [...trash.filter((entry) => entry.id !== id), entryOf(data[claim] ?? "", claim, { reason: "replaced" })];
    data[claim] = id;
  }
  const annotations = { "bramble.io/volumes": JSON.stringify({ trash, begun }) };
  await fleet.patch("/api/v1/nodes/b1", { metadata: { annotations } });
}

async function pass(durationMs: number): Promise<void> {
  for (let passedMs = 0; passedMs < durationMs; passedMs += 500) {
    await fleet.pass(500);
    await answer();
  }
}

type Transfer = (request: ArchiveRequest) => Promise<unknown>;

function run(line: string, transfer: Transfer = async () => {}, trial: Trial = {}) {
  const actions = {
    checkVolumeFile: async () => undefined,
    transferArchive: (_: unknown, request: ArchiveRequest) => transfer(request).then(() => []),
  };
  return fleet.bramble(line, { actions, meanwhile: answer, ...trial });
}

/** The command dies in its first pause in which `isDue`, and cannot clean up. */
async function runAndKill(line: string, isDue: () => Promise<boolean> = async () => true): Promise<void> {
  const killed = Promise.withResolvers<void>();
  const never = () => new Promise<void>(() => {});
  const meanwhile = async () => {
    if (!(await isDue())) return;
    killed.resolve();
    await never();
  };
  void run(line, never, { meanwhile });
  await killed.promise;
}

const claimOf = (name: string) => fleet.read(`${claimsPath}/${name}`);
const holdOf = async (name: string) => (await claimOf(name)).metadata.annotations?.["bramble.io/copying"];
const holds = () => Promise.all(names.map(holdOf));
const setHold = (name: string, text: string | null) =>
  fleet.patch(`${claimsPath}/${name}`, { metadata: { annotations: { "bramble.io/copying": text } } });
const isActing = async () => (await claimOf("db")).status.operation?.phase === "Acting";
const free = [undefined, undefined];
const restoreBoth = "volume trash restore old-db --replace";

describe("a restore of several claims", () => {
  it("stops their pod once, and leaves neither order nor hold", async () => {
    expect(await run(restoreBoth)).toMatchObject({ code: 0, err: "pod/app stopped\n" });
    await pass(1_000);
    expect([data, fleet.ended, await holds()]).toEqual([{ db: "old-db", files: "old-files" }, ["app"], free]);
    expect(Object.keys((await claimOf("db")).spec)).not.toEqual(
      expect.arrayContaining([expect.stringMatching(/hold|operation/)]),
    );
  });

  it("ends by itself if its command is killed, whichever step an election follows", async () => {
    await runAndKill(restoreBoth);
    for (let step = 0; step < 12; step++) {
      fleet.elect();
      await pass(500);
    }
    expect([data, await holds()]).toEqual([{ db: "old-db", files: "old-files" }, free]);
  });

  it("is refused before any change if the trash has lost one of them", async () => {
    trash = trash.slice(0, 1);
    await answer();
    const { code, err } = await run(restoreBoth);
    expect([code, data, fleet.ended]).toEqual([1, { db: "new-db", files: "new-files" }, []]);
    expect(err).toContain("files cannot return");
    expect([(await run(`${restoreBoth} --only`)).code, data["db"]]).toEqual([0, "old-db"]);
  });

  it("gives the claims back if the board has changed neither", async () => {
    failing = ["old-db", "old-files"];
    const { code, err } = await run(restoreBoth);
    expect([code, err, await holds()]).toEqual([1, expect.stringContaining("input/output error"), free]);
    failing = [];
    expect([(await run(restoreBoth)).code, data["db"]]).toEqual([0, "old-db"]);
  });

  it("keeps the other hold if somebody overwrites one before the board has answered", async () => {
    await runAndKill(restoreBoth);
    await fleet.pass(3_000);
    await setHold("db", "restoring from a file");
    await pass(2_000);
    expect(await holds()).toEqual(["restoring from a file", expect.any(String)]);
  });

  it("keeps the other hold if the claim with the order is deleted before the board has answered", async () => {
    await runAndKill(restoreBoth);
    await fleet.pass(3_000);
    await fleet.patch(`${claimsPath}/db`, { metadata: { finalizers: null } });
    await fleet.api.send("DELETE", `${claimsPath}/db`);
    await pass(2_000);
    expect([data["files"], await holdOf("files")]).toEqual(["old-files", expect.any(String)]);
    expect(findHaltedOperationTrouble(await claimOf("files"))?.advice).toContain("bramble annotate pvc files");
  });

  it.each([
    ["UseDirectory", { directory: "old-db" }],
    ["RestoreBackup", { schedule: "nightly", backup: "0000000a" }],
  ])("halts if a volume goes before its board has answered: %s", async (action, data) => {
    await fleet.patch(`${claimsPath}/db`, {
      spec: { operation: { id: "1", action, claims: [{ name: "db", ...data }] } },
    });
    await fleet.pass(3_000);
    await fleet.patch(`${volumesPath}/pv-db`, { metadata: { finalizers: null } });
    await fleet.api.send("DELETE", `${volumesPath}/pv-db`);
    await fleet.pass(3_000);
    const message = expect.stringContaining("the volume of db is gone");
    expect((await claimOf("db")).status.operation).toMatchObject({ phase: "Halted", message });
    await setHold("db", null);
    await fleet.pass(2_000);
    expect([(await claimOf("db")).spec.operation, await holds()]).toEqual([undefined, free]);
  });

  it("leaves no request for a directory of a lost board on a volume that is restored elsewhere", async () => {
    const operation = { id: "1", action: "UseDirectory", claims: [{ name: "db", directory: "old-db" }] };
    await fleet.patch(`${claimsPath}/db`, { spec: { operation } });
    await fleet.pass(190_000);
    const { code } = await run("volume restore db db.tar --to b2", undefined, { meanwhile: async () => {} });
    const { annotations } = (await fleet.read(`${volumesPath}/pv-db`)).metadata;
    expect([code, await fleet.boardOf("db"), annotations?.[beginWith]]).toEqual([0, "b2", undefined]);
  });

  it("is not ordered again by a manifest that was saved meanwhile", async () => {
    await runAndKill(restoreBoth);
    const { spec } = await claimOf("db");
    await pass(5_000);
    await run("volume save db db.tar");
    await pass(1_000);
    data = { db: "later-db", files: "later-files" };
    expect((await fleet.patch(`${claimsPath}/db`, { spec })).status).toBe(200);
    await pass(5_000);
    expect([data, await holds()]).toEqual([{ db: "later-db", files: "later-files" }, free]);
  });

  it("says at Ctrl-C that it goes on, and how to watch it", async () => {
    const interruption = AbortSignal.abort(new Interruption("interrupted"));
    const { err } = await run(restoreBoth, undefined, { interruption });
    expect(err).toContain("`bramble volume operation db -n default`, or call it off with --undo");
    expect(await run("volume operation files")).toMatchObject({ code: 0 });
    await pass(5_000);
    expect((await run("volume operation db")).out).toContain("db, files have their data");
    expect([data["files"], await holds()]).toEqual(["old-files", free]);
  });
});

describe("a restore that fails at its second claim", () => {
  let said: { code: number; err: string };
  const commandAfter = (words: string) => new RegExp(`${words}[^\`]*\`bramble ([^\`]*)\``).exec(said.err)?.[1] ?? "";
  beforeEach(async () => {
    failing = ["old-files"];
    said = await run(restoreBoth);
    await pass(2_000);
  });

  it("keeps both held, and shows that on each claim and as a problem", async () => {
    expect([said.code, await holds()]).toEqual([1, [expect.any(String), expect.any(String)]]);
    expect(said.err).toContain("input/output error; but db has got its data already");
    for (const name of names)
      expect(findHaltedOperationTrouble(await claimOf(name))?.advice).toMatch(/--continue.*--undo/);
  });

  it("goes on with the command that it names", async () => {
    expect((await run(commandAfter("To go on"))).code).toBe(1);
    failing = [];
    expect((await run(commandAfter("To go on"))).code).toBe(0);
    await pass(1_000);
    expect([data, await holds()]).toEqual([{ db: "old-db", files: "old-files" }, free]);
    expect(findHaltedOperationTrouble(await claimOf("files"))).toBeUndefined();
  });

  it("goes back with the command that it names", async () => {
    expect(await run(commandAfter("To go back"))).toMatchObject({ code: 0, out: expect.stringContaining("undone") });
    expect([data, await holds()]).toEqual([{ db: "new-db", files: "new-files" }, free]);
  });

  it("stays held if the way back fails too, until that is tried again", async () => {
    failing = ["old-files", "new-db"];
    said = await run(commandAfter("To go back"));
    expect([said.code, await holdOf("files")]).toEqual([1, expect.any(String)]);
    failing = [];
    expect((await run(commandAfter("To go back"))).code).toBe(0);
    expect([data, await holds()]).toEqual([{ db: "new-db", files: "new-files" }, free]);
  });

  it("refuses a restore of only one of them", async () => {
    const { code, err } = await run("volume restore files files.tar");
    expect([code, err]).toEqual([1, expect.stringContaining("--continue")]);
  });

  it("keeps its other hold if somebody overwrites one", async () => {
    await setHold("db", "restoring from a file");
    await pass(2_000);
    expect(await holds()).toEqual(["restoring from a file", expect.any(String)]);
    await setHold("db", null);
    await pass(2_000);
    expect(await holds()).toEqual([undefined, expect.any(String)]);
    const advice = findHaltedOperationTrouble(await claimOf("files"))?.advice;
    expect(advice).not.toContain("--continue");
    await run(/as it is: `bramble ([^`]*)`/.exec(advice ?? "")?.[1] ?? "");
    await pass(2_000);
    expect([await holds(), (await claimOf("db")).spec.operation]).toEqual([free, undefined]);
  });

  it("is cancelled by removing the annotation of either", async () => {
    await setHold("files", null);
    await pass(2_000);
    expect(await holds()).toEqual(free);
  });
});

describe("a second operation", () => {
  it.each(["volume save db two.tar", "volume restore db two.tar", restoreBoth])(
    "is refused with the holder, the purpose and the time: %s",
    async (line) => {
      await runAndKill("volume save db one.tar", async () => (await holdOf("db")) !== undefined);
      const before = await holdOf("db");
      const { code, err } = await run(line);
      expect([code, await holdOf("db")]).toEqual([1, before]);
      expect(err).toMatch(/db is held by \S+ since \d{4}-\S+ \(saving to a file\)/);
    },
  );

  it.each([
    "looking for its newest data, because the fleet's state was restored",
    "restoring from backup nightly/0000000a",
    "saving to a file",
  ])("that fails leaves an earlier hold: %s", async (text) => {
    await setHold("db", text);
    failing = ["old-db", "old-files"];
    expect((await run("volume restore db db.tar", () => Promise.reject(new Error("broken pipe")))).code).toBe(1);
    expect([(await run(restoreBoth)).code, await holds()]).toEqual([1, [text, undefined]]);
  });

  it("takes over the hold of the search for a person's choice, and gives it back if that fails", async () => {
    const text = "looking for its newest data, because the fleet's state was restored";
    const hold = { id: "search", text, by: "the restore of the fleet" };
    await fleet.patch(`${claimsPath}/db`, {
      metadata: { annotations: { "bramble.io/copying": text } },
      spec: { hold },
    });
    const conditions = [{ type: "bramble.io/FindingData", status: "True", reason: "NewestUnknown" }];
    await fleet.patch(`${claimsPath}/db/status`, { status: { conditions } });
    const { err } = await run("volume restore db db.tar", () => Promise.reject(new Error("broken pipe")));
    expect([err, await holdOf("db"), (await claimOf("db")).spec.hold]).toEqual([
      expect.stringContaining("broken pipe"),
      text,
      hold,
    ]);
    expect([(await run("volume restore db db.tar")).code, await holdOf("db")]).toEqual([0, undefined]);
  });

  it("loses against the first if both are given at once, also with groups that only overlap", async () => {
    await fleet.addVolume("logs");
    const order = (id: string, claims: string[]) => {
      const operation = { id, action: "UseDirectory", claims: claims.map((name) => ({ name, directory: id + name })) };
      return fleet.patch(`${claimsPath}/${claims[0]}`, { spec: { operation } });
    };
    await Promise.all([order("one", ["db", "logs"]), order("two", ["files", "logs"])]);
    await pass(10_000);
    const phases = await Promise.all(names.map(async (name) => (await claimOf(name)).status.operation.phase));
    expect([phases.toSorted(), await holds(), await holdOf("logs")]).toEqual([
      ["Failed", "Succeeded"],
      free,
      undefined,
    ]);
    const [db, files] = phases[0] === "Succeeded" ? ["onedb", "new-files"] : ["new-db", "twofiles"];
    expect(data).toMatchObject({ db, files });
  });

  it("is refused, and does not wait for its turn, if it starts at the same moment", async () => {
    const line = "volume restore db db.tar";
    const results = await Promise.all([1, 2].map((seed) => run(line, undefined, { seed })));
    expect(results.toSorted((one, other) => one.code - other.code)).toMatchObject([
      { code: 0 },
      { code: 1, err: expect.stringMatching(/db is held by \S+ since/) },
    ]);
  });

  it("is told who moves the claim", async () => {
    await fleet.addPod("slow", ["db"]);
    await fleet.patch(`${podsPath}/slow`, { metadata: { finalizers: ["example.com/slow"] } });
    await runAndKill("volume move db --to b2", async () => (await holdOf("db")) !== undefined);
    expect((await run("volume save db db.tar")).err).toMatch(/db is held by \S+ since \S+ \(moving to b2\)/);
  });
});

describe("a command that is one end of the bytes", () => {
  it.each(["save db db.tar", "restore db db.tar --to b2"])("is not waited for once it is dead: %s", async (line) => {
    await runAndKill(`volume ${line}`, isActing);
    await pass(30_000);
    expect(await holdOf("db")).toBeDefined();
    await pass(15_000);
    expect([await holdOf("db"), await fleet.boardOf("db")]).toEqual([undefined, "b1"]);
    expect((await run("volume operation db")).out).toContain("has stopped answering; db is unchanged");
  });

  it("keeps its hold during a long transfer, also through an election", async () => {
    const slow = Promise.withResolvers<void>();
    let pauses = 0;
    const meanwhile = async () => {
      pauses += 1;
      if (pauses === 100) fleet.elect();
      if (pauses === 240) slow.resolve();
    };
    const transfer = ({ confirm }: ArchiveRequest) => slow.promise.then(confirm);
    expect([(await run("volume save db db.tar", transfer, { meanwhile })).code, await holds()]).toEqual([0, free]);
  });

  it("keeps no archive if a person has released the claim meanwhile", async () => {
    let isKept = false;
    const { code } = await run("volume save db db.tar", async ({ confirm }) => {
      await setHold("db", null);
      await confirm?.();
      isKept = true;
    });
    expect([code, isKept]).toEqual([1, false]);
  });

  it("is not disturbed by --continue from another terminal", async () => {
    const { code } = await run("volume save db db.tar", async ({ confirm }) => {
      await fleet.patch(`${claimsPath}/db`, { spec: { operation: { attempt: 1 } } });
      await confirm?.();
    });
    expect(code).toBe(0);
  });

  it("does not call the claim unchanged if the link breaks after the last byte", async () => {
    const { err } = await run("volume restore db db.tar", async ({ confirm }) => {
      await confirm?.();
      throw new Error("broken pipe");
    });
    await pass(1_000);
    const either = expect.stringContaining("has either its former data or all of the file's");
    expect([err, (await run("volume operation db")).out, await holds()]).toEqual([either, either, free]);
  });

  it("gives the claim back at Ctrl-C", async () => {
    const pressed = new AbortController();
    const transfer = async () => {
      pressed.abort(new Interruption("interrupted"));
      pressed.signal.throwIfAborted();
    };
    const { err } = await run("volume restore db db.tar", transfer, { interruption: pressed.signal });
    expect([err, await holds()]).toEqual([expect.stringContaining("db is unchanged"), free]);
  });
});

describe("the user of a namespace", () => {
  const user = { user: "ann", groups: ["system:authenticated"] };
  async function grant(rules: readonly object[]): Promise<void> {
    const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
    await fleet.create(`${rbac}/roles`, { metadata: { name: "ann" }, rules });
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "ann" };
    await fleet.create(`${rbac}/rolebindings`, {
      metadata: { name: "ann" },
      roleRef,
      subjects: [{ kind: "User", name: "ann" }],
    });
  }
  const on = (...resources: string[]) => ({ apiGroups: [""], resources, verbs: ["*"] });
  async function order(action: string, claim: object, more: object = {}): Promise<number> {
    const operation = { id: "1", action, claims: [{ name: "db", ...claim }], by: "someone else", ...more };
    const request = { method: "PATCH", path: `${claimsPath}/db`, contentType: "application/merge-patch+json" } as const;
    return (await fleet.api.api.asTransport(user).request({ ...request, body: { spec: { operation } } })).status;
  }
  const backup = { schedule: "nightly", backup: "0000000a" };

  it("orders no directory and no other board, and the order has the user's own name", async () => {
    await grant([on("persistentvolumeclaims", "pods")]);
    expect(await order("UseDirectory", { directory: "old-db" })).toBe(403);
    expect(await order("RestoreBackup", { ...backup, board: "b2" })).toBe(403);
    expect([await order("RestoreBackup", backup), (await claimOf("db")).spec.operation.by]).toEqual([200, "ann"]);
    await order("RestoreBackup", { ...backup, board: "b2" });
    expect((await claimOf("db")).spec.operation.claims).toEqual([{ name: "db", ...backup }]);
  });

  it("cannot make a hold look like a halted operation of somebody else", async () => {
    await grant([on("persistentvolumeclaims")]);
    const hold = { id: "1", text: "mine", by: "admin", claims: ["db"], problem: "run this" };
    const body = { metadata: { annotations: { "bramble.io/copying": "mine" } }, spec: { hold } };
    const request = { method: "PATCH", path: `${claimsPath}/db`, contentType: "application/merge-patch+json" } as const;
    await fleet.api.api.asTransport(user).request({ ...request, body });
    expect((await claimOf("db")).spec.hold).toEqual({ id: "1", text: "mine", by: "ann" });
  });

  it("stops no pod without the right to delete pods", async () => {
    await grant([on("persistentvolumeclaims")]);
    await order("RestoreBackup", backup);
    await pass(2_000);
    const message = expect.stringContaining("pod app must stop for this, which needs the right to delete pods");
    expect((await claimOf("db")).status.operation).toMatchObject({ phase: "Failed", message });
    expect([fleet.ended, await holds()]).toEqual([[], free]);
  });

  it("restores a claim without pods, also without that right", async () => {
    await grant([on("persistentvolumeclaims")]);
    await fleet.api.send("DELETE", `${podsPath}/app`, { gracePeriodSeconds: 0 });
    await order("RestoreBackup", backup);
    await pass(2_000);
    expect(await holdOf("db")).toBe("restoring from backup nightly/0000000a");
  });
});

it("a restore of an ID that has left the trash names no namespace", async () => {
  const { err } = await run("volume trash restore 0000000a");
  expect(err).toContain("may be restored already");
  expect(err).not.toContain("namespace default");
});

it("an interrupted restore of a deleted claim says that the board goes on", async () => {
  const interruption = AbortSignal.abort(new Interruption("interrupted"));
  const { err } = await run("volume trash restore old-db --as other", undefined, { interruption });
  expect(err).toContain("b1 goes on, and gives other its data");
});
