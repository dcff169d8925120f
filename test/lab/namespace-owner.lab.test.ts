/**
 * A user with the role `edit` in one namespace looks after its data, and inherits nothing from a deleted namespace of that name.
 *
 * @module-tag long
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { parse, stringify } from "yaml";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-owner";
const patiently = { timeout: 90_000, interval: 1_000 };
const home = mkdtempSync(join(tmpdir(), "bramble-owner-"));
const disk = join(home, "usb");
const ownersKubeconfig = join(home, "kubeconfig");
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string, kubeconfig: string) =>
  runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", kubeconfig]);
const asOwner = (line: string) => bramble(`${line} -n team`, ownersKubeconfig);
const asAdministrator = (line: string) => bramble(line, lab.kubeconfig);
const inPod = (script: string) => lab.kubectl(["exec", "-n", "team", "app-0", "--", "sh", "-c", script]);

/** Creates the namespace, its owner, and an application that prints `words`. */
async function createTeam(words: string): Promise<void> {
  await kubectl("create namespace team");
  await kubectl("create serviceaccount owner -n team");
  await kubectl("create rolebinding owner -n team --clusterrole=edit --serviceaccount=team:owner");
  const request = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} };
  const answer = await kubectl("create --raw /api/v1/namespaces/team/serviceaccounts/owner/token -f -", request);
  const { token } = JSON.parse(answer).status;
  const config = parse(readFileSync(lab.kubeconfig, "utf8"));
  writeFileSync(ownersKubeconfig, stringify({ ...config, users: [{ name: config.users[0].name, user: { token } }] }));
  await kubectl("apply -n team -f -", {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "data" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
  });
  const container = {
    name: "app",
    image: "bramble/hello:1",
    command: ["sh", "-c", `echo ${words}; trap exit TERM; sleep 1000 & wait`],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const template = {
    metadata: { labels: { app: "app" } },
    spec: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }], containers: [container] },
  };
  const spec = { selector: { matchLabels: { app: "app" } }, template };
  await kubectl("apply -n team -f -", { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "app" }, spec });
  await vi.waitFor(() => inPod(`echo ${words} >/data/note`), patiently);
}

const expectNote = (text: string) => expect.poll(() => inPod("cat /data/note"), patiently).toBe(`${text}\n`);

beforeAll(async () => {
  await removeLab(name);
  mkdirSync(disk);
  await runCommand(["mount", "-t", "tmpfs", "-o", "size=64m", "usb", disk]);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, shared: [home], say: () => {} });
  await kubectl("cordon b1");
  await createTeam("first-owner");
  await kubectl("uncordon b1");
  await kubectl("create secret generic backups -n kube-system --from-literal=password=secret");
  const spec = { repository: join(disk, "backups"), board: "b1", secretName: "backups" };
  const schedule = { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec };
  await kubectl("apply -f -", schedule);
  await vi.waitUntil(
    async () => (await kubectl("get backupschedule nightly")).includes("1 claim are saved"),
    patiently,
  );
}, 300_000);

afterAll(async () => {
  await removeLab(name);
  await runCommand(["umount", "--lazy", disk]);
  rmSync(home, { recursive: true });
});

it("sees, saves, restores and moves its claim", async () => {
  expect(await asOwner("status")).toMatch(/team +app\/app/);
  expect(await asOwner("volume status")).toMatch(/team +data +b2/);
  await asOwner(`volume save data ${home}/data.tar`);
  expect(await runCommand(["tar", "-xOf", `${home}/data.tar`, "./note"])).toBe("first-owner\n");
  await expect.poll(() => inPod("echo later >/data/note"), patiently).toBe("");
  expect(await asOwner("backup restore claim data")).toContain("The claim data is restored");
  await expectNote("first-owner");
  await kubectl("annotate pvc data -n team bramble.io/copies=1");
  expect(await asOwner("volume move data --to b1")).toContain("has moved from b2 to b1");
  await expectNote("first-owner");
  expect(await asOwner("logs --history app-0")).toContain("first-owner");
}, 300_000);

it("verifies and promotes the claim's copy", async () => {
  await expect.poll(() => asOwner("volume verify data"), patiently).toContain("b2");
  await asOwner("volume promote data --to b2 --force --yes");
  expect(await asOwner("volume status")).toMatch(/team +data +b2/);
  await expectNote("first-owner");
}, 300_000);

it("gets neither logs nor backups of a deleted namespace, unless the administrator restores that", async () => {
  const [, backup] = /\n(\w{8}) /.exec(await asOwner("backup list")) ?? [];
  await asAdministrator("access grant guest --role view -n team");
  await asAdministrator("delete namespace team");
  await createTeam("second-owner");
  expect(await asOwner("logs --history app-0")).toBe("second-owner\n");
  await expect(asOwner("backup restore claim data")).rejects.toThrow("the repository has no backup");
  await lab.kubectl([
    "annotate",
    "pvc",
    "data",
    "-n",
    "team",
    `bramble.io/copying=restoring from backup nightly/${backup}`,
  ]);
  await expect.poll(() => kubectl("get pvc data -n team -o yaml"), patiently).toContain("is older than the");
  await kubectl("annotate pvc data -n team bramble.io/copying-");
  expect(await asAdministrator("backup restore claim data -n team")).toContain("The claim data is restored");
  await expectNote("first-owner");
  await asAdministrator("delete namespace team");
  expect(await asAdministrator("backup restore namespace team")).toContain("The namespace team is restored");
  await expectNote("first-owner");
}, 400_000);
