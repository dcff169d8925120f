/**
 * BoardJobs on the data of their boards: a global service's volume and a folder, through backups, restores and a boot
 * without a link.
 *
 * @module-tag long
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { readRunTable } from "./board-job-runs.ts";
import { type Lab, upLab } from "./lab.ts";
import { boardPaths } from "./lab-names.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-board-job-data";
const namespace = "shop";
const soon = { timeout: 120_000, interval: 500 };
const writeRows = "while true; do echo row >>/data/rows; busybox sleep 0.2; done";
let lab: Lab;
let user: LabUser;

const createJob = (job: string, options: string, script: string) =>
  user.bramble(`create boardjob ${job} -n ${namespace} --image ${sampleImageName} ${options} -- sh -c`, script);
const readRuns = async (job: string) =>
  (await readRunTable(lab, { namespace, name: job })).boards.map(({ report }) => report?.runs ?? []);
const readOutcomes = async (job: string) => (await readRuns(job)).flat().map(({ outcome }) => outcome);
const onBoard = async (script: string) => (await lab.on("b2")(["sh", "-c", script])).trim();
const inVolume = (script: string) => onBoard(`cd ${boardPaths(name, "b2").bramble}/volumes/pvc-*/ && ${script}`);

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
  user = await addLabUser(lab, namespace);
  const till = {
    image: sampleImageName,
    command: ["sh", "-c", "echo open >>/data/log; busybox sleep 9999"],
    stop_grace_period: "1s",
    volumes: ["till_data:/data"],
    deploy: { mode: "global", placement: { constraints: ["node.hostname == b2"] } },
  };
  const project = { name: "shop", services: { till }, volumes: { till_data: {} } };
  writeFileSync(join(user.folder, "compose.yaml"), JSON.stringify(project));
  await user.bramble(`compose up -d -n ${namespace}`);
  await user.readyPods(1);
}, 600_000);
afterAll(() => removeLab(name));

it("gives a job its board's volume, and tells why a board without one runs nothing", { timeout: 300_000 }, async () => {
  expect(await createJob("typo", "-v dtaa:/data", "true").catch(messageOf)).toContain("choose one of till-data");
  await createJob("read", "-v till_data:/data:ro", "busybox cat /data/log");
  await expect.poll(async () => (await readRuns("read")).map(([run]) => run?.log), soon).toEqual([undefined, "open\n"]);
  await expect.poll(() => user.kubectl("get boardjob read -o yaml"), soon).toContain("has no volume till-data");
});

it("saves a job's folder, and stops its run before a restore, so that no row goes aside", {
  timeout: 300_000,
}, async () => {
  await createJob("meter", "--board b2 -v /srv/meter:/data", `trap "exit 0" TERM; ${writeRows}`);
  await createJob("yearly", "--board b2 -v /srv/yearly:/data --schedule @yearly", "true");
  await expect.poll(() => onBoard("head -1 /srv/meter/rows || true"), soon).toBe("row");
  expect(await user.bramble("volume status")).toMatch(/\/srv\/meter +b2 +none +none +everything/);
  await user.kubectl("create secret generic backups -n kube-system --from-literal=password=horse");
  const repository = { repository: "/var/backups/fleet", board: "b1", allowSystemDisk: true, secretName: "backups" };
  const spec = { ...repository, hostPaths: ["/srv"], suspend: true };
  await user.create({ apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec });
  expect(await user.bramble("backup now")).toMatch(/1 path are saved.*no run of its BoardJob has created it yet/s);
  expect(await readOutcomes("meter")).toEqual(["Running"]);

  await user.bramble("backup restore path /srv/meter --board b2");
  const countRows = () => onBoard("wc -l /srv/meter/rows /srv/meter.aside-*/rows");
  const restored = await countRows();
  await expect.poll(() => readOutcomes("meter"), soon).toEqual(["Interrupted"]);
  expect(await onBoard("sleep 1").then(countRows)).toBe(restored);
});

it("stops a run before its claim is restored", { timeout: 300_000 }, async () => {
  await user.bramble(`volume save till-data.b2 till.tar -n ${namespace}`);
  await createJob("fill", "--board b2 -v till_data:/data", `trap "exit 0" TERM; ${writeRows}`);
  await expect.poll(() => inVolume("head -1 rows || true"), soon).toBe("row");
  await user.bramble(`volume restore till-data.b2 till.tar -n ${namespace}`);
  await expect.poll(() => readOutcomes("fill"), soon).toEqual(["Interrupted"]);
  expect(await inVolume("ls")).toBe("log");
});

it("runs on the volume of a stopped service after a boot without a link", { timeout: 400_000 }, async () => {
  await user.bramble(`compose stop -n ${namespace}`);
  expect(await user.bramble(`compose ps -q -n ${namespace}`)).toBe("");
  await user.bramble(
    `create boardjob tidy -n ${namespace} --image ${sampleImageName} --board b2 -v till_data:/data --schedule`,
    ...["* * * * *", "--", "sh", "-c", "echo tidied >/data/tidied"],
  );
  await expect.poll(() => user.kubectl("get boardjob tidy"), soon).toContain("1 ready");
  await lab.partition(["b1"], ["b2"]);
  await onBoard("sync");
  await lab.kill("b2");
  await lab.start("b2");
  await inVolume("rm -f tidied");
  await expect.poll(() => inVolume("cat tidied || true"), soon).toBe("tidied");
  await lab.heal();
});
