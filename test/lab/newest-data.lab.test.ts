/**
 * Two PostgreSQL databases, on Docker and on Podman, meet one disaster after the other. Each reports its rows to a ledger
 * outside the fleet, and must still have them afterwards.
 *
 * @module-tag long
 */

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, enterBoard, startBramble } from "./lab-board.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { takeRestoredKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths, labDirectory, uplinkAddress } from "./lab-names.ts";
import {
  buildPostgres,
  buildPostgresProject,
  compareWithLedger,
  loadPostgres,
  loadPostgresImage,
  slowServer,
} from "./lab-postgres.ts";
import { boardNamed } from "./lab-record.ts";
import { trustRegistry } from "./lab-registry.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { type Ledger, openLedger } from "./ledger.ts";
import { postgresImageName } from "./postgres-image.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

interface Database {
  readonly user: LabUser;
  readonly ledger: Ledger;
  /** Where it runs now. */
  board: string;
}

const name = "test-newest-data";
const boards = ["b2", "b3"];
const otherBoard = (board: string) => (board === "b2" ? "b3" : "b2");
const timeoutMs = 300_000;
const databases: Database[] = [];
let lab: Lab;

/** Types a command of `bramble` as root on b1. Some take longer than `lab.on` allows. */
function onVoter(line: string): Promise<string> {
  const board = enterBoard(lab.record, boardNamed(lab.record, "b1"));
  return runLongCommand(["timeout", `${timeoutMs / 1_000}`, ...board, brambleProgram, ...line.split(" ")]);
}

async function addDatabase(namespace: string, board: string): Promise<Database> {
  return { user: await addLabUser(lab, namespace), ledger: await openLedger(lab), board };
}

/** Waits until the database commits on its board. Returns the acknowledged rows that it lacks. */
async function listMissingRows({ user, ledger, board }: Database) {
  const known = ledger.entries.length;
  await eventually(() => expect(ledger.entries.slice(known).map((entry) => entry.board)).toContain(board), timeoutMs);
  return (await eventually(() => compareWithLedger(lab, user.namespace, board, ledger))).missing;
}

async function readCondition({ user }: Database, type: string) {
  const claim = await user.client.get(persistentVolumeClaimResource, { namespace: user.namespace, name: "data" });
  return findCondition(claim.status.conditions, type);
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 1, engines: ["b3=podman"], bramble: true, say: () => {} });
  await loadPostgres(lab);
});
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab));
});
afterAll(async () => {
  for (const { ledger } of databases) ledger[Symbol.dispose]();
  await removeLab(name);
});

it("an automatic update that ruins the data and crashes is undone with the data", async () => {
  const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
  await using stack = new AsyncDisposableStack();
  const registry = await startDockerRegistry({ address, port: 5000, prefix: [] });
  stack.defer(() => registry.stop());
  await trustRegistry(lab, registry);
  const { engineSocket } = boardPaths(name, "b1");
  await registry.push(engineSocket, postgresImageName, "farm/db:1.0.0");
  const updated = await Promise.all(boards.map((board) => addDatabase(`updated-${board}`, board)));
  for (const { user, ledger, board } of updated) {
    stack.use(ledger);
    await user.kubectl(
      `create secret docker-registry farm --docker-server=${registry.host} --docker-username=farm --docker-password=${registryPassword}`,
    );
    const pulled = { image: `${registry.host}/farm/db:1.0.0`, secret: "farm" };
    const annotations = { "bramble.io/updates": "patch" };
    await user.create(...buildPostgres(ledger, { boards: [board], pulled, annotations }));
  }
  for (const database of updated) expect(await listMissingRows(database)).toEqual([]);

  await loadPostgresImage(lab, "postgres:broken", "busybox rm -rf postgres/base; exit 3");
  await registry.push(engineSocket, "postgres:broken", "farm/db:1.0.1");
  for (const { user } of updated) await user.bramble(`image updates --check -n ${user.namespace}`);
  for (const database of updated) {
    const { user } = database;
    await eventually(async () => expect(await user.kubectl("get events")).toContain("DataReturned"), timeoutMs);
    expect(await listMissingRows(database)).toEqual([]);
    await user.leave();
  }
});

it("a Deployment without a strategy keeps its rows through ten updates and a renaming", async () => {
  const database = await addDatabase("ten-updates", "b3");
  using ledger = database.ledger;
  const { user } = database;
  const build = (name: string) => buildPostgres(ledger, { boards: [database.board], name, script: slowServer });
  const expectOnlyWriter = async (name: string) => {
    await user.kubectl(`rollout status deployment/${name} --timeout=120s`);
    expect(await listMissingRows(database)).toEqual([]);
    expect(await user.kubectl(`logs deployment/${name} -c postgres`)).not.toContain("second writer");
  };
  await user.create(...build("db"));
  await expectOnlyWriter("db");
  for (let version = 1; version <= 10; version += 1) {
    await user.kubectl(`set env deployment/db -c postgres VERSION=${version}`);
    await expectOnlyWriter("db");
  }
  // The old name goes only after the new one has waited longer than a pod takes to start.
  await user.create(...build("store").slice(1));
  await eventually(async () => expect(await user.kubectl("get pods -l app=store")).toContain("store-"));
  await pause(20_000);
  await user.kubectl("delete deployment db");
  await expectOnlyWriter("store");
  await user.leave();
}, 600_000);

it("a renamed Compose service starts after the end of the old one, and keeps its rows", async () => {
  const database = await addDatabase("renamed", "b2");
  using ledger = database.ledger;
  const { user } = database;
  const apply = (service: string) => {
    writeFileSync(join(user.folder, "compose.yaml"), buildPostgresProject(ledger, service, database.board));
    return user.bramble(`apply -f ${user.folder} -n ${user.namespace}`);
  };
  const expectRunning = async (service: string) => {
    const listServices = () => user.kubectl("get pods -o jsonpath={..spec.containers[0].name}");
    await eventually(async () => expect((await listServices()).trim()).toBe(service), timeoutMs);
    expect(await listMissingRows(database)).toEqual([]);
    expect(await user.kubectl(`logs deployment/${service} -c ${service}`)).not.toContain("second writer");
  };
  await apply("db");
  await expectRunning("db");
  await apply("postgres");
  await expectRunning("postgres");
  await user.bramble(`rollout undo app/shop -n ${user.namespace}`);
  await expectRunning("db");
  await user.leave();
});

it("a restore of the fleet goes on with the claims that have moved since the backup", async () => {
  // A claim that goes before its turn in the backup would fail it.
  await eventually(
    async () => expect(await lab.kubectl(["get", "namespaces"])).not.toContain("Terminating"),
    timeoutMs,
  );
  for (const board of boards) {
    const database = await addDatabase(`shop-${board}`, board);
    databases.push(database);
    await lab.kubectl(["cordon", otherBoard(board)]);
    await database.user.create(...buildPostgres(database.ledger, { boards }));
    await database.ledger.next(board);
    await lab.kubectl(["uncordon", otherBoard(board)]);
  }
  const repository = join(labDirectory(name), "backups");
  const passwordFile = join(labDirectory(name), "password");
  writeFileSync(passwordFile, "horse");
  await lab.kubectl(["create", "secret", "generic", "backups", "-n", "kube-system", `--from-file=${passwordFile}`]);
  const spec = { repository, board: "b1", allowSystemDisk: true, secretName: "backups", suspend: true };
  const schedule = { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec };
  await lab.kubectl(["create", "-f", "-"], JSON.stringify(schedule));
  await onVoter("backup now");
  for (const database of databases) {
    database.board = otherBoard(database.board);
    await database.user.bramble(`volume move data -n ${database.user.namespace} --to ${database.board}`);
    await database.ledger.next(database.board);
  }

  const voter = boardNamed(lab.record, "b1");
  const dataDir = boardPaths(name, "b1").bramble;
  await lab.kill("b1");
  rmSync(dataDir, { recursive: true });
  await lab.start("b1");
  // The owner names only one of the two boards that have survived.
  const restore = `backup restore fleet --repository ${repository} --password-file ${passwordFile} --keep-board b2 --name b1 --address ${voter.address}`;
  await onVoter(restore);
  takeRestoredKubeconfig(lab.record);
  await startBramble(lab.record, voter);
  for (const database of databases) {
    const { user, board } = database;
    await eventually(async () => expect(await user.kubectl("get events")).toContain("NewestDataFound"), timeoutMs);
    expect((await user.readyPods(1))[0]?.spec.nodeName).toBe(board);
    expect(await listMissingRows(database)).toEqual([]);
  }
}, 900_000);

it("after a lost majority, the survivor goes on, and the former voters return as boards", async () => {
  for (const board of boards) await onVoter(`voters add ${board}`);
  await expect(onVoter("voters recover --yes")).rejects.toThrow("majority");
  await Promise.all(boards.map((board) => lab.kill(board)));
  const printed = await eventually(() => onVoter("voters recover --yes"));
  expect(printed).toContain("b1 is now the only voter");
  await lab.kubectl(["create", "configmap", "written-after-the-recovery"]);

  await Promise.all(boards.map((board) => lab.start(board)));
  await waitUntilReady(lab.record, lab.record.boards);
  for (const database of databases) {
    await database.user.readyPods(1);
    expect(await listMissingRows(database)).toEqual([]);
  }
});

it.for([0, 1])("an older clone of a card neither starts database %i nor overwrites its copy", async (index) => {
  const database = databases[index];
  if (database === undefined) expect.fail("the restore of the fleet has created the databases");
  const { user, ledger, board } = database;
  const keeper = otherBoard(board);
  await user.kubectl(
    `annotate pvc data bramble.io/copies=1 bramble.io/copy-interval=10s bramble.io/copy-boards=${keeper}`,
  );
  const card = boardPaths(name, board).bramble;
  await lab.kill(board);
  await runLongCommand(["cp", "--archive", card, `${card}-clone`]);
  await lab.start(board);
  await listMissingRows(database);
  const copied = [...ledger.entries];
  await eventually(async () => expect((await readCondition(database, "bramble.io/Copied"))?.status).toBe("True"));
  await user.bramble(`volume verify data -n ${user.namespace}`);

  await lab.kill(board);
  await runLongCommand(["sh", "-c", 'rm -rf "$1" && mv "$1-clone" "$1"', "sh", card]);
  await lab.start(board);
  const acknowledged = ledger.entries.length;
  const advice = await eventually(async () => {
    const message = (await readCondition(database, "bramble.io/DataMissing"))?.message ?? "";
    expect(message).toMatch(/^[^`]*`bramble volume promote /);
    return /`bramble ([^`]+)`/.exec(message)?.[1];
  });
  expect(ledger.entries).toHaveLength(acknowledged);
  await user.bramble(`${advice} --yes`);
  database.board = keeper;
  // Only the rows since the last pass were on the replaced card alone.
  const missing = await listMissingRows(database);
  expect(missing.filter((entry) => copied.includes(entry))).toEqual([]);
  await user.kubectl("scale deployment postgres --replicas=0");
});
