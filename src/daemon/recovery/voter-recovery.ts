/** A voter's part in the recovery from a lost majority: its requests, and the record of the former voters. */
import { createPrivateKey } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { TLSSocket } from "node:tls";
import { ApiError } from "#api/api-error.ts";
import { clientIdentity } from "#apiserver/authentication/authenticate.ts";
import { toErrorStatus } from "#apiserver/error-reply.ts";
import type { HttpHandlers } from "#apiserver/http/http-listener.ts";
import { readBody } from "#apiserver/http/read-body.ts";
import { apiReply, sendReply } from "#apiserver/http/send-reply.ts";
import { readPeerCertificate } from "#apiserver/joining/removed-boards.ts";
import { followPrefix } from "#apiserver/storage/follow-prefix.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import type { Board } from "#platform/board/board.ts";
import { nodesGroup, votersGroup } from "#platform/pki/certificate-names.ts";
import { identityOf } from "#platform/pki/peer-identity.ts";
import {
  dismissalPath,
  dismissalSchema,
  type FormerVoters,
  type RecoveryPlan,
  recoveryPath,
  rivalPath,
  rivalSchema,
  voterLogPath,
} from "#protocol/recovery-exchange.ts";
import type { RemovedVoters } from "../voter/removed-voters.ts";
import type { VoterState } from "../voter/voter-state.ts";
import { checkRecovery, describeLog } from "./check-recovery.ts";
import { provesDismissal } from "./dismissal-proof.ts";
import { describeForBoards, formerVotersKey, readFormerVoters } from "./former-voters.ts";
import { Rivalry, type StandDown } from "./rivalry.ts";
import { type SearchOptions, seekFormerVoters } from "./seek-former-voters.ts";

const bodyBytesMax = 16 * 1024;

interface Outcome {
  readonly body: unknown;
  /** Runs after the reply, because it closes the listener. */
  readonly afterwards?: () => void;
}

export class VoterRecovery {
  readonly #board: Board;
  readonly #state: VoterState;
  readonly #removed: RemovedVoters;
  readonly #rivalry: Rivalry;
  readonly #listeners = new Set<() => void>();
  #formerVoters: FormerVoters = describeForBoards([]);
  /** When this voter lost its leader, in monotonic time; undefined if it has had none since its start. */
  #leaderLostAtMs: number | undefined;
  #isRecovering = false;

  constructor(board: Board, state: VoterState, removed: RemovedVoters, standDown: StandDown) {
    this.#removed = removed;
    this.#board = board;
    this.#state = state;
    this.#rivalry = new Rivalry(board, state.replicated, standDown);
  }

  get formerVoters(): FormerVoters {
    return this.#formerVoters;
  }

  /** Calls `listener` when `formerVoters` may have changed. Returns a function that unsubscribes. */
  onFormerVoters(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async readRecord(): Promise<void> {
    this.#formerVoters = describeForBoards(await readFormerVoters(this.#state.replicated.reader));
    for (const listener of this.#listeners) listener();
  }

  /** Follows the record, and looks for the former voters in each term as the leader, until the signal aborts. */
  follow(search: Pick<SearchOptions, "presence">, signal: AbortSignal): void {
    const board = this.#board;
    const { replicated } = this.#state;
    const following = { ...board.environment, reader: replicated.reader };
    void followPrefix(following, formerVotersKey, () => this.readRecord(), signal);
    let hadLeader = false;
    replicated.onLeadership((leadership) => {
      const hasLeader = leadership.role === "leader" || leadership.leader !== undefined;
      if (hadLeader && !hasLeader) this.#leaderLostAtMs = board.environment.clock.monotonicMs();
      hadLeader = hasLeader;
      if (leadership.role !== "leader") return;
      const options = { ...search, board, replicated, rivalry: this.#rivalry, removed: this.#removed };
      void seekFormerVoters(options, AbortSignal.any([signal, leadership.signal]));
    });
  }

  /**
   * Serves the requests of a recovery before all others. They rely on certificates alone, because a voter that has
   * started without a leader has neither the current roles nor the last rekey in its state.
   */
  wrapHandlers(handlers: HttpHandlers): HttpHandlers {
    const paths: readonly unknown[] = [recoveryPath, voterLogPath, rivalPath, dismissalPath];
    return {
      ...handlers,
      handle: (request, response) =>
        paths.includes(request.url) ? this.#serve(request, response) : handlers.handle(request, response),
    };
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const { body, afterwards } = await this.#answer(request);
      await sendReply(request, response, apiReply(200, body));
      afterwards?.();
    } catch (thrown) {
      const { code, status } = toErrorStatus(thrown, this.#board.environment.log);
      await sendReply(request, response, apiReply(code, status));
    }
  }

  async #answer(request: IncomingMessage): Promise<Outcome> {
    // A dismissal carries its own proof, so any board may bring it.
    if (request.url !== dismissalPath) this.#authorize(request);
    switch (`${request.method} ${request.url}`) {
      case `GET ${recoveryPath}`:
        return { body: await this.#plan() };
      case `POST ${recoveryPath}`:
        await this.#recover();
        return { body: {}, afterwards: () => this.#board.credentials.markSuperseded() };
      case `GET ${voterLogPath}`:
        return { body: describeLog(this.#state.replicated) };
      case `POST ${rivalPath}`:
        return this.#answerRival(await readBody(request, bodyBytesMax));
      case `POST ${dismissalPath}`:
        return this.#answerDismissal(request);
      default:
        throw ApiError.noSuchPath();
    }
  }

  /** Any voter may ask, but a recovery needs this voter's own key, which only its machine's root can read. */
  #authorize({ socket, url = "" }: IncomingMessage): void {
    const subject = { group: "", plural: url };
    if (!(socket instanceof TLSSocket) || clientIdentity(socket)?.groups.includes(votersGroup) !== true)
      throw ApiError.forbidden(subject, "", "only a voter may ask for this, with its certificate");
    if (this.#removed.has(identityOf(socket.getPeerCertificate())?.voterId ?? ""))
      throw ApiError.forbidden(subject, "", "this certificate belongs to a voter that was removed");
    if (url !== recoveryPath) return;
    const ownKey = createPrivateKey(this.#board.credentials.current.keyPem);
    if (readPeerCertificate(socket)?.checkPrivateKey(ownKey) !== true)
      throw ApiError.forbidden(subject, "", "run `bramble voters recover` as root on the surviving voter itself");
  }

  async #plan(): Promise<RecoveryPlan> {
    const { identity, environment } = this.#board;
    const voters = await checkRecovery(this.#board, this.#state.replicated);
    const lostAtMs = this.#leaderLostAtMs;
    const leaderless = lostAtMs !== undefined && { leaderlessMs: environment.clock.monotonicMs() - lostAtMs };
    return { fleet: identity.fleet, node: identity.node, ...voters, ...leaderless };
  }

  async #recover(): Promise<void> {
    this.#requireNoRecovery();
    this.#isRecovering = true;
    try {
      const { silent } = await this.#plan();
      // Imported late, because most voters never need this code.
      const { prepareRecovery } = await import("./prepare-recovery.ts");
      await prepareRecovery(this.#board, this.#state);
      this.#board.environment.log.warn("this voter recovers the fleet and restarts its services; pods keep running", {
        lost: silent,
      });
    } catch (thrown) {
      this.#isRecovering = false;
      if (thrown instanceof ApiError) throw thrown;
      throw ApiError.internal(`the recovery has failed, and nothing was changed: ${withDiskRemedy(thrown)}`);
    }
  }

  async #answerRival(body: unknown): Promise<Outcome> {
    const rival = rivalSchema.safeParse(body).data;
    if (rival === undefined) throw ApiError.badRequest("the request does not describe a fleet");
    this.#requireNoRecovery();
    const answer = await this.#rivalry.answer(rival);
    return { body: answer, ...(answer.yields && { afterwards: () => this.#rivalry.yieldTo(rival) }) };
  }

  async #answerDismissal(request: IncomingMessage): Promise<Outcome> {
    const { socket } = request;
    const subject = { group: "", plural: dismissalPath };
    if (!(socket instanceof TLSSocket) || clientIdentity(socket)?.groups.includes(nodesGroup) !== true)
      throw ApiError.forbidden(subject, "", "only a board may ask for this, with its certificate");
    const dismissal = dismissalSchema.safeParse(await readBody(request, bodyBytesMax)).data;
    const { caPem } = this.#board.credentials.current;
    if (dismissal === undefined || !provesDismissal(dismissal.proof, this.#state.id, caPem))
      throw ApiError.forbidden(subject, "", "the request does not prove that this voter has lost its vote");
    this.#requireNoRecovery();
    return { body: {}, afterwards: () => this.#rivalry.acceptDismissal(dismissal.brokers) };
  }

  #requireNoRecovery(): void {
    if (this.#isRecovering || this.#board.credentials.superseded.aborted)
      throw ApiError.fleetConflict("this voter is being recovered or rekeyed: see `bramble status` in a minute");
  }
}
