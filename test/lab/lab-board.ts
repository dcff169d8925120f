/** One board of a lab: its power, its programs, and what is run on it. */
import { spawn } from "node:child_process";
import { chownSync, closeSync, existsSync, mkdirSync, openSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { engines } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";
import {
  commandSucceeds,
  type RunCommand,
  runCommand,
  runCommandWithPrefix,
  runLongCommand,
} from "#platform/host/run-command.ts";
import { ping } from "#test/support/private-docker.ts";
import { serviceUnit, testTimeZone } from "#test/support/service-settings.ts";
import { BoardClock } from "./board-clock.ts";
import { endStalls, makeLike, onOneCore } from "./board-likeness.ts";
import { type BoardPart, inPart } from "./board-limits.ts";
import type { ModelName } from "./board-models.ts";
import { removeCgroups } from "./cgroups.ts";
import { firstLine } from "./first-line.ts";
import { buildsDirectory, ownBuild, programOf } from "./lab-builds.ts";
import { askTimeServer } from "./lab-clocks.ts";
import { prepareEngine } from "./lab-engines.ts";
import { makeLibrary } from "./lab-libraries.ts";
import { boardCgroup, boardNamespace, boardPaths, namespacePath } from "./lab-names.ts";
import { type LabBoard, type LabRecord, readLinkRecord } from "./lab-record.ts";
import { programsOf, cacheDirectory as systemsDirectory } from "./lab-systems.ts";
import { layCable, portOf, removeCable, setPort } from "./lan.ts";
import { shapeLink } from "./link-shape.ts";
import { endProcesses, initOf } from "./namespace-processes.ts";
import { introduceOwnRegistry } from "./own-registry.ts";
import { otherProgram, otherProgramCommand } from "./used-board.ts";
import { waitUntil } from "./wait-until.ts";

const engineReadyMs = 60_000;
const checkout = join(import.meta.dirname, "../..");
export const brambleProgram = programOf(ownBuild);

/** Where board-init.sh shows this checkout's build. */
const programForAnyUser = "/run/checkout/scripts/bramble";
const nobody = 65_534;
const asNobody = [`--reuid=${nobody}`, `--regid=${nobody}`, "--clear-groups", "--no-new-privs"];

/** The board's `bramble` command, as the user that it runs as. */
export function brambleOf(lab: LabRecord, board: LabBoard): readonly [string, ...string[]] {
  const { program } = boardPaths(lab.name, board.name);
  return board.voterOnly ? ["setpriv", ...asNobody, program] : [program];
}

const searchPath = () => `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin:/usr/bin:/bin`;

/** Gives a board power: cable as it was left, first process, engine, and bramble if the board belongs to a fleet. */
export async function powerOn(lab: LabRecord, board: LabBoard): Promise<void> {
  const paths = boardPaths(lab.name, board.name);
  for (const directory of [paths.engineData, paths.bramble, paths.logs]) mkdirSync(directory, { recursive: true });
  const { plugged, shape } = readLinkRecord(lab.name, board.name);
  await layCable(lab, board);
  if (shape !== undefined) await shapeLink(portOf(lab, board), shape);
  if (plugged) await setPort(lab, board, "up");
  if (lab.isUsed) new BoardClock(lab.name, board.name).start(await makeLibrary("board-clock"));
  await startInit(lab, board);
  // Before any other command: each enters the cgroups that this makes.
  if (lab.like !== undefined) await startLikeness(lab, board, lab.like);
  await introduceOwnRegistry(lab, runOn(lab, board));
  if (lab.isUsed) await startService(lab, board, otherProgram.name, otherProgramCommand);
  if (board.voterOnly) chownSync(paths.bramble, nobody, nobody);
  else await startEngine(lab, board);
  if (existsSync(join(paths.bramble, "identity.json"))) await startBramble(lab, board);
  if (lab.isUsed && plugged) await askTimeServer(lab.name, board.name);
}

/**
 * Power loss. The link goes first, else the kernel would say goodbye to the board's peers; then everything dies at
 * once with the board's first process. Nothing is flushed that was not flushed.
 */
export async function cutPower(lab: LabRecord, board: LabBoard): Promise<void> {
  const namespace = boardNamespace(lab.name, board.name);
  const init = initOf(namespace);
  if (init === undefined) throw new UsageError(`Board '${board.name}' has no power: scripts/lab start ${board.name}`);
  await setPort(lab, board, "down");
  process.kill(init, "SIGKILL");
  await endStalls(lab.name, board.name);
  // Not only the first process: the helpers that entered the board from outside end a moment later.
  await endProcesses([namespace]);
  if (lab.isUsed) new BoardClock(lab.name, board.name).stop();
  await removeCable(lab, board);
  rmSync(boardPaths(lab.name, board.name).engineSocket, { force: true });
  await removeCgroups(boardCgroup(lab.name, board.name));
}

export function hasPower(lab: LabRecord, board: LabBoard): boolean {
  return initOf(boardNamespace(lab.name, board.name)) !== undefined;
}

/** The command line that enters a board. Throws `UsageError` while it has no power. */
export function enterBoard(lab: LabRecord, board: LabBoard, path = searchPath()): readonly string[] {
  const init = initOf(boardNamespace(lab.name, board.name));
  if (init === undefined) throw new UsageError(`Board '${board.name}' has no power: scripts/lab start ${board.name}`);
  const { engineSocket, bramble } = boardPaths(lab.name, board.name);
  const environment = [
    "--unset=NODE_COMPILE_CACHE",
    "--unset=TZ",
    // The board's `bramble` would follow these to the fleet of whoever entered it.
    "--unset=KUBECONFIG",
    "--unset=BRAMBLE_KUBECONFIG",
    `DOCKER_HOST=unix://${engineSocket}`,
    `BRAMBLE_DATA_DIR=${bramble}`,
  ];
  // As in the path of the packaged service; board-init.sh puts the programs of the board's system there.
  environment.push(`PATH=/usr/local/sbin:${path}`);
  const enter = ["nsenter", "-t", String(init), "--mount", "--net", "--pid", "--uts", "--ipc"];
  return [...enter, ...within(lab, board, "commands"), "env", ...environment];
}

/** The start of a command line whose rest runs within the limits of a part of the board, if the lab has limits. */
function within(lab: LabRecord, board: LabBoard, part: BoardPart): readonly string[] {
  return lab.like === undefined ? [] : inPart(boardCgroup(lab.name, board.name), part);
}

/** Runs commands on a board. */
export function runOn(lab: LabRecord, board: LabBoard): RunCommand {
  return (command, input) => runCommandWithPrefix(...enterBoard(lab, board))(command, input);
}

/** The board runs this build from the next start of its bramble on. */
export function installBuild(lab: LabRecord, board: LabBoard, build: string): void {
  const { directory, program } = boardPaths(lab.name, board.name);
  mkdirSync(directory, { recursive: true });
  symlinkSync(board.voterOnly && build === ownBuild ? programForAnyUser : programOf(build), `${program}.new`);
  renameSync(`${program}.new`, program);
}

/** Runs the board's bramble under the settings of the packaged service, started again whenever it ends. */
export async function startBramble(lab: LabRecord, board: LabBoard): Promise<void> {
  const { bramble } = boardPaths(lab.name, board.name);
  const asService = ["/usr/bin/python3", join(import.meta.dirname, "as-service.py"), serviceUnit];
  const limited = lab.like === undefined ? [] : await onOneCore(lab.name, board.name);
  const run = [...limited, ...brambleOf(lab, board), "run", "--data-dir", bramble, ...board.runOptions];
  await startService(lab, board, "bramble", board.voterOnly ? run : [...asService, ...run]);
}

/** The client of a board's engine, run on the machine. Only `load` may take more than 30 s. */
export function dockerOf(lab: LabRecord, board: LabBoard): (...args: string[]) => Promise<string> {
  const host = `unix://${boardPaths(lab.name, board.name).engineSocket}`;
  const client = join(programsOf(board.system) ?? "", "docker");
  return (...args) => (args[0] === "load" ? runLongCommand : runCommand)([client, "--host", host, ...args]);
}

/** The start of a command line whose rest runs in the board's own root. */
function inOwnRoot(lab: LabRecord, board: LabBoard): readonly string[] {
  // An overlay may go on showing a file that the machine has replaced, and programs are built anew while boards run.
  const programs = [checkout, buildsDirectory, systemsDirectory];
  return [
    "bash",
    join(import.meta.dirname, "board-root.sh"),
    boardPaths(lab.name, board.name).directory,
    ...programs.flatMap((path) => ["--read-only", path]),
    ...lab.shared.flatMap((path) => ["--shared", path]),
    "--",
  ];
}

async function startInit(lab: LabRecord, board: LabBoard): Promise<void> {
  const log = openSync(join(boardPaths(lab.name, board.name).logs, "init.log"), "a");
  const namespaces = [
    "--mount",
    "--uts",
    "--ipc",
    "--pid",
    "--fork",
    "--kill-child=SIGKILL",
    "--propagation",
    "private",
  ];
  const child = spawn(
    "nsenter",
    [
      `--net=${namespacePath(boardNamespace(lab.name, board.name))}`,
      "unshare",
      ...namespaces,
      ...inOwnRoot(lab, board),
      ...["env", "--unset=TZ", "bash"],
      join(import.meta.dirname, "board-init.sh"),
      board.name,
      testTimeZone,
      programsOf(board.system) ?? "",
      lab.isUsed ? boardPaths(lab.name, board.name).clock : "",
    ],
    { detached: true, stdio: ["ignore", "pipe", log] },
  );
  closeSync(log);
  if ((await firstLine(child)) === "ready") return;
  throw new Error(`board ${board.name} did not start: see ${boardPaths(lab.name, board.name).logs}/init.log`);
}

async function startLikeness(lab: LabRecord, board: LabBoard, model: ModelName): Promise<void> {
  await startService(lab, board, "likeness", await makeLike(lab.name, board.name, model));
  const log = join(boardPaths(lab.name, board.name).logs, "likeness.log");
  await waitUntil(`${board.name} shows the memory of its model (see ${log})`, engineReadyMs, () =>
    commandSucceeds(runOn(lab, board), ["mountpoint", "--quiet", "/proc/meminfo"]),
  );
}

async function startEngine(lab: LabRecord, board: LabBoard): Promise<void> {
  const { engineSocket, logs } = boardPaths(lab.name, board.name);
  const { program } = engines[board.engine];
  await startService(lab, board, program, await prepareEngine(lab, board, runOn(lab, board)));
  await waitUntil(`the engine of ${board.name} answers (see ${logs}/${program}.log)`, engineReadyMs, () =>
    ping(engineSocket),
  );
}

async function startService(lab: LabRecord, board: LabBoard, name: string, command: readonly string[]): Promise<void> {
  const log = join(boardPaths(lab.name, board.name).logs, `${name}.log`);
  const service = join(import.meta.dirname, "board-service.sh");
  const limited = [...within(lab, board, name === "bramble" ? "bramble" : "services"), ...command];
  // Handed over to the board's first process, so that nothing of it hangs on whoever started it.
  await runOn(
    lab,
    board,
  )(["sh", "-c", 'setsid bash "$@" >/dev/null 2>&1 </dev/null &', "sh", service, log, ...limited]);
}
