/**
 * A fleet of the last release with data is upgraded, and each board goes back and forward again. b1 is the only voter.
 *
 * @module-tag long
 */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { containersOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { makeBuild, ownBuild, programOf } from "./lab-builds.ts";
import { boardPaths } from "./lab-names.ts";
import { lastRelease } from "./last-release.ts";
import { removeLab } from "./remove-lab.ts";
import { stockFleet } from "./stock-fleet.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-upgraded-data";
const boards = ["b1", "b2"];
const text = "kept since 0.6.0\n";
const patiently = { timeout: 120_000, interval: 1_000 };
let lab: Lab;
let notesVolume: string;

const kubectl = (line: string) => lab.kubectl(line.split(" "));
const bramble = (line: string) => runCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const volumesOn = (board: string) => `${boardPaths(name, board).bramble}/volumes`;
const containers = () => Promise.all(boards.map((board) => containersOn(lab, board)));
const inNotes = (script: string) => lab.kubectl(["exec", "-n", "shop", "notes-0", "--", "sh", "-c", script]);
const inCopy = (file: string) => lab.on("b2")(["cat", `${volumesOn("b2")}/.copy-${notesVolume}/files/${file}`]);

/** The files in both boards' trash that hold the text. */
async function trashed(): Promise<readonly string[]> {
  const find = (board: string) =>
    lab.on(board)(["find", volumesOn(board), "-path", "*/.trash/*", "-name", "page", "-exec", "cat", "{}", "+"]);
  return (await Promise.all(boards.map(find)))
    .join("")
    .split(/(?<=\n)/)
    .filter(Boolean);
}

/** Also waits until the board does its work again: a new file reaches the copy. */
async function install(board: string, build: string): Promise<void> {
  const readVersion = () =>
    kubectl(`get node ${board} -o jsonpath={.status.nodeInfo.kubeletVersion}`).catch(() => undefined);
  const before = await readVersion();
  await lab.install(board, build);
  await waitUntil(`${board} runs ${build}`, 120_000, async () => ![before, undefined].includes(await readVersion()));
  const stamp = `${board}-${Date.now()}`;
  await expect.poll(() => inNotes(`echo ${stamp} > /notes/stamp`), patiently).toBe("");
  await expect.poll(() => inCopy("stamp"), patiently).toBe(`${stamp}\n`);
}

async function startStockedFleet(released: string): Promise<void> {
  await removeLab(name);
  const builds = { b1: released, b2: released };
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, builds, systems: [], say: () => {} });
  await stockFleet(lab, programOf(await makeBuild(released)));
  notesVolume = await kubectl("get pvc -n shop notes -o jsonpath={.spec.volumeName}");
}

describe("a fleet of the last release", () => {
  const released = lastRelease.commit;
  beforeAll(() => startStockedFleet(released), 600_000);
  afterAll(() => removeLab(name));

  it("an upgrade restarts no container, and records that each volume exists, and its position", async () => {
    const running = await containers();
    for (const board of ["b2", "b1"]) await install(board, ownBuild);
    await expect
      .poll(() => kubectl("get pv -o jsonpath={.items[*].metadata.annotations.bramble\\.io/created}"), patiently)
      .toBe("true true true");
    await expect
      .poll(() => kubectl("get pv -o jsonpath={.items[*].status.position.generation}"), patiently)
      .toBe("0 0 0");
    await bramble("backup now");
    expect(await containers()).toEqual(running);
  });

  it("claims of the earlier release go to the trash", async () => {
    await lab.kubectl(["exec", "-n", "shop", "daemonset/hello", "--", "sh", "-c", `printf '${text}' > /data/page`]);
    await kubectl("delete -n shop daemonset/hello pvc/data");
    await kubectl("delete namespace home");
    await expect.poll(trashed, patiently).toEqual([text, text]);
  });

  it.each(["b2", "b1"])("%s goes back and forward again, and keeps volume, copy, trash and image", async (board) => {
    const running = await containers();
    for (const build of [released, ownBuild]) {
      await install(board, build);
      expect([await inNotes("cat /notes/note"), await inCopy("note")]).toEqual([text, text]);
      expect(await trashed()).toEqual([text, text]);
      expect(await containers()).toEqual(running);
    }
    await expect.poll(() => bramble("image list"), patiently).toMatch(/^idle:1 .* 2 of 2$/m);
    expect(await bramble("volume strays")).toContain("No board has a stray");
  });

  it("a claim comes back from that trash with its data", async () => {
    await expect.poll(() => bramble("volume trash list"), patiently).toContain("pages");
    await bramble("volume trash restore pages -n home");
    const volume = await kubectl("get pvc -n home pages -o jsonpath={.spec.volumeName}");
    const board = await kubectl(`get pv ${volume} -o jsonpath={.metadata.labels.bramble\\.io/board}`);
    expect(await lab.on(board)(["cat", `${volumesOn(board)}/${volume}/page`])).toBe(text);
  });
});
