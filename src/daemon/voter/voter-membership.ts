/**
 * Starts this board's voter if its data is intact, and gets a new voter id otherwise. A voter whose log is damaged or
 * lost must never use its id again, because its votes and acknowledgements are lost too. The voter quarantines its log
 * and state, requests a new id from the other voters with its current certificate, and starts with an empty log as a
 * learner. The board's pods keep running.
 */
import type { ApiClient } from "#client/api-client.ts";
import { backoffMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf, TerminalError, UsageError } from "#lib/errors.ts";
import type { Board } from "#platform/board/board.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { useQuickCompilers } from "#platform/host/optimizing-compilers.ts";
import { AbsentAddressError } from "#platform/mqtt/broker-listener.ts";
import type { FleetAuthority } from "#platform/pki/fleet-authority.ts";
import { DamagedVoterError, type Member, type VoterId } from "#replication/ports.ts";
import { DamagedStateError } from "#store/layout.ts";
import { isFinalRefusal } from "../board/ask-voters.ts";
import { askForMembership, fetchMembershipStatus } from "./ask-for-membership.ts";
import { openStoredAuthority } from "./fleet-key.ts";
import { quarantine } from "./quarantine.ts";
import type { Voter } from "./start-voter.ts";
import { readVoterRecord, writeVoterRecord } from "./voter-record.ts";
import { watchMembership } from "./watch-membership.ts";

const retry = { delayMsMin: 500, delayMsMax: 15_000 };

export class VoterMembership {
  /** Called when the board has ceased to be a voter. */
  onRemoved = () => {};
  /** Called when a certificate may have been revoked. */
  onRevocation = () => {};
  #board: Board;
  readonly #fail: (error: unknown) => void;
  readonly #stopping = new AbortController();
  #voter: Voter | undefined;
  #endWatch: () => void = () => {};
  #rejoining: Promise<void> | undefined;
  #lacksAddress = false;
  #found: readonly string[] = [];

  private constructor(board: Board, fail: (error: unknown) => void) {
    this.#board = board;
    this.#fail = fail;
  }

  /** Throws `UsageError` if the board can neither vote nor request a new voter id. */
  static async open(board: Board, fail: (error: unknown) => void): Promise<VoterMembership> {
    const membership = new VoterMembership(board, fail);
    await membership.#openVoter();
    return membership;
  }

  /** The board is a voter, but has no address on which it could listen. */
  get lacksAddress(): boolean {
    return this.#lacksAddress;
  }

  /** Makes this board a voter, unless it is one: keeps requesting a voter id from the voters at `brokers`. */
  startJoiningVoters(brokers: readonly string[]): void {
    if (this.#voter !== undefined || this.#rejoining !== undefined || this.#lacksAddress) return;
    if (this.#stopping.signal.aborted) return;
    this.#board.environment.log.info("invited to become a voter");
    this.#startRejoin(brokers);
  }

  /** The board is a voter without a known leader. */
  get lacksLeader(): boolean {
    const leadership = this.#voter?.store.leadership;
    return leadership?.role === "follower" && leadership.leader === undefined;
  }

  /** Sets additional control broker addresses to try, found on the LAN. */
  setDiscoveredBrokers(brokers: readonly string[]): void {
    this.#found = brokers;
    this.#voter?.setFound(brokers);
  }

  /** The members according to the local voter; empty if this board is not a voter. */
  get members(): readonly Member[] {
    return this.#voter?.store.members ?? [];
  }

  /** An administrator's client for this board's voter; undefined while no voter runs. */
  get client(): ApiClient | undefined {
    return this.#voter?.client;
  }

  /** The certificates that this board's voter accepts; undefined while there is no voter. */
  get certificates(): Voter["certificates"] | undefined {
    return this.#voter?.certificates;
  }

  /** Opens the fleet's CA; undefined if this board is not a voter. */
  async openAuthority(): Promise<FleetAuthority | undefined> {
    const { credentials, environment, identity } = this.#board;
    if (this.#voter === undefined) return undefined;
    const { caPem } = credentials.current;
    return openStoredAuthority(this.#voter.store, caPem, environment.clock, identity.serviceCidr);
  }

  /** Asks another voter for the time. Undefined if none has a reliable time or this board is no voter. Never rejects. */
  async fetchVoterTime(): Promise<number | undefined> {
    const { voterId } = this.#board.identity;
    if (voterId === undefined) return undefined;
    const { signal } = this.#stopping;
    const others = await this.#otherVoterBrokers();
    const standing = await fetchMembershipStatus(this.#board, others, voterId, signal).catch(() => undefined);
    return standing?.timeMs;
  }

  /** The identity in the board's certificate, which changes with its voter id. */
  get identity(): BoardIdentity {
    return this.#board.identity;
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Error("the board is stopping"));
    this.#endWatch();
    await this.#rejoining;
    await this.#voter?.stop();
  }

  async #openVoter(): Promise<void> {
    const { identity, directory, environment } = this.#board;
    const { voterId } = identity;
    if (voterId === undefined) return;
    try {
      await this.#start(voterId);
    } catch (error) {
      if (error instanceof AbsentAddressError) {
        this.#lacksAddress = true;
        environment.log.warn("the board has no address: its voter waits for one, its pods keep running", {
          reason: error.message,
        });
        return;
      }
      if (!isDamaged(error)) throw error;
      const others = await this.#otherVoterBrokers();
      if (others.length === 0) throw noOtherVotersError(error);
      const place = await quarantine(directory.path, epochMs(environment.clock.now()));
      environment.log.warn("voter data is damaged: quarantined, requesting a new voter id", {
        reason: damageReason(error),
        former: voterId,
        quarantine: place,
        others,
      });
      this.#startRejoin(others);
    }
  }

  #startRejoin(brokers: readonly string[], before: Promise<void> = Promise.resolve()): void {
    this.#rejoining = before
      .then(() => this.#rejoin(brokers))
      .catch((error: unknown) => {
        if (!this.#stopping.signal.aborted) this.#fail(error);
      });
  }

  /** Gives way to a recovered fleet, whose voters are at `brokers`. They decide whether this board votes again. */
  #standDown(voterId: VoterId, brokers: readonly string[]): void {
    const voter = this.#voter;
    if (voter === undefined || this.#stopping.signal.aborted) return;
    const { directory, environment } = this.#board;
    this.#endWatch();
    this.#voter = undefined;
    const setStateAside = async () => {
      await voter.stop();
      // The record comes first, so that a board without its log knows whom to ask after a power cut.
      await writeVoterRecord(directory.path, { voterId, others: [...brokers] });
      await quarantine(directory.path, epochMs(environment.clock.now()));
    };
    this.#startRejoin(brokers, setStateAside());
  }

  async #rejoin(brokers: readonly string[]): Promise<void> {
    const { signal } = this.#stopping;
    const { clock, random, log } = this.#board.environment;
    for (let failures = 0; ; failures += 1) {
      try {
        const { board, voterId } = await askForMembership(this.#board, [...brokers, ...this.#found], signal);
        this.#board = board;
        log.info("received a new voter id", { voter: voterId });
        await this.#start(voterId);
        this.#rejoining = undefined;
        return;
      } catch (error) {
        if (signal.aborted || isDamaged(error)) throw error;
        if (isFinalRefusal(error)) {
          await this.#becomeBoard(messageOf(error));
          this.#rejoining = undefined;
          return;
        }
        log.warn("request for a voter id failed, retrying", { reason: messageOf(error) });
        await delay(clock, backoffMs(retry, failures, random), signal);
      }
    }
  }

  async #start(voterId: VoterId): Promise<void> {
    // Imported late: a voter's code is large, and most boards are not voters.
    const { startVoter } = await import("./start-voter.ts");
    // A recovered fleet's request may be the first that the voter answers, before its start has ended.
    const standDown = (brokers: readonly string[]) =>
      void starting.then(
        () => this.#standDown(voterId, brokers),
        () => {},
      );
    const starting: Promise<Voter> = startVoter(this.#board, voterId, (error) => this.#handleFailure(error), standDown);
    const voter = await starting;
    this.#voter = voter;
    voter.certificates.onChange = () => this.onRevocation();
    useQuickCompilers();
    voter.setFound(this.#found);
    const { clock } = this.#board.environment;
    const ask = () => this.#checkMembership(voter, voterId).catch((error: unknown) => this.#handleFailure(error));
    this.#endWatch = watchMembership({ store: voter.store, clock, ask });
  }

  /** Checks that this voter is still a member. If removed, it becomes a plain board; if replaced, it requests a new id. */
  async #checkMembership(voter: Voter, voterId: VoterId): Promise<void> {
    const { signal } = this.#stopping;
    const { directory, environment } = this.#board;
    const others = await this.#otherVoterBrokers();
    const asked = [...others, ...this.#found];
    const standing = await fetchMembershipStatus(this.#board, asked, voterId, signal).catch((error: unknown) =>
      // A final refusal means that the whole board was removed from the fleet.
      isFinalRefusal(error) ? { isMember: false, hasMembership: false } : undefined,
    );
    if (standing === undefined || standing.isMember || signal.aborted || this.#voter !== voter) return;
    this.#endWatch();
    await voter.stop();
    this.#voter = undefined;
    await quarantine(directory.path, epochMs(environment.clock.now()));
    if (standing.hasMembership) this.#startRejoin(others);
    else await this.#becomeBoard(`${voterId} was removed from the fleet's voters`);
  }

  async #becomeBoard(reason: string): Promise<void> {
    const { identity, credentials, directory, environment } = this.#board;
    if (!identity.voterOnly) environment.log.info("no longer a voter; the board keeps running its pods", { reason });
    if (identity.voterId === undefined) return;
    const { voterId: _, ...rest } = identity;
    const voters = await this.#otherVoterBrokers();
    const plain = { ...rest, voters: Array.from(voters), members: [], bootstrap: false };
    await directory.replace(plain, credentials.current.certificatePem);
    await directory.removeEncryptionKeys();
    await directory.removeAdminKubeconfig();
    this.#board = { ...this.#board, identity: plain };
    this.onRemoved();
  }

  /** Handles a fatal error. Quarantines damaged data first, so that the next start does not use it. */
  #handleFailure(error: unknown): void {
    const { directory, environment } = this.#board;
    if (!isDamaged(error) && !(error instanceof TerminalError)) {
      this.#fail(error);
      return;
    }
    this.#otherVoterBrokers()
      .then((others) => (others.length > 0 ? quarantine(directory.path, epochMs(environment.clock.now())) : undefined))
      .then(
        () => this.#fail(error),
        (failure: unknown) => this.#fail(failure),
      );
  }

  /** Returns the last known control brokers of the other voters. */
  async #otherVoterBrokers(): Promise<readonly string[]> {
    const { identity, directory } = this.#board;
    const record = await readVoterRecord(directory.path);
    const known = record?.others ?? [...identity.voters, ...identity.members.map(({ address }) => address)];
    const own = `${identity.address}:${identity.ports.mqtt}`;
    return Array.from(new Set(known)).filter((broker) => broker !== own);
  }
}

function isDamaged(error: unknown): boolean {
  return error instanceof DamagedVoterError || error instanceof DamagedStateError;
}

function noOtherVotersError(cause: unknown): UsageError {
  return new UsageError(
    `${damageReason(cause)}. This fleet has no other voter to copy the state from: restore a snapshot in another directory with \`bramble snapshot restore\``,
    { cause },
  );
}

/** Returns the error's reason without its advice, which the board follows automatically. */
function damageReason(error: unknown): string {
  return error instanceof DamagedVoterError || error instanceof DamagedStateError ? error.reason : messageOf(error);
}
