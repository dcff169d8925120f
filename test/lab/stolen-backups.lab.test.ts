/**
 * A voter is stolen with the password of the backups. Their repository still gets the claims, but never the new keys.
 *
 * @module-tag long
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-stolen-backups";
const patiently = { timeout: 120_000, interval: 2_000 };
const scratch = join(labDirectory(name), "scratch");
const exposed = { repository: join(scratch, "exposed"), passwordFile: join(scratch, "stolen-password") };
const fresh = { repository: join(scratch, "fresh"), passwordFile: join(scratch, "new-password") };
let lab: Lab;
let stolenKeys: string;
let backupBefore: string;
let backupAfter: string;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const inPod = (script: string) => lab.kubectl(["exec", "notes-0", "--", "sh", "-c", script]);
const schedule = () => kubectl("get backupschedule nightly --no-headers");
const lastBackup = () => kubectl("get backupschedule nightly -o jsonpath={.status.lastBackup}");
const presentKeys = () => readFileSync(join(boardPaths(name, "b1").bramble, "encryption.keys"), "utf8");
const restic = ({ repository, passwordFile }: typeof exposed, line: string) =>
  runLongCommand(["restic", "--no-cache", "--no-lock", "-r", repository, "-p", passwordFile, ...line.split(" ")]);

/** Reads the keys that were saved with each state, as anybody with the password can. */
async function readSavedKeys(place: typeof exposed): Promise<string[]> {
  const states: { id: string }[] = JSON.parse(await restic(place, "snapshots --json --tag state"));
  return Promise.all(states.map(({ id }) => restic(place, `dump ${id} /fleet.snapshot.keys`)));
}

function setPassword({ passwordFile }: typeof exposed): Promise<string> {
  const metadata = { name: "backups", namespace: "kube-system" };
  const stringData = { password: readFileSync(passwordFile, "utf8") };
  return kubectl("apply -f -", { apiVersion: "v1", kind: "Secret", metadata, stringData });
}

const statefulSet = {
  apiVersion: "apps/v1",
  kind: "StatefulSet",
  metadata: { name: "notes" },
  spec: {
    selector: { matchLabels: { app: "notes" } },
    volumeClaimTemplates: [
      {
        metadata: { name: "data" },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
      },
    ],
    template: {
      metadata: { labels: { app: "notes" } },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [{ name: "notes", image: "bramble/hello:1", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
      },
    },
  },
};

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, shared: [scratch], say: () => {} });
  writeFileSync(exposed.passwordFile, "correct horse");
  writeFileSync(fresh.passwordFile, "battery staple");
  await kubectl("cordon b1 b3");
  await kubectl("apply -f -", statefulSet);
  await setPassword(exposed);
}, 400_000);

afterAll(() => removeLab(name));

it("saves the state and the claim before the theft", async () => {
  await expect.poll(() => inPod("echo before >/data/note"), patiently).toBe("");
  await kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "BackupSchedule",
    metadata: { name: "nightly" },
    spec: {
      repository: exposed.repository,
      board: "b1",
      allowSystemDisk: true,
      secretName: "backups",
      keep: { last: 1 },
    },
  });
  await expect.poll(schedule, patiently).toContain("the fleet's state and 1 claim are saved");
  backupBefore = await lastBackup();
  stolenKeys = presentKeys();
});

it("saves the claim after the rekey, but not the new keys, and reports that", async () => {
  await lab.kill("b3");
  await expect.poll(() => kubectl("label node b1 --overwrite led=yes"), patiently).toContain("labeled");
  expect(await bramble("boards remove b3 --stolen")).toMatch(/backup-password\/nightly .*new spec.repository/);
  expect(await bramble("rekey --yes")).toContain("is rekeyed");
  expect(presentKeys()).not.toBe(stolenKeys);

  await expect.poll(() => inPod("echo after >/data/note"), patiently).toBe("");
  await expect(bramble("backup now")).rejects.toThrow(
    /claims and paths are saved with the state of 20.*present state is not saved.*stolen board b3/,
  );
  backupAfter = await lastBackup();
  // In spite of `last: 1`, the last backup whose state and claims are of one moment stays.
  expect(await bramble("backup list")).toMatch(
    new RegExp(`\n${backupAfter} .*\\(state of .*data-notes-0\n${backupBefore} [^(]*data-notes-0\n$`),
  );
  expect(await readSavedKeys(exposed)).toEqual([stolenKeys, stolenKeys]);
});

it("restores the claim from the backups before and after the rekey", async () => {
  await bramble(`backup restore claim data-notes-0 --backup ${backupBefore}`);
  await expect.poll(() => inPod("cat /data/note"), patiently).toBe("before\n");
  await bramble("backup restore claim data-notes-0");
  await expect.poll(() => inPod("cat /data/note"), patiently).toBe("after\n");
});

it("makes a full backup in a new repository with a new password, which settles the item", async () => {
  await kubectl(`patch backupschedule nightly --type merge -p {"spec":{"repository":"${fresh.repository}"}}`);
  await expect.poll(schedule, patiently).toContain("no backup is made");
  await setPassword(fresh);
  await expect.poll(schedule, patiently).toMatch(/the fleet's state and \d claims? are saved/);
  expect(await readSavedKeys(fresh)).toEqual([presentKeys()]);
  expect(await bramble("boards stolen b3")).toMatch(/backup-password\/nightly .*Nothing more/);
});

it("warns of the old state when the whole fleet is restored from the old repository", async () => {
  await Promise.all([lab.kill("b1"), lab.kill("b2")]);
  const dataDir = boardPaths(name, "b3").bramble;
  renameSync(dataDir, `${dataDir}-old`);
  mkdirSync(dataDir);
  await lab.start("b3");
  const source = `--repository ${exposed.repository} --password-file ${exposed.passwordFile}`;
  const board = `--name b3 --address ${boardNamed(lab.record, "b3").address} --data-dir ${dataDir}`;
  const printed = await lab.on("b3")([brambleProgram, ...`backup restore fleet ${source} ${board}`.split(" ")]);
  expect(printed).toContain(`restored from the backup ${backupAfter}`);
  expect(printed).toMatch(new RegExp(`repeats the state of .*--backup ${backupBefore}`));
  expect(printed).toContain("BackupSchedules are suspended");
});
