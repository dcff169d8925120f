/**
 * A voter-only machine is outside the pods' network. It reaches webhooks and aggregated APIs through the streams of their
 * pods' boards, as `kubectl port-forward` does.
 */
import { Agent, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import type { ExtensionRequest } from "#apiserver/extensions/ports.ts";
import { boardSocket } from "#apiserver/streams/proxy/board-socket.ts";
import { assert } from "#lib/assert.ts";
import { keptConnections } from "#platform/host/clients/extension-transport.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";

type Options = RequestOptions & Pick<ExtensionRequest, "pod">;

export class BoardAgent extends Agent {
  readonly #boards: BoardStreams;

  constructor(boards: BoardStreams) {
    super(keptConnections);
    this.#boards = boards;
  }

  override createConnection(options: Options, onCreated?: (error: Error | null, socket: Duplex) => void) {
    if (options.pod === undefined) return super.createConnection(options);
    assert(onCreated !== undefined, "an agent's connection may come later");
    this.#connectThroughBoard(options, options.pod).then(
      (socket) => onCreated(null, socket),
      (error: Error) => Reflect.apply(onCreated, undefined, [error]),
    );
    return undefined;
  }

  async #connectThroughBoard(options: Options, { board, ...pod }: NonNullable<Options["pod"]>): Promise<Duplex> {
    // Uses no request's signal: kept-alive connections outlive requests, and a stream fails if its board is silent.
    const { signal } = new AbortController();
    const stream = await this.#boards.open(board, { type: "connect", ...pod, port: Number(options.port) }, signal);
    const overStream = { ...options, socket: boardSocket(stream) };
    const secured = super.createConnection(overStream);
    assert(secured !== undefined && secured !== null, "TLS over a socket that is open begins at once");
    return secured;
  }
}
