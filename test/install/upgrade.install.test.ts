/** Five installed systems with three voters upgrade themselves under load, and return from each kind of broken build. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { programDirectory } from "#capabilities/upgrades/linux/program-directory.ts";
import { messageOf } from "#lib/errors.ts";
import { architectures } from "#scripts/releasing/architectures.ts";
import { makeDebianPackage } from "#scripts/releasing/debian-package.ts";
import { packageMin } from "#scripts/releasing/package-min.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { writeSampleImage } from "#scripts/sample-image.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { bootDebian, type DebianRoot, layLan, makeDebianArchive, removeLan } from "./debian-root.ts";
import { Load, type Tally } from "./upgrade/load.ts";

const repository = join(import.meta.dirname, "../..");
const old = packageMin;
const next = `${packageMin}.1`;
const later = `${packageMin}.2`;
const executable = `bramble-linux-${process.arch}`;
const scratch = mkdtempSync(join(tmpdir(), "bramble-upgrade-"));
const boards: DebianRoot[] = [];
const load = new Load(boards);
let containers: readonly string[] = [];
let counted: ReadonlyMap<string, Tally> = new Map();

function board(number: number): DebianRoot {
  const found = boards[number - 1];
  if (found === undefined) throw new Error("the systems did not boot");
  return found;
}

const bramble = (...words: string[]) => board(1).run("bramble", ...words);
const onAll = <T>(ask: (board: DebianRoot) => Promise<T>) => Promise.all(boards.map(ask));
const service = async ({ run }: DebianRoot, property: string) =>
  (await run("systemctl", "show", "bramble", "--value", `--property=${property}`)).trim();
const runningFile = async (each: DebianRoot) =>
  (await each.run("readlink", `/proc/${await service(each, "MainPID")}/exe`)).trim();
const has = ({ directory }: DebianRoot, name: string) => existsSync(join(directory, programDirectory, name));
const startedContainers = () =>
  onAll(({ run }) =>
    run(
      "sh",
      "-c",
      "docker inspect --format '{{.Name}} {{.State.StartedAt}} {{.State.Status}}' $(docker ps -aq) | sort",
    ),
  );
const reportedVersions = async () => (await bramble("get", "nodes")).match(/(?<=bramble\.)\S+/g);

async function build(version: string, name: string): Promise<void> {
  const flags = [
    "--arch",
    process.arch,
    "--out",
    join(scratch, "files", name),
    "--compression",
    "gzip",
    "--no-figures",
  ];
  await runTool([
    "env",
    `BRAMBLE_BUILD_VERSION=${version}`,
    process.execPath,
    join(repository, "scripts/release.ts"),
    ...flags,
  ]);
}

beforeAll(async () => {
  const archive = process.env["BRAMBLE_DEBIAN_ARCHIVE"] || join(scratch, "debian.tar");
  await Promise.all([build(old, "old"), build(next, "next"), existsSync(archive) || makeDebianArchive(archive)]);
  await writeSampleImage(join(scratch, "files/hello.tar"));
  await layLan();
  for (const index of [1, 2, 3, 4, 5]) {
    const each = await bootDebian(archive, scratch, index);
    boards.push(each);
    await runTool(["cp", "--archive", "--link", join(scratch, "files"), join(each.directory, "release")]);
    await each.run("docker", "load", "--input", "/release/hello.tar");
    const role = index <= 3 ? ["--voter"] : [];
    const token = index === 1 ? undefined : /BR1\S+/.exec(await bramble("token", "create", ...role))?.[0];
    // The last one is a system without dpkg.
    if (index === 5) await each.run("mv", "/usr/bin/dpkg", "/usr/bin/dpkg.aside");
    const joining = token === undefined ? [] : ["--join", board(1).address, "--token", token, ...role];
    await each.run("bash", "/release/old/install.sh", "--no-packages", ...joining);
  }
  await bramble("release", "keygen", "/root/farm");
  await bramble("upgrade", "trust", "/root/farm.pub");
  await load.start(board(1), boards.slice(0, 3));
  containers = await startedContainers();
});

afterAll(async () => {
  load.stop();
  for (const each of boards) await each.stop();
  await removeLan();
  rmSync(scratch, { recursive: true, force: true });
});

/** Since the last call, every client had answers and no failure. No container has restarted, and no write is lost. */
async function expectUndisturbed(): Promise<void> {
  const before = counted;
  const now = await load.tallies();
  counted = now;
  const since = [...now].map(([client, { answered, failures }]) => ({
    client,
    answered: answered - (before.get(client)?.answered ?? 0),
    failures: failures.slice(before.get(client)?.failures.length),
  }));
  const written = [...load.written];
  const stored = new Set((await bramble("get", "configmaps", "-o", "name")).match(/write-\d+/g));
  const requests = since.reduce((sum, { answered }) => sum + answered, 0);
  console.log(`${requests} requests were answered; ${written.length} writes have been acknowledged so far`);
  expect(since.filter(({ answered, failures }) => answered === 0 || failures.length > 0)).toEqual([]);
  expect(await startedContainers()).toEqual(containers);
  expect(written.length).toBeGreaterThan(0);
  expect(written.filter((name) => !stored.has(name))).toEqual([]);
}

/** A signed release whose program is the good one, except that it does this before `bramble run`. */
async function releaseWith(fault: string): Promise<string> {
  const path = join(board(1).directory, "root/broken");
  rmSync(path, { recursive: true, force: true });
  mkdirSync(path);
  writeFileSync(
    join(path, executable),
    `#!/bin/sh\nif [ "$1" = run ]; then ${fault}\nfi\nexec /release/next/${executable} "$@"\n`,
  );
  await bramble("release", "sign", "/root/broken", "--key", "/root/farm.key", "--as", next);
  return "/root/broken";
}

it("refuses a release that is unsigned, of another key, or cut short, and restarts nothing", async () => {
  const processes = await onAll((each) => service(each, "MainPID"));
  const refusal = (path: string) => bramble("upgrade", "--to", path).then(() => "accepted", messageOf);
  expect(await refusal("/release/next")).toContain("is not signed");
  const path = await releaseWith(":");
  await bramble("release", "keygen", "/root/other");
  await bramble("release", "sign", path, "--key", "/root/other.key");
  expect(await refusal(path)).toContain("is signed with the key");
  await bramble("release", "sign", path, "--key", "/root/farm.key");
  await board(1).run("truncate", "--size=-1", `${path}/${executable}`);
  expect(await refusal(path)).toContain(executable);
  expect(await onAll((each) => service(each, "MainPID"))).toEqual(processes);
});

/** As if the kernel refused the new program's rules. Those of the old one stay. */
const failingNft = `mkdir -p /opt/broken; PATH=/opt/broken:$PATH
printf '#!/bin/sh\\n[ "$1" = --version ] && exec /usr/sbin/nft --version\\n' >/opt/broken/nft; chmod +x /opt/broken/nft`;

it.each([
  ["does not start", "exit 1", /ended within/],
  ["hangs before it is ready", "exec sleep 3600", /hung, or did not confirm/],
  ["hangs after it is ready", "(sleep 20; kill -STOP $$) &", /hung, or did not confirm/],
  ["runs and never confirms", "unset BRAMBLE_STARTED_VERSION", /hung, or did not confirm/],
  ["has a new fault", failingNft, /had the new fault/],
  ["crashes after a minute", "(sleep 60; kill -ABRT $$) &", /ended within 6\d s/],
])("a build that %s is undone within 90 s, and reaches no second board", async (kind, fault, cause) => {
  const processes = await onAll((each) => service(each, "MainPID"));
  const outcome = bramble("upgrade", "--to", await releaseWith(fault)).then((said) => `succeeded: ${said}`, messageOf);
  const isTrying = (each: DebianRoot) => has(each, "trial");
  await Promise.race([
    waitUntil("a board begins its trial", 240_000, () => boards.some(isTrying)),
    outcome.then((said) => expect.fail(said)),
  ]);
  const startMs = performance.now();
  const first = boards.find(isTrying) ?? board(0);
  const isBack = async () => has(first, "returned") && (await service(first, "ActiveState")) === "active";
  await waitUntil(`${first.name} runs the old program`, 180_000, isBack, 250);
  const seconds = (performance.now() - startMs) / 1_000;
  console.log(`a build that ${kind}: ${first.name} was back after ${seconds.toFixed(1)} s\n${await outcome}`);

  expect(await outcome).toMatch(cause);
  expect(JSON.parse(await bramble("upgrade", "status", "-o", "json"))).toMatchObject({ phase: "Stopped" });
  expect(await runningFile(first)).toMatch(/^\/usr(\/local)?\/lib\/bramble\/bramble$/);
  const now = await onAll((each) => service(each, "MainPID"));
  expect(boards.filter((_, index) => now[index] !== processes[index])).toEqual([first]);
  expect(first.name).toBe("b4");
  await expect.poll(reportedVersions).toEqual(Array(5).fill(old));
  await expectUndisturbed();
  expect(seconds).toBeLessThan(90);
});

it("a good build reaches every board, the voters one by one", { timeout: 1_200_000 }, async () => {
  await bramble("release", "sign", "/release/next", "--key", "/root/farm.key");
  const trials: string[][] = [];
  const watch = setInterval(
    () => trials.push(boards.filter((each) => has(each, "trial")).map(({ name }) => name)),
    200,
  );
  const startMs = performance.now();
  const said = await bramble("upgrade", "--to", "/release/next").finally(() => clearInterval(watch));
  console.log(`${said}\nfive boards in ${((performance.now() - startMs) / 1_000).toFixed(0)} s`);

  expect(new Set(trials.flat()).size).toBe(5);
  expect(trials.filter((names) => names.length > 1 && names.some((name) => name <= "b3"))).toEqual([]);
  expect(await reportedVersions()).toEqual(Array(5).fill(next));
  for (const each of boards) {
    expect(await runningFile(each)).toBe(`${programDirectory}/${next}/bramble`);
    expect(await each.run("setpriv", "--reuid=65534", "bramble", "version")).toBe(`bramble ${next}\n`);
    expect([await service(each, "ActiveState"), await service(each, "WatchdogUSec")]).toEqual(["active", "3min"]);
    await expect.poll(() => each.run("ps", "-e", "-o", "args")).not.toMatch(/bin\/bramble run/);
  }
  expect(await board(4).run("dpkg", "--verify", "bramble")).toBe("");
  await expectUndisturbed();
});

it("an older package leaves the fleet's version running, and a newer one takes its place", async () => {
  const packaged = board(4);
  const placed = board(5);
  expect(await packaged.run("sh", "-c", "apt-get install -y --reinstall /release/old/bramble_*.deb")).toContain(
    `stays on bramble ${next}`,
  );
  expect(await placed.run("bash", "/release/old/install.sh", "--no-packages")).toContain(`stays on bramble ${next}`);
  for (const each of [packaged, placed]) expect(await runningFile(each)).toBe(`${programDirectory}/${next}/bramble`);

  const architecture =
    architectures.find(({ name }) => name === process.arch) ?? expect.fail("no release for this machine");
  const options = {
    architecture,
    executable: join(scratch, "files/next", executable),
    notices: "",
    sourceDateEpoch: 0,
  };
  await makeDebianPackage({ ...options, version: later, compression: "gzip" }, join(packaged.directory, "root"));
  await packaged.run("sh", "-c", "apt-get install -y /root/bramble_*.deb");
  expect(await runningFile(packaged)).toBe("/usr/lib/bramble/bramble");
  await expectUndisturbed();
});

it("a board reboots when the fleet asks it to, and comes back with the fleet's version", async () => {
  load.stop();
  await Promise.all([bramble("reboot", "b5"), board(5).followReboot()]);
  expect(await runningFile(board(5))).toBe(`${programDirectory}/${next}/bramble`);
});

it("reset, uninstall and purge each remove the fleet's versions", async () => {
  await board(4).run("sh", "-c", "systemctl stop bramble && bramble reset --yes");
  await board(5).run("bramble", "uninstall", "--yes");
  await board(3).run("dpkg", "--purge", "bramble");
  expect(boards.filter((each) => has(each, ".")).map(({ name }) => name)).toEqual(["b1", "b2"]);
});
