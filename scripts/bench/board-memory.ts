/** The memory of a lab's whole board: every program on it, except those in containers. */
import { readlinkSync } from "node:fs";
import { basename } from "node:path";
import { boardNamespace } from "#test/lab/lab-names.ts";
import { processesIn } from "#test/lab/namespace-processes.ts";
import { statusMb } from "./process-figures.ts";

export interface ProgramMemory {
  readonly name: string;
  readonly processes: number;
  /** Anonymous memory, which only swap could free. */
  readonly ownMb: number;
  /** Pages of the program's files. They count once, however many processes run it. */
  readonly filesMb: number;
}

export interface BoardMemory {
  readonly programs: readonly ProgramMemory[];
  readonly ownMb: number;
  readonly allMb: number;
}

/** The lab's own: they stand for a service manager. */
const labPrograms = new Set(["bash", "dash", "sleep"]);

export function boardMemory(lab: string, board: string): BoardMemory {
  const processes = processesIn([boardNamespace(lab, board)])
    .filter(({ pids }) => pids.length === 2)
    .flatMap(({ pid }) => processMemory(pid))
    .filter(({ name }) => !labPrograms.has(name));
  const programs = Array.from(
    Map.groupBy(processes, ({ name }) => name),
    ([name, all]) => ({
      name,
      processes: all.length,
      ownMb: all.reduce((sum, { ownMb }) => sum + ownMb, 0),
      filesMb: Math.max(...all.map(({ filesMb }) => filesMb)),
    }),
  );
  const ownMb = programs.reduce((sum, program) => sum + program.ownMb, 0);
  return { programs, ownMb, allMb: programs.reduce((sum, { filesMb }) => sum + filesMb, ownMb) };
}

/** None for a process that has just ended. */
function processMemory(pid: number): Omit<ProgramMemory, "processes">[] {
  try {
    const program = basename(readlinkSync(`/proc/${pid}/exe`));
    const ownMb = statusMb(pid, "RssAnon");
    const filesMb = statusMb(pid, "RssFile");
    return [{ name: program === "node" ? "bramble" : program, ownMb, filesMb }];
  } catch {
    return [];
  }
}
