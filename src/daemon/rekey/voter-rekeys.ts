/** A voter's part in rekeys: it follows those in its state, and tells other boards about them. */
import { ApiError } from "../../api/api-error.ts";
import type { HttpHandlers, HttpListener } from "../../apiserver/http/http-listener.ts";
import { apiReply, sendReply } from "../../apiserver/http/send-reply.ts";
import { isLatestCa, readSuccession, successionKey } from "../../apiserver/joining/stored-succession.ts";
import { followPrefix } from "../../apiserver/storage/follow-prefix.ts";
import { delay } from "../../lib/clock.ts";
import type { Board } from "../../platform/board/board.ts";
import { formerAuthorities, verifiedRekey } from "../../platform/pki/succession.ts";
import { type Succession, successionPath } from "../../protocol/rekey-exchange.ts";
import type { ReplicatedStore } from "../../replication/ports.ts";
import { answerOnLan } from "../board/lan-discovery.ts";
import { foundingTlsForPods } from "./pods-api.ts";

/** Lets the administrator receive the answer, and the other voters learn of the commit, before connections end. */
const restartAfterMs = 1_000;
const livenessPath = /^\/(healthz|livez)\b/;

export class VoterRekeys {
  readonly #board: Board;
  readonly #store: ReplicatedStore;
  readonly #http: HttpListener;
  readonly #inStep = Promise.withResolvers<void>();
  #stored: Succession | undefined;
  #isInStep = false;
  #servesFormerClients = false;

  constructor(board: Board, store: ReplicatedStore, http: HttpListener) {
    this.#board = board;
    this.#store = store;
    this.#http = http;
  }

  get isRekeyed(): boolean {
    return this.#stored !== undefined;
  }

  /** Resolves when `isInStep` is first true. */
  get whenInStep(): Promise<void> {
    return this.#inStep.promise;
  }

  /** Reads the state, and returns whether it has the same CA as this board's files. */
  async isInStep(): Promise<boolean> {
    const { current, succession } = this.#board.credentials;
    const stored = await readSuccession(this.#store.reader);
    this.#stored = stored;
    this.#isInStep = stored === undefined ? succession === undefined : isLatestCa(stored, current.caPem);
    if (this.#isInStep) this.#inStep.resolve();
    return this.#isInStep;
  }

  /**
   * Serves the succession, and holds other requests back while state and files have different CAs. A state that is
   * behind would accept tokens of the old key, and files that are behind would accept certificates of the old CA.
   */
  guard({ handle, upgrade }: HttpHandlers): HttpHandlers {
    return {
      handle: async (request, response) => {
        const { url = "" } = request;
        if (url === successionPath) {
          const succession = this.#isInStep ? this.#stored : this.#board.credentials.succession;
          await sendReply(request, response, apiReply(200, succession ?? null));
        } else if (this.#isInStep || livenessPath.test(url)) {
          await handle(request, response);
        } else {
          const refusal = ApiError.serviceUnavailable("this voter is changing to the fleet's new keys; try again", 1);
          await sendReply(request, response, apiReply(refusal.code, refusal.toStatus()));
        }
      },
      upgrade: async (request, socket, head) => {
        if (this.#isInStep) await upgrade?.(request, socket, head);
        else socket.destroy();
      },
    };
  }

  /** Follows the state until the signal aborts. Never rejects. */
  follow(signal: AbortSignal): Promise<void> {
    const following = { ...this.#board.environment, reader: this.#store.reader };
    return followPrefix(following, successionKey, () => this.#act(signal), signal);
  }

  async #act(signal: AbortSignal): Promise<void> {
    const board = this.#board;
    const isInStep = await this.isInStep();
    const stored = this.#stored;
    if (stored === undefined) return;
    if (isInStep) {
      this.#serveFormerClients(stored, signal);
    } else if (verifiedRekey(stored, board.credentials.current.caPem) !== undefined) {
      const { followRekey } = await import("./follow-rekey.ts");
      await delay(board.environment.clock, restartAfterMs, signal);
      const brokers = this.#store.members.map(({ address }) => address);
      await followRekey(board, stored, brokers);
    }
  }

  /** Pods that were running, and boards that are away, still trust a former CA. */
  #serveFormerClients(succession: Succession, signal: AbortSignal): void {
    const board = this.#board;
    if (this.#servesFormerClients || board.identity.voterOnly) return;
    this.#servesFormerClients = true;
    this.#http.setTlsByAddress(foundingTlsForPods(board, this.#store, succession.foundingCaPem));
    for (const caPem of formerAuthorities(succession)) void answerOnLan(board, signal, caPem);
  }
}
