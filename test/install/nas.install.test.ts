/** The third voter as its guide starts it: from the Compose file, in a container without privileges behind published ports. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { architectures } from "#scripts/releasing/architectures.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { makeSingleExecutable } from "#scripts/releasing/single-executable.ts";
import { type Lab, upLab } from "#test/lab/lab.ts";
import { brambleProgram, enterBoard } from "#test/lab/lab-board.ts";
import { startFleet } from "#test/lab/lab-fleet.ts";
import { boardAddress, boardPaths, cgroupOf } from "#test/lab/lab-names.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import { waitUntil } from "#test/lab/wait-until.ts";

const repository = join(import.meta.dirname, "../..");
const name = "test-nas";
let scratch = "";
let lab: Lab;

const onNas = (line: string) =>
  runTool([...enterBoard(lab.record, boardNamed(lab.record, "b3")), "sh", "-c", `cd ${scratch}/voter; ${line}`]);
const bramble = (line: string) => lab.on("b1")([brambleProgram, ...line.split(" ")]);

/** Debian 13's Compose, with that system's own libraries. */
function compose(line: string): Promise<string> {
  const libraries = `$(dirname ${scratch}/compose/usr/lib/*/libc.so.6)`;
  const program = `${libraries}/ld-linux-* --library-path ${libraries} ${scratch}/compose/usr/bin/docker-compose`;
  return onNas(`DOCKER_BUILDKIT=0 ${program} --file voter.compose.yaml ${line}`);
}

/** An engine with its usual networks, and a Debian to build on: the lab reaches no registry. */
async function startEngine(): Promise<void> {
  const { engineData, engineSocket, logs } = boardPaths(name, "b3");
  const groups = `--cgroup-parent=${cgroupOf(name)}/b3 --exec-opt=native.cgroupdriver=cgroupfs`;
  await onNas(
    `setsid dockerd --data-root=${engineData} --host=unix://${engineSocket} ${groups} >${logs}/dockerd.log 2>&1 </dev/null &`,
  );
  await onNas("timeout 60 sh -c 'until docker info >/dev/null 2>&1; do sleep 1; done'");
  await onNas(`tar -C ${scratch}/base -c . | docker import - debian:13-slim`);
}

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-nas-"));
  mkdirSync(join(scratch, "voter"));
  const unpack = (folder: string, ...packages: string[]) =>
    runTool([join(repository, "scripts/unpack-debian"), "trixie", join(scratch, folder), ...packages]);
  await Promise.all([unpack("base", "dash", "coreutils", "libstdc++6", "tzdata"), unpack("compose", "docker-compose")]);
  const architecture = architectures.find((candidate) => candidate.name === process.arch);
  if (architecture === undefined) throw new Error(`no release is made for ${process.arch}: run this on x64 or arm64`);
  await makeSingleExecutable(architecture, scratch, join(scratch, `voter/bramble-linux-${process.arch}`));
  for (const file of ["voter.Dockerfile", "voter.compose.yaml"])
    copyFileSync(join(repository, "packaging", file), join(scratch, "voter", file));
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, voterOnly: true, bramble: false, say: () => {} });
  await startFleet({ ...lab.record, boards: lab.record.boards.slice(0, 2) }, [], () => {});
  await startEngine();
});
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true, force: true });
});

it("joins and votes", async () => {
  const [token] = (await bramble("token create --voter")).split("\n");
  const [board, nas] = [1, 3].map((number) => boardAddress(lab.record.subnet, number));
  writeFileSync(join(scratch, "voter/.env"), `BOARD=${board}\nTOKEN=${token}\nADDRESS=${nas}\n`);
  await compose("up --build --detach");
  expect(await compose("exec -T voter bramble status --wait 60s")).toMatch(/^nas is a voter without pods/);
  await expect.poll(() => bramble("voters list")).toMatch(/^nas .* voter-only/m);
  expect(await compose("exec -T voter cat /proc/1/status")).toMatch(/^Uid:\s+65532.*^CapEff:\s+0+$/ms);
});

it("is the same voter in a new container, and makes the majority with one board", async () => {
  const idOfNas = async () => /^nas +(\S+)/m.exec(await bramble("voters list"))?.[1];
  const before = await idOfNas();
  await compose("up --force-recreate --detach");
  await compose("exec -T voter bramble status --wait 60s");
  expect(await idOfNas()).toBe(before);
  await lab.kill("b1");
  const write = () => lab.kubectl(["--context", "b2", "label", "node", "b2", "--overwrite", "written=yes"]);
  await waitUntil("b2 takes a write", 30_000, () => write().then(Boolean, () => false));
  expect(await compose("logs voter")).not.toMatch(/"level":"error"/);
});
