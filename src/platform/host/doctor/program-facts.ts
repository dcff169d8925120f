/** Which of the programs that Bramble runs are installed, and their versions. */
import type { InstalledPrograms } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { type Program, programs } from "#doctor/programs.ts";
import { isProgramInstalled } from "./requirement-facts.ts";

/** Finds the installed programs and their versions. `path` is the value of `PATH`. */
export async function readInstalledPrograms(root: HostRoot, path: string): Promise<InstalledPrograms> {
  const installed: Record<string, { version: string | undefined }> = {};
  // One at a time: a board may be short of memory.
  for (const program of programs) {
    if (await isProgramInstalled(root, program.name, path))
      installed[program.name] = { version: await readVersion(root, program) };
  }
  return installed;
}

async function readVersion(root: HostRoot, { name, versions }: Program): Promise<string | undefined> {
  if (versions?.asked === undefined) return undefined;
  const [argument, pattern] = versions.asked;
  return pattern.exec(await root.run([name, argument]).catch(() => ""))?.[1];
}
