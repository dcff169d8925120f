/** The end of a lab, however it was left: everything is found by its names, nothing has to be remembered. */
import { existsSync, readdirSync, readFileSync, rmdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { Owners } from "#test/support/owners.ts";
import { endStalls } from "./board-likeness.ts";
import { removeCgroups } from "./cgroups.ts";
import { setLogsAside } from "./kept-logs.ts";
import { cgroupOf, isNamespaceOf, labDirectory, lanNamespace, namespacesDirectory } from "./lab-names.ts";
import { endProcesses, initOf, signal } from "./namespace-processes.ts";

/** The labs of tests and benchmarks. A person's lab has no owner. */
export const labOwners = new Owners("labs");

/** Removes the labs whose processes have ended. */
export function removeAbandonedLabs(): Promise<void> {
  return labOwners.removeAbandoned(takeApart);
}

/** Nothing happens where there is no such lab. Throws `UsageError` for the lab of another process that still runs. */
export async function removeLab(lab: string): Promise<void> {
  if (labOwners.ownerOf(lab) === "dead") await removeAbandonedLabs();
  const owner = labOwners.ownerOf(lab);
  if (typeof owner === "number" && owner !== process.pid) {
    throw new UsageError(`Lab '${lab}' is in use by process ${owner}: wait for that run, or end it`);
  }
  if (owner === process.pid) setLogsAside(lab);
  await takeApart(lab);
  labOwners.release(lab);
}

/** Removes processes, namespaces, interfaces, cgroups, cards and directories of a lab. */
async function takeApart(lab: string): Promise<void> {
  const namespaces = listNamespaces().filter((namespace) => isNamespaceOf(lab, namespace));
  for (const namespace of namespaces) {
    const init = initOf(namespace);
    if (init !== undefined) signal(init, "SIGKILL");
  }
  for (const namespace of namespaces) await endStalls(lab, namespace.slice(namespace.lastIndexOf("-") + 1));
  await endProcesses(namespaces);
  const lan = lanNamespace(lab);
  if (namespaces.includes(lan)) {
    // Both ends go at once; with the namespace alone, the machine's end would linger. Absent if `up` was cut short.
    await runCommand(["ip", "-netns", lan, "link", "del", "uplink"]).catch(() => undefined);
  }
  for (const namespace of namespaces) await removeNamespace(namespace);
  await removeCgroups(cgroupOf(lab));
  for (const place of mountsOf(lab)) await unmount(lab, place);
  rmSync(labDirectory(lab), { recursive: true, force: true });
  await removeSharedPlaces();
}

/** A bench that is interrupted may remove its lab twice at a time. */
async function removeNamespace(namespace: string): Promise<void> {
  try {
    await runCommand(["ip", "netns", "del", namespace]);
  } catch (error) {
    if (listNamespaces().includes(namespace)) throw error;
  }
}

async function unmount(lab: string, place: string): Promise<void> {
  try {
    await runCommand(["umount", "--lazy", place]);
  } catch (error) {
    if (mountsOf(lab).includes(place)) throw error;
  }
}

/** The newest first. */
function mountsOf(lab: string): string[] {
  const places = readFileSync("/proc/self/mounts", "utf8")
    .split("\n")
    .map((line) => line.split(" ")[1] ?? "");
  return places.filter((place) => place.startsWith(`${labDirectory(lab)}/`)).reverse();
}

/** What all labs share goes with the last of them. */
async function removeSharedPlaces(): Promise<void> {
  const labs = dirname(labDirectory("any"));
  if (existsSync(labs) && readdirSync(labs).length === 0) {
    rmdirSync(labs);
    await removeCgroups(dirname(cgroupOf("any")));
  }
  // iproute2 mounts this directory over itself for the first namespace and leaves it so.
  if (existsSync(namespacesDirectory) && listNamespaces().length === 0) {
    await runCommand(["sh", "-c", `umount ${namespacesDirectory} && rmdir ${namespacesDirectory} || true`]);
  }
}

function listNamespaces(): string[] {
  return existsSync(namespacesDirectory) ? readdirSync(namespacesDirectory) : [];
}
