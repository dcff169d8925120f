/** Starts one voter from its disk. */
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { Random } from "#lib/random.ts";
import { createRaft, votersOf } from "#raft/raft.ts";
import type { StateBackend } from "#store/state-backend.ts";
import { StateMachine } from "#store/state-machine.ts";
import { Applier } from "./applier.ts";
import { DiskSpace } from "./disk-space.ts";
import type { Disk } from "./log/disk.ts";
import { SegmentLog } from "./log/segment-log.ts";
import { encodePeerContext, peerOf } from "./membership.ts";
import { DamagedVoterError, type Member, type VoterId, type VoterTransport } from "./ports.ts";
import { ReplicatedVoter } from "./replicated-voter.ts";
import { restoreRaftState } from "./restart.ts";
import { defaultReplicationTuning, type ReplicationTuning } from "./tuning.ts";
import { VoterMeters } from "./voter-meters.ts";

export interface ReplicatedStoreOptions {
  readonly id: VoterId;
  /**
   * The first members of a new fleet, including this voter; the same list on each of them. Ignored once the disk holds
   * a log, so it may be given at every start. Without it a voter with an empty disk waits until a leader contacts it.
   */
  readonly bootstrap?: readonly Member[];
  /** Whether this voter has had log entries before. If so, an empty log means that they were lost. */
  readonly hasHeldLog?: boolean;
  /** Voters known from elsewhere, for example from joining. */
  readonly contacts?: readonly Member[];
  /** This voter's current address, where it may differ from the one in the membership. */
  readonly place?: Pick<Member, "node" | "address">;
  /** The directory for the Raft log; it holds nothing else. */
  readonly disk: Disk;
  readonly stateBackend: StateBackend;
  readonly transport: VoterTransport;
  readonly clock: Clock;
  /** The random source. It must differ at each start, because it also generates the id of this start. */
  readonly random: Random;
  readonly log: Logger;
  readonly tuning?: Partial<ReplicationTuning>;
  /** Where the voter's metrics are registered. */
  readonly metrics?: MetricRegistry;
  /** Whether this process has been blocked since its start. Other voters then wait longer for it. */
  readonly wasBlocked?: () => boolean;
  /** Called when the disk fails or an invariant breaks. The voter acknowledges nothing more; the process must end. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * Opens the log and the state, and joins the other voters. Throws `DamagedVoterError` or `DamagedStateError`, with
 * advice, if the disk has lost votes or entries that this voter acknowledged.
 */
export async function openReplicatedStore(options: ReplicatedStoreOptions): Promise<ReplicatedVoter> {
  const { id, bootstrap, stateBackend, transport, clock, random } = options;
  assert(bootstrap?.some((member) => member.id === id) !== false, "a founder is among the founders");
  const tuning = { ...defaultReplicationTuning, ...options.tuning };
  const meters = new VoterMeters(options.disk, clock, options.metrics);
  const { disk } = meters;
  const { log, replayed } = await SegmentLog.open(disk, tuning.log);
  if (options.hasHeldLog === true && replayed.recordCount === 0) {
    throw new DamagedVoterError(
      "this voter's Raft log is missing, and with it the record of its votes and acknowledgements",
    );
  }
  const applier = new Applier(await StateMachine.open(stateBackend, clock));
  const restored = await restoreRaftState(log, replayed, applier, bootstrap?.map(peerOf));
  const diskSpace = new DiskSpace(options.disk, tuning.diskReserveBytes);
  await diskSpace.refresh();
  const contacts = options.contacts ?? [];
  const contactIds = contacts.map((member) => member.id);
  const raft = createRaft(id, random, tuning.raft, restored, contactIds);
  // A single voter campaigns at once: there is no leader to wait for.
  const voters = votersOf(raft);
  if (voters.length === 1 && voters[0] === id) raft.electionElapsedTicks = raft.electionTimeoutTicks;
  const logger = options.log.with({ voter: id });
  logger.info("opened the log and the state", { term: raft.term, appliedIndex: raft.appliedIndex });
  const voter = new ReplicatedVoter({
    raft,
    log,
    diskSpace,
    diskEnd: replayed.last,
    applier,
    transport,
    clock,
    logger,
    tuning,
    incarnation: randomIncarnationId(random),
    contacts,
    context: options.place === undefined ? undefined : encodePeerContext(options.place),
    meters,
    wasBlocked: options.wasBlocked,
    onFailure: options.onFailure,
  });
  meters.watch(voter);
  return voter;
}

/** 64 random bits, so that no two starts of a voter mistake each other's proposals for their own. */
function randomIncarnationId(random: Random): string {
  return Array.from({ length: 4 }, () => random.below(0x1_0000).toString(16).padStart(4, "0")).join("");
}
