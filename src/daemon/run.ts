/** Runs this board until SIGTERM or SIGINT, or until an error that a new process must recover from. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { podsService } from "#agent/agent-services.ts";
import type { Agent } from "#agent/start-agent.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import type { RunOptions } from "#cli/cli-actions.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import type { Logger } from "#lib/logger.ts";
import { networkService } from "#network/network-services.ts";
import type { Board } from "#platform/board/board.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { databaseHolder } from "#platform/host/database-holder.ts";
import { gatherRequirementFacts } from "#platform/host/doctor/requirement-facts.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { heapBlockingIf, tuneHeap } from "#platform/host/heap-tuning.ts";
import type { KnownAddress } from "#platform/host/known-addresses.ts";
import { findLastWriteMs } from "#platform/host/last-write.ts";
import { pinoLogger } from "#platform/host/pino-logger.ts";
import { exemptFromProxy, setProxy } from "#platform/host/proxy-environment.ts";
import { bramble } from "#platform/host/release.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { type ServiceManager, serviceManager } from "#platform/host/service-manager.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { originalFeed } from "./board/board-services.ts";
import { certifyVoterAddress } from "./board/parts/certificates.ts";
import { clockFloor } from "./board/parts/clock.ts";
import { startBoard } from "./board/start-board.ts";
import { ownAddresses, waitForNewAddress } from "./board/watch-address.ts";
import { exitOnBugs } from "./exit-on-bugs.ts";
import { isEngineDown, missingRequirements, overlappingNetworks } from "./preflight.ts";
import { completeRecovery } from "./recovery/pending-recovery.ts";
import { openCredentials } from "./rekey/board-rekeys.ts";
import { VoterMembership } from "./voter/voter-membership.ts";

/** A stop that takes longer than this hangs, and the process exits so that the supervisor can restart it. */
const stopMsMax = 20_000;
/** On a board that takes longer to start, a forced garbage collection would silence a voter for a second or more. */
const slowStartMs = 2_500;
/** Each address change within this time lengthens the wait before the next one is accepted. */
const changeCountsMs = 3_600_000;

/**
 * Resolves after SIGTERM or SIGINT, when everything has stopped; pods run on. When the board's address or CA changes,
 * and after a recovery, everything but the process stops and starts again. Throws `UsageError`.
 */
export async function runBoard(options: RunOptions): Promise<void> {
  setProxy(options.proxy);
  const hasIdentity = (path: string) => existsSync(join(options.dataDir, path, "identity.json"));
  if (!hasIdentity(".") || hasIdentity("alone")) {
    // Imported late, because few boards need these modules.
    const { runAlone } = await import("./board/board-alone.ts");
    if ((await runAlone(options, runMember)) === "stopped") return;
  }
  await runMember(options);
}

/** Runs the board as a member of its fleet. Aborting `stop` has the same effect as SIGTERM. */
async function runMember(options: RunOptions, stop?: AbortSignal): Promise<void> {
  const directory = new FleetDirectory(options.dataDir);
  const lastWriteMs = await findLastWriteMs(directory.path);
  const first = await directory.readIdentity();
  exemptFromProxy([first.podCidr, serviceRangeOf(first.serviceCidr).cidr]);
  const log = pinoLogger(options.logLevel).with({ node: first.node });
  if (!first.voterOnly) await requireRunnable(first, directory, log);
  const { certificatePem } = (await openCredentials(directory)).current;
  const time = new FleetClock(systemClock, await clockFloor(certificatePem, directory));
  const fail = exitOnBugs(log);
  const stopRequested = abortOnStopSignals();
  stop?.addEventListener("abort", () => stopRequested.abort(stop.reason), { once: true });
  let isSlow = false;
  let member: Pick<VoterMembership, "identity"> = { identity: first };
  const heap = tuneHeap(
    systemClock,
    heapBlockingIf(() => !isSlow || member.identity.voterId === undefined),
  );
  const manager = serviceManager({ env: process.env, run: runCommand, clock: systemClock, log });
  const own = { directory, time, lastWriteMs, environment: { clock: time, random: systemRandom, log } };
  const readBoard = async () => {
    await completeRecovery(directory, epochMs(time.now()));
    return buildBoard(options, {
      ...own,
      identity: await directory.readIdentity(),
      credentials: await openCredentials(directory),
    });
  };
  let isFirst = true;
  const onStarted = async (membership = member, waitedMs = 0) => {
    member = membership;
    if (isFirst) isSlow = process.uptime() * 1_000 - waitedMs > slowStartMs;
    heap.useLargeHeap();
    if (isFirst) await manager.ready();
    isFirst = false;
  };
  const run = { manager, fail, onStarted, signal: stopRequested.signal, movesMs: [] };
  if (first.voterOnly) {
    const { runVoterOnly } = await import("./voter-only/run-voter-only.ts");
    while (!run.signal.aborted) await runVoterOnly(await readBoard(), run);
  }
  while (!run.signal.aborted && !existsSync(directory.cloneMarkPath)) await runUntilChange(await readBoard(), run);
  if (!run.signal.aborted) {
    const { idleAsClone } = await import("./board/stand-aside.ts");
    await onStarted();
    await idleAsClone(first, directory, own.environment, run.signal);
  }
  heap.stop();
  log.info("stopped");
}

/** Throws a `UsageError` that lists all missing requirements. */
async function requireRunnable(identity: BoardIdentity, directory: FleetDirectory, log: Logger): Promise<void> {
  const facts = await gatherRequirementFacts();
  const wants = missingRequirements(facts).join("; ");
  // A board with a broken engine still starts, so that it reports the fault, votes, and accepts `bramble ssh`.
  const canStart = missingRequirements(isEngineDown(facts) ? { ...facts, engine: "answers" } : facts).length === 0;
  if (!canStart) throw new UsageError(wants);
  if (wants !== "") log.warn("pods cannot start until the container engine answers", { reason: wants });
  const other = await databaseHolder(join(directory.path, "slice"));
  if (other !== undefined)
    throw new UsageError(`bramble already runs here, as process ${other}: see \`bramble status\``);
  for (const reason of await overlappingNetworks(identity)) {
    log.warn("pods or Services may be unreachable from this board, and so may one of its networks", { reason });
  }
}

function buildBoard(
  options: RunOptions,
  own: Pick<Board, "identity" | "credentials" | "directory" | "time" | "lastWriteMs" | "environment">,
): Board {
  const { ingressPorts, remoteAccess, staticPods, upkeep, audit, configuration } = options;
  return {
    ...own,
    history: options,
    telemetry: options,
    ingressPorts,
    remoteAccess,
    staticPods,
    upkeep,
    configuration,
    ...(audit !== undefined && { audit }),
  };
}

interface Run {
  readonly manager: ServiceManager;
  readonly fail: (error: unknown) => never;
  readonly onStarted: (membership: VoterMembership, waitedMs: number) => Promise<void>;
  /** Aborts when the process is asked to stop. */
  readonly signal: AbortSignal;
  /** The times at which the board's address changed. */
  readonly movesMs: number[];
}

/** Runs the board and its voter, if any, until the signal aborts, the address or certificate changes, or a clone is found. */
async function runUntilChange(board: Board, run: Run): Promise<void> {
  const { manager, fail, signal, movesMs } = run;
  const { identity, directory, environment } = board;
  const { log } = environment;
  log.info("starting", { version: bramble.version, fleet: identity.fleet, voter: identity.voterId });
  const openVoter = async () => {
    const opened = await VoterMembership.open(board, fail);
    await certifyVoterAddress(board, opened, signal);
    return opened;
  };
  const running = await startBoard(board, openVoter, signal);
  const { membership } = running;
  const original = originalFeed.read(running.services);
  await run.onStarted(membership, running.waitedMs);
  const refused = new AbortController();
  original.follow((address) => address !== undefined && refused.abort());
  const question = {
    identity,
    known: await directory.readKnownAddresses(),
    onKnown: (known: readonly KnownAddress[]) =>
      directory.writeKnownAddresses(known).catch((error: unknown) => {
        log.warn("cannot store the board's own address: check its disk", { error: messageOf(error) });
      }),
    isWaiting: membership.lacksAddress,
    changes: () => movesMs.filter((atMs) => systemClock.monotonicMs() - atMs < changeCountsMs).length,
    // Contacts the peers at once, so that pods reach other boards long before this board's services restart.
    onSeen: () => void networkService.read(running.services).greetPeers(),
  };
  const address = await waitForNewAddress(
    ownAddresses,
    systemClock,
    question,
    AbortSignal.any([signal, refused.signal, board.credentials.superseded]),
  );
  if (original.value !== undefined) await writeDurably(directory.cloneMarkPath, `${original.value}\n`);
  if (signal.aborted) {
    log.info("stopping", { signal: signal.reason });
    await manager.stopping();
    if (await manager.isSystemStopping()) await endPods(podsService.read(running.services), manager, log);
  }
  const overdue = setTimeout(() => fail(new Error(`the board did not stop within ${stopMsMax} ms`)), stopMsMax);
  await running[Symbol.asyncDispose]();
  await membership.stop();
  clearTimeout(overdue);
  if (address === undefined || address === membership.identity.address) return;
  movesMs.push(systemClock.monotonicMs());
  const { moveBoard } = await import("./board/move-board.ts");
  await moveBoard(directory, membership.identity, address);
  log.warn("the board has a new address and restarts its services; its pods keep running", {
    former: identity.address,
    address,
  });
}

/** Stops the pods at system shutdown, before the board's services, which hooks and last requests may need. */
async function endPods(pods: Pick<Agent, "shutDownPods">, manager: ServiceManager, log: Logger): Promise<void> {
  log.info("the board is shutting down, stopping its pods");
  await pods
    .shutDownPods((graceMsMax) => manager.extendStop(graceMsMax + stopMsMax))
    .catch((error: unknown) =>
      log.warn("cannot stop all pods, leaving that to the container engine", { error: messageOf(error) }),
    );
}

/** Returns a controller that aborts on SIGTERM or SIGINT, with the signal's name as the reason. */
function abortOnStopSignals(): AbortController {
  const stopRequested = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.once(signal, () => stopRequested.abort(signal));
  return stopRequested;
}
