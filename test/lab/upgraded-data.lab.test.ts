/**
 * A fleet of an earlier release with data is upgraded, and each board goes back and forward again. b1 is the only voter.
 *
 * @module-tag long
 */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "../../src/platform/host/run-command.ts";
import { earlierReleases } from "./earlier-releases.ts";
import { containersOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { makeBuild, ownBuild, programOf } from "./lab-builds.ts";
import { boardPaths } from "./lab-names.ts";
import { buildPostgres, compareWithLedger, loadPostgres } from "./lab-postgres.ts";
import { addLabUser } from "./lab-user.ts";
import { openLedger } from "./ledger.ts";
import { mosquittoImageName, writeMosquittoImage } from "./mosquitto-image.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { openSlowDestination } from "./slow-destination.ts";
import { stockFleet } from "./stock-fleet.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-upgraded-data";
const releasesWithTrash = earlierReleases.filter(({ release }) => release >= "0.6.0");
const releasesWithBridges = earlierReleases.filter(({ release }) => release >= "0.7.0");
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

describe.each(releasesWithTrash)("a fleet of release $release", ({ commit: released }) => {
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

describe.each(releasesWithBridges)("a fleet of release $release at work", ({ commit: released }) => {
  beforeAll(() => startStockedFleet(released), 600_000);
  afterAll(() => removeLab(name));

  it("keeps a database's rows, a Compose project's file and a bridge's backlog, and restarts no container", async () => {
    const user = await addLabUser(lab, "farm");
    const archive = join(user.folder, "mosquitto.tar");
    await Promise.all([writeMosquittoImage(archive), loadPostgres(lab)]);
    await lab.load(archive);
    using ledger = await openLedger(lab);
    await using destination = await openSlowDestination(lab, 1);
    const spec = { url: destination.url, send: [{ topic: "sensors/#" }] };
    await user.create(
      ...buildPostgres(ledger, { boards: ["b2"] }),
      { apiVersion: "bramble.io/v1", kind: "MqttBridge", metadata: { name: "readings" }, spec },
      sampleWorkload("Deployment", "sensor", { board: "b2", container: { image: mosquittoImageName } }),
    );
    await ledger.next();
    const publish = (numbers: readonly number[]) =>
      user.kubectl(
        "exec deployment/sensor -- sh -c",
        `for n in ${numbers.join(" ")}; do mosquitto_pub -h readings -q 1 -t sensors/soil -m $n || exit; done`,
      );
    // A reading whose acknowledgement was cut off is sent again.
    const listRead = () => [...new Set(destination.read)];
    await expect.poll(() => publish([0]), patiently).toBe("");
    await expect.poll(listRead, patiently).toEqual(["sensors/soil 0"]);
    destination.door.shut();
    const backlog = Array.from({ length: 200 }, (_, index) => index + 1);
    await publish(backlog);

    const running = await containers();
    for (const board of ["b2", "b1"]) await install(board, ownBuild);
    expect(listRead()).toHaveLength(1);
    destination.door.reopen();
    await expect.poll(listRead, patiently).toEqual([0, ...backlog].map((number) => `sensors/soil ${number}`));
    await ledger.next();
    expect((await compareWithLedger(lab, "farm", "b2", ledger)).missing).toEqual([]);
    expect(await kubectl("exec -n home deployment/diary -- cat /pages/page")).toBe(text);
    expect(await containers()).toEqual(running);
  });
});
