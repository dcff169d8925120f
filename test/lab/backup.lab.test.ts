/**
 * Backups to a disk on b3, which is neither the leader nor the board of the claim, and all three ways back.
 *
 * @module-tag long
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, enterBoard, startBramble } from "./lab-board.ts";
import { writeLabKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-backup";
const newName = "test-restored";
/** After a restore of the fleet, claims are held for the first minute of this. */
const patiently = { timeout: 180_000, interval: 1_000 };
const home = mkdtempSync(join(tmpdir(), "bramble-backup-"));
const disk = join(home, "usb");
const passwordFile = join(home, "password");
const repository = join(disk, "backups");
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const inPod = (script: string) => lab.kubectl(["exec", "-n", "shop", "ledger-0", "--", "sh", "-c", script]);
const state = () => kubectl("get backupschedule nightly --no-headers");
const status = () =>
  lab
    .on("b1")([brambleProgram, "status"])
    .catch(({ stdout }) => String(stdout));

/** It writes each number to two files, in order, and tells of every start at which they are missing or out of step. */
const ledger = `
  cd /data; a=$(tail -n1 a); b=$(tail -n1 b)
  if [ -z "$a" ]; then echo empty >>starts; elif [ $((a - b)) -gt 1 ] || [ $((b - a)) -gt 0 ]; then echo torn >>starts; else echo whole >>starts; fi
  trap exit TERM; while :; do a=$((a + 1)); echo $a >>a; echo $a >>b; sleep 0.05; done`;
const statefulSet = {
  apiVersion: "apps/v1",
  kind: "StatefulSet",
  metadata: { name: "ledger", namespace: "shop" },
  spec: {
    selector: { matchLabels: { app: "ledger" } },
    volumeClaimTemplates: [
      {
        metadata: { name: "data" },
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
      },
    ],
    template: {
      metadata: { labels: { app: "ledger" } },
      spec: {
        volumes: [{ name: "tls", secret: { secretName: "site" } }],
        containers: [
          {
            name: "ledger",
            image: "bramble/hello:1",
            command: ["sh", "-c", ledger],
            envFrom: [{ secretRef: { name: "login" } }],
            volumeMounts: [
              { name: "data", mountPath: "/data" },
              { name: "tls", mountPath: "/tls" },
            ],
          },
        ],
      },
    },
  },
};

async function expectLedgerIsBack(): Promise<void> {
  await expect.poll(() => inPod("cat /data/starts /data/note"), patiently).toBe("empty\nwhole\nsaved\n");
  expect(await inPod('echo "$token"; cat /tls/tls.crt')).toBe(`letmein\n${readFileSync(join(home, "crt"), "utf8")}`);
}

beforeAll(async () => {
  await Promise.all([name, newName].map(removeLab));
  mkdirSync(disk);
  await runCommand(["mount", "-t", "tmpfs", "-o", "size=64m", "usb", disk]);
  writeFileSync(passwordFile, "\uFEFFcorrect horse\r\n");
  const certificate =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop -keyout key -out crt";
  execFileSync("openssl", certificate.split(" "), { cwd: home, stdio: "ignore" });
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, shared: [home], say: () => {} });
  await kubectl("cordon b1 b3");
  await kubectl("create namespace shop");
  await kubectl("create secret generic login -n shop --from-literal=token=letmein");
  await kubectl(`create secret tls site -n shop --cert=${home}/crt --key=${home}/key`);
  await kubectl("apply -f -", statefulSet);
});

afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab));
});

afterAll(async () => {
  await Promise.all([name, newName].map(removeLab));
  await runCommand(["umount", "--lazy", disk]);
  rmSync(home, { recursive: true });
});

it("tells of a missing Secret, and saves as soon as that is there", async () => {
  await expect.poll(() => inPod("cat /data/starts && echo saved >/data/note"), patiently).toBe("empty\n");
  const spec = { repository, board: "b3", secretName: "backups", keep: { last: 1 } };
  await kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "BackupSchedule",
    metadata: { name: "nightly" },
    spec,
  });
  await expect.poll(state, patiently).toContain("CredentialsMissing");
  await expect.poll(status, patiently).toContain("A backup of the schedule nightly has failed");
  await kubectl(`create secret generic backups -n kube-system --from-file=${passwordFile}`);
  await expect.poll(state, patiently).toContain("the fleet's state and 1 claim are saved");
  expect(await bramble("backup list")).toMatch(/^BACKUP .*\n\w{8} .* test-backup +nightly .* shop\/data-ledger-0\n$/);
});

it("brings the claims and the hostPath of one pod back from one moment", async () => {
  const path = join(home, "app", "data");
  const places = ["db", "files", "folder"];
  // It writes each number to the three places in order, and at each start tells how far apart they are.
  const script = `
    n=$(tail -n1 /db/n); echo $((\${n:-0} - $(tail -n1 /folder/n || echo 0))) $((\${n:-0} - $(tail -n1 /files/n || echo 0))) >/tmp/apart
    trap exit TERM; while :; do n=$((n + 1)); for place in ${places.join(" ")}; do echo $n >>/$place/n; done; sleep 0.05; done`;
  const volumeMounts = places.map((place) => ({ name: place, mountPath: `/${place}` }));
  const claims = ["db", "files"].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  const template = {
    metadata: { labels: { app: "trio" } },
    spec: {
      volumes: [...claims, { name: "folder", hostPath: { path } }],
      containers: [{ name: "trio", image: "bramble/hello:1", command: ["sh", "-c", script], volumeMounts }],
    },
  };
  await kubectl("create namespace trio");
  for (const claim of claims) {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } };
    await kubectl("apply -n trio -f -", {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: claim.name },
      spec,
    });
  }
  const spec = { selector: { matchLabels: { app: "trio" } }, template };
  await kubectl("apply -n trio -f -", { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "trio" }, spec });
  const inTrio = (line: string) => lab.kubectl(["exec", "-n", "trio", "trio-0", "--", "sh", "-c", line]);
  const note = (text: string) => inTrio(`for place in ${places.join(" ")}; do echo ${text} >/$place/note; done`);
  await expect.poll(() => note("saved"), patiently).toBe("");
  expect(await bramble("volume status")).toMatch(new RegExp(`trio +${path} +b2 +none +none +everything`));

  await bramble("backup now");
  await expect.poll(state, patiently).toContain("the fleet's state, 3 claims and 1 path are saved");
  expect(await bramble("volume status")).toMatch(new RegExp(`trio +${path} +b2 +none +\\w+ old +the changes of`));
  await note("later");
  expect(await bramble("backup restore claim db -n trio")).toContain(`the former data is in ${path}.aside-`);
  await expect
    .poll(() => inTrio("cat /db/note /files/note /folder/note /tmp/apart"), patiently)
    .toMatch(/^(saved\n){3}[01] [01]\n$/);
  expect(await runCommand(["sh", "-c", `cat ${path}.aside-*/note`])).toBe("later\n");

  await note("latest");
  await bramble(`backup restore path ${path} --board b2 --only`);
  await expect.poll(() => inTrio("cat /db/note /folder/note"), patiently).toBe("latest\nsaved\n");

  await kubectl("scale statefulset trio -n trio --replicas=0");
  await expect.poll(() => kubectl("get pods -n trio -o name"), patiently).toBe("");
  rmSync(join(home, "app"), { recursive: true });
  await kubectl("scale statefulset trio -n trio --replicas=1");
  const advice = `backup restore path ${path} --board b2 --schedule nightly`;
  await expect.poll(() => kubectl("describe pod trio-0 -n trio"), patiently).toContain(`\`bramble ${advice}\``);
  await bramble(advice);
  await expect.poll(() => inTrio("cat /folder/note"), patiently).toBe("saved\n");
  await runLongCommand([brambleProgram, "delete", "namespace", "trio", "--kubeconfig", lab.kubeconfig]);
});

it("keeps the last good backup of a claim that has come up empty, and restores it", async () => {
  await inPod("echo changed >/data/note");
  await kubectl("scale statefulset ledger -n shop --replicas=0");
  await expect.poll(() => kubectl("get pods -n shop -o name"), patiently).toBe("");
  const volumes = `${boardPaths(name, "b2").bramble}/volumes`;
  await runCommand(["sh", "-c", `mv ${volumes}/pvc-*/* ${home}`]);
  await expect(bramble("backup now")).rejects.toThrow("its volume has no files, but its last backup has");
  await kubectl("scale statefulset ledger -n shop --replicas=1");
  await expect.poll(() => inPod("cat /data/starts"), patiently).toBe("empty\n");
  expect(await bramble("backup restore claim data-ledger-0 -n shop")).toContain(
    "its former data is in the claim data-ledger-0-aside-b2-",
  );
  await expectLedgerIsBack();
});

it("brings a deleted namespace back", async () => {
  await runLongCommand([brambleProgram, "delete", "namespace", "shop", "--kubeconfig", lab.kubeconfig]);
  expect(await bramble("backup restore namespace shop")).toContain("The namespace shop is restored");
  await expectLedgerIsBack();
});

it("tells of a board that is away, and restores its claim on another", async () => {
  await lab.kill("b2");
  await expect.poll(() => kubectl("get node b2 --no-headers"), patiently).toContain("NotReady");
  await expect(bramble("backup now")).rejects.toThrow("board b2 is not connected");
  expect(await bramble("volume status")).toMatch(/data-ledger-0 +b2 \(offline\) +none +\w+ old +the changes of/);
  await kubectl("uncordon b3");
  expect(await bramble("backup restore claim data-ledger-0 -n shop --to b3 --force")).toContain("its volume on b3 has");
  await expectLedgerIsBack();
});

it("restores the fleet on one new board, after all boards are destroyed", async () => {
  await inPod("sed -i /whole/d /data/starts");
  await bramble("backup now");
  const authority = readFileSync(join(boardPaths(name, "b1").bramble, "pki/ca.crt"), "utf8");
  await removeLab(name);

  lab = await upLab({ name: newName, boards: 1, voters: 1, bramble: false, shared: [home], say: () => {} });
  const board = boardNamed(lab.record, "b1");
  const dataDir = boardPaths(newName, "b1").bramble;
  const restore = `backup restore fleet --repository ${repository} --password-file ${passwordFile} --cordon`;
  const printed = await runLongCommand([
    "timeout",
    "180",
    ...enterBoard(lab.record, board),
    brambleProgram,
    ...`${restore} --name kitchen --address ${board.address} --data-dir ${dataDir}`.split(" "),
  ]);
  expect(printed).toContain("new ones may take their names: b1, b2, b3");
  await startBramble(lab.record, board);
  writeLabKubeconfig(lab.record, join(dataDir, "admin.kubeconfig"));
  await expect
    .poll(() => kubectl("get nodes --no-headers"), patiently)
    .toMatch(/^kitchen +Ready,SchedulingDisabled .*\n$/);
  // With `last: 1`, this would push the claim's only backup out if it counted.
  expect(await bramble("backup now")).toContain("shop/data-ledger-0 is not: it waits for its data");
  await kubectl("uncordon kitchen");
  await expectLedgerIsBack();
  expect(readFileSync(join(dataDir, "pki/ca.crt"), "utf8")).toBe(authority);
  expect(await bramble("backup now")).toContain("the fleet's state and 1 claim are saved");
});

it("starts the pods again by itself after `volume save` was killed", async () => {
  const file = join(home, "ledger.tar");
  // Nobody reads this pipe, so the command stands still once it has stopped the pod.
  await runCommand(["mkfifo", `${file}.part`]);
  const line = `volume save data-ledger-0 ${file} -n shop --kubeconfig ${lab.kubeconfig}`;
  {
    using stack = new DisposableStack();
    stack.adopt(spawn(brambleProgram, line.split(" "), { stdio: "ignore" }), (save) => save.kill("SIGKILL"));
    await expect.poll(() => kubectl("describe pod ledger-0 -n shop"), patiently).toContain("saving to a file");
  }
  await expect.poll(() => inPod("cat /data/note"), patiently).toBe("saved\n");
});
