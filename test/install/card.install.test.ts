/** A fleet from two prepared cards, without a login on a board: Debian 13's cloud-init starts each installation. */
import { spawn } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { aptKey, useAptKey } from "./apt-key.ts";
import { bootDebian, layLan, makeDebianArchive, onLan, removeLan } from "./debian-root.ts";

const repository = join(import.meta.dirname, "../..");
const nobody = "65534";
const server = "10.98.77.254:8080";
const firstBootMs = 300_000;
const packages =
  "systemd systemd-sysv dbus kmod tzdata ca-certificates cloud-init docker.io docker-cli iproute2 nftables iptables " +
  "procps unbound wireguard-tools wireguard-go conntrack";
/** The data source is that of Raspberry Pi OS. The test lays the network itself. */
const cloudSettings = `datasource_list: [NoCloud, None]
datasource: {NoCloud: {seedfrom: "file:///boot/firmware"}}
network: {config: disabled}
`;
const opened = new AsyncDisposableStack();
let scratch = "";
let release = "";
let archive = "";

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-card-"));
  await runTool(["chown", nobody, scratch]);
  release = join(scratch, "release");
  opened.defer(await useAptKey(scratch));
  const flags = ["--arch", "x64", "--out", release, "--compression", "gzip", "--no-figures", "--apt-key", aptKey];
  await runTool([process.execPath, join(repository, "scripts/release.ts"), ...flags]);
  archive = `${process.env["BRAMBLE_DEBIAN_ARCHIVE"] || join(scratch, "debian.tar")}.cloud-init.tar`;
  if (!existsSync(archive)) await makeDebianArchive(archive, packages.split(" "), [], "trixie");
  await layLan();
  const [nsenter, network] = onLan;
  const web = spawn(nsenter, [network, "busybox", "httpd", "-f", "-p", server, "-h", release], { stdio: "ignore" });
  opened.defer(() => void web.kill());
});

afterAll(async () => {
  await opened.disposeAsync();
  await removeLan();
  rmSync(scratch, { recursive: true, force: true });
});

/** Runs the release's program as an ordinary user, on the boards' network. */
function onLaptop(line: string): Promise<string> {
  const user = ["setpriv", `--reuid=${nobody}`, `--regid=${nobody}`, "--clear-groups"];
  const home = [`HOME=${scratch}`, `KUBECONFIG=${scratch}/.kube/bramble-home.yaml`, `BRAMBLE_RELEASE=${release}`];
  return runTool([...onLan, ...user, "env", "-i", ...home, join(release, "bramble-linux-x64"), ...line.split(" ")]);
}

function userDataOf(hostName: string): string {
  return `#cloud-config\nhostname: ${hostName}\nruncmd:\n  - [ touch, /root/mine ]\n`;
}

/** The files that Raspberry Pi Imager leaves on a boot partition. */
async function writeCard(card: string, userData: string | Uint8Array): Promise<string> {
  mkdirSync(card, { recursive: true });
  writeFileSync(join(card, "config.txt"), "arm_64bit=1\n");
  writeFileSync(join(card, "cmdline.txt"), "rootwait ds=nocloud;i=rpi-imager-1\n");
  writeFileSync(join(card, "meta-data"), "instance-id: rpi-imager-1\n");
  writeFileSync(join(card, "user-data"), userData);
  await runTool(["chown", "-R", nobody, card]);
  return card;
}

async function boot(card: string, index: number) {
  const board = await bootDebian(archive, scratch, index, (root) => {
    writeFileSync(join(root, "etc/cloud/cloud.cfg.d/99-board.cfg"), cloudSettings);
    cpSync(card, join(root, "boot/firmware"), { recursive: true });
  });
  opened.defer(() => board.stop());
  return { board, onCard: (name: string) => join(board.directory, "boot/firmware", name) };
}

describe("prepared cards", () => {
  it("are refused if they are too small", async () => {
    const card = join(scratch, "small");
    await runTool(["mount", "--mkdir", "-t", "tmpfs", "-o", "size=8M", "card", card]);
    opened.defer(async () => void (await runTool(["umount", card])));
    await writeCard(card, userDataOf("small"));
    await expect(onLaptop(`card prepare ${card} --arch amd64 --found home`)).rejects.toThrow(
      /is too small: it has 8(\.\d+)? MB free, and Bramble needs/,
    );
    expect(readdirSync(card)).toHaveLength(4);
  });

  it("found a fleet after a failed attempt and a reboot, and the laptop signs in", async () => {
    const card = await writeCard(join(scratch, "gate"), userDataOf("gate"));
    const [hash] = (await runTool(["sha256sum", join(release, "SHA256SUMS")])).split(" ");
    const source = `--release http://${server} --sums ${hash}`;
    await onLaptop(`card prepare ${card} ${source} --arch amd64 --found home --label zone=yard`);
    const sums = readFileSync(join(card, "bramble-install/SHA256SUMS"));
    rmSync(join(card, "bramble-install/SHA256SUMS"));
    const { board, onCard } = await boot(card, 21);
    await waitUntil("the failure is on the card", firstBootMs, async () => existsSync(onCard("bramble-error.txt")));
    expect(await board.run("cat", "/boot/firmware/bramble-error.txt")).toMatch(
      /keeps trying.*install: there is no release/s,
    );
    expect(readFileSync(onCard("bramble-log.txt"), "utf8")).toContain("install: there is no release");

    // The memory cgroup is off, as on a Raspberry Pi. The reboot undoes the mounts, and cloud-init does not run again.
    const asPi = `touch /etc/cloud/cloud-init.disabled; echo rootwait >/boot/firmware/cmdline.txt
      cd /sys/fs/cgroup; echo cpu pids >/run/controllers
      if [ -e cgroup.controllers ]; then mount --bind /run/controllers cgroup.controllers; else mount -t tmpfs none memory; fi`;
    await board.run("sh", "-ec", asPi);
    writeFileSync(onCard("bramble-install/SHA256SUMS"), sums);
    await board.followReboot();
    expect(readFileSync(onCard("cmdline.txt"), "utf8")).toContain("cgroup_enable=memory");
    expect(await onLaptop(`card sign-in ${board.address} --wait 5m`)).toContain("an administrator of the fleet home");
    await waitUntil("the card is cleared", firstBootMs, async () => !existsSync(onCard("bramble-install")));
    expect(await onLaptop("get nodes -l zone=yard")).toMatch(/gate +Ready/);
    expect(await board.run("ls", "/root")).toBe("mine\n");
    expect(readFileSync(onCard("user-data"), "utf8")).toBe(userDataOf("gate"));
    expect(readFileSync(onCard("bramble.yaml"), "utf8")).not.toContain("secret:");
    expect(existsSync(onCard("bramble-error.txt"))).toBe(false);
    expect(existsSync(onCard("bramble-log.txt"))).toBe(false);

    const update = "apt-get update --error-on=any -o Dir::Etc::SourceList=/dev/null && apt-cache policy bramble";
    expect(await board.run("sh", "-c", update)).toContain(`500 http://${server} ./ Packages`);
  });

  it("join it, with a user-data that Notepad has saved", async () => {
    const notepad = Buffer.from(`\uFEFF${userDataOf("shed").replaceAll("\n", "\r\n")}`, "utf16le");
    const card = await writeCard(join(scratch, "shed"), notepad);
    expect(await onLaptop(`card prepare ${card} --arch amd64`)).toContain("it joins the fleet home");
    const { board, onCard } = await boot(card, 22);
    await waitUntil("the card is cleared", firstBootMs, async () => !existsSync(onCard("bramble-install")));
    expect(await onLaptop("get nodes")).toMatch(/shed +Ready/);
    expect(await board.run("ls", "/root")).toBe("mine\n");
    expect(readFileSync(onCard("bramble.yaml"), "utf8")).not.toContain("BR1");
  });
});
