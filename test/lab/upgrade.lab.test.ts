/**
 * A fleet upgrades itself through `bramble upgrade`: two broken releases, a good one while a board is away, and the way back.
 *
 * @module-tag long
 */
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { containersOn, podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { writeProgram } from "./lab-package.ts";
import { leaderOf } from "./leader.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-upgrade";
const voters = ["b1", "b2", "b3"];
const boards = [...voters, "b4", "b5"];
const sample = join(import.meta.dirname, "../../config/samples/hello-daemonset.yaml");

let lab: Lab;
let scratch: string;
let running: string[][];

const local = (line: string) => runLongCommand([brambleProgram, ...line.split(" ")]);
const bramble = (line: string) => local(`${line} --kubeconfig ${lab.kubeconfig}`);
const asUpgrader = (line: string) => local(`${line} --kubeconfig ${scratch}/ci.json`);
const containers = (names: readonly string[]) => Promise.all(names.map((board) => containersOn(lab, board)));
const versions = async () =>
  (await lab.kubectl(["get", "nodes", "-o", "jsonpath={..kubeletVersion}"])).replaceAll("v1.34.0+bramble.", "");
const hasStaged = (board: string) => existsSync(join(boardPaths(name, board).directory, "versions"));
const restartTime = (board: string) =>
  /"time":"?([^",]+)[^\n]*restarting with another version/.exec(
    readFileSync(join(boardPaths(name, board).logs, "bramble.log"), "utf8"),
  )?.[1];

async function makeRelease(version: string, beforeRun?: string): Promise<string> {
  const directory = join(scratch, version);
  mkdirSync(directory);
  const program = join(directory, `bramble-linux-${process.arch}`);
  writeProgram(program, version, beforeRun);
  appendFileSync(program, "# so that the file travels in many pieces\n".repeat(100_000));
  await local(`release sign ${directory} --key ${scratch}/farm.key --as ${version}`);
  return directory;
}

beforeAll(async () => {
  await removeLab(name);
  scratch = mkdtempSync(join(tmpdir(), "upgrade-"));
  const packaged = { version: "1.0.0", trialSeconds: 24 };
  lab = await upLab({ name, boards: 5, voters: 3, bramble: true, package: packaged, systems: [], say: () => {} });
  await lab.kubectl(["apply", "-f", sample]);
  await podsOn(lab, "hello", boards);
  running = await containers(boards);
  await local(`release keygen ${scratch}/farm`);
  expect(await bramble(`upgrade trust ${scratch}/farm.pub`)).toContain("5 of 5 boards have stored that");
});
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true });
});

it("upgrading is a right of its own, without that to load images or to set keys", async () => {
  const kubectl = (line: string, input?: string) => lab.kubectl(line.split(" "), input);
  await kubectl("create serviceaccount ci");
  await kubectl("create clusterrolebinding admin --clusterrole=admin --serviceaccount=default:ci");
  const config = JSON.parse(await kubectl("config view --minify --flatten -o json"));
  const request = JSON.stringify({ apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} });
  const issued = await kubectl("create --raw /api/v1/namespaces/default/serviceaccounts/ci/token -f -", request);
  config.users[0].user = { token: JSON.parse(issued).status.token };
  writeFileSync(join(scratch, "ci.json"), JSON.stringify(config));
  await expect(asUpgrader("upgrade status")).rejects.toThrow(/cannot get resource "upgrades"/);
  await kubectl("create clusterrolebinding ci --clusterrole=bramble:upgrader --serviceaccount=default:ci");
  await local(`release keygen ${scratch}/next`);
  const change = `upgrade trust ${scratch}/next.pub --sign-with ${scratch}/farm.key`;
  await expect(asUpgrader(change)).rejects.toThrow(/cannot update resource "releasetrusts"/);
});

it("the first board undoes a program that does not start, and no second board gets it", async () => {
  const broken = await makeRelease("1.0.1", "exit 1");
  await expect(asUpgrader(`upgrade --to ${broken}`)).rejects.toThrow(
    /stopped: b4: 1.0.1 was undone, and 1.0.0 runs again/,
  );
  expect(boards.filter(hasStaged)).toEqual(["b4"]);
  expect(await versions()).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
  expect(await lab.on("b1")([brambleProgram, "status"])).toContain("warning: The upgrade to 1.0.1 has stopped");
});

it("a canary goes back if its program begins to crash at every start after the trial", async () => {
  const trigger = join(boardPaths(name, "b4").directory, "versions", "crash");
  const crash = `[ ! -e ${trigger} ] || exit 1; ( (until [ -e ${trigger} ]; do sleep 1; done; kill -KILL $$) & )`;
  const late = await makeRelease("1.0.2", crash);
  const spec = { stages: [{ name: "canary", count: 1, waitSeconds: 3_600 }, { name: "rest" }] };
  const policy = { apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "careful" }, spec };
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify(policy));
  await bramble(`upgrade --to ${late} --policy careful --no-wait`);
  const status = () => lab.kubectl(["get", "upgrade", "fleet", "-o", "jsonpath={.status.phase}: {.status.message}"]);
  const slowly = { timeout: 90_000, interval: 2_000 };
  await expect.poll(status, slowly).toBe("Running: the stage canary is being watched: b4");
  expect(await versions()).toBe("1.0.0 1.0.0 1.0.0 1.0.2 1.0.0");
  writeFileSync(trigger, "");
  await expect.poll(status, slowly).toMatch(/^Stopped: b4: 1.0.2 was undone, and 1.0.0 runs again: after its trial/);
  expect(await versions()).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
  expect(await containers(boards)).toEqual(running);
});

it("upgrades the boards that are there, the leader last, and restarts no container", async () => {
  const good = await makeRelease("1.1.0");
  const leader = await leaderOf(lab);
  await lab.unplug("b5");
  await lab.kubectl(["wait", "node/b5", "--for=condition=Ready=Unknown", "--timeout=25s"]);
  expect(await bramble(`upgrade --to ${good} --dry-run`)).toMatch(/b5 .* upgrade when it returns/);
  await bramble(`upgrade --to ${good} --no-wait`);
  await expect(bramble(`upgrade --to ${good}`)).rejects.toThrow("a fleet has one at a time");
  expect(await bramble("upgrade status --wait")).toContain("4 of 5 boards run 1.1.0");
  expect(await versions()).toBe("1.1.0 1.1.0 1.1.0 1.1.0 1.0.0");
  const order = voters.toSorted((one, other) => `${restartTime(one)}`.localeCompare(`${restartTime(other)}`));
  expect(order.at(-1)).toBe(leader);
  expect(await containers(boards)).toEqual(running);
});

it("a board that was away catches up, and the fleet keeps the release for later ones", async () => {
  await lab.plug("b5");
  // The status names the board's step and what it waits for, so a failure shows where it stood.
  await expect.poll(() => bramble("upgrade status"), { timeout: 90_000 }).toContain("5 of 5 boards run");
  expect(await lab.kubectl(["get", "loadedimages", "-o", "name"])).toContain("release");
});

it("goes back without a download", async () => {
  expect(await bramble("upgrade back")).toContain("5 of 5 boards are without 1.1.0");
  expect(await versions()).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
  expect(await containers(boards)).toEqual(running);
});

it("a board reports the key that it was given by hand", async () => {
  await local(`upgrade trust --local ${scratch}/next.pub --data-dir ${boardPaths(name, "b4").bramble}`);
  const key = readFileSync(`${scratch}/next.pub`, "utf8").trim().split("\n").at(-1);
  const report = () =>
    lab.kubectl(["get", "node", "b4", "-o", "jsonpath={.metadata.annotations.bramble\\.io/upgrade}"]);
  await expect.poll(report, { timeout: 60_000 }).toContain(key);
});
