/**
 * Makes a system's disk, kernel and initrd from Debian's packages, and keeps them for later runs. The packages that Bramble
 * needs are not installed: they lie on the disk, where the system's own apt finds them, because it reaches no mirror.
 */
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { kernelOf } from "#scripts/image/kernel-files.ts";
import { writeInitrd } from "#scripts/image/make-initrd.ts";
import { mirrorOptions } from "#scripts/image/make-root.ts";
import { runProgram } from "#scripts/image/run-program.ts";
import { addressOf, laptopAddress, type System } from "./systems.ts";

export const cacheDirectory = process.env["BRAMBLE_SYSTEMS_CACHE"] || "/var/cache/bramble-virtual-machines";

const basePackages = "systemd-sysv udev dbus kmod openssh-server ca-certificates busybox-static tzdata".split(" ");
/** What `install.sh` and Bramble may install, beside the engine. */
const shelfPackages =
  "apparmor iproute2 wireguard-tools nftables conntrack iptables procps unbound iputils-arping haproxy";
const shelf = "/srv/debian";
const unusedFiles = ["doc", "man", "info", "locale"].map((name) => `/usr/share/${name}/*`);
const unusedDrivers = "sound drivers/gpu drivers/media drivers/iio drivers/net/ethernet".split(" ");
/** They would only keep the emulator busy. */
const maskedUnits = ["apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer", "serial-getty@.service"];

export interface PreparedSystem {
  /** A raw ext4 file system, which must not be written to. */
  readonly disk: string;
  readonly kernel: string;
  readonly initrd: string;
  /** A static one of the system's architecture. */
  readonly busybox: string;
  /** Root's key for SSH. */
  readonly key: string;
}

/** Takes minutes, unless the cache has a system that was made from the same commands and files. */
export async function prepareSystem(system: System): Promise<PreparedSystem> {
  const directory = join(cacheDirectory, system.name);
  const at = (name: string) => join(directory, name);
  const prepared = {
    disk: at("disk"),
    kernel: at("kernel"),
    initrd: at("initrd"),
    busybox: at("busybox"),
    key: at("key"),
  };
  const root = at("root");
  const stamp = at("made-from");
  const log = at("log");
  const init = join(import.meta.dirname, "init");
  const command = bootstrapCommand(system, root);
  const files = settingsOf(system);
  const madeFrom = createHash("sha256")
    .update(JSON.stringify([command, files, readFileSync(init, "utf8")]))
    .digest("hex");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === madeFrom) return prepared;

  mkdirSync(directory, { recursive: true });
  await runProgram(["rm", "-rf", "--one-file-system", root, stamp, prepared.key, prepared.disk], { log });
  // Debian's arm64 programs sign their return addresses on newer processors, which is very slow to emulate.
  const env = system.architecture === "arm64" ? { QEMU_CPU: "cortex-a72" } : {};
  await runProgram([...command, ...(await mirrorOptions())], { log, env });
  await runProgram(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", prepared.key], { log });
  const key = { "root/.ssh/authorized_keys": readFileSync(`${prepared.key}.pub`, "utf8") };
  for (const [path, text] of Object.entries({ ...files, ...key })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    // A link would be followed, out of the root.
    rmSync(join(root, path), { force: true });
    writeFileSync(join(root, path), text);
  }
  const { image, modules } = kernelOf(root);
  cpSync(image, prepared.kernel, { dereference: true });
  cpSync(join(root, "bin/busybox"), prepared.busybox);
  writeInitrd({ init, drivers: ["virtio_pci", "virtio_blk"] }, modules, prepared.busybox, prepared.initrd);
  await runProgram(["mke2fs", "-q", "-t", "ext4", "-d", root, prepared.disk, "8G"], { log });
  rmSync(root, { recursive: true });
  writeFileSync(stamp, madeFrom);
  return prepared;
}

function bootstrapCommand(system: System, root: string): [string, ...string[]] {
  const hooks = [
    unpackKernel(system),
    fillShelf(system),
    `systemctl --root="$1" enable systemd-networkd.service && systemctl --root="$1" mask ${maskedUnits.join(" ")}`,
  ];
  return [
    // Its mounts end with it.
    "unshare",
    "--mount",
    "mmdebstrap",
    `--arch=${system.architecture}`,
    "--variant=apt",
    "--mode=root",
    "--keyring=/usr/share/keyrings/debian-archive-keyring.gpg",
    '--aptopt=Acquire::Languages "none"',
    "--dpkgopt=force-unsafe-io",
    ...unusedFiles.map((path) => `--dpkgopt=path-exclude=${path}`),
    `--include=${[...basePackages, ...system.packages].join(",")}`,
    ...hooks.map((hook) => `--customize-hook=${hook}`),
    system.suite,
    root,
  ];
}

const download = `rm -f "$1"/var/cache/apt/archives/*.deb
  APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install --yes -qq --download-only --no-install-recommends`;

/** Not installed, because its scripts would make an initrd and index thousands of drivers, perhaps in emulation. */
function unpackKernel({ architecture }: System): string {
  return `set -e
    ${download} linux-image-${architecture} tiny-initramfs
    for package in "$1"/var/cache/apt/archives/linux-*-[0-9]*.deb; do
      dpkg-deb --fsys-tarfile "$package" |
        tar -x -C "$1" --keep-directory-symlink ${unusedDrivers.map((path) => `--exclude=kernel/${path}`).join(" ")}
    done
    depmod --basedir "$1" "$(ls "$1"/lib/modules)"`;
}

/** The packages are stored without compression, which an emulated processor would take minutes to undo. */
function fillShelf({ suite, engine }: System): string {
  const packages =
    engine === "podman"
      ? `podman crun ${shelfPackages}`
      : `docker.io ${shelfPackages} ${suite === "bookworm" ? "" : "docker-cli"}`;
  return `set -e
    ${download} ${packages}
    mkdir -p "$1${shelf}"
    cd "$1${shelf}"
    for package in "$1"/var/cache/apt/archives/*.deb; do
      echo 2.0 >debian-binary
      dpkg-deb --ctrl-tarfile "$package" >control.tar
      dpkg-deb --fsys-tarfile "$package" >data.tar
      ar rcS "$(basename "$package" | tr % _)" debian-binary control.tar data.tar
    done
    rm debian-binary control.tar data.tar
    dpkg-scanpackages --hash sha256 . >Packages
    rm -f "$1"/etc/apt/sources.list.d/*`;
}

function settingsOf(system: System): Readonly<Record<string, string>> {
  const daemonJson = { "etc/docker/daemon.json": '{"features": {"containerd-snapshotter": true}}\n' };
  return {
    "etc/hostname": `${system.name}\n`,
    "etc/hosts": `127.0.0.1 localhost\n127.0.1.1 ${system.name}\n`,
    "etc/resolv.conf": `nameserver ${laptopAddress}\n`,
    "etc/fstab": "/dev/vdb /release ext4 ro 0 0\n",
    "etc/apt/sources.list": `deb [trusted=yes] file:${shelf} ./\n`,
    "etc/ssh/sshd_config.d/quick.conf": "UsePAM no\n",
    "etc/systemd/network/lan.network": `[Match]\nName=en*\n[Network]\nAddress=${addressOf(system)}/24\nGateway=${laptopAddress}\n`,
    // A busy emulator may need longer than the usual 90 s for a disk or a service.
    "etc/systemd/system.conf.d/patient.conf":
      "[Manager]\nDefaultTimeoutStartSec=10min\nDefaultDeviceTimeoutSec=10min\n",
    ...(system.imageStore === "containerd" ? daemonJson : {}),
    ...system.files,
  };
}
