/** The logs of labs that failed. They outlast their lab, and only those of the latest few are kept. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { labDirectory, labRecordPath } from "./lab-names.ts";

export const keptDirectory = "/var/log/bramble-lab";
const keptLabsMax = 10;

/** Where the logs of removed labs wait until it is known whether their test or benchmark has failed. */
let heldDirectory: string | undefined;

/** Keeps the logs of a lab that is there, and says where. */
export function keepLogs(lab: string): void {
  const name = copyLogs(lab, keptDirectory);
  if (name !== undefined) announce(name);
}

/** From now on, this process's labs leave their logs when they are removed. The result keeps those, or drops them. */
export function holdLogs(scratch = tmpdir()): (outcome: "failed" | "passed") => void {
  const held = mkdtempSync(join(scratch, "lab-logs-"));
  heldDirectory = held;
  return (outcome) => {
    heldDirectory = undefined;
    for (const name of outcome === "failed" ? readdirSync(held) : []) {
      mkdirSync(keptDirectory, { recursive: true, mode: 0o700 });
      cpSync(join(held, name), join(keptDirectory, name), { recursive: true });
      announce(name);
    }
    rmSync(held, { recursive: true, force: true });
  };
}

/** Call it before a lab's directory is removed. */
export function setLogsAside(lab: string): void {
  if (heldDirectory !== undefined) copyLogs(lab, heldDirectory);
}

/** Returns the name of the copy, which begins with the time of the lab's start. Undefined where there is no such lab. */
function copyLogs(lab: string, parent: string): string | undefined {
  const startedAt = statSync(labRecordPath(lab), { throwIfNoEntry: false })?.mtime;
  if (startedAt === undefined) return undefined;
  const name = `${startedAt.toISOString().slice(0, 19).replaceAll(":", "")}-${lab}`;
  mkdirSync(join(parent, name), { recursive: true, mode: 0o700 });
  cpSync(labRecordPath(lab), join(parent, name, "lab.json"));
  for (const boardOrSite of readdirSync(labDirectory(lab))) {
    const logs = join(labDirectory(lab), boardOrSite, "log");
    if (existsSync(logs)) cpSync(logs, join(parent, name, boardOrSite), { recursive: true });
  }
  return name;
}

function announce(name: string): void {
  console.error(`The logs of the failed lab are in ${join(keptDirectory, name)}`);
  const others = readdirSync(keptDirectory).filter((other) => other !== name);
  for (const old of others.sort().slice(0, 1 - keptLabsMax))
    rmSync(join(keptDirectory, old), { recursive: true, force: true });
}
