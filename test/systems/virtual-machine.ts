/** Boots prepared systems under QEMU, on a LAN in a network namespace that reaches nothing else. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { runLongCommand } from "#platform/host/run-command.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { ownArchitecture } from "#scripts/write-image.ts";
import type { PreparedSystem } from "./prepare-system.ts";
import { addressOf, laptopAddress, type System } from "./systems.ts";

/** The emulated processors are old ones: the instructions of newer ones are slow to emulate. */
const machines = {
  amd64: { program: "qemu-system-x86_64", type: "pc", emulatedCpu: "Nehalem", console: "ttyS0" },
  arm64: { program: "qemu-system-aarch64", type: "virt", emulatedCpu: "cortex-a72", console: "ttyAMA0" },
} as const;
/** Hardening costs an emulator much, and protects nothing here. A busy emulator fails the checks of its timers. */
const kernelOptions =
  "quiet mitigations=off norandmaps init_on_alloc=0 randomize_kstack_offset=off no_timer_check tsc=reliable nowatchdog cryptomgr.notests";
const kvmTrialSeconds = 20;
const sshOptions =
  "BatchMode=yes StrictHostKeyChecking=no UserKnownHostsFile=/dev/null LogLevel=ERROR ConnectTimeout=120 " +
  "ServerAliveInterval=60 KexAlgorithms=curve25519-sha256";

/** Runs a program on the LAN, as on a laptop there, and returns what it printed. Throws where it fails. */
export function onLan(lan: string, command: readonly string[], input?: string): Promise<string> {
  return runLongCommand(["nsenter", `--net=/run/netns/${lan}`, ...command], input);
}

export async function layLan(lan: string, systems: readonly System[]): Promise<void> {
  await removeLan(lan);
  await runTool(["ip", "netns", "add", lan]);
  const lines = [
    "link set lo up",
    "link add br0 up type bridge",
    `address add ${laptopAddress}/24 dev br0`,
    ...systems.flatMap(({ host }) => [`tuntap add dev port${host} mode tap`, `link set port${host} master br0 up`]),
  ];
  await onLan(lan, ["ip", "-batch", "-"], `${lines.join("\n")}\n`);
}

export async function removeLan(lan: string): Promise<void> {
  await runTool(["ip", "netns", "delete", lan]).catch(() => {});
}

export interface Board extends System {
  readonly address: string;
  /** Runs a line of shell as root, and returns what it printed. Throws with that output where it fails. */
  run(line: string): Promise<string>;
}

/** The arguments with which ssh logs in, without the user's own settings and known hosts. */
export function sshArguments({ key }: PreparedSystem): readonly string[] {
  return ["-F", "none", "-i", key, ...sshOptions.split(" ").map((option) => `-o${option}`)];
}

export function boardOn(lan: string, system: System, prepared: PreparedSystem, address = addressOf(system)): Board {
  const ssh = ["ssh", ...sshArguments(prepared)];
  return {
    ...system,
    address,
    run: (line) => runTool(["nsenter", `--net=/run/netns/${lan}`, ...ssh, `root@${address}`, `exec 2>&1; ${line}`]),
  };
}

export interface MachineFiles extends PreparedSystem {
  /** A file system that the system mounts as `/release`. */
  readonly releaseDisk: string;
  /** Where the system's console is written to. */
  readonly consoleLog: string;
  /** A copy of `disk` to boot instead, which keeps its changes when the machine is switched off. */
  readonly ownDisk?: string;
}

/** Switches a machine on, and returns the function that cuts its power. */
export async function startMachine(
  lan: string,
  system: System,
  files: MachineFiles,
  qemuOptions: readonly string[] = [],
): Promise<() => Promise<void>> {
  const { program, type, emulatedCpu, console } = machines[system.architecture];
  const processor = (await hasKvm(system, files)) ? "-accel kvm -cpu host" : `-accel tcg -cpu ${emulatedCpu}`;
  const memoryOption = system.hasMemoryCgroup ? [] : ["cgroup_disable=memory"];
  const kernelLine = [`console=${console}`, kernelOptions, ...memoryOption, ...(system.kernelOptions ?? [])].join(" ");
  const disk = files.ownDisk ?? `${files.disk},snapshot=on`;
  const log = openSync(files.consoleLog, "w");
  const child = spawn(
    "setpriv",
    [
      ...["--pdeathsig=KILL", "nsenter", `--net=/run/netns/${lan}`, program],
      ...`-machine ${type} ${processor} -m 1024 -nodefaults -display none -serial stdio`.split(" "),
      ...["-kernel", files.kernel, "-initrd", files.initrd, "-append", kernelLine],
      ...["-drive", `file=${disk},if=virtio,format=raw`],
      ...["-drive", `file=${files.releaseDisk},if=virtio,format=raw,readonly=on`],
      ...["-netdev", `tap,id=lan,ifname=port${system.host},script=no,downscript=no`],
      ...["-device", `virtio-net-pci,netdev=lan,romfile=,mac=02:b0:00:00:fd:${system.host}`],
      ...["-device", "virtio-rng-pci"],
      ...qemuOptions,
    ],
    { stdio: ["ignore", log, log] },
  );
  closeSync(log);
  const ended = once(child, "exit");
  return async () => {
    child.kill("SIGKILL");
    await ended;
  };
}

/** Some machines have /dev/kvm and cannot run a guest with it. A kernel without a disk soon ends QEMU, if it runs at all. */
export async function hasKvm({ architecture }: System, { kernel }: PreparedSystem): Promise<boolean> {
  if (architecture !== ownArchitecture) return false;
  const { program, type } = machines[architecture];
  const trial = `${program} -machine ${type} -accel kvm -cpu host -m 512 -nodefaults -display none -no-reboot`;
  const limit = ["timeout", "--signal=KILL", `${kvmTrialSeconds}`];
  return runTool([...limit, ...trial.split(" "), "-kernel", kernel, "-append", "panic=-1"]).then(
    () => true,
    () => false,
  );
}
