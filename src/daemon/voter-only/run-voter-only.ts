/** The process of a voter-only machine: a voter, and the few parts of a board that a voter needs. */

import { once } from "node:events";
import { UsageError } from "#lib/errors.ts";
import { HealthTable } from "#lib/parts/health-table.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import { diskMigration } from "#migrations/migration-part.ts";
import type { Board } from "#platform/board/board.ts";
import { combineParts, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { bramble } from "#platform/host/release.ts";
import { CertificateDoubts } from "../board/certificate-doubts.ts";
import { certificatesPart } from "../board/parts/certificates.ts";
import { startClock } from "../board/parts/clock.ts";
import { startHardware } from "../board/parts/hardware.ts";
import { VoterMembership } from "../voter/voter-membership.ts";
import { recordPart } from "./record-part.ts";

export interface VoterOnlyRun {
  readonly fail: (error: unknown) => void;
  readonly onStarted: () => Promise<void>;
  /** Aborts when the process is asked to stop. */
  readonly signal: AbortSignal;
}

/** Resolves after the signal, a rekey or a recovery, when everything has stopped. Throws `UsageError`. */
export async function runVoterOnly(board: Board, { fail, onStarted, signal }: VoterOnlyRun): Promise<void> {
  const { identity, environment } = board;
  const { log } = environment;
  if (identity.voterId === undefined) throw noLongerVoterError(identity);
  log.info("starting without pods", { version: bramble.version, fleet: identity.fleet, voter: identity.voterId });
  const membership = await VoterMembership.open(board, fail);
  membership.onRemoved = () => fail(noLongerVoterError(identity));
  const parts = startParts(board, membership);
  await onStarted();
  const ending = AbortSignal.any([signal, board.credentials.superseded]);
  if (!ending.aborted) await once(ending, "abort");
  if (signal.aborted) log.info("stopping", { signal: signal.reason });
  await parts.stop();
  await membership.stop();
}

function noLongerVoterError({ node, fleet }: BoardIdentity): UsageError {
  return new UsageError(
    `${node} was removed from the voters of the fleet ${fleet}: delete its keys and state with \`${resetKeepingData}\`, then it may join again`,
  );
}

function startParts(board: Board, membership: VoterMembership): RunningPart {
  const { clock, log } = board.environment;
  const health = new HealthTable(clock);
  const context = { board, health, clock, log };
  const voters = () => membership.members.map(({ address }) => address);
  const record = startLoop(recordPart(membership, health), context);
  health.onChange(() => record.wake());
  const doubts = new CertificateDoubts({ clock: board.time, isCutOff: () => false });
  const certificates = startLoop(certificatesPart({ board, membership, voters }, doubts), context);
  membership.onRevocation = () => certificates.wake();
  const migration = startLoop(diskMigration(board.directory), context);
  return combineParts(health, record, certificates, migration, startClock(context, membership), startHardware(context));
}
