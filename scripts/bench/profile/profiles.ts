/** `--profile DIRECTORY`: profiles of the processes that a bench measures, as flame graphs and as a list of functions. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import type { Lab } from "#test/lab/lab.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { type CallTree, functionCosts, memoryTree, ownerCosts, timeTree, totalOf } from "./call-tree.ts";
import { flameGraph } from "./flame-graph.ts";
import { processKey } from "./process-key.ts";
import { sourcePlaces } from "./source-places.ts";

const writtenMs = 30_000;
const functionsShown = 12;

let directory: string | undefined;

/** From now on, every voter and every board that is started records its profile. */
export async function profileInto(given: string, includingThisProcess: boolean): Promise<void> {
  directory = resolve(given);
  mkdirSync(directory, { recursive: true });
  const recorder = pathToFileURL(join(import.meta.dirname, "record-profile.ts"));
  recorder.searchParams.set("directory", directory);
  process.env["NODE_OPTIONS"] = `${process.env["NODE_OPTIONS"] ?? ""} --import="${recorder}"`.trim();
  if (includingThisProcess) await import(`${recorder}&all`);
}

/** The folders that boards need to share with the machine. */
export const profileFolders = (): readonly string[] => (directory === undefined ? [] : [directory]);

/** Forgets what the process has done so far, such as to prepare a measurement. */
export async function dropProfile(pid: number): Promise<void> {
  if (directory === undefined) return;
  const written = await profileOf(directory, pid);
  for (const kind of kinds) rmSync(`${written}.${kind}`);
}

/** Keeps what the process has done since the last call, under a name of its own, and begins anew. */
export async function keepProfile(pid: number, name: string): Promise<void> {
  if (directory === undefined) return;
  const written = await profileOf(directory, pid);
  for (const kind of kinds) renameSync(`${written}.${kind}`, join(directory, `${name}.${kind}`));
}

/** As `keepProfile`, for each board of a lab, which ends without a last word. */
export async function keepBoardProfiles({ record }: Lab): Promise<void> {
  if (directory === undefined) return;
  for (const { name } of record.boards) await keepProfile(brambleProcess(record.name, name), name);
}

/** Draws every profile of the directory, and prints the most expensive functions of each. */
export function drawProfiles(): void {
  if (directory === undefined) return;
  const placeOf = sourcePlaces();
  for (const file of readdirSync(directory).sort()) {
    const read = () => JSON.parse(readFileSync(join(directory ?? "", file), "utf8"));
    if (file.endsWith(".cpuprofile")) draw(directory, file, "µs", timeTree(read(), placeOf));
    if (file.endsWith(".heapprofile")) draw(directory, file, "bytes", memoryTree(read(), placeOf));
  }
}

const kinds = ["cpuprofile", "heapprofile"] as const;

/** The path of its files, without their endings. */
async function profileOf(of: string, pid: number): Promise<string> {
  const path = join(of, processKey(pid));
  process.kill(pid, "SIGUSR2");
  await waitUntil(`process ${pid} has written its profile`, writtenMs, () => existsSync(`${path}.cpuprofile`));
  return path;
}

function draw(of: string, file: string, unit: string, tree: CallTree): void {
  const page = join(of, `${file}.html`);
  writeFileSync(page, flameGraph(file, unit, tree));
  const all = totalOf(tree);
  console.log(`\n${page}: ${Math.round(all).toLocaleString("en")} ${unit}`);
  const share = (cost: number) => `${((100 * cost) / all).toFixed(1)} %`;
  const owners = ownerCosts(tree).map(([owner, cost]) => `${owner} ${share(cost)}`);
  console.log(`${owners.join(", ")}\n   self  total`);
  for (const { name, place, self, total } of functionCosts(tree).slice(0, functionsShown)) {
    const shares = [self, total].map((cost) => share(cost).padStart(7));
    console.log(`${shares.join("")}  ${name} ${place}`);
  }
}
