/**
 * A temporary directory for one test file that runs as root. If that run is cut off, the directory leads a later one to its
 * engines, servers, mounts and loop devices. Its namespaces end with its processes.
 */
import { randomBytes } from "node:crypto";
import { chmodSync, mkdirSync, readdirSync, realpathSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { childrenOf } from "#platform/host/frozen-process.ts";
import { endProcess, identifyProcess, isRunning } from "#platform/host/lasting-process.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { Owners } from "./owners.ts";

const owners = new Owners("scratch");

/** An entry of `PATH` marks the processes, because bramble passes no other variable to the servers that it starts. */
const markOf = (directory: string): string => `:/nonexistent${directory}`;

/** `tmpdir()` is the new directory until the returned function is called. Files that tests leave there, such as logs, stay. */
export function enterScratchSpace(): () => void {
  const outer = realpathSync(tmpdir());
  // Short, because the paths of sockets and of Podman's directories are limited.
  const directory = join(outer, `test-${randomBytes(4).toString("hex")}`);
  owners.claim(encodeURIComponent(directory));
  mkdirSync(directory);
  chmodSync(directory, 0o1777);
  // TMPDIR would also move the large files that bramble keeps in /var/tmp.
  const variable = process.env["TMPDIR"] ? "TMPDIR" : "TMP";
  process.env[variable] = directory;
  const path = process.env["PATH"] ?? "";
  process.env["PATH"] = path + markOf(directory);
  return () => {
    process.env["PATH"] = path;
    process.env[variable] = outer;
    if (readdirSync(directory).length === 0) rmdirSync(directory);
    owners.release(encodeURIComponent(directory));
  };
}

export function removeAbandonedScratchSpaces(): Promise<void> {
  return owners.removeAbandoned(async (name) => {
    const directory = decodeURIComponent(name);
    await endProcessesOf(directory);
    await boardMounts.unmountBelow(directory);
    await detachLoopDevices(directory);
    await runLongCommand(["rm", "-rf", "--one-file-system", directory]);
  });
}

async function endProcessesOf(directory: string): Promise<void> {
  const withDescendants = (pid: number): readonly number[] => [pid, ...childrenOf(pid).flatMap(withDescendants)];
  for (;;) {
    const left = readdirSync("/proc")
      .map(Number)
      .filter((pid) => pid > 0 && readKernelFile(`/proc/${pid}/environ`).includes(markOf(directory)))
      .flatMap(withDescendants)
      .flatMap((pid) => identifyProcess(pid) ?? []);
    if (left.length === 0) return;
    for (const each of left) endProcess(each, "SIGKILL");
    await waitUntil(`the processes of ${directory} have ended`, 10_000, () => !left.some(isRunning));
  }
}

async function detachLoopDevices(directory: string): Promise<void> {
  for (const device of readdirSync("/sys/block")) {
    const read = (name: string) => readKernelFile(`/sys/block/${device}/loop/${name}`).trim();
    if (read("backing_file").startsWith(`${directory}/`) && read("autoclear") === "0")
      await runCommand(["losetup", "--detach", `/dev/${device}`]);
  }
}
