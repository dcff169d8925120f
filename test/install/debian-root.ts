/** A Debian system of the tests' own, booted beside the machine's: its own systemd, engine, files and network. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { testTimeZone } from "#test/support/service-settings.ts";

/** What `install.sh` would install itself, had these systems a link to the distribution. */
const packages = [
  "systemd",
  "systemd-sysv",
  "dbus",
  "docker.io",
  "iproute2",
  "wireguard-tools",
  "wireguard-go",
  "unbound",
  "haproxy",
  "nftables",
  "conntrack",
  "iptables",
  "procps",
  "ca-certificates",
  "kmod",
  "tzdata",
];
const bootMs = 120_000;
const lan = "bramble-install";
/** Before a command, runs it on the systems' network. */
export const onLan = ["nsenter", `--net=/run/netns/${lan}`] as const;

export interface DebianRoot {
  readonly name: string;
  readonly address: string;
  readonly directory: string;
  /** Runs a program in it and returns what it printed, errors too. Throws where it fails. */
  run(...command: string[]): Promise<string>;
  /** Like `run`, but on this machine's network. */
  runOnline(...command: string[]): Promise<string>;
  /** Every file it has, but for what lives in memory. */
  files(): Promise<string[]>;
  /** Waits until the system has shut down by itself, and boots it again. */
  followReboot(): Promise<void>;
  stop(): Promise<void>;
}

/** Writes the archive that all roots are unpacked from. `hooks` are shell commands; `$1` is the system that they finish. */
export async function makeDebianArchive(
  path: string,
  include = packages,
  hooks: readonly string[] = [],
  suite = "bookworm",
): Promise<void> {
  const options = [
    "--variant=minbase",
    `--include=${include.join(",")}`,
    ...hooks.map((hook) => `--customize-hook=${hook}`),
  ];
  await runTool(["mmdebstrap", "--quiet", ...options, suite, path]);
}

/** A network of its own, which reaches neither the machine nor anything else. */
export async function layLan(): Promise<void> {
  await removeLan();
  await runTool(["ip", "netns", "add", lan]);
  await runTool(["ip", "-n", lan, "link", "set", "lo", "up"]);
  await runTool(["ip", "-n", lan, "link", "add", "br0", "type", "bridge"]);
  await runTool(["ip", "-n", lan, "link", "set", "br0", "up"]);
  await runTool(["ip", "-n", lan, "address", "add", "10.98.77.254/24", "dev", "br0"]);
}

export async function removeLan(): Promise<void> {
  await runTool(["ip", "netns", "delete", lan]).catch(() => {});
}

/** Unpacks and boots one, number `index` on the network, and waits until its services are up. `equip` may add files first. */
export async function bootDebian(
  archive: string,
  scratch: string,
  index: number,
  equip?: (root: string) => void,
): Promise<DebianRoot> {
  const name = `b${index}`;
  const namespace = `${lan}-${name}`;
  const address = `10.98.77.${index}`;
  const directory = join(scratch, name);
  mkdirSync(directory);
  await runTool(["tar", "-xf", archive, "-C", directory]);
  writeFileSync(join(directory, "etc/hostname"), `${name}\n`);
  rmSync(join(directory, "etc/localtime"), { force: true });
  symlinkSync(`/usr/share/zoneinfo/${testTimeZone}`, join(directory, "etc/localtime"));
  equip?.(directory);
  const boot = () => startSystem({ name, namespace, address, directory, logPath: join(scratch, `${name}.log`) });
  let system = await boot();

  return {
    name,
    address,
    directory,
    run: (...command) => enter(system.init, command),
    runOnline: (...command) => enter(system.init, command, ["--mount", "--pid", "--uts", "--ipc"]),
    async files() {
      const found = await enter(system.init, [
        "find",
        "/",
        "-xdev",
        "-not",
        "-path",
        "/tmp/*",
        "-not",
        "-path",
        "/release*",
      ]);
      return found
        .split("\n")
        .filter((path) => path !== "")
        .sort();
    },
    async followReboot() {
      await system.ended;
      system = await boot();
    },
    async stop() {
      // Nspawn alone would leave them all running; their first process takes the others with it, and nspawn follows.
      if (system.isRunning()) process.kill(system.init, "SIGKILL");
      await system.ended;
      await runTool(["ip", "netns", "delete", namespace]).catch(() => {});
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

function enter(init: number, command: readonly string[], namespaces = ["--all"]): Promise<string> {
  return runTool(["nsenter", `--target=${init}`, ...namespaces, "sh", "-c", 'exec 2>&1; exec "$@"', "sh", ...command]);
}

/** With a new network namespace, as after a boot. `init` is the system's first process. */
async function startSystem(
  system: Readonly<Record<"name" | "namespace" | "address" | "directory" | "logPath", string>>,
) {
  const { name, namespace, address, directory, logPath } = system;
  await plug(namespace, name, address);

  const log = openSync(logPath, "a");
  const child = spawn(
    "nsenter",
    [
      // Started outside of the namespace, it would show the machine's links in the system's /sys.
      ...[`--net=/run/netns/${namespace}`, "systemd-nspawn"],
      ...["--quiet", "--directory", directory, "--boot", "--register=no", "--keep-unit", `--machine=${name}`],
      ...["--capability=all", "--system-call-filter=add_key keyctl bpf @mount @keyring", "--bind=/dev/net/tun"],
      ...[
        `--network-namespace-path=/run/netns/${namespace}`,
        "--resolv-conf=off",
        "--timezone=off",
        "--console=passive",
      ],
      // Debian 13's systemd boots on a machine with cgroups of version 1 only with these.
      ...(existsSync("/sys/fs/cgroup/cgroup.controllers")
        ? []
        : ["systemd.unified_cgroup_hierarchy=0", "SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1"]),
    ],
    // An engine needs a /proc/sys that it can write.
    { stdio: ["ignore", log, log], env: { ...process.env, SYSTEMD_NSPAWN_API_VFS_WRITABLE: "1" } },
  );
  closeSync(log);
  const ended = once(child, "exit");

  let init = 0;
  await waitUntil(`${name} boots (see ${logPath})`, bootMs, async () => {
    init = childOf(child.pid ?? 0) ?? 0;
    return (
      init !== 0 &&
      // Active after all that it wants, an engine too.
      (await enter(init, ["systemctl", "is-active", "multi-user.target"]).then(
        () => true,
        () => false,
      ))
    );
  });
  // Nspawn shows the controllers to look at only; an engine makes groups in them.
  const controllers = "for group in /sys/fs/cgroup/*/; do mount -o remount,rw,bind $group || true; done";
  await enter(init, ["sh", "-c", controllers]);
  return { init, ended, isRunning: () => child.exitCode === null && child.signalCode === null };
}

async function plug(namespace: string, port: string, address: string): Promise<void> {
  await runTool(["ip", "netns", "delete", namespace]).catch(() => {});
  // The kernel removes the links of a namespace some time after it.
  await runTool(["ip", "-n", lan, "link", "delete", port]).catch(() => {});
  await runTool(["ip", "netns", "add", namespace]);
  const ends = ["type", "veth", "peer", "name", port, "netns", lan];
  await runTool(["ip", "link", "add", "name", "host0", "netns", namespace, ...ends]);
  await runTool(["ip", "-n", lan, "link", "set", port, "master", "br0", "up"]);
  await runTool(["ip", "-n", namespace, "link", "set", "lo", "up"]);
  await runTool(["ip", "-n", namespace, "address", "add", `${address}/24`, "dev", "host0"]);
  await runTool(["ip", "-n", namespace, "link", "set", "host0", "up"]);
}

/** The first process of the system that `pid` keeps. */
function childOf(pid: number): number | undefined {
  try {
    const [child] = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ");
    return child === undefined || child.trim() === "" ? undefined : Number(child);
  } catch {
    return undefined;
  }
}
