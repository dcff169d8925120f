/** Runs this board until SIGTERM or SIGINT, or until an error that a new process must recover from. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { RunOptions } from "../cli/cli-actions.ts";
import { messageOf, UsageError } from "../lib/errors.ts";
import { FleetClock } from "../lib/fleet-clock.ts";
import type { Logger } from "../lib/logger.ts";
import type { BoardIdentity } from "../platform/host/board-identity.ts";
import { databaseHolder } from "../platform/host/database-holder.ts";
import { directoryRoot } from "../platform/host/doctor/directory-root.ts";
import { gatherRequirementFacts } from "../platform/host/doctor/requirement-facts.ts";
import { FleetDirectory } from "../platform/host/fleet-directory.ts";
import { tuneHeap } from "../platform/host/heap-tuning.ts";
import { serveLocalCommands } from "../platform/host/local-commands.ts";
import { pinoLogger } from "../platform/host/pino-logger.ts";
import { runCommand } from "../platform/host/run-command.ts";
import { type ServiceManager, serviceManager } from "../platform/host/service-manager.ts";
import { systemClock, systemRandom } from "../platform/host/system-clock.ts";
import type { Board } from "./board/board.ts";
import { BoardCredentials } from "./board/board-credentials.ts";
import { keepCertificates } from "./board/keep-certificates.ts";
import { clockFloor, keepTime } from "./board/keep-time.ts";
import { seekOnLan } from "./board/lan-discovery.ts";
import { type RunningBoard, startBoard } from "./board/start-board.ts";
import { nextAddress, ownAddresses } from "./board/watch-address.ts";
import { missingRequirements, overlappingNetworks } from "./preflight.ts";
import { bramble } from "./release.ts";
import { VoterMembership } from "./voter/voter-membership.ts";

/** A stop that takes longer than this hangs, and the process exits so that the supervisor can restart it. */
const stopMsMax = 20_000;
/** Changes within this time slow down the reaction to further changes. */
const changeCountsMs = 3_600_000;

/**
 * Resolves after SIGTERM or SIGINT, when everything has stopped; pods run on. When the board's address changes, everything
 * but the process stops and starts again. Throws `UsageError`.
 */
export async function runBoard(options: RunOptions): Promise<void> {
  const hasIdentity = (path: string) => existsSync(join(options.dataDir, path, "identity.json"));
  if (!hasIdentity(".") || hasIdentity("alone")) {
    // Loaded late, because few boards need what it needs.
    const { runAlone } = await import("./board/board-alone.ts");
    if ((await runAlone(options, runMember)) === "stopped") return;
  }
  await runMember(options);
}

/** `stop` ends it like a signal. */
async function runMember({ dataDir, logLevel, audit, ...options }: RunOptions, stop?: AbortSignal): Promise<void> {
  const directory = new FleetDirectory(dataDir);
  const first = await directory.readIdentity();
  const wants = missingRequirements(await gatherRequirementFacts());
  if (wants.length > 0) throw new UsageError(wants.join("; "));
  const other = await databaseHolder(join(dataDir, "slice"));
  if (other !== undefined)
    throw new UsageError(`bramble already runs here, as process ${other}: see \`bramble status\``);

  const log = pinoLogger(logLevel).with({ node: first.node });
  for (const reason of await overlappingNetworks(first)) {
    log.warn("pods or Services may be unreachable from this board, and so may one of its networks", { reason });
  }
  const credentials = new BoardCredentials(await directory.readPki());
  const time = new FleetClock(systemClock, await clockFloor(credentials.current.certificatePem, directory));
  const fail = (error: unknown): never => {
    // After an unexpected error, memory can no longer be trusted: the supervisor starts a new process from the disk.
    log.error("fatal error, the process exits", { err: error });
    process.exit(1);
  };
  process.on("unhandledRejection", fail);
  process.on("uncaughtException", fail);

  const stopRequested = stopRequests();
  stop?.addEventListener("abort", () => stopRequested.abort(stop.reason), { once: true });
  const heap = tuneHeap(systemClock);
  const manager = serviceManager({ env: process.env, run: runCommand, clock: systemClock, log });
  const changesMs: number[] = [];
  const changes = () => changesMs.filter((atMs) => systemClock.monotonicMs() - atMs < changeCountsMs).length;
  for (let isFirst = true; ; isFirst = false) {
    const board: Board = {
      identity: await directory.readIdentity(),
      credentials,
      directory,
      environment: { clock: time, random: systemRandom, log },
      time,
      history: options,
      telemetry: options,
      ingressPorts: options.ingressPorts,
      staticPods: options.staticPods,
      upkeep: options.upkeep,
      ...(audit !== undefined && { audit }),
    };
    const running = await startAll(board, fail);
    heap.loosen();
    if (isFirst) await manager.ready();
    const address = await running.untilMoved(stopRequested.signal, changes);
    if (address === undefined) {
      log.info("stopping", { signal: stopRequested.signal.reason });
      await manager.stopping();
      if (await manager.isSystemStopping()) await endPods(running, manager, log);
    }
    const overdue = setTimeout(() => fail(new Error(`the board did not stop within ${stopMsMax} ms`)), stopMsMax);
    const identity = await running.stop();
    clearTimeout(overdue);
    if (address === undefined) break;
    if (address === identity.address) continue;
    changesMs.push(systemClock.monotonicMs());
    const { moveBoard } = await import("./board/move-board.ts");
    await moveBoard(directory, identity, address);
    log.warn("the board has a new address and restarts its services; its pods keep running", {
      former: identity.address,
      address,
    });
  }
  heap.stop();
  log.info("stopped");
}

/** While everything else still runs, because hooks and last requests may need it. */
async function endPods(
  { shutDownPods }: Pick<RunningBoard, "shutDownPods">,
  manager: ServiceManager,
  log: Logger,
): Promise<void> {
  log.info("the board shuts down, ending its pods");
  await shutDownPods((graceMsMax) => manager.extendStop(graceMsMax + stopMsMax)).catch((error: unknown) =>
    log.warn("cannot end all pods, leaving them to the engine", { error: messageOf(error) }),
  );
}

/** The board and, where it is one, the voter, as `board.identity` has them. */
async function startAll(board: Board, fail: (error: unknown) => never) {
  const { identity, directory, time, environment } = board;
  const { log } = environment;
  log.info("starting", { version: bramble.version, fleet: identity.fleet, voter: identity.voterId });
  const membership = await VoterMembership.open(board, fail);
  const stopping = new AbortController();
  const running = await startBoard(board, (brokers) => membership.invite(brokers), stopping.signal);
  const keeping = Promise.all([
    keepCertificates({ board, membership, voters: running.voters }, stopping.signal),
    seekOnLan(
      board,
      {
        isLost: () => !running.isConnected() || membership.lacksLeader,
        onFound(brokers) {
          running.setFound(brokers);
          membership.setFound(brokers);
        },
      },
      stopping.signal,
    ),
    serveLocalCommands({ "end-pods": running.endPodsBeforeEngine }, stopping.signal).catch((error: unknown) =>
      log.warn("`bramble end-pods` cannot reach this process", { error: messageOf(error) }),
    ),
    keepTime(
      { clock: time, root: directoryRoot("/"), directory, log, ask: () => membership.askTime() },
      stopping.signal,
    ),
  ]);
  return {
    /** Resolves with the board's next address, or undefined once the signal aborts. */
    untilMoved: (signal: AbortSignal, changes: () => number) =>
      nextAddress(
        ownAddresses,
        systemClock,
        // Pods reach other boards again long before this board has restarted its services.
        { identity, isWaiting: membership.lacksAddress, changes, onSeen: () => void running.greetPeers() },
        signal,
      ),
    shutDownPods: running.shutDownPods,
    /** Resolves with the board's current identity. */
    async stop(): Promise<BoardIdentity> {
      stopping.abort(new Error("the board is stopping"));
      await running.stopped;
      await keeping;
      await membership.stop();
      return membership.identity;
    },
  };
}

/** Aborts with the signal's name. */
function stopRequests(): AbortController {
  const stopRequested = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.once(signal, () => stopRequested.abort(signal));
  return stopRequested;
}
