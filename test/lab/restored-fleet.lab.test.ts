/**
 * The only voter dies with a claim, and the fleet is restored from a backup that is older than a promotion. b2 is named
 * as kept, and b3 is forgotten. Each application appends to a file at its start, and the test adds notes to that file.
 * `newest-data.lab.test.ts` has the claims that have moved since a backup.
 *
 * @module-tag long
 */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, enterBoard, startBramble } from "./lab-board.ts";
import { takeRestoredKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-promoted";
const patiently = { timeout: 180_000, interval: 2_000 };
const home = mkdtempSync(join(tmpdir(), "bramble-restored-fleet-"));
const repository = join(home, "backups");
const passwordFile = join(home, "password");
const firstBoards = { lost: "b1", promoted: "b3", forgotten: "b3" };
const apps = Object.keys(firstBoards);
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const inPod = (app: string, script: string) => lab.kubectl(["exec", `${app}-0`, "--", "sh", "-c", script]);
const note = (app: string, text: string) =>
  expect.poll(() => inPod(app, `echo ${text} >>/data/notes && sync`), patiently).toBe("");
const boardOf = (app: string) => kubectl(`get pod ${app}-0 -o jsonpath={.spec.nodeName}`);

async function createApplication(app: string, board: string): Promise<void> {
  const copies = { "bramble.io/copies": "1", "bramble.io/copy-boards": "b2" };
  await kubectl("apply -f -", {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: {
      name: app,
      annotations: { "volume.kubernetes.io/selected-node": board, ...(app === "promoted" && copies) },
    },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
  });
  const isBound = async () => (await kubectl(`get pvc ${app} --no-headers`)).includes("Bound");
  await waitUntil(`${app} is bound`, 60_000, isBound);
  const container = {
    name: "app",
    image: "bramble/hello:1",
    command: ["sh", "-c", "echo start >>/data/notes; trap exit TERM; sleep 9999 & wait"],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const spec = { volumes: [{ name: "data", persistentVolumeClaim: { claimName: app } }], containers: [container] };
  await kubectl("apply -f -", {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: app },
    spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec } },
  });
}

beforeAll(async () => {
  await removeLab(name);
  writeFileSync(passwordFile, "horse");
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, shared: [home], say: () => {} });
  for (const [app, board] of Object.entries(firstBoards)) await createApplication(app, board);
}, 400_000);

afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab), await kubectl("describe pvc"));
});

afterAll(async () => {
  await removeLab(name);
  rmSync(home, { recursive: true });
});

it("gives each claim its newest data, without a further command", async () => {
  for (const app of apps) await note(app, "saved");
  await expect.poll(() => kubectl("describe pvc promoted"), patiently).toContain("the copy on b2 is renewed");
  await kubectl(`create secret generic backups -n kube-system --from-file=${passwordFile}`);
  await kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "BackupSchedule",
    metadata: { name: "nightly" },
    spec: { repository, board: "b1", allowSystemDisk: true, secretName: "backups", suspend: true },
  });
  expect(await bramble("backup now")).toContain("3 claims are saved");

  await note("forgotten", "later");
  await lab.kill("b3");
  await expect.poll(() => kubectl("get node b3 --no-headers"), patiently).toContain("NotReady");
  await bramble("volume promote promoted --yes");
  await note("promoted", "later");

  await lab.kill("b1");
  const board = boardNamed(lab.record, "b1");
  rmSync(boardPaths(name, "b1").bramble, { recursive: true });
  await lab.start("b1");
  const source = `--repository ${repository} --password-file ${passwordFile}`;
  const restore = `backup restore fleet ${source} --keep-board b2 --name b1 --address ${board.address}`;
  await runLongCommand(["timeout", "180", ...enterBoard(lab.record, board), brambleProgram, ...restore.split(" ")]);
  takeRestoredKubeconfig(lab.record);
  await startBramble(lab.record, board);
  await lab.start("b3");

  const startedAfter = (text: string) => new RegExp(`${text}\\n(start\\n)+$`);
  for (const app of apps)
    await expect
      .poll(() => inPod(app, "cat /data/notes"), patiently)
      .toMatch(startedAfter(app === "lost" ? "saved" : "later"));
  expect(await Promise.all(["promoted", "forgotten"].map(boardOf))).toEqual(["b2", "b3"]);
  await expect.poll(() => kubectl("get pvc -o yaml"), patiently).not.toMatch(/FindingData|DataMissing/);
  expect(await bramble("backup now")).toContain("3 claims are saved");
}, 900_000);
