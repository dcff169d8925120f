/** Switches a voter to the rekeys in its replicated state, and passes them on to other boards. */
import { ApiError } from "#api/api-error.ts";
import type { HttpHandlers, HttpListener } from "#apiserver/http/http-listener.ts";
import { apiReply, sendReply } from "#apiserver/http/send-reply.ts";
import { isLatestCa, readSuccession, successionKey } from "#apiserver/joining/stored-succession.ts";
import { followPrefix } from "#apiserver/storage/follow-prefix.ts";
import { delay } from "#lib/clock.ts";
import type { Board } from "#platform/board/board.ts";
import { formerAuthorities, verifiedRekey } from "#platform/pki/succession.ts";
import { type Succession, successionPath } from "#protocol/rekey-exchange.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { answerOnLan } from "../board/lan-discovery.ts";
import { foundingTlsForPods } from "./pods-api.ts";

/** The delay before the restart, so that the administrator gets the response and other voters get the commit. */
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

  /** Resolves once the replicated state and this board's files have the same CA. */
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
   * Serves the chain of CAs, and refuses other requests while the state and the files have different CAs. An outdated
   * state would accept tokens of the old key, and outdated files would accept certificates of the old CA.
   */
  wrapHandlers({ handle, upgrade }: HttpHandlers): HttpHandlers {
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

  /** Watches the state for rekeys and applies them, until the signal aborts. Never rejects. */
  follow(signal: AbortSignal): Promise<void> {
    const following = { ...this.#board.environment, reader: this.#store.reader };
    return followPrefix(following, successionKey, () => this.#applyRekey(signal), signal);
  }

  async #applyRekey(signal: AbortSignal): Promise<void> {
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

  /** Serves clients that still trust an old CA: pods that were running, and boards that were offline. */
  #serveFormerClients(succession: Succession, signal: AbortSignal): void {
    const board = this.#board;
    if (this.#servesFormerClients || board.identity.voterOnly) return;
    this.#servesFormerClients = true;
    this.#http.setTlsByAddress(foundingTlsForPods(board, this.#store, succession.foundingCaPem));
    for (const caPem of formerAuthorities(succession)) void answerOnLan(board, signal, caPem);
  }
}
