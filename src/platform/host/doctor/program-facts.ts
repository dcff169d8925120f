/** Which of the programs that Bramble runs are installed, and their versions. */
import type { InstalledPrograms } from "../../../doctor/facts.ts";
import type { HostRoot } from "../../../doctor/ports.ts";
import { type Program, programs } from "../../../doctor/programs.ts";
import { isProgram } from "./requirement-facts.ts";

/** `path` is the search path. */
export async function readInstalledPrograms(root: HostRoot, path: string): Promise<InstalledPrograms> {
  const installed: Record<string, { version: string | undefined }> = {};
  // One at a time: a board may be short of memory.
  for (const program of programs) {
    if (await isProgram(root, program.name, path))
      installed[program.name] = { version: await versionOf(root, program) };
  }
  return installed;
}

async function versionOf(root: HostRoot, { name, versions }: Program): Promise<string | undefined> {
  if (versions?.asked === undefined) return undefined;
  const [argument, pattern] = versions.asked;
  return pattern.exec(await root.run([name, argument]).catch(() => ""))?.[1];
}
