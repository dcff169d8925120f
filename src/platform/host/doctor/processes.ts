/** Lists the board's processes and their open files. */
import type { HostRoot } from "#doctor/ports.ts";

export interface Process {
  readonly id: number;
  /** The process name from `/proc/<pid>/comm`, at most 15 characters. */
  readonly program: string;
  /** The targets of the process's file descriptors: paths, and `socket:[4711]`. */
  readonly open: readonly string[];
}

/** Lists all processes. Only root can see the open files of other users' processes. */
export async function readProcesses(root: HostRoot): Promise<readonly Process[]> {
  const ids = (await root.names("/proc")).filter((name) => /^\d+$/.test(name));
  const found = await Promise.all(ids.map((id) => readProcess(root, id)));
  return found.filter((process) => process !== undefined);
}

async function readProcess(root: HostRoot, id: string): Promise<Process | undefined> {
  const program = await root.text(`/proc/${id}/comm`);
  // The process has exited since it was listed.
  if (program === undefined) return undefined;
  const descriptors = await root.names(`/proc/${id}/fd`);
  const open = await Promise.all(descriptors.map((name) => root.link(`/proc/${id}/fd/${name}`)));
  return { id: Number(id), program: program.trim(), open: open.filter((path) => path !== undefined) };
}
