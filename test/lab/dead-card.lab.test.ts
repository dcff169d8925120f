/**
 * The card of a fleet's only board dies. The owner installs a new one under another name, applies the old files, and then
 * restores the fleet with one command. The application appends a line to a claim and to a folder at each start.
 *
 * @module-tag long
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, it } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, enterBoard, startBramble } from "./lab-board.ts";
import { writeLabKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-dead-card";
const patiently = { timeout: 180_000, interval: 2_000 };
const home = mkdtempSync(join(tmpdir(), "bramble-dead-card-"));
const repository = join(home, "backups");
const passwordFile = join(home, "password");
const project = join(home, "shop");
const calls = join(home, "systemctl.log");
const dataDir = boardPaths(name, "b1").bramble;
let lab: Lab;

/** The lab has no systemd. This stops the board's service, and leaves its start to the test. */
const systemctl = `#!/bin/sh
echo "$1" >>${calls}
[ "$1" = stop ] || exit 0
for service in $(pgrep -f '^bash .*board-service.sh .*/bramble.log'); do
  program=$(pgrep -P "$service")
  kill "$service" $program
  while kill -0 $program 2>/dev/null; do sleep 0.2; done
done`;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const readStatus = () => bramble("status").catch(({ stdout }) => String(stdout));
const inPod = (script: string) => lab.kubectl(["exec", "deploy/shop", "--", "sh", "-c", script]).catch(String);
const readNotes = () => inPod("cat /claim/notes /folder/notes");
const onBoard = (script: string) =>
  runLongCommand(["timeout", "300", ...enterBoard(lab.record, boardNamed(lab.record, "b1")), "sh", "-c", script]);
const restoreFleet = (flags: string) =>
  onBoard(`mkdir /run/systemd/system
    PATH=${home}:$PATH ${brambleProgram} backup restore fleet --password-file ${passwordFile} ${flags} 2>&1
    echo "status $?"; rmdir /run/systemd/system`);

async function startBoard(): Promise<void> {
  await startBramble(lab.record, boardNamed(lab.record, "b1"));
  writeLabKubeconfig(lab.record, join(dataDir, "admin.kubeconfig"));
  await expect.poll(() => kubectl("get nodes --no-headers").catch(String), patiently).toMatch(/ Ready /);
}

async function install(boardName: string): Promise<void> {
  await removeLab(name);
  rmSync(project, { recursive: true, force: true });
  lab = await upLab({ name, boards: 1, voters: 1, bramble: false, shared: [home], say: () => {} });
  await onBoard(`touch /etc/systemd/system/bramble.service
    mkdir -p /etc/bramble && echo 'dataDir: ${dataDir}' >/etc/bramble/config.yaml
    ${brambleProgram} init --name ${boardName} --address ${boardNamed(lab.record, "b1").address}`);
  await startBoard();
}

async function applyFiles(nodeSelector: object, note: string): Promise<void> {
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } };
  await kubectl("apply -f -", {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "db" },
    spec: claim,
  });
  const container = {
    name: "app",
    image: "bramble/hello:1",
    command: ["sh", "-c", "echo start | tee -a /claim/notes /folder/notes; trap exit TERM; sleep 9999 & wait"],
    volumeMounts: ["claim", "folder"].map((each) => ({ name: each, mountPath: `/${each}` })),
  };
  const volumes = [
    { name: "claim", persistentVolumeClaim: { claimName: "db" } },
    { name: "folder", hostPath: { path: join(project, "data"), type: "DirectoryOrCreate" } },
  ];
  const labels = { app: "shop" };
  await kubectl("apply -f -", {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "shop" },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { nodeSelector, volumes, containers: [container] } },
    },
  });
  await expect.poll(readNotes, patiently).toBe("start\nstart\n");
  await inPod(`echo ${note} | tee -a /claim/notes /folder/notes`);
  await kubectl(`create secret generic backups -n kube-system --from-file=${passwordFile}`);
  const board = (await kubectl("get nodes -o jsonpath={.items[0].metadata.name}")).trim();
  await kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "BackupSchedule",
    metadata: { name: "nightly" },
    spec: { repository, board, allowSystemDisk: true, secretName: "backups", suspend: true },
  });
  expect(await bramble("backup now")).toContain("1 claim and 1 path are saved");
}

afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab), await kubectl("describe pvc"));
});

afterAll(async () => {
  await removeLab(name);
  rmSync(home, { recursive: true });
});

it("brings the application back with its claim, its folder and the board's labels, and keeps the new data", async () => {
  writeFileSync(passwordFile, "horse");
  writeFileSync(join(home, "systemctl"), systemctl, { mode: 0o755 });
  await install("shed");
  await kubectl("label node shed shop=north");
  await applyFiles({ shop: "north", "kubernetes.io/hostname": "shed" }, "old");
  expect(await restoreFleet(`--repository ${repository} --yes`)).toMatch(/has made these backups.*status [^0]/s);
  await install("kitchen");
  await applyFiles({}, "new");
  await expect.poll(readStatus, patiently).toContain("has found older data");
  expect(await bramble("backup list")).toMatch(/bramble \(this fleet\).*\n.*bramble \(another fleet/);
  await expect(bramble("backup restore app/shop")).rejects.toThrow("began anew in this fleet");

  expect(await restoreFleet(`--repository ${home}/usb/backups --yes`)).toMatch(/lsblk -f.*status [^0]/s);
  expect(await restoreFleet(`--repository ${repository}`)).toMatch(/gets the name shed.*nothing was changed/s);
  await kubectl("apply -f -", { apiVersion: "v1", kind: "Node", metadata: { name: "attic" } });
  expect(await restoreFleet(`--repository ${repository} --yes`)).toMatch(/already holds kitchen.*status [^0]/s);
  await kubectl("delete node attic");
  expect([existsSync(calls), await readNotes()]).toEqual([false, "start\nnew\nstart\nnew\n"]);

  const printed = await restoreFleet(`--repository ${repository} --yes`);
  expect(printed).toMatch(/shop=north.*bramble kubeconfig.*The fleet runs.*status 0/s);
  expect(readFileSync(calls, "utf8")).toBe("stop\nstart\n");

  // As if the command had been killed before its last write.
  rmSync(join(dataDir, "identity.json"));
  expect(await restoreFleet(`--repository ${repository}`)).toMatch(/shed at .* is its only voter.*status 0/s);
  await startBoard();
  const restored = "start\nold\nstart\nstart\nold\nstart\n";
  await expect.poll(readNotes, patiently).toBe(restored);
  await expect.poll(() => bramble("volume strays"), patiently).toMatch(/default +db +shed/);
  const asides = readdirSync(project).filter((each) => each.startsWith("data.aside-"));
  expect(asides.map((each) => readFileSync(join(project, each, "notes"), "utf8"))).toContain("start\nnew\n");

  expect(await restoreFleet(`--repository ${repository} --yes`)).toMatch(/already, so nothing was changed.*status 0/s);
  expect(await readNotes()).toBe(restored);

  await inPod("echo later | tee -a /claim/notes /folder/notes");
  expect(await bramble("backup restore app/shop")).toContain("application/shop restored");
  await expect.poll(readNotes, patiently).toBe(restored);
  const saved = await bramble("backup now");
  expect(saved).toContain("1 claim and 1 path are saved");
  const [later] = /\b[\da-f]{8}\b/.exec(saved) ?? [];
  expect(await restoreFleet(`--repository ${repository} --backup ${later} --yes`)).toMatch(
    /nothing was changed.*status [^0]/s,
  );
}, 1_200_000);
