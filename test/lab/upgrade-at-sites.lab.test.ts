/**
 * The owner upgrades a working fleet of the last release with `bramble upgrade`. The voters stand at one site. b4 and b5 each
 * stand at another one, behind a NAT router. b4 has a database and a bridge's backlog. b5 is metered, and stays away until the
 * fleet is two releases ahead.
 *
 * @module-tag long
 */

import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { formatFile } from "#migrations/contract/format.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { enterPodNetwork } from "./fleet-daemon-set.ts";
import { containersOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { makeBuild, ownBuild, programOf } from "./lab-builds.ts";
import { boardPaths } from "./lab-names.ts";
import { writeProgram } from "./lab-package.ts";
import { buildPostgres, compareWithLedger, loadPostgres } from "./lab-postgres.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { lastRelease } from "./last-release.ts";
import { type Ledger, openLedger } from "./ledger.ts";
import { mosquittoImageName, writeMosquittoImage } from "./mosquitto-image.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { openSlowDestination, type SlowDestination } from "./slow-destination.ts";
import { eventually } from "./wait-until.ts";

const name = "test-site-upgrade";
const voters = ["b1", "b2", "b3"];
const boards = [...voters, "b4", "b5"];
/** `hello` on each board, the diary, the database and the sensor. */
const podCount = boards.length + 3;
const nextVersion = "98.0.0";
const laterVersion = "99.0.0";
const backlog = Array.from({ length: 200 }, (_, index) => index + 1);
const composeFile = `name: kiosk
services:
  hello:
    image: ${sampleImageName}
    deploy: {mode: global}
  diary:
    image: ${sampleImageName}
    volumes: ["pages:/pages"]
    deploy: {placement: {constraints: ["node.hostname == b5"]}}
volumes:
  pages:
`;

const servers = new AsyncDisposableStack();
let lab: Lab;
let user: LabUser;
let ledger: Ledger;
let destination: SlowDestination;
let before: Awaited<ReturnType<typeof describeWork>>;

/** Runs a build's command on the owner's laptop, without the time limit of `user.bramble`. */
function bramble(build: string, line: string): Promise<string> {
  const onLaptop = ["env", `--chdir=${user.folder}`, `HOME=${user.folder}`, `KUBECONFIG=${lab.kubeconfig}`] as const;
  return runLongCommand([...onLaptop, programOf(build), ...line.split(" ")]);
}

function readLog(board: string): string {
  return readFileSync(join(boardPaths(name, board).logs, "bramble.log"), "utf8");
}

async function runIn(board: string, container: string, script: string): Promise<string> {
  const id = await lab.docker(board, "ps", "--quiet", `--filter=label=bramble.io/container=${container}`);
  return lab.docker(board, "exec", id.trim(), "sh", "-c", script);
}

/** A restart gives a container a new ID, and a rollout makes a new revision or ReplicaSet. */
async function describeWork() {
  const kinds = "daemonsets,controllerrevisions,deployments,replicasets,pods,pvc";
  return {
    containers: await Promise.all(boards.map((board) => containersOn(lab, board))),
    objects: await user.kubectl(`get ${kinds} -o custom-columns=KIND:.kind,NAME:.metadata.name,UID:.metadata.uid`),
  };
}

async function listVersions(): Promise<readonly string[]> {
  const versions = await user.kubectl("get nodes -o jsonpath={..kubeletVersion}");
  return versions.replaceAll("v1.34.0+bramble.", "").split(" ");
}

function publish(readings: readonly number[]): Promise<string> {
  const send = "mosquitto_pub -h readings -q 1 -t sensors/soil -m $n";
  return runIn("b4", "main", `for n in ${readings.join(" ")}; do ${send} || exit; done`);
}

/** Without repetitions: a reading whose acknowledgement was cut off is sent again. */
const listArrived = () => [...new Set(destination.read)].map((line) => Number(line.replace("sensors/soil ", "")));

/** A new file in the database's volume reaches the copy, which is at the voters' site. */
async function expectCopyToFollow(file: string): Promise<void> {
  const volume = await user.kubectl("get pvc data -o jsonpath={.spec.volumeName}");
  const hasFile = (board: string) =>
    existsSync(`${boardPaths(name, board).bramble}/volumes/.copy-${volume}/files/${file}`);
  await eventually(() => runIn("b4", "postgres", `echo written > /data/${file}`));
  await eventually(() => expect(voters.filter(hasFile)).toHaveLength(1));
}

async function startFleet(): Promise<void> {
  await removeLab(name);
  lab = await upLab({
    name,
    boards: boards.length,
    voters: voters.length,
    sites: 2,
    bramble: true,
    empty: true,
    systems: [],
    builds: Object.fromEntries(boards.map((board) => [board, lastRelease.commit])),
    package: { version: lastRelease.release, trialSeconds: 32 },
    runOptions: { b5: ["--metered"] },
    say: () => {},
  });
  user = await addLabUser(lab, "farm");
  const archive = join(user.folder, "mosquitto.tar");
  await Promise.all([writeMosquittoImage(archive), loadPostgres(lab)]);
  await lab.load(archive);
  ledger = servers.use(await openLedger(lab));
  destination = servers.use(await openSlowDestination(lab, 1));
}

/** The owner still has the last release's command. */
async function startWork(): Promise<void> {
  const released = await makeBuild(lastRelease.commit);
  const claimAnnotations = { "bramble.io/copies": "1", "bramble.io/copy-interval": "20s" };
  const spec = { url: destination.url, send: [{ topic: "sensors/#" }] };
  await user.create(
    ...buildPostgres(ledger, { boards: ["b4"], claimAnnotations }),
    { apiVersion: "bramble.io/v1", kind: "MqttBridge", metadata: { name: "readings" }, spec },
    sampleWorkload("Deployment", "sensor", { board: "b4", container: { image: mosquittoImageName } }),
  );
  writeFileSync(join(user.folder, "compose.yaml"), composeFile);
  await bramble(released, "apply -f compose.yaml -n farm");
  await bramble(released, "upgrade trust");
  await user.readyPods(podCount);
  await runIn("b5", "diary", "echo dear diary > /pages/page");
  await ledger.next();
  await eventually(() => publish([0]));
  await eventually(() => expect(listArrived()).toEqual([0]));
  destination.door.shut();
  await publish(backlog);
  await expectCopyToFollow("before");
}

beforeAll(async () => {
  await startFleet();
  await startWork();
  before = await describeWork();
}, 900_000);
afterAll(async () => {
  await servers.disposeAsync();
  await removeLab(name);
});

/** Signs a release of this checkout, and returns its folder. `beforeRun` is a line of shell. */
async function makeRelease(version: string, beforeRun?: string): Promise<string> {
  mkdirSync(join(user.folder, version));
  const program = join(user.folder, version, `bramble-linux-${process.arch}`);
  writeProgram(program, version, beforeRun);
  appendFileSync(program, `# so that ${version} travels in many pieces\n`.repeat(100_000));
  await bramble(ownBuild, `release sign ${version} --key .kube/bramble.key --as ${version}`);
  return version;
}

const hasFormat = (board: string) => existsSync(join(boardPaths(name, board).bramble, formatFile));

it("a board goes back from a program that crashes during its trial, which has migrated nothing", async () => {
  expect(await listVersions()).toEqual(boards.map(() => lastRelease.release));
  await bramble(ownBuild, "snapshot save before-upgrade.snapshot");
  const crashing = await makeRelease("97.0.0", "( (sleep 20; kill -KILL $$) & )");
  await expect(bramble(ownBuild, `upgrade --to ${crashing}`)).rejects.toThrow(
    "97.0.0 was undone, and 0.9.0 runs again",
  );
  await eventually(async () => expect(await listVersions()).toEqual(boards.map(() => lastRelease.release)));
  expect(boards.filter(hasFormat)).toEqual([]);
}, 900_000);

it("the boards that are there take the new release, and then migrate their data", async () => {
  await lab.unplug("b5");
  await lab.kubectl(["wait", "node/b5", "--for=condition=Ready=Unknown", "--timeout=300s"]);
  const release = await makeRelease(nextVersion);
  expect(await bramble(ownBuild, `upgrade --to ${release}`)).toContain(`4 of 5 boards run ${nextVersion}`);
  await eventually(() => expect(boards.filter(hasFormat)).toEqual([...voters, "b4"]));
  await eventually(() => expect(voters.map(readLog).join()).toContain("the fleet's state has the current format"));
}, 900_000);

it("a board that returns two releases later keeps its pods, and is upgraded", async () => {
  const release = await makeRelease(laterVersion, `export BRAMBLE_BUILD_PREVIOUS=${nextVersion}`);
  expect(await bramble(ownBuild, `upgrade --to ${release}`)).toContain(`4 of 5 boards run ${laterVersion}`);
  await bramble(ownBuild, "upgrade pause");
  await lab.plug("b5");
  const slowly = { timeout: 240_000, interval: 3_000 };
  const status = () => bramble(ownBuild, "status").catch(String);
  await expect.poll(status, slowly).toContain("its release 0.9.0 is too old for the fleet");
  expect(await containersOn(lab, "b5")).toEqual(before.containers.at(-1));
  await bramble(ownBuild, "upgrade resume --no-wait");
  await expect.poll(() => bramble(ownBuild, "upgrade status"), slowly).toContain(`5 of 5 boards run ${laterVersion}`);
  expect(await listVersions()).toEqual(boards.map(() => laterVersion));
}, 1_200_000);

it("the whole backlog arrives in order when the destination returns", async () => {
  const latest = backlog.length + 1;
  await publish([latest]);
  expect(listArrived()).toEqual([0]);
  destination.door.reopen();
  await eventually(() => expect(listArrived()).toEqual([0, ...backlog, latest]));
});

it("the database has every row that it has acknowledged, and its copy goes on", async () => {
  await ledger.next();
  expect((await compareWithLedger(lab, "farm", "b4", ledger)).missing).toEqual([]);
  await expectCopyToFollow("after");
});

it("pods at different sites reach each other", async () => {
  const pods = (await user.readyPods(podCount)).filter(({ spec }) => spec.containers[0]?.name === "hello");
  const oneOfEachSite = ["b1", "b4", "b5"];
  for (const from of oneOfEachSite) {
    const inPod = await enterPodNetwork(lab, from);
    for (const to of oneOfEachSite.filter((board) => board !== from)) {
      const address = pods.find(({ spec }) => spec.nodeName === to)?.status.podIP;
      await eventually(() => inPod(["curl", "-sSf", "--noproxy", "*", "--max-time", "4", `${address}:8080`]));
    }
  }
});

it("no container has restarted, no rollout has begun, and the Compose volume has its file", async () => {
  expect(await describeWork()).toEqual(before);
  expect(await runIn("b5", "diary", "cat /pages/page")).toBe("dear diary\n");
  expect(await bramble(ownBuild, "volume trash list")).toContain("The trash is empty");
});

it("the new command applies the same Compose file without a rollout", async () => {
  await bramble(ownBuild, "apply -f compose.yaml -n farm");
  for (const workload of ["daemonset/hello", "deployment/diary"])
    await user.kubectl(`rollout status ${workload} --timeout=120s`);
  expect(await describeWork()).toEqual(before);
});

it("no board has logged an error, or a message that it could not read", () => {
  const lines = boards.flatMap((board) => readLog(board).split("\n"));
  expect(lines.filter((line) => /"level":"error"|invalid (message|object)|report refused/.test(line))).toEqual([]);
});
