/**
 * One Compose project on one board: PostgreSQL, and an application with uploads. For each row, the application saves a file and
 * then reports to a ledger outside the fleet. Rows and files must agree with the ledger after one disaster and the next.
 *
 * @module-tag long
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { type DockerRegistry, registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { brambleProcess } from "./bramble-process.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, enterBoard, startBramble } from "./lab-board.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { takeRestoredKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths, uplinkAddress } from "./lab-names.ts";
import { loadPostgresImage, slowServer } from "./lab-postgres.ts";
import { boardNamed } from "./lab-record.ts";
import { trustRegistry } from "./lab-registry.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { type Ledger, openLedger } from "./ledger.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-shop-data";
const namespace = "shop";
const timeoutMs = 300_000;
const home = mkdtempSync(join(tmpdir(), "bramble-application-data-"));
let lab: Lab;
let user: LabUser;
let ledger: Ledger;
let registry: DockerRegistry;

const awaitDatabase = "trap exit TERM; until psql -XAtqc 'SELECT 1'; do busybox sleep 0.5; done";

/** It refuses a migrated database. The loop begins anew when the ledger ends the connection. */
const application = `${awaitDatabase}
psql -XAtqc 'SELECT * FROM migrated' 2>/dev/null && exit 4
while :; do
  while busybox sleep 0.2; do
    id=$(psql -XAtqc 'INSERT INTO entries DEFAULT VALUES RETURNING id') || continue
    busybox touch "$id" && busybox sync -f . && echo "$id|b1"
  done | busybox nc $LEDGER
done & wait`;

const brokenApplication = `${awaitDatabase}
psql -XAtqc 'CREATE TABLE IF NOT EXISTS migrated (); TRUNCATE entries'
busybox touch migrated
exit 3`;

async function publish(tag: string, script: string): Promise<void> {
  await loadPostgresImage(lab, tag, script);
  await registry.push(boardPaths(name, "b1").engineSocket, tag, `farm/${tag}`);
}

/** `database` is the name of that service. The application knows it by an alias. */
function apply(database: string): Promise<string> {
  const services = {
    [database]: {
      image: `${registry.host}/farm/database:15`,
      volumes: ["rows:/data:nocopy"],
      networks: { default: { aliases: ["database"] } },
      stop_grace_period: "60s",
    },
    app: {
      image: `${registry.host}/farm/app:1.0.0`,
      volumes: ["uploads:/data:nocopy"],
      environment: {
        PGHOST: "database",
        PGCONNECT_TIMEOUT: "2",
        LEDGER: `${ledger.endpoint.host} ${ledger.endpoint.port}`,
      },
      restart: "always",
      deploy: { labels: { "bramble.io/updates": "patch" } },
    },
  };
  const project = { name: "shop", services, volumes: { rows: {}, uploads: {} } };
  writeFileSync(join(user.folder, "compose.yaml"), JSON.stringify(project));
  return user.bramble(`apply -f ${user.folder} -n ${namespace}`);
}

/** Waits until the application takes rows again. Returns the acknowledged ones that lack their row or their file. */
async function compareWithLedger() {
  const known = ledger.entries.length;
  await eventually(() => expect(ledger.entries.length).toBeGreaterThan(known + 5), timeoutMs);
  const ids = ledger.entries.map(({ id }) => id);
  const list = async (script: string) =>
    (await eventually(() => user.kubectl("exec deployment/app -- sh -c", script))).trim().split("\n");
  // In this order, because the application goes on.
  const files = new Set(await list("busybox ls"));
  const rows = new Set(await list("psql -XAtqc 'SELECT id FROM entries'"));
  return {
    withoutRow: ids.filter((id) => !rows.has(id)),
    withoutFile: ids.filter((id) => !files.has(id)),
    strayFiles: [...files.difference(rows)],
  };
}

const agreement = { withoutRow: [], withoutFile: [], strayFiles: [] };

/** Kills the command as soon as it has made the fleet hold the database's claim. */
async function typeAndKill(line: string): Promise<void> {
  const isHeld = async () => {
    const { metadata } = await user.client.get(persistentVolumeClaimResource, { namespace, name: "rows" });
    return metadata.annotations?.[holdAnnotation] !== undefined;
  };
  await eventually(async () => expect(await isHeld()).toBe(false));
  const words = [...line.split(" "), "--kubeconfig", lab.kubeconfig];
  const command = spawn(brambleProgram, words, { cwd: user.folder, stdio: ["ignore", "ignore", "inherit"] });
  const ended = once(command, "exit");
  try {
    await eventually(async () => expect(await isHeld()).toBe(true));
  } finally {
    command.kill("SIGKILL");
  }
  expect(await ended, "the command still ran").toEqual([null, "SIGKILL"]);
}

/** Types a command of `bramble` as root on the board. */
function onBoard(line: string): Promise<string> {
  const board = enterBoard(lab.record, boardNamed(lab.record, "b1"));
  return runLongCommand(["timeout", `${timeoutMs / 1_000}`, ...board, brambleProgram, ...line.split(" ")]);
}

/** The lab has no systemd, with which the restore would do this itself. The program's parent would start it again. */
async function stopService(): Promise<void> {
  const program = brambleProcess(name, "b1");
  const parent = Number(/^PPid:\s*(\d+)$/m.exec(readFileSync(`/proc/${program}/status`, "utf8"))?.[1]);
  expect(readFileSync(`/proc/${parent}/cmdline`, "utf8")).toContain("board-service.sh");
  for (const pid of [parent, program]) process.kill(pid, "SIGTERM");
  await eventually(() => expect(existsSync(`/proc/${program}`)).toBe(false));
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 1, voters: 1, bramble: true, say: () => {} });
  const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
  registry = await startDockerRegistry({ address, port: 5000, prefix: [] });
  await trustRegistry(lab, registry);
  await publish("database:15", slowServer);
  await publish("app:1.0.0", application);
  ledger = await openLedger(lab);
  user = await addLabUser(lab, namespace);
  await user.kubectl(
    `create secret docker-registry farm --docker-server=${registry.host} --docker-username=farm --docker-password=${registryPassword}`,
  );
  await eventually(() => user.kubectl("patch serviceaccount default -p", '{"imagePullSecrets":[{"name":"farm"}]}'));
  await apply("db");
  expect(await compareWithLedger()).toEqual(agreement);
}, 900_000);

afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab), await user.kubectl("describe pvc"));
});

afterAll(async () => {
  ledger?.[Symbol.dispose]();
  await registry?.stop();
  await removeLab(name);
  rmSync(home, { recursive: true });
});

it("agrees with its ledger after its database is renamed", async () => {
  await apply("postgres");
  await eventually(async () => expect(await user.kubectl("get pods -o name")).not.toContain("pod/db-"), timeoutMs);
  expect(await compareWithLedger()).toEqual(agreement);
  expect(await user.kubectl("logs deployment/postgres")).not.toContain("second writer");
});

it("agrees after an update that migrates the database and crashes, although the return to the data is killed", async () => {
  await publish("app:1.0.1", brokenApplication);
  await user.bramble(`image updates --check -n ${namespace}`);
  const offer = await eventually(async () => {
    const updates = await user.bramble(`image updates -n ${namespace}`);
    expect(updates).toContain("`bramble volume trash restore ");
    return /`bramble (volume trash restore [^`]+)`/.exec(updates)?.[1] ?? "";
  }, 2 * timeoutMs);
  await typeAndKill(offer);
  expect(await compareWithLedger()).toEqual(agreement);
}, 1_200_000);

it("agrees after a restore from a file that is killed before it has sent anything", async () => {
  await user.bramble(`volume save rows rows.tar -n ${namespace}`);
  expect(await compareWithLedger()).toEqual(agreement);
  await typeAndKill(`volume restore rows rows.tar -n ${namespace}`);
  await eventually(async () => expect(await user.kubectl("get pvc -o yaml")).not.toContain(holdAnnotation), timeoutMs);
  expect(await compareWithLedger()).toEqual(agreement);
}, 900_000);

it("agrees up to its last backup after a dead card, a new installation and one command", async () => {
  const repository = join(home, "backups");
  const passwordFile = join(home, "password");
  writeFileSync(passwordFile, "horse");
  await lab.kubectl(["create", "secret", "generic", "backups", "-n", "kube-system", `--from-file=${passwordFile}`]);
  const spec = { repository, board: "b1", allowSystemDisk: true, secretName: "backups", suspend: true };
  const schedule = { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec };
  await lab.kubectl(["create", "-f", "-"], JSON.stringify(schedule));
  const saved = new Set(ledger.entries.map(({ id }) => id));
  await user.bramble("backup now");
  await ledger.next();

  await lab.kill("b1");
  const { bramble, engineData } = boardPaths(name, "b1");
  for (const path of [bramble, engineData]) rmSync(path, { recursive: true });
  await lab.start("b1");
  await trustRegistry(lab, registry);
  const board = boardNamed(lab.record, "b1");
  await onBoard(`init --name kitchen --address ${board.address}`);
  await startBramble(lab.record, board);
  await eventually(async () => expect(await onBoard("get nodes")).toMatch(/kitchen +Ready/), timeoutMs);
  await stopService();
  await onBoard(`backup restore fleet --repository ${repository} --password-file ${passwordFile} --yes`);
  takeRestoredKubeconfig(lab.record);
  await startBramble(lab.record, board);
  await waitUntilReady(lab.record, [board]);

  const { withoutRow, withoutFile, strayFiles } = await compareWithLedger();
  expect(strayFiles).toEqual([]);
  expect(withoutRow.length, "the rows since the backup are lost").toBeGreaterThan(0);
  expect(withoutFile.filter((id) => saved.has(id))).toEqual([]);
  // Both claims are from one moment, at which one row may have lacked its file yet.
  expect(withoutFile.filter((id) => !withoutRow.includes(id)).length).toBeLessThanOrEqual(1);
}, 1_200_000);
