/** Debian 13 with cloud-init and its own kernel joins a fleet from a prepared FAT partition, without a login. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { eventually } from "./fleet.ts";
import { cacheDirectory, type PreparedSystem, prepareSystem } from "./prepare-system.ts";
import { releaseFor, writeReleaseDisk } from "./release-disk.ts";
import { laptopAddress, type System, cardSystem as system } from "./systems.ts";
import { type Board, boardOn, layLan, onLan, removeLan, startMachine } from "./virtual-machine.ts";

const lan = "bramble-systems-card";
const logs = join(cacheDirectory, "logs");
const scratch = mkdtempSync(join(tmpdir(), "bramble-card-"));
const dataDir = join(scratch, "voter");
const disk = join(scratch, "card.img");
/** The card's partition, in the notation of mtools. */
const partition = `${disk}@@1M`;
const userData = "#cloud-config\nhostname: shed\nruncmd:\n  - [ touch, /root/mine ]\n";
/** A busy emulator needs most of this time. */
const firstStartMs = 40 * 60_000;
const opened = new AsyncDisposableStack();
let release = "";
let program = "";
let prepared: PreparedSystem;
let board: Board;

const onLaptop = (line: string) => onLan(lan, [program, ...line.split(" "), "--data-dir", dataDir]);

beforeAll(async () => {
  mkdirSync(logs, { recursive: true });
  const laptop: System = { ...system, architecture: process.arch === "arm64" ? "arm64" : "amd64" };
  [release, prepared] = await Promise.all([
    releaseFor([system, laptop], join(scratch, "release")),
    prepareSystem(system),
  ]);
  program = join(release, `bramble-linux-${process.arch}`);
  board = boardOn(lan, system, prepared);
  await layLan(lan, [system]);
  await startVoter();
});

afterAll(async () => {
  await opened.disposeAsync();
  await removeLan(lan);
  rmSync(scratch, { recursive: true, force: true });
});

/** Runs the fleet's only voter on the laptop. It is marked as voter-only, so that it needs no engine. */
async function startVoter(): Promise<void> {
  await onLaptop(`init --fleet home --name laptop --address ${laptopAddress}`);
  const identity = join(dataDir, "identity.json");
  writeFileSync(identity, JSON.stringify({ ...JSON.parse(readFileSync(identity, "utf8")), voterOnly: true }));
  const command = ["--pdeathsig=KILL", "nsenter", `--net=/run/netns/${lan}`, program, "run", "--data-dir", dataDir];
  const voter = spawn("setpriv", command, { stdio: "ignore" });
  const ended = once(voter, "exit");
  opened.defer(async () => {
    voter.kill("SIGKILL");
    await ended;
  });
  await eventually(() => onLaptop("get namespaces"), "kube-system");
}

/** Writes the files that Raspberry Pi Imager leaves on a boot partition, with a `user-data` that Notepad has saved. */
function writeImagerFiles(): string {
  const folder = mkdtempSync(join(scratch, "bootfs-"));
  writeFileSync(join(folder, "config.txt"), "arm_64bit=1\n");
  writeFileSync(join(folder, "cmdline.txt"), "rootwait ds=nocloud;i=rpi-imager-1\n");
  writeFileSync(join(folder, "meta-data"), "instance-id: rpi-imager-1\n");
  writeFileSync(join(folder, "user-data"), `\uFEFF${userData.replaceAll("\n", "\r\n")}`, "utf16le");
  return folder;
}

/** Makes a disk with one FAT partition that holds the folder's files. This machine's kernel need not support FAT. */
async function writeCardDisk(folder: string): Promise<void> {
  writeFileSync(disk, "");
  truncateSync(disk, 256 * 2 ** 20);
  await runLongCommand(["sfdisk", "--quiet", disk], "start=2048, type=c\n");
  await runTool(["mkfs.vfat", "-F", "32", "-n", "bootfs", "--offset", "2048", disk]);
  await runTool(["mcopy", "-s", "-i", partition, ...readdirSync(folder).map((name) => join(folder, name)), "::"]);
}

async function switchOn(): Promise<void> {
  const releaseDisk = join(scratch, "release.img");
  await writeReleaseDisk(releaseDisk, release, system, prepared);
  const files = { ...prepared, releaseDisk, consoleLog: join(logs, `${system.name}.console`) };
  opened.defer(await startMachine(lan, system, files, ["-m", "768", "-drive", `file=${disk},if=virtio,format=raw`]));
  opened.defer(async () =>
    writeFileSync(join(logs, `${system.name}.journal`), await board.run("journalctl").catch(messageOf)),
  );
}

it("joins at its first start, keeps the user's settings, and clears its card", async () => {
  const folder = writeImagerFiles();
  const printed = await onLaptop(`card prepare ${folder} --release ${release} --arch amd64 --label zone=yard`);
  expect(printed).toContain("it joins the fleet home");
  const [token = ""] = /BR1\S+/.exec(readFileSync(join(folder, "bramble.yaml"), "utf8")) ?? [];
  await writeCardDisk(folder);
  expect(readFileSync(disk).includes(token)).toBe(true);
  await switchOn();

  let names = "";
  const hasEnded = async () => {
    names = await runTool(["mdir", "-b", "-i", partition, "::"]);
    return !names.includes("bramble-install") || names.includes("bramble-error.txt");
  };
  await waitUntil("the card is cleared, or has the report of a failure", firstStartMs, hasEnded, 3_000);
  expect(await board.run("cat /boot/firmware/bramble-error.txt 2>/dev/null || true")).toBe("");
  expect(names).toContain("user-data.original");
  // The emulated board is so slow while it starts that it can lose its link once more.
  await eventually(() => onLaptop("get nodes -l zone=yard --output wide"), /shed +Ready .*podman/);
  expect(await board.run("ls /root")).toBe("mine\n");
  // The token must also be gone from the partition's free blocks.
  await board.run("sync");
  expect(readFileSync(disk).includes(token)).toBe(false);
});

it("lets an ordinary user prepare a card on a mounted FAT partition", async () => {
  const printed = await board.run(`set -e
    while systemctl --quiet is-active bramble-card; do sleep 1; done
    systemctl stop bramble
    umount /boot/firmware
    mount -o uid=65534 /dev/vdc1 /mnt
    mount --mkdir /release
    rm /mnt/bramble.yaml
    setpriv --reuid=65534 --regid=65534 --clear-groups env HOME=/var/tmp \\
      bramble card prepare /mnt --release /release --arch amd64 --found farm
    cd /mnt/bramble-install
    sha256sum --check --ignore-missing SHA256SUMS`);
  expect(printed).toMatch(/\/mnt is prepared.*_amd64\.deb: OK/s);
});
