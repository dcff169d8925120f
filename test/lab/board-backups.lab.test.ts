/**
 * A global service keeps notes in a named volume on two boards. One board gets its backup back, then the namespace, and
 * at last the whole fleet. No note may reach the other board's pod.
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
import { joinAnew } from "./lab-fleet.ts";
import { takeRestoredKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-own-backups";
const patiently = { timeout: 180_000, interval: 2_000 };
const home = mkdtempSync(join(tmpdir(), "bramble-board-backups-"));
const repository = join(home, "backups");
const passwordFile = join(home, "password");
let lab: Lab;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const podOf = (board: string) => kubectl(`get pods --field-selector spec.nodeName=${board} -o name`);
const inPod = async (board: string, script: string) =>
  lab.kubectl(["exec", (await podOf(board)).trim(), "--", "sh", "-c", script]);
const write = (board: string, text: string) =>
  expect.poll(() => inPod(board, `echo ${text} >/data/note && sync`), patiently).toBe("");
const expectNote = (board: string, text: string) =>
  expect.poll(() => inPod(board, "cat /data/note"), patiently).toBe(`${text}\n`);

beforeAll(async () => {
  await removeLab(name);
  writeFileSync(passwordFile, "horse");
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, shared: [home], say: () => {} });
  const notes = {
    image: "bramble/hello:1",
    volumes: ["data:/data"],
    deploy: { mode: "global" },
    stop_grace_period: "1s",
  };
  writeFileSync(
    join(home, "compose.yaml"),
    JSON.stringify({ name: "shop", services: { notes }, volumes: { data: {} } }),
  );
  await bramble(`apply -f ${join(home, "compose.yaml")} -n default`);
  await kubectl(`create secret generic backups -n kube-system --from-file=${passwordFile}`);
  await kubectl("apply -f -", {
    apiVersion: "bramble.io/v1",
    kind: "BackupSchedule",
    metadata: { name: "nightly" },
    spec: { repository, board: "b1", allowSystemDisk: true, secretName: "backups", suspend: true },
  });
}, 400_000);

afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab), await kubectl("describe pvc"));
});

afterAll(async () => {
  await removeLab(name);
  rmSync(home, { recursive: true });
});

it("restores one board, and leaves the other one's pod and data alone", async () => {
  for (const board of ["b1", "b2"]) await write(board, `saved-on-${board}`);
  expect(await bramble("backup now app/shop")).toContain("the fleet's state and 2 claims are saved");
  expect(await bramble("backup list")).toContain("default/data on b1 and b2");
  for (const board of ["b1", "b2"]) await write(board, "later");
  const untouched = await podOf("b1");

  expect(await bramble("backup restore app/shop --board b2")).toContain("application/shop restored on b2");
  await expectNote("b2", "saved-on-b2");
  await expectNote("b1", "later");
  expect(await podOf("b1")).toBe(untouched);
}, 600_000);

it("restores one board's data beside it on another, into a claim that belongs to no board", async () => {
  expect(await bramble("backup restore claim data.b2 --beside --to b1")).toMatch(
    /data.b2-backup-\w+ is restored.* on b1/,
  );
  expect(await kubectl("get pvc -l bramble.io/own-board -o name")).not.toContain("backup");
}, 600_000);

it("brings the deleted application back with its namespace, each claim on its board", async () => {
  await kubectl("delete daemonsets --all");
  await kubectl("delete pvc --all");
  await bramble("backup restore namespace default");
  for (const board of ["b1", "b2"]) await expectNote(board, `saved-on-${board}`);
}, 600_000);

it("goes on without a board that is off", async () => {
  await lab.kill("b2");
  await expect.poll(() => kubectl("get node b2 --no-headers"), patiently).toContain("NotReady");
  await write("b1", "saved-alone");
  expect(await bramble("backup now")).toContain("1 claim are saved; the own claims of b2 are not");
  await write("b1", "later");
  await expect(bramble("backup restore app/shop")).rejects.toThrow(/own data of b2 is not restored.*--board b2/);
  await expectNote("b1", "saved-alone");
}, 600_000);

it("after the loss of both cards, gives each new board the data of its name", async () => {
  const source = `--repository ${repository} --password-file ${passwordFile}`;
  await lab.kill("b1");
  for (const board of ["b1", "b2"]) rmSync(boardPaths(name, board).bramble, { recursive: true });
  const first = boardNamed(lab.record, "b1");
  await lab.start("b1");
  const restore = `backup restore fleet ${source} --name b1 --address ${first.address}`;
  const said = await runLongCommand([
    "timeout",
    "180",
    ...enterBoard(lab.record, first),
    brambleProgram,
    ...restore.split(" "),
  ]);
  expect(said).toContain("The own claims of b1, b2 each wait for a board of that name");
  takeRestoredKubeconfig(lab.record);
  await startBramble(lab.record, first);
  await expectNote("b1", "saved-alone");
  expect(await kubectl("get pvc data.b2 --no-headers")).toContain("Pending");

  await lab.start("b2");
  await joinAnew(lab.record, boardNamed(lab.record, "b2"));
  await expectNote("b2", "saved-on-b2");
}, 600_000);
