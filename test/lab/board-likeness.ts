/** A board that is like a real model: its card, its limits, and `likeness.py`, which does what changes over time. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { limitBoard, memoryStatisticsOf, threadListsOf, writeLimit, writeLimitPath } from "./board-limits.ts";
import { boardModels, card, type ModelName } from "./board-models.ts";
import { makeLibrary } from "./lab-libraries.ts";
import { boardCgroup, boardNamespace, boardPaths } from "./lab-names.ts";
import { type NamespaceProcess, processesIn, signal } from "./namespace-processes.ts";
import { waitUntil } from "./wait-until.ts";

const program = join(import.meta.dirname, "likeness.py");
/** The kernel has no limit of zero. */
const stalledBytesPerSecond = 2;

/** Puts the data of bramble and of the engine on a disk of their own. Its loop device goes when it is unmounted. */
export async function insertCard(lab: string, board: string): Promise<void> {
  const paths = boardPaths(lab, board);
  const image = `${paths.card}.img`;
  mkdirSync(paths.card, { recursive: true });
  await runCommand(["truncate", `--size=${card.sizeBytes}`, image]);
  await runCommand(["mkfs.ext4", "-q", "-E", "lazy_journal_init=1", image]);
  await runCommand(["mount", "-o", "loop,noatime,noinit_itable", image, paths.card]);
  for (const name of ["bramble", "engineData"] as const) {
    mkdirSync(join(paths.card, name));
    mkdirSync(paths[name]);
    await runCommand(["mount", "--bind", join(paths.card, name), paths[name]]);
  }
}

/** Limits a board that is about to get power. Returns the command of `likeness.py`, which is to run on it. */
export async function makeLike(lab: string, board: string, name: ModelName): Promise<readonly string[]> {
  const group = boardCgroup(lab, board);
  const model = boardModels[name];
  const device = (await runCommand(["mountpoint", "--fs-devno", boardPaths(lab, board).card])).trim();
  limitBoard(group, model, device);
  const settings = {
    card: {
      limit: writeLimitPath(group),
      stalled: writeLimit(device, stalledBytesPerSecond),
      working: writeLimit(device, card.writeBytesPerSecond),
      stallSeconds: card.stallSeconds,
      betweenStallsSeconds: card.betweenStallsSeconds,
    },
    memory: { ...memoryStatisticsOf(group), totalBytes: model.memoryBytes },
  };
  return ["/usr/bin/python3", program, JSON.stringify(settings)];
}

/** The start of a command line whose rest is the board's `bramble run`: see board-core.c. */
export async function onOneCore(lab: string, board: string): Promise<readonly string[]> {
  const { oneCore, allCores } = threadListsOf(boardCgroup(lab, board));
  return [
    "env",
    `LD_PRELOAD=${await makeLibrary("board-core")}`,
    `LAB_ONE_CORE=${oneCore}`,
    `LAB_ALL_CORES=${allCores}`,
  ];
}

/** Begins the card's longest stall now. Throws `UsageError` for a board without power, or without a card. */
export function stallCard(lab: string, board: string): void {
  const [running] = likenessOf(lab, board);
  if (running === undefined)
    throw new UsageError(`Board '${board}' has no card: it needs power, and a lab with --like`);
  signal(running.pid, "SIGUSR1");
}

/** For a board whose first process was killed: a process that waits for a stalled card cannot end. */
export async function endStalls(lab: string, board: string): Promise<void> {
  const path = writeLimitPath(boardCgroup(lab, board));
  if (!existsSync(path)) return;
  const device = /^\d+:\d+/.exec(readFileSync(path, "utf8"))?.[0];
  if (device === undefined) return;
  await waitUntil(`likeness.py of ${board} has ended`, 10_000, () => likenessOf(lab, board).length === 0);
  writeFileSync(path, writeLimit(device, card.writeBytesPerSecond));
}

function likenessOf(lab: string, board: string): readonly NamespaceProcess[] {
  return processesIn([boardNamespace(lab, board)]).filter(({ command }) => command[1] === program);
}
