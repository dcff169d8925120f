/**
 * A fleet of the last release is upgraded board by board, and one board goes back.
 *
 * @module-tag long
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { FleetApi } from "./fleet-api.ts";
import { askFromPod, containersOn, podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { ownBuild } from "./lab-builds.ts";
import { boardPaths } from "./lab-names.ts";
import { lastRelease } from "./last-release.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-mixed-fleet";
const boards = ["b1", "b2", "b3"];
const sample = join(import.meta.dirname, "../../config/samples/hello-daemonset.yaml");
const configMaps = "/api/v1/namespaces/default/configmaps";
const policy = "apiVersion: bramble.io/v1\nkind: RolloutPolicy\nmetadata: {name: careful}\nspec: {}\n";

describe("a fleet of the last release", () => {
  const { commit } = lastRelease;
  let lab: Lab;
  let running: string[][];
  const kubectl = (board: string, line: string, input?: string) =>
    lab.kubectl(["--context", board, ...line.split(" ")], input);
  const bramble = (line: string) => runCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
  const containers = () => Promise.all(boards.map((board) => containersOn(lab, board)));
  const logOf = (board: string) => readFileSync(join(boardPaths(name, board).logs, "bramble.log"), "utf8");
  const versionOf = (board: string) =>
    kubectl(board, `get node ${board} -o jsonpath={.status.nodeInfo.kubeletVersion}`).catch(() => undefined);

  async function install(board: string, build: string): Promise<void> {
    const before = await versionOf(board);
    await lab.install(board, build);
    await waitUntil(
      `${board} runs ${build}`,
      60_000,
      async () => ![before, undefined].includes(await versionOf(board)),
    );
  }

  /** Every voter takes a Deployment, which the leader rolls out once, and what ran before runs on. */
  async function expectWork(): Promise<void> {
    for (const board of boards) await kubectl(board, `create deployment via-${board} --image=bramble/hello:1`);
    for (const board of boards) await kubectl(board, `rollout status deployment via-${board} --timeout=60s`);
    expect((await kubectl("b1", "get replicasets -o name")).trim().split("\n")).toHaveLength(1 + boards.length);
    await kubectl("b1", "delete deployment via-b1 via-b2 via-b3 --cascade=foreground");
    for (const { board, address } of await podsOn(lab, "hello", boards))
      expect(await askFromPod(lab, "b2", address)).toContain(`on ${board}`);
    // Voters compare their states after so many entries.
    const apis = lab.record.boards.map(
      (board) => new FleetApi(name, board, { keepsConnection: true, isPatient: true }),
    );
    for (let count = 0; count < 256; count += 1)
      await apis[count % apis.length]?.send("POST", configMaps, { metadata: { generateName: "entry-" } });
    await expect.poll(containers, { timeout: 60_000 }).toEqual(running);
  }

  beforeAll(async () => {
    await removeLab(name);
    const builds = Object.fromEntries(boards.map((board) => [board, commit]));
    lab = await upLab({ name, boards: 3, voters: 3, bramble: true, builds, systems: [], say: () => {} });
    await lab.kubectl(["apply", "-f", sample]);
    await kubectl("b1", "create deployment web --image=bramble/hello:1 --replicas=2");
    await kubectl("b1", "rollout status deployment web --timeout=60s");
    await podsOn(lab, "hello", boards);
    running = await containers();
  });
  afterAll(() => removeLab(name));

  it("works with one upgraded voter", async () => {
    await install("b2", ownBuild);
    await expectWork();
  });

  it("works when that voter leads", async () => {
    await bramble("voters transfer b2");
    await expectWork();
  });

  it("migrates its state only when all voters have the new release", async () => {
    const isMigrated = () => boards.map(logOf).join().includes("the fleet's state has the current format");
    await kubectl("b2", "create -f -", policy);
    expect(isMigrated()).toBe(false);
    for (const board of ["b3", "b1"]) await install(board, ownBuild);
    await waitUntil("the state is migrated", 60_000, isMigrated);
  });

  it("works with that state under a leader that has gone back", async () => {
    await install("b3", commit);
    await bramble("voters transfer b3");
    await expectWork();
    expect(await kubectl("b1", "get rolloutpolicies -o name")).toContain("careful");
  });

  it("tells that voter of its removal when it returns", async () => {
    await bramble("voters transfer b1");
    await lab.kill("b3");
    await bramble("voters remove b3");
    await lab.start("b3");
    await waitUntil("b3 is a plain board", 60_000, () => logOf("b3").includes("no longer a voter"));
  });

  it("has logged no error, such as of states that differ, and no message that a board could not read", () => {
    const lines = boards.flatMap((board) => logOf(board).split("\n"));
    expect(lines.filter((line) => /"level":"error"|invalid (message|object)|report refused/.test(line))).toEqual([]);
  });
});
