/**
 * Two boards leap to the days 91, 366 and 3,650. They stay Ready, schedules run, and the owner gets in.
 *
 * @module-tag long
 */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { aCertificate } from "#test/support/capabilities/ingress/linux/a-certificate.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-ten-years";
const dayMs = 86_400_000;
const patiently = { timeout: 240_000, interval: 3_000 };
let lab: Lab;
/** The user's machine keeps today's date, so only the fleet knows that a certificate has expired. */
let user: LabUser;

/** Uses a copy of the first day's kubeconfig on b2, which stands for a laptop that has the boards' date. */
const onLaptop = (copy: string, line: string) =>
  lab.on("b2")([brambleProgram, ...line.split(" "), "--kubeconfig", join(user.folder, copy)]);
const read = (line: string, path: string) => user.kubectl(`get ${line} -o`, `jsonpath=${path}`);
const daysAhead = (time: string) => Math.round((Date.parse(time) - Date.now()) / dayMs);

const pod = {
  restartPolicy: "Never",
  nodeSelector: { "kubernetes.io/hostname": "b2" },
  containers: [{ name: "water", image: "bramble/hello:1", command: ["sh", "-c", "true"] }],
};
const cronJob = {
  apiVersion: "batch/v1",
  kind: "CronJob",
  metadata: { name: "water" },
  spec: { schedule: "* * * * *", jobTemplate: { spec: { template: { spec: pod } } } },
};

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, systems: [], say: () => {} });
  user = await addLabUser(lab, "shed");
  for (const copy of ["drawer", "stolen"]) copyFileSync(lab.kubeconfig, join(user.folder, copy));
  await user.kubectl("create secret generic backups -n kube-system --from-literal=password=horse");
  const repository = join(boardPaths(name, "b2").directory, "backups");
  const spec = { repository, board: "b2", allowSystemDisk: true, secretName: "backups" };
  const data = aCertificate("shop.example.org");
  await user.create(
    cronJob,
    { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec },
    { apiVersion: "v1", kind: "Secret", metadata: { name: "shop" }, type: "kubernetes.io/tls", data },
  );
  await user.kubectl("create ingress shop --rule=shop.example.org/*=shop:80,tls=shop");
  await user.bramble("backup now");
}, 600_000);
afterAll(() => removeLab(name), 120_000);

it.each([91, 366, 3_650])("day %i", { timeout: 900_000 }, async (day) => {
  const backupBefore = await read("backupschedule nightly", "{.status.lastBackup}");
  await Promise.all(["b1", "b2"].map((board) => lab.clock(board, `+${day}d`)));

  await expect.poll(() => user.bramble("get namespaces"), patiently).toContain("shed");
  // kubectl shares the file that the command has renewed.
  await expect
    .poll(async () => daysAhead(await read("cronjob water", "{.status.lastSuccessfulTime}")), patiently)
    .toBe(day);
  await expect.poll(() => read("backupschedule nightly", "{.status.lastBackup}"), patiently).not.toBe(backupBefore);
  await expect
    .poll(() => read("nodes", '{.items[*].status.conditions[?(@.type=="Ready")].status}'), patiently)
    .toBe("True True");
  expect(await user.bramble("status").catch(String)).toContain("The certificate of the web site shed/shop expired on");
});

it("a laptop that lay in a drawer gets in, and signs a browser in", { timeout: 120_000 }, async () => {
  expect(await onLaptop("drawer", "get boards")).toContain("b2");
  expect(await onLaptop("drawer", "dashboard")).toContain("/dashboard/#code=");
});

it("a revoked copy stays out, and the file on the voter's card gets in", { timeout: 300_000 }, async () => {
  await onLaptop("drawer", "access revoke user/admin --yes");
  await expect(onLaptop("stolen", "get boards")).rejects.toThrow(/expired on \d{4}-.* was revoked/);
  const useCard = () => {
    copyFileSync(join(boardPaths(name, "b1").bramble, "admin.kubeconfig"), join(user.folder, "card"));
    return onLaptop("card", "get boards");
  };
  await expect.poll(useCard, patiently).toContain("b2");
});
