/**
 * Claims without copies lose their objects, their boards and their directories, and come back. b1 is the only voter, and runs
 * none of their pods.
 *
 * @module-tag long
 */
import { mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { joinAnew } from "./lab-fleet.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-trash";
const patiently = { timeout: 120_000, interval: 1_000 };
const home = mkdtempSync(join(tmpdir(), "bramble-trash-"));
const usb = join(home, "usb");
const ssd = join(home, "ssd");
const helm = { labels: { "app.kubernetes.io/managed-by": "Helm" }, annotations: { "meta.helm.sh/release-name": "a" } };
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const status = () =>
  lab
    .on("b1")([brambleProgram, "status"])
    .catch(({ stdout }) => String(stdout));
const inPod = (app: string, script: string) =>
  lab.kubectl(["exec", "-n", app, "deployment/app", "--", "sh", "-c", script]);
const hasNote = (app: string, note: string) => expect.poll(() => inPod(app, "cat /data/note"), patiently).toBe(note);
const volumeOf = (app: string) => kubectl(`get pvc data -n ${app} -o jsonpath={.spec.volumeName}`);
const boardOf = async (app: string) =>
  kubectl(`get pv ${await volumeOf(app)} -o jsonpath={.metadata.labels.bramble\\.io/board}`);
const otherThan = (board: string) => (board === "b2" ? "b3" : "b2");
const missingData = (app: string) =>
  kubectl(`get pvc data -n ${app} -o jsonpath={.status.conditions[?(@.reason=="DataMissing")].message}`);

/** An application in a namespace of its own. It creates its note if there is none, as a database would. */
async function deploy(app: string, storageClassName = "local"): Promise<void> {
  const labels = { app };
  const script = "[ -e /data/note ] || printf new > /data/note; trap exit TERM; sleep 86400 & wait";
  const container = {
    name: "app",
    image: "bramble/hello:1",
    command: ["sh", "-c", script],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const pod = { containers: [container], volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] };
  const items = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: app } },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "data", namespace: app, ...helm },
      spec: { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
    },
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "app", namespace: app },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
    },
  ];
  await kubectl("apply -f -", { apiVersion: "v1", kind: "List", items });
}

async function deployWithNote(app: string, note: string, storageClass?: string): Promise<void> {
  await deploy(app, storageClass);
  await hasNote(app, "new");
  await inPod(app, `printf ${note} > /data/note; sync /data/note`);
}

beforeAll(async () => {
  await removeLab(name);
  for (const disk of [usb, ssd]) {
    mkdirSync(disk);
    await runCommand(["mount", "-t", "tmpfs", "-o", "size=64m", "disk", disk]);
  }
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, shared: [home], say: () => {} });
  await kubectl("cordon b1");
});
afterAll(async () => {
  await removeLab(name);
  for (const disk of [usb, ssd]) await runCommand(["umount", "--lazy", disk]);
  rmSync(home, { recursive: true });
});

it("a claim that went with its namespace comes back whole, also after a power cut", async () => {
  await deployWithNote("shop", "orders");
  const board = await boardOf("shop");
  await kubectl("delete namespace shop --timeout=120s");
  await expect.poll(() => kubectl("get pv -o name"), patiently).toBe("");
  await lab.kill(board);
  await lab.start(board);
  await expect
    .poll(() => bramble("volume trash restore data -n shop"), patiently)
    .toContain(`has its data, on ${board}`);
  expect(JSON.parse(await kubectl("get pvc data -n shop -o json")).metadata).toMatchObject(helm);
  await deploy("shop");
  await hasNote("shop", "orders");
});

it("a new claim of the same name sees no old data, until it is given that", async () => {
  await kubectl("delete -n shop deployment/app pvc/data --timeout=120s");
  await deployWithNote("shop", "later");
  await expect(bramble("volume trash restore data -n shop")).rejects.toThrow(/--as.*--replace/);
  await bramble("volume trash restore data -n shop --replace");
  await hasNote("shop", "orders");
  await expect.poll(() => bramble("volume trash list"), patiently).toMatch(/^ID .*\n\w{8} +shop +data .*\n$/);
  await expect(bramble("volume trash empty")).rejects.toThrow("confirm with --yes");
  await bramble("volume trash empty --yes");
  expect(await bramble("volume trash list")).toBe("The trash is empty.\n");
});

it("retained data outlasts its PersistentVolume, is reported, and can be adopted", async () => {
  const volume = await volumeOf("shop");
  await kubectl(`patch pv ${volume} -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`);
  await kubectl("delete -n shop deployment/app pvc/data --timeout=120s");
  await kubectl(`delete pv ${volume} --timeout=120s`);
  await expect.poll(status, patiently).toContain("has a directory that no volume names: shop/data");
  const [, id] = /\n(\w{8}) /.exec(await bramble("volume strays")) ?? [];
  await bramble(`volume adopt ${id}`);
  await deploy("shop");
  await hasNote("shop", "orders");
});

it("a volume that the fleet takes for unmoved waits, and gets its directory from the other board", async () => {
  const first = await boardOf("shop");
  const volume = await volumeOf("shop");
  await bramble(`volume move data -n shop --to ${otherThan(first)} --archive`);
  await hasNote("shop", "orders");
  await inPod("shop", "printf moved > /data/note");
  // As the state of a backup from before the move has it.
  const expression = { key: "kubernetes.io/hostname", operator: "In", values: [first] };
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] } };
  const change = { metadata: { labels: { "bramble.io/board": first } }, spec: { nodeAffinity } };
  await kubectl(`patch pv ${volume} --type=merge -p ${JSON.stringify(change)}`);
  await kubectl("delete pods --all -n shop --timeout=120s");
  await expect.poll(() => missingData("shop"), patiently).toContain("bramble volume adopt");
  await bramble(/`bramble (.*)`/.exec(await missingData("shop"))?.[1] ?? "");
  await hasNote("shop", "moved");
});

it("after a new card the pod waits, and the good backup stays", async () => {
  const spec = { repository: join(usb, "backups"), board: "b1", secretName: "backups", keep: { last: 1 } };
  await kubectl("create secret generic backups -n kube-system --from-literal=password=horse");
  await kubectl("apply -f -", { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "a" }, spec });
  await expect.poll(() => kubectl("get backupschedule"), patiently).toContain("1 claim are saved");
  const board = await boardOf("shop");
  await lab.kill(board);
  await expect.poll(() => kubectl(`get node ${board}`), patiently).toContain("NotReady");
  await bramble(`boards remove ${board} --leave-claims`);
  rmSync(boardPaths(name, board).bramble, { recursive: true });
  await lab.start(board);
  await joinAnew(lab.record, boardNamed(lab.record, board));
  await expect.poll(() => missingData("shop"), patiently).toContain("no longer has the volume's directory");
  await expect.poll(status, patiently).toContain("The data of the claim shop/data is missing");
  expect(await bramble("volume status")).toContain(`${board} (data missing)`);
  for (let run = 0; run < 2; run += 1) await expect(bramble("backup now")).rejects.toThrow("shop/data was not saved");
  expect(await kubectl("get pods -n shop -o jsonpath={.items[*].status.phase}")).toBe("Pending");
  await bramble("backup restore claim data -n shop");
  await hasNote("shop", "moved");
  expect(await missingData("shop")).toBe("");
});

it("a board that was away during a restore elsewhere puts its newer data aside", async () => {
  const board = await boardOf("shop");
  await inPod("shop", "printf newer > /data/note; sync /data/note");
  await lab.kill(board);
  await expect.poll(() => kubectl(`get node ${board}`), patiently).toContain("NotReady");
  await bramble(`backup restore claim data -n shop --to ${otherThan(board)} --force`);
  await hasNote("shop", "moved");
  await lab.start(board);
  await expect.poll(status, patiently).toContain("Data of the claim shop/data was put aside");
  const notes = `cat ${boardPaths(name, board).bramble}/volumes/*-aside-${board}-*/note`;
  expect(await lab.on(board)(["sh", "-c", notes])).toBe("newer");
});

it("a person lets a volume whose directory is gone begin empty, once", async () => {
  await expect(bramble("volume start-empty data -n shop")).rejects.toThrow("is not missing");
  for (let round = 0; round < 2; round += 1) {
    rmSync(`${boardPaths(name, await boardOf("shop")).bramble}/volumes/${await volumeOf("shop")}`, { recursive: true });
    await kubectl("delete pods --all -n shop --timeout=120s");
    await expect.poll(() => missingData("shop"), patiently).toContain("bramble volume start-empty data -n shop");
    await bramble("volume start-empty data -n shop");
    await hasNote("shop", "new");
  }
});

it("a trash that is larger than the free space is restored, and a pod that fills the disk does not push it out", async () => {
  await kubectl("cordon b3");
  await kubectl("apply -f -", {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "ssd" },
    provisioner: "bramble.io/local",
    parameters: { path: ssd },
    volumeBindingMode: "WaitForFirstConsumer",
  });
  await deployWithNote("films", "large", "ssd");
  await inPod("films", "dd if=/dev/zero of=/data/film bs=1M count=40");
  await kubectl("delete -n films deployment/app pvc/data --timeout=120s");
  await bramble("volume trash restore data -n films");
  await deploy("films", "ssd");
  await hasNote("films", "large");
  await kubectl("delete namespace films --timeout=120s");
  await deployWithNote("camera", "busy", "ssd");
  expect(await bramble("volume trash list -n films")).toContain("its volume was deleted");
  await inPod("camera", "dd if=/dev/zero of=/data/first bs=1M count=20");
  await expect(inPod("camera", "dd if=/dev/zero of=/data/second bs=1M count=30")).rejects.toThrow("No space left");
  expect(await bramble("volume trash list -n films")).toContain("its volume was deleted");
  await bramble("volume trash empty -n films --yes");
  await expect.poll(() => bramble("volume trash list -n films"), patiently).toBe("The trash is empty.\n");
  await expect.poll(() => inPod("camera", "dd if=/dev/zero of=/data/second bs=1M count=30"), patiently).toBeDefined();
});

it("on a nearly full disk a deletion warns, and the trash keeps a small claim", async () => {
  await deployWithNote("ledger", "rows", "ssd");
  await inPod("camera", "dd if=/dev/zero of=/data/third bs=1M count=9");
  const deletion = "delete -n ledger deployment/app pvc/data";
  const warnings = () => lab.on("b1")(["sh", "-c", `${brambleProgram} ${deletion} --dry-run=server 2>&1`]);
  await expect.poll(warnings, patiently).toContain(`${ssd} on b2 is nearly full`);
  await kubectl(`${deletion} --timeout=120s`);
  // The board has measured the entry, and so has decided on it.
  await expect.poll(() => bramble("volume trash list -n ledger"), patiently).toMatch(/ data +b2 +\d/);
  await bramble("volume trash restore data -n ledger");
  await deploy("ledger", "ssd");
  await hasNote("ledger", "rows");
});

/** Ends the board's bramble, which starts only where there is an identity. */
async function stopBramble(board: string): Promise<void> {
  const identity = join(boardPaths(name, board).bramble, "identity.json");
  await lab.kill(board);
  renameSync(identity, `${identity}.off`);
  await lab.start(board);
  renameSync(`${identity}.off`, identity);
}

async function joinAs(board: string, node: string): Promise<string> {
  const [, server = "", token = ""] = /bramble join (\S+) --token (\S+)/.exec(await bramble("token create")) ?? [];
  const said = await lab.on(board)([brambleProgram, "join", server, "--token", token, "--name", node]);
  await lab.kill(board);
  await lab.start(board);
  return said;
}

it("a board joins again with its volumes, under its name and under another one", async () => {
  const onBoard = (line: string) => lab.on("b2")([brambleProgram, ...line.split(" ")]);
  await kubectl("cordon b3");
  await deployWithNote("attic", "old");
  await kubectl(`patch pv ${await volumeOf("attic")} -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`);
  await kubectl("delete namespace attic --timeout=120s");
  await deployWithNote("diary", "secrets");
  await inPod("diary", "sync");
  await stopBramble("b2");
  await expect(onBoard("leave")).rejects.toThrow(/Claim diary\/data +everything.*Retained volume of attic\/data/s);
  await onBoard("reset --keep-data --yes");
  await expect(joinAs("b2", "b2")).rejects.toThrow("`bramble boards remove b2 --leave-claims`");
  await bramble("boards remove b2 --leave-claims");
  await expect.poll(status, patiently).toContain("The fleet no longer has the data of the retained volume");
  expect(await joinAs("b2", "b2")).toContain("Its data is still there");
  await hasNote("diary", "secrets");
  await expect.poll(status, patiently).toContain("Its data is kept");

  await stopBramble("b2");
  await onBoard("leave --keep-data --yes");
  await joinAs("b2", "shed");
  await expect.poll(() => missingData("diary"), patiently).toContain("bramble volume adopt");
  await bramble(/`bramble (.*?)`/.exec(await missingData("diary"))?.[1] ?? "");
  await hasNote("diary", "secrets");
  expect(await boardOf("diary")).toBe("shed");
}, 600_000);
