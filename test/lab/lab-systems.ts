/** The systems whose programs a lab's board or a test can run: engine, nft, unbound, HAProxy, conntrack, iproute2 and others. */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { messageOf, UsageError } from "#lib/errors.ts";
import { choosePerBoard } from "./choose-per-board.ts";

export const cacheDirectory = "/var/cache/bramble-systems";
export const systemNames: readonly string[] = ["debian-12", "debian-13", "debian-testing"];

/** This machine's system, as `debian-12`. */
export const ownSystem = readOwnSystem();
/** A stable Debian that this machine does not run. */
export const otherSystem = ownSystem === "debian-13" ? "debian-12" : "debian-13";

/** Throws `UsageError` for a name that is neither one of `systemNames` nor this machine's system. */
function checkSystem(system: string): string {
  if (system === ownSystem || systemNames.includes(system)) return system;
  throw new UsageError(`There is no system '${system}': choose one of ${systemNames.join(", ")}`);
}

/** Each board's system. Boards without a choice have the machine's. Throws `UsageError` for an unknown system or board. */
export function chooseSystems(boards: readonly string[], choices: readonly string[]): ReadonlyMap<string, string> {
  return choosePerBoard("--system", boards, choices, ownSystem, checkSystem);
}

/** The choices of a test's lab: b2 has the other stable Debian, unless `BRAMBLE_TEST_SYSTEM` names a system for all boards. */
export function mixedSystems(boards: number, ...further: readonly string[]): readonly string[] {
  const forAll = process.env["BRAMBLE_TEST_SYSTEM"];
  if (forAll) return [forAll];
  return [...(boards < 2 ? [] : [`b2=${otherSystem}`]), ...further];
}

/** The directory with a system's programs, once they are fetched. Undefined for this machine's own, which are in the path. */
export function programsOf(system: string): string | undefined {
  return system === ownSystem ? undefined : join(cacheDirectory, system, "programs");
}

/** A search path in which a system's programs come first. */
export function pathWith(system: string, path = process.env["PATH"] ?? ""): string {
  const programs = programsOf(system);
  return programs === undefined ? path : `${programs}:${path}`;
}

/** Fetches a system's programs from Debian's mirror, unless the machine has them. Several processes may ask at once. */
export async function fetchSystem(system: string, say: (line: string) => void = () => {}): Promise<void> {
  checkSystem(system);
  if (system !== ownSystem) await fetchPrograms(system, say);
}

/** The directory with a system's podman, conmon and crun, which are fetched at their first use. Undefined for this machine's. */
export async function fetchPodman(system: string, say: (line: string) => void = () => {}): Promise<string | undefined> {
  if (system === ownSystem) return undefined;
  await fetchPrograms(`${system}-podman`, say);
  return programsOf(`${system}-podman`);
}

export async function fetchPrograms(system: string, say: (line: string) => void): Promise<void> {
  const root = join(cacheDirectory, system);
  if (existsSync(`${root}.ready`)) return;
  say(`fetching the programs of ${system} into ${root}`);
  try {
    await promisify(execFile)(join(import.meta.dirname, "make-system.sh"), [system]);
  } catch (cause) {
    throw new Error(`cannot fetch the programs of ${system}: ${messageOf(cause)}`, { cause });
  }
}

function readOwnSystem(): string {
  // The unit tests run anywhere.
  const release = existsSync("/etc/os-release") ? readFileSync("/etc/os-release", "utf8") : "";
  const field = (name: string) => new RegExp(`^${name}="?([^"\\n]*)`, "m").exec(release)?.[1];
  return `${field("ID") ?? "linux"}-${field("VERSION_ID") ?? field("VERSION_CODENAME") ?? "unknown"}`;
}
