/** `bramble boards add` from a laptop, on fresh Debian systems that have only sshd and an ordinary user with sudo. */
import { appendFileSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { writeSampleImage } from "#scripts/sample-image.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { bootDebian, type DebianRoot, layLan, removeLan } from "./debian-root.ts";
import { makeBoardArchive } from "./fresh-debian.ts";

const repository = join(import.meta.dirname, "../..");
const kubeconfig = "/home/pi/.kube/bramble-bramble.yaml";
const three = "pi@kitchen pi@shed pi@gate";

let scratch = "";
const systems: DebianRoot[] = [];
let laptop: DebianRoot;
let kitchen: DebianRoot;
let shed: DebianRoot;
let gate: DebianRoot;
let spare: DebianRoot;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-boards-add-"));
  const release = join(scratch, "release");
  const flags = ["--arch", process.arch, "--out", release, "--compression", "gzip", "--no-figures"];
  await runTool([join(repository, "node_modules/node/bin/node"), join(repository, "scripts/release.ts"), ...flags]);
  await layLan();
  laptop = await bootSystem("bookworm", 9);
  cpSync(release, join(laptop.directory, "release"), { recursive: true });
  cpSync(join(repository, "config/samples/hello-daemonset.yaml"), join(laptop.directory, "srv/hello.yaml"));
  await writeSampleImage(join(laptop.directory, "srv/hello.tar"));
  await laptop.run("ln", "-s", `/release/bramble-linux-${process.arch}`, "/usr/local/bin/bramble");
  await type("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/boards && touch ~/.ssh/config ~/.ssh/known_hosts");
  kitchen = await bootBoard("kitchen", "bookworm", 1);
  shed = await bootBoard("shed", "trixie", 2);
  gate = await bootBoard("gate", "bookworm", 3);
  for (const board of [kitchen, shed, gate])
    writeFileSync(join(board.directory, "etc/sudoers.d/pi"), "pi ALL=(ALL) NOPASSWD: ALL\n", { mode: 0o440 });
});

afterAll(async () => {
  for (const system of systems) await system.stop();
  await removeLan();
  rmSync(scratch, { recursive: true, force: true });
});

async function bootSystem(suite: string, index: number): Promise<DebianRoot> {
  const archive = `${process.env["BRAMBLE_DEBIAN_ARCHIVE"] || join(scratch, "debian.tar")}.board-${suite}.tar`;
  if (!existsSync(archive)) await makeBoardArchive(archive, suite);
  const system = await bootDebian(archive, scratch, index);
  systems.push(system);
  await system.run(
    "sh",
    "-c",
    "useradd --create-home --groups sudo --shell /bin/bash pi && echo 'pi:straw berry' | chpasswd",
  );
  return system;
}

/** The laptop finds the board, and the key for it, only through the user's own settings of ssh. */
async function bootBoard(alias: string, suite: string, index: number): Promise<DebianRoot> {
  const board = await bootSystem(suite, index);
  const ssh = join(laptop.directory, "home/pi/.ssh");
  appendFileSync(join(ssh, "config"), `Host ${alias}\n  HostName ${board.address}\n  IdentityFile ~/.ssh/boards\n`);
  const hostKey = readFileSync(join(board.directory, "etc/ssh/ssh_host_ed25519_key.pub"), "utf8");
  appendFileSync(join(ssh, "known_hosts"), `${board.address} ${hostKey}`);
  const key = readFileSync(join(ssh, "boards.pub"), "utf8");
  await board.run("runuser", "-l", "pi", "-c", `mkdir -m 700 .ssh && echo '${key.trim()}' >.ssh/authorized_keys`);
  return board;
}

/** Types a line as the laptop's ordinary user. */
function type(line: string): Promise<string> {
  return laptop.run("runuser", "-l", "pi", "-c", line);
}

const bramble = (words: string) => type(`KUBECONFIG=${kubeconfig} bramble ${words}`);

async function boardsAdd(words: string): Promise<string> {
  const printed = await type(`bramble boards add --release /release ${words} </dev/null; echo "exit code $?"`);
  console.log(printed);
  return printed;
}

/** Cuts the power while dpkg unpacks the engine. */
async function interruptInstallation(board: DebianRoot): Promise<void> {
  await waitUntil("dpkg unpacks the engine", 600_000, async () => {
    const log = join(board.directory, "var/log/dpkg.log");
    return existsSync(log) && readFileSync(log, "utf8").includes("half-installed docker.io");
  });
  await Promise.all([board.followReboot(), board.run("systemctl", "reboot", "--force", "--force").catch(() => {})]);
}

/** Everything that a second run could have changed. */
async function stateOfFleet(): Promise<readonly string[]> {
  const ofBoard = `systemctl show bramble docker --property=MainPID; docker ps --quiet; wc -c /var/log/dpkg.log
    find /etc /var/cache /var/lib/bramble/identity.json /var/lib/bramble/pki -type f -printf '%p %T@\\n'`;
  return Promise.all([
    ...[kitchen, shed, gate].map((board) => board.run("sh", "-c", ofBoard)),
    type("find .kube -type f -printf '%p %T@\\n'"),
    bramble("get secrets --all-namespaces --output name"),
  ]);
}

describe("bramble boards add", { timeout: 1_200_000 }, () => {
  it("makes a fleet of three voters of Debian 12, Debian 13, and a board that loses its power meanwhile", async () => {
    const watch = "while sleep 0.1; do grep -ahsE 'joi[n]|BR[1]' /proc/[0-9]*/cmdline; done >/run/command-lines";
    await shed.run("systemd-run", "--unit=watch", "sh", "-c", watch);
    const [printed] = await Promise.all([boardsAdd(`--yes ${three}`), interruptInstallation(gate)]);
    expect(printed).toContain("pi@gate: the link is lost");
    expect(printed).toContain("pi@gate: installing: an interrupted installation of packages");
    expect(printed).toContain(`export KUBECONFIG=${kubeconfig}`);
    expect(printed).toContain("exit code 0");
    expect((await bramble("voters list")).match(/^b[123] .* (leader|voter) /gm)).toHaveLength(3);
    expect(await type(`stat -c %a ${kubeconfig}; grep -c 'server:' ${kubeconfig}`)).toBe("600\n4\n");

    await shed.run("systemctl", "stop", "watch");
    const commandLines = (await shed.run("cat", "/run/command-lines")).replaceAll("\0", " ");
    expect(commandLines).toMatch(/bramble join 10\.98\.77\.1:6443/);
    expect(commandLines + printed).not.toContain("BR1");
    expect(await bramble("token list")).toContain("There are no tokens");
  });

  it("has made a fleet that runs the sample DaemonSet", async () => {
    await bramble("image load /srv/hello.tar");
    await bramble("apply -f /srv/hello.yaml");
    await bramble("rollout status daemonset/hello --timeout 300s");
    expect((await bramble("get pods")).match(/1\/1 +Running/g)).toHaveLength(3);
  });

  it("changes nothing in a second run", async () => {
    const before = await stateOfFleet();
    const printed = await boardsAdd(`--yes ${three}`);
    expect(printed.match(/is in the fleet already/g)).toHaveLength(3);
    expect(printed).toContain("exit code 0");
    expect(await stateOfFleet()).toEqual(before);
  });

  it("names each board that cannot be added, with the cause and the remedy", async () => {
    spare = await bootBoard("spare", "trixie", 4);
    const otherKey = readFileSync(join(laptop.directory, "home/pi/.ssh/boards.pub"), "utf8");
    await type(`echo 'rewritten ${otherKey.trim()}' >>.ssh/known_hosts`);
    await type(
      `for host in rewritten stranger; do printf 'Host %s\\n HostName ${spare.address}\\n HostKeyAlias %s\\n' $host $host; done >>.ssh/config`,
    );
    const knownHosts = await type("cat .ssh/known_hosts");
    const printed = await boardsAdd("pi@10.98.77.99 pi@rewritten pi@stranger nobody@spare pi@spare pi@shed");
    expect(printed).toMatch(/pi@10.98.77.99: it cannot be reached .*: check its power/);
    expect(printed).toMatch(
      /pi@rewritten: its host key has changed.*ssh-keygen -f "\/home\/pi\/.ssh\/known_hosts" -R "rewritten"/,
    );
    expect(printed).toMatch(/pi@stranger: its host key is not known yet: run `ssh pi@stranger`/);
    expect(printed).toMatch(/nobody@spare: it refuses the login .*ssh-copy-id/);
    expect(printed).toMatch(/pi@spare: sudo asks for a password: .*--sudo-password-file/);
    expect(printed).toMatch(/pi@shed is in the fleet already[\s\S]*exit code 1/);
    expect(await type("cat .ssh/known_hosts")).toBe(knownHosts);

    await type("printf 'straw berry\\r\\n' >password; echo straw >wrong");
    expect(await boardsAdd("--sudo-password-file wrong pi@spare")).toContain("pi@spare: sudo refuses the password");
    expect(await boardsAdd("--sudo-password-file password b2=pi@spare")).toContain(
      "pi@spare: a board of the fleet has the name b2 already",
    );
    expect(await boardsAdd("--fleet other pi@shed")).toContain(
      "pi@shed: it belongs to another fleet, as b2 of bramble",
    );
    expect(existsSync(join(spare.directory, "var/cache/bramble-install"))).toBe(false);
  });

  it("asks at a terminal for sudo's password and for the reboot, and gives a small board Podman", async () => {
    // As a Raspberry Pi with 512 MB. The reboot undoes the mounts.
    const smallPi = `mkdir -p /boot/firmware; echo 'console=tty1 rootwait' >/boot/firmware/cmdline.txt
      sed 's/^MemTotal:.*/MemTotal: 427000 kB/' /proc/meminfo >/run/meminfo; mount --bind /run/meminfo /proc/meminfo
      cd /sys/fs/cgroup; echo cpu pids >/run/controllers
      if [ -e cgroup.controllers ]; then mount --bind /run/controllers cgroup.controllers; else mount -t tmpfs none memory; fi`;
    await spare.run("sh", "-ec", smallPi);
    const waitFor = (question: string) => `until grep -Eqs '${question}|exit code [0-9]' screen; do sleep 1; done`;
    const answers = `${waitFor("sudo password on pi@spare")}; echo straw berry; ${waitFor("needs a reboot")}; echo y; ${waitFor("exit code [0-9]")}`;
    const command = "stty cols 200; bramble boards add --release /release attic=pi@spare; echo exit code $?";
    const rebooted = spare.followReboot();
    const screen = await type(`{ ${answers}; } | script --quiet --flush --command '${command}' screen`);
    expect(screen).toMatch(/pi@spare was added, as attic[\s\S]*exit code 0/);
    await rebooted;
    expect(screen).not.toContain("straw");
    expect(await spare.run("cat", "/boot/firmware/cmdline.txt")).toContain("cgroup_enable=memory");
    expect(await bramble("get node attic --output wide")).toMatch(/attic +Ready .*podman/);
  });
});
