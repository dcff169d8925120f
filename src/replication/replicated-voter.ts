/** One voter as the rest of its process uses it: reads the applied state, and writes through the leader, wherever it is. */

import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { EntryPosition } from "#raft/message.ts";
import { peersOf, type Raft, votersOf } from "#raft/raft.ts";
import { encodeCommand, isCommand } from "#store/command.ts";
import type { Command, StoreReader, Txn, TxnResult } from "#store/types.ts";
import type { Applied, Applier } from "./applier.ts";
import type { DiskSpace } from "./disk-space.ts";
import { DiskPressure } from "./disk-space.ts";
import { encodeCall, type MemberChange } from "./encoding/call-codec.ts";
import { Handovers } from "./handovers.ts";
import { LeaderCalls } from "./leader-calls.ts";
import { LeaderDuties } from "./leader-duties.ts";
import { LeadershipFeed, leadershipOf } from "./leadership-feed.ts";
import type { SegmentLog } from "./log/segment-log.ts";
import { encodePeerContext, isInEffect, memberProgress } from "./membership.ts";
import { MembershipFeed } from "./membership-feed.ts";
import { MessageRouter } from "./message-router.ts";
import {
  type Leadership,
  type Member,
  type MemberProgress,
  NoLeaderError,
  type NoMajorityError,
  OutcomeUnknownError,
  type ReplicatedStore,
  type StateSnapshot,
  type VoterId,
  type VoterOperations,
  type VoterTransport,
} from "./ports.ts";
import { RaftDriver } from "./raft-driver.ts";
import { Requests, type SendCall } from "./requests.ts";
import { StalledVoters } from "./stalled-voters.ts";
import { StateAgreement, type StateReport } from "./state-agreement.ts";
import { TickTimer } from "./tick-timer.ts";
import type { ReplicationTuning } from "./tuning.ts";
import type { VoterMeters, VoterMetrics } from "./voter-meters.ts";
import { VoterReach } from "./voter-reach.ts";

export interface VoterOptions {
  readonly raft: Raft;
  readonly log: SegmentLog;
  readonly diskSpace: DiskSpace;
  /** The last entry of the log on disk. */
  readonly diskEnd: EntryPosition;
  readonly applier: Applier;
  readonly transport: VoterTransport;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tuning: ReplicationTuning;
  /** Identifies this start of the voter. */
  readonly incarnation: string;
  /** Voters known from elsewhere, for use while the log does not name them. */
  readonly contacts: readonly Member[];
  /** This voter's board name and address, as JSON; undefined to use those in the membership. */
  readonly context: string | undefined;
  readonly meters: VoterMeters;
  readonly wasBlocked?: (() => boolean) | undefined;
  readonly onFailure: (error: unknown) => void;
}

/** A disk that takes this long for one write will block the process too, when that needs a page from it. */
const stalledWriteMs = 1_000;

export class ReplicatedVoter implements ReplicatedStore, VoterOperations {
  readonly #options: VoterOptions;
  readonly #driver: RaftDriver;
  readonly #send: SendCall;
  readonly #requests: Requests;
  readonly #duties: LeaderDuties;
  readonly #agreement: StateAgreement;
  readonly #leadership: LeadershipFeed;
  readonly #membership: MembershipFeed;
  readonly #diskPressure: DiskPressure;
  readonly #handovers: Handovers;
  readonly #ticks: TickTimer;
  readonly #reach: VoterReach;
  readonly #stalls: StalledVoters;
  /** Whether this voter still takes part in consensus and serves requests. */
  #isOpen = true;
  #closing: Promise<void> | undefined;

  constructor(options: VoterOptions) {
    const { raft, tuning, incarnation, transport, clock, logger, diskSpace } = options;
    this.#options = options;
    const leaderCalls = new LeaderCalls(raft, tuning.uncommittedEntriesMax, diskSpace);
    this.#send = (to, call) => transport.send(to, "call", encodeCall(call));
    this.#requests = new Requests(raft, leaderCalls, this.#send, incarnation, tuning);
    this.#duties = new LeaderDuties(raft, incarnation, tuning);
    this.#leadership = new LeadershipFeed(raft.term);
    this.#membership = new MembershipFeed({ ...options, onDeparted: (ids) => leaderCalls.noteDeparted(ids) });
    this.#diskPressure = new DiskPressure(diskSpace, raft, tuning.diskCheckTicks, logger);
    this.#handovers = new Handovers(2 * tuning.raft.electionTicksMax);
    this.#reach = new VoterReach(clock, 3 * tuning.raft.electionTicksMax * tuning.tickMs);
    const hasStalled = () => options.wasBlocked?.() === true || options.meters.disk.longestWriteMs >= stalledWriteMs;
    this.#stalls = new StalledVoters({ raft, transport, send: this.#send, tuning, hasStalled });
    const events = {
      beforePump: () => this.#beforePump(),
      applied: (applied: Applied) => this.#noteApplied(applied),
      snapshotInstalled: (position: EntryPosition) => this.#requests.noteSnapshot(position, options.applier.peers),
      readable: (id: string, index: number) => router.answerRead(id, index),
      afterPump: () => {
        this.#notifyListeners();
        this.#ticks.update();
      },
      failed: (error: unknown) => this.#fail(error),
    };
    this.#driver = new RaftDriver(raft, options, options.diskEnd, tuning, events, logger);
    this.#agreement = new StateAgreement({
      self: this.self,
      voters: () => votersOf(raft),
      send: (report, to, isAnswer) => this.#sendReport(report, to, isAnswer),
      fail: (error) => this.#driver.halt(error),
      logger,
      everyEntries: tuning.stateReportEntries,
    });
    const router = new MessageRouter({
      driver: this.#driver,
      leaderCalls,
      requests: this.#requests,
      agreement: this.#agreement,
      membership: this.#membership,
      stalls: this.#stalls,
      send: this.#send,
      fail: (error) => this.#fail(error),
    });
    transport.onMessage((from, channel, payload) => {
      if (!this.#isOpen) return;
      this.#ticks.catchUp();
      router.receive(from, channel, payload);
      if (channel !== "raft") return;
      this.#reach.noteHeard(from);
      this.#stalls.noteHeard(from);
    });
    transport.onEnded((id) => {
      this.#ticks.catchUp();
      this.#stalls.noteEnded(id);
      this.#driver.suspectVoter(id);
      this.#ticks.update();
    });
    this.#notifyListeners();
    const ticksToEffect = () => this.#ticksToEffect();
    this.#ticks = new TickTimer({ clock, tickMs: tuning.tickMs, tick: () => this.#tick(), ticksToEffect });
    // A single voter starts its election at once, because its API is waiting only for that.
    if (raft.electionElapsedTicks >= raft.electionTimeoutTicks) {
      clock.after(0, () => {
        if (this.#isOpen) this.#driver.tick();
      });
    }
  }

  get reader(): StoreReader {
    return this.#options.applier.machine.reader;
  }

  get leadership(): Leadership {
    return this.#leadership.current;
  }

  get members(): readonly Member[] {
    return this.#membership.members;
  }

  get self(): VoterId {
    return this.#options.raft.id as VoterId;
  }

  get progress(): MemberProgress | undefined {
    return memberProgress(this.#options.raft);
  }

  async snapshot(): Promise<StateSnapshot> {
    const { machine, position } = this.#options.applier;
    const { revision } = machine;
    const { appliedIndex, bytes } = await machine.dump();
    return { appliedIndex, term: position.term, revision, bytes };
  }

  /** The digest of the state at the last applied entry; equal on all voters that have applied it. */
  get stateReport(): StateReport {
    const { appliedIndex, digest } = this.#options.applier.machine;
    return { index: appliedIndex, digest };
  }

  /** The Raft state, read-only, for invariant checks and metrics. */
  get raft(): Readonly<Raft> {
    return this.#options.raft;
  }

  /** Whether this voter has written nothing to its log for some seconds. */
  get isIdle(): boolean {
    return this.#options.log.isMarked;
  }

  get metrics(): VoterMetrics {
    const { role, term, commitIndex, appliedIndex } = this.#options.raft;
    const logBytesWritten = this.#options.log.bytesWritten;
    return { role, term, commitIndex, appliedIndex, logBytesWritten, ...this.#driver.counts };
  }

  onLeadership(listener: (leadership: Leadership) => void): () => void {
    return this.#leadership.subscribe(listener);
  }

  onMembers(listener: () => void): () => void {
    return this.#membership.subscribe(listener);
  }

  readBarrier(signal?: AbortSignal): Promise<void> {
    if (!this.#isOpen) return Promise.reject(stoppingError());
    this.#ticks.catchUp();
    const done = this.#requests.read(signal);
    this.#driver.schedulePendingWork();
    return done.catch((error: unknown) => Promise.reject(this.#withMissingVoters(error)));
  }

  findMajorityError(): NoMajorityError | undefined {
    return this.#isOpen ? this.#reach.findMajorityError(this.self, this.members) : undefined;
  }

  async transact(txn: Txn, signal?: AbortSignal): Promise<TxnResult> {
    if (!this.#isOpen) throw stoppingError();
    const command: Command = { type: "txn", txn };
    assert(isCommand(command), "callers make transactions that the store can hold");
    const refusal = this.#diskPressure.findWriteError(this.#driver.isStalled);
    if (refusal !== undefined) throw refusal;
    this.#ticks.catchUp();
    const outcome = this.#options.meters.measureCommit(this.#requests.propose(encodeCommand(command), signal));
    this.#driver.schedulePendingWork();
    try {
      return await outcome;
    } catch (error) {
      throw this.#withMissingVoters(this.#diskPressure.explainError(error));
    }
  }

  addMember(member: Omit<Member, "role">, signal?: AbortSignal): Promise<void> {
    return this.#changeMembers({ type: "add", id: member.id, context: encodePeerContext(member) }, signal);
  }

  removeMember(id: VoterId, signal?: AbortSignal): Promise<void> {
    return this.#changeMembers({ type: "remove", id }, signal);
  }

  /**
   * Transfers leadership to `to`, accepting no writes meanwhile. Resolves once `to` leads. Throws `NoLeaderError` if
   * this voter is not the leader, `UsageError` if `to` cannot lead, and `OperationalError` if `to` does not lead within
   * two election timeouts; any voter may lead then.
   */
  async transferLeadership(to: VoterId, signal?: AbortSignal): Promise<void> {
    const { raft } = this.#options;
    if (!this.#isOpen) throw stoppingError();
    if (raft.role === "leader" && to === raft.id) return;
    this.#ticks.catchUp();
    const done = this.#handovers.start(raft, to, signal);
    this.#driver.schedulePendingWork();
    await done;
  }

  /** Stops taking part, makes the applied entries durable, and closes the log and the state. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    if (this.#isOpen) this.#stopServing();
    try {
      await this.#driver.stop();
      await this.#options.log.close();
    } finally {
      await this.#options.applier.machine.close();
    }
  }

  async #changeMembers(change: MemberChange, signal?: AbortSignal): Promise<void> {
    // Check both the applied configuration and the log's newer, uncommitted one. Otherwise a member that is still being
    // added would count as already removed.
    await this.readBarrier(signal);
    const { applier, raft } = this.#options;
    if (isInEffect(applier.peers, change) && isInEffect(peersOf(raft), change)) return;
    this.#ticks.catchUp();
    const done = this.#requests.changeMembers(change, signal);
    this.#driver.schedulePendingWork();
    await done.catch((error: unknown) => Promise.reject(this.#withMissingVoters(error)));
  }

  #withMissingVoters(error: unknown): unknown {
    const cause = this.findMajorityError();
    if (cause === undefined) return error;
    if (error instanceof OutcomeUnknownError) return new OutcomeUnknownError(error.message, { cause });
    return error instanceof NoLeaderError ? cause : error;
  }

  #tick(): void {
    this.#requests.tick(this.#membership.addressChanges());
    this.#handovers.tick();
    this.#stalls.tick();
    this.#diskPressure.tick(this.#options.log.bytesWritten);
    this.#driver.tick();
  }

  #ticksToEffect(): number {
    const isAtRest = this.#requests.isIdle && this.#handovers.isIdle && this.#membership.addressChanges().length === 0;
    if (!isAtRest) return 1;
    return Math.min(
      this.#driver.ticksToEffect,
      this.#stalls.ticksToEffect,
      this.#diskPressure.ticksToCheck(this.#options.log.bytesWritten),
    );
  }

  #beforePump(): void {
    this.#requests.sendDueRequests();
    this.#duties.promoteIfDue();
  }

  #noteApplied(applied: Applied): void {
    this.#options.meters.noteApplied();
    this.#agreement.noteApplied(applied.entry.index, this.#options.applier.machine);
    this.#requests.noteApplied(applied);
    const { command } = applied;
    if (command?.type === "compact") this.#duties.noteCompacted(command.revision);
    if (command?.type !== "txn") return;
    const nowMs = this.#options.clock.monotonicMs();
    this.#duties.noteChange(this.reader.revision, nowMs);
    // Only a leader compacts. One that still replays its log must catch up before it can decide what is due.
    if (this.leadership.role === "leader") this.#duties.compactIfDue(this.reader.revision, nowMs);
  }

  #notifyListeners(): void {
    const { raft, applier } = this.#options;
    this.#membership.update();
    this.#leadership.update(leadershipOf(raft, applier.position.term, this.members));
    this.#handovers.update(raft);
    this.#reach.noteLeader(raft.leader !== undefined);
  }

  #sendReport(report: StateReport, to: VoterId | "everyone", isAnswer: boolean): void {
    const receivers = to === "everyone" ? this.members.map(({ id }) => id) : [to];
    for (const id of receivers) if (id !== this.self) this.#send(id, { type: "stateReport", ...report, isAnswer });
  }

  #stopServing(): void {
    this.#isOpen = false;
    this.#ticks.stop();
    this.#requests.close();
    this.#handovers.close();
    this.#stalls.close();
    this.#leadership.update({ role: "follower", term: this.#options.raft.term, leader: undefined });
  }

  #fail(error: unknown): void {
    if (!this.#isOpen) return;
    this.#stopServing();
    this.#options.onFailure(error);
  }
}

function stoppingError(): NoLeaderError {
  return new NoLeaderError("this voter is stopping: ask another one");
}
