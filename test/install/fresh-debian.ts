/**
 * A Debian system on which nothing is installed yet. What `scripts/setup` asks of the distribution and of npm lies on its
 * own disk, where its own apt-get and npm find it: like all of these systems, it reaches nothing outside.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { toolsDirectory } from "#test/lab/kubectl.ts";
import { cacheDirectory, fetchPrograms, systemNames } from "#test/lab/lab-systems.ts";
import { type DebianRoot, makeDebianArchive } from "./debian-root.ts";

const repository = join(import.meta.dirname, "../..");
const shelf = "/srv/debian";
const environment = ["HOME=/root", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"];

/** Writes the archive of a system that can install what these purposes of `scripts/setup` need. */
export async function makeFreshArchive(path: string, suite: string, purposes: readonly string[]): Promise<void> {
  const listed = await runTool([join(repository, "scripts/setup"), "--list", ...purposes]);
  // The suite decides whether Docker's client is a package.
  const available = `${listed}ca-certificates`.split("\n").filter((name) => name !== "docker-cli");
  await makeStockedArchive(path, suite, { installed: [], available });
}

/** Writes the archive of a system as its maker ships it for a board: with sshd and sudo, and without an engine. */
export async function makeBoardArchive(path: string, suite: string): Promise<void> {
  const engines = ["docker.io", "podman", "crun", "apparmor"];
  const network = ["iproute2", "wireguard-tools", "wireguard-go", "nftables", "conntrack", "iptables", "unbound"];
  await makeStockedArchive(path, suite, {
    installed: ["openssh-server", "sudo"],
    available: [...engines, ...network, "iputils-arping", "procps", "ca-certificates"],
  });
}

async function makeStockedArchive(
  path: string,
  suite: string,
  { installed, available }: Readonly<Record<"installed" | "available", readonly string[]>>,
): Promise<void> {
  const client = suite === "bookworm" ? [] : ["docker-cli"];
  const stock = `set -e
    APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install --yes -qq --download-only --no-install-recommends \\
      ${[...available, ...client].join(" ")}
    mkdir -p "$1${shelf}"
    cd "$1${shelf}"
    for package in "$1"/var/cache/apt/archives/*.deb; do mv "$package" "$(basename "$package" | tr % _)"; done
    dpkg-scanpackages --multiversion . >Packages 2>/dev/null
    rm -rf "$1"/etc/apt/sources.list.d/*
    echo "deb [trusted=yes] file:${shelf} ./" >"$1/etc/apt/sources.list"
    # Its disk need not outlive a power cut.
    echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/unsafe-io"`;
  await makeDebianArchive(path, ["systemd", "systemd-sysv", "dbus", "tzdata", ...installed], [stock], suite);
}

/** Clones the repository to `/root/bramble`, and fills the cache of root's npm with all that it installs there. */
export async function bringCheckout({ directory }: DebianRoot, npmCache: string): Promise<void> {
  const home = join(directory, "root");
  await runTool(["git", "clone", "--quiet", repository, join(home, "bramble")]);
  // `scripts/setup` would fetch Debian 13's kubectl from a mirror.
  await runTool(["cp", "-a", toolsDirectory, join(home, "bramble")]);
  mkdirSync(join(home, ".npm"), { recursive: true });
  await runTool(["cp", "-a", `${npmCache}/.`, join(home, ".npm")]);
  const registry = (await runTool(["npm", "config", "get", "registry"])).trim();
  writeFileSync(join(home, ".npmrc"), `registry=${registry}\noffline=true\n`);
}

/** What the tests find on a real machine: loop devices, FUSE, and the other suites' programs, which come from a mirror. */
export async function equipForAllTests({ directory, run }: DebianRoot): Promise<void> {
  const systems = [...systemNames, "debian-12-podman", "debian-13-podman"];
  await Promise.all(systems.map((system) => fetchPrograms(system, console.log)));
  await runTool(["cp", "-a", cacheDirectory, join(directory, "var/cache")]);
  const devices = `cd /dev; mknod loop-control c 10 237; [ -e fuse ] || mknod fuse c 10 229
    for number in $(seq 0 127); do mknod loop$number b 7 $number; done`;
  await run("sh", "-ec", devices);
  // Debian 13's size; nspawn's is a fifth of that.
  await run("mount", "-o", "remount,size=50%", "/tmp");
}

/** Installs the repository's packages into a clone, for what npm keeps of them in `npmCache`. */
export async function fillNpmCache(scratch: string, npmCache: string): Promise<void> {
  const clone = join(scratch, "clone");
  await runTool(["git", "clone", "--quiet", repository, clone]);
  // Debian's own version: another asks in other words, whose answers that one does not find.
  const npm = ["npx", "--yes", "npm@9.2.0", "install", "--cache", npmCache];
  await runTool([...npm, "--no-save", "--no-fund", "--no-audit"], { cwd: clone });
}

/** Types a line at a shell in the checkout, and returns what it printed. */
export function typeAt({ run }: DebianRoot, line: string): Promise<string> {
  return run("env", "-i", ...environment, "bash", "-o", "pipefail", "-c", `cd /root/bramble && ${line}`);
}

/** Writes the archive of a laptop that has only Node.js, git and ssh. Debian 12's Node.js is the oldest that Bramble accepts. */
export async function makeLaptopArchive(path: string): Promise<void> {
  const installed = ["nodejs", "libatomic1", "git", "openssh-client", "ca-certificates"];

  await makeDebianArchive(path, ["systemd", "systemd-sysv", "dbus", "tzdata", ...installed]);
}
