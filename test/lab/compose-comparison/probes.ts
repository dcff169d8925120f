/** Finds the containers of a lab's board that run `probe.sh`, and sends them commands. */
import { existsSync, readdirSync, readFileSync, readlinkSync, truncateSync, writeFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { z } from "zod";
import { boardNamespace, boardPaths } from "../lab-names.ts";
import { initOf } from "../namespace-processes.ts";
import { waitUntil } from "../wait-until.ts";

export interface Probe {
  readonly project: string;
  /** As Kubernetes spells it. */
  readonly service: string;
  /** The process's folder in `/proc`. It is another one after each restart. */
  readonly folder: string;
}

const containersSchema = z.array(z.object({ Id: z.string(), Labels: z.record(z.string(), z.string()) }));

/** The board's own `/proc`. */
export function boardProcesses(lab: string): string {
  return `/proc/${initOf(boardNamespace(lab, "b1"))}/root/proc`;
}

/** The folders of the probes that wait for commands. Asks no engine, so it may be called often. */
export function findProbeFolders(lab: string): string[] {
  const processes = boardProcesses(lab);
  return readdirSync(processes)
    .filter((name) => /^\d+$/.test(name))
    .map((pid) => `${processes}/${pid}`)
    .filter((folder) => readIfRunning(`${folder}/comm`) === "probe\n" && existsSync(`${folder}/fd/7`));
}

export async function findProbes(lab: string): Promise<Probe[]> {
  const folders = findProbeFolders(lab);
  const socketPath = boardPaths(lab, "b1").engineSocket;
  const reply = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ socketPath, path: "/containers/json", agent: false }, resolve).once("error", reject);
  });
  const containers = containersSchema.parse(await json(reply));
  return folders.flatMap((folder) => {
    const cgroups = readIfRunning(`${folder}/cgroup`);
    const labels = containers.find(({ Id }) => cgroups.includes(Id))?.Labels ?? {};
    const project = labels["bramble.io/pod-namespace"] ?? labels["com.docker.compose.project"];
    const service = labels["bramble.io/container"] ?? labels["com.docker.compose.service"];
    if (project === undefined || service === undefined) return [];
    return { project, service: service.toLowerCase().replaceAll("_", "-"), folder };
  });
}

export function tellProbe({ folder }: Probe, command: string): void {
  writeFileSync(`${folder}/fd/7`, `${command}\n`, { flag: "r+" });
}

/** Runs a command in the probe's shell. Returns its output, which is empty if the probe has ended. */
export async function askProbe(probe: Probe, command: string): Promise<string> {
  const answer = `${probe.folder}/fd/8`;
  if (!existsSync(answer)) return "";
  truncateSync(answer);
  tellProbe(probe, command);
  const isDone = () => !existsSync(answer) || /(^|\n)end\n$/.test(readIfRunning(answer));
  await waitUntil(`${probe.service} of ${probe.project} answers`, 120_000, isDone, 250);
  return readIfRunning(answer).replace(/end\n$/, "");
}

/** The probe's first IPv4 address. */
export function readAddress({ folder }: Probe): string {
  return /(?<= )(?!127)[\d.]+(?=\n +\/32 host LOCAL)/.exec(readIfRunning(`${folder}/net/fib_trie`))?.[0] ?? "";
}

/** Returns a text such as `net:[4026531840]`, or undefined if the process has ended. */
export function readNamespace(folder: string, kind: string): string | undefined {
  try {
    return readlinkSync(`${folder}/ns/${kind}`);
  } catch {
    return undefined;
  }
}

function readIfRunning(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
