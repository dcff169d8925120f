/**
 * Ends the weaker of two versions of a fleet, one voter at a time. A voter yields only by comparing its present
 * revision with one that the other side has sent, and sends none afterwards. Revisions only grow, so two voters never
 * yield to each other.
 */
import { ApiError } from "#api/api-error.ts";
import type { Board } from "#platform/board/board.ts";
import { type Rival, type RivalAnswer, rivalAnswerSchema, rivalPath } from "#protocol/recovery-exchange.ts";
import type { VoterId } from "#replication/ports.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import { confirmsRead } from "./check-recovery.ts";
import { putFormerVoters, readFormerVoters, toNamedVoter } from "./former-voters.ts";
import { outranks } from "./plan.ts";
import { askVoter } from "./reach-voter.ts";

/** Gives up this machine's vote. `brokers` are those of the voters that go on. */
export type StandDown = (brokers: readonly string[]) => void;

export class Rivalry {
  readonly #board: Board;
  readonly #replicated: ReplicatedVoter;
  readonly #standDown: StandDown;
  #hasYielded = false;

  constructor(board: Board, replicated: ReplicatedVoter, standDown: StandDown) {
    this.#board = board;
    this.#replicated = replicated;
    this.#standDown = standDown;
  }

  /** Answers another version's leader. If the answer yields, call `yieldTo` after sending it. Throws `ApiError` (409). */
  async answer(rival: Rival): Promise<RivalAnswer> {
    const { reader, self } = this.#replicated;
    // A voter that has just started has not applied its log yet. That matters only between two recovered fleets.
    if ((await readFormerVoters(reader)).length > 0) await confirmsRead(this.#replicated);
    const own = this.#describeFleet();
    // Two versions of a fleet share no id. A voter that has missed its own removal does, and could outrank its leader.
    const ids: readonly string[] = [self, ...own.voters.map(({ id }) => id)];
    if (rival.fleet !== own.fleet || rival.voters.some(({ id }) => ids.includes(id)))
      throw ApiError.fleetConflict("this voter belongs to the same fleet, or to a fleet of another name");
    if (this.#hasYielded) throw ApiError.fleetConflict("this voter is giving up its vote");
    this.#hasYielded = outranks(rival, own);
    return { ...own, yields: this.#hasYielded };
  }

  /** Compares this fleet with the voter `id` at `broker`, as the leader. */
  async challenge(id: VoterId, broker: string, signal: AbortSignal): Promise<void> {
    const replicated = this.#replicated;
    // After the barrier, a voter that this fleet has added is among the members.
    await replicated.readBarrier(signal);
    if (this.#hasYielded || replicated.members.some((member) => member.id === id)) return;
    const reply = await askVoter(this.#board, broker, { method: "POST", path: rivalPath, body: this.#describeFleet() });
    const answer = rivalAnswerSchema.safeParse(reply?.body).data;
    if (answer === undefined) return;
    if (answer.yields) await this.#recordDefeated(answer, signal);
    else if (outranks(answer, this.#describeFleet())) this.yieldTo(answer);
  }

  yieldTo({ revision, voters }: Rival): void {
    this.#hasYielded = true;
    this.#board.environment.log.warn("the fleet was recovered without this voter, which gives up its vote", {
      voters: voters.map(({ node }) => node),
      revision,
      ownRevision: this.#replicated.reader.revision,
    });
    this.#standDown(voters.map(({ address }) => address));
  }

  /** Gives up the vote, because a board has proved that the fleet was recovered without this voter. */
  acceptDismissal(brokers: readonly string[]): void {
    if (this.#hasYielded) return;
    this.#hasYielded = true;
    this.#board.environment.log.warn("the fleet was recovered without this voter, which gives up its vote", {
      brokers,
    });
    this.#standDown(brokers);
  }

  /** Records the other version's voters that this fleet has not known, so that they are challenged too. */
  async #recordDefeated({ voters }: Rival, signal: AbortSignal): Promise<void> {
    const replicated = this.#replicated;
    const recorded = await readFormerVoters(replicated.reader);
    const known = new Set([...recorded, ...replicated.members].map(({ id }) => id));
    const added = voters.filter(({ id }) => !known.has(id));
    if (added.length > 0)
      await replicated.transact({ compares: [], mutations: [putFormerVoters(recorded, added)] }, signal);
  }

  #describeFleet(): Rival {
    const { reader, members } = this.#replicated;
    return { fleet: this.#board.identity.fleet, revision: reader.revision, voters: members.map(toNamedVoter) };
  }
}
