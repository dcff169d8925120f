/** Carries questions and replies between the boards of a site, as lines of JSON over TLS in the mesh. */
import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import type { Server, TLSSocket } from "node:tls";
import { hasErrorCode } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { connectToBoard, createBoardServer, renewBoardServer } from "#platform/board/mesh-tls.ts";
import type { TlsCredentials } from "#platform/mqtt/tls-credentials.ts";
import { type Question, questionSchema, type Reply, replySchema } from "../../board/decision/messages.ts";
import type { Outcome } from "../../board/decision/ports.ts";
import { replyWithinMs } from "../../board/decision/timing.ts";

export const decisionPort = 10_062;

const lineLengthMax = 512 * 1_024;
const idleMsMax = 20_000;

/** No process listens, or its certificate is of another CA, because only one of the boards has followed a rekey. */
const refusalCodes = [
  "ECONNREFUSED",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  "CERT_SIGNATURE_FAILURE",
];

export interface SiteLinksOptions {
  readonly node: string;
  readonly credentials: () => TlsCredentials;
  /** Returns a board's address in the mesh. */
  readonly findAddress: (board: string) => string | undefined;
  readonly reply: (board: string, question: Question) => Reply;
  /** Called with the sender's address for each incoming connection, even if its handshake then fails. */
  readonly onConnection: (address: string) => void;
  readonly port: number;
}

interface Link {
  readonly socket: TLSSocket;
  readonly lines: AsyncGenerator<string, undefined>;
}

export class SiteLinks {
  readonly #options: SiteLinksOptions;
  /** The outgoing links that wait for no reply. */
  readonly #idle = new Map<string, Link>();
  readonly #incoming = new Map<string, TLSSocket>();
  #isClosed = false;
  #server: Server | undefined;

  constructor(options: SiteLinksOptions) {
    this.#options = options;
  }

  /** Listens on the address in place of any earlier one, and returns the port. Rejects if that is impossible. */
  async listen(address: string): Promise<number> {
    this.stopListening();
    const server = createBoardServer(this.#options.credentials(), (board, socket) => {
      if (this.#server === server) void this.#serve(board, socket);
      else socket.destroy();
    });
    this.#server = server;
    server.on("connection", ({ remoteAddress = "" }: Socket) => this.#options.onConnection(remoteAddress));
    server.listen(this.#options.port, address);
    await once(server, "listening");
    // A connection that cannot be accepted fails only its sender, which asks again.
    server.on("error", () => {});
    return (server.address() as AddressInfo).port;
  }

  stopListening(): void {
    this.#server?.close();
    this.#server = undefined;
    for (const socket of this.#incoming.values()) socket.destroy();
  }

  renewCertificate(): void {
    if (this.#server !== undefined) renewBoardServer(this.#server, this.#options.credentials());
  }

  /** Never rejects. A link whose reply is late is closed, so a link that works in one direction carries nothing. */
  async ask(board: string, question: Question, timeoutMs = replyWithinMs): Promise<Outcome> {
    const attempt = new AbortController();
    const timer = setTimeout(() => attempt.abort(), timeoutMs);
    try {
      const link = this.#takeIdleLink(board) ?? (await this.#connect(board, attempt.signal));
      attempt.signal.addEventListener("abort", () => link.socket.destroy());
      link.socket.write(`${JSON.stringify(question)}\n`);
      const reply = jsonAs(replySchema, (await link.lines.next()).value);
      if (reply === undefined || this.#isClosed || this.#idle.has(board)) link.socket.destroy();
      else this.#idle.set(board, link);
      return reply ?? "failed";
    } catch (thrown) {
      return refusalCodes.some((code) => hasErrorCode(thrown, code)) ? "refused" : "failed";
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.stopListening();
    for (const { socket } of this.#idle.values()) socket.destroy();
  }

  #takeIdleLink(board: string): Link | undefined {
    const link = this.#idle.get(board);
    this.#idle.delete(board);
    return link?.socket.writable === true ? link : undefined;
  }

  async #connect(name: string, signal: AbortSignal): Promise<Link> {
    const { node, credentials, findAddress, port } = this.#options;
    const address = findAddress(name);
    const localAddress = findAddress(node);
    if (address === undefined || localAddress === undefined)
      throw new Error("one of the two boards has no mesh address");
    const socket = await connectToBoard({ name, address }, port, { localAddress, credentials: credentials() }, signal);
    return { socket, lines: readLines(socket) };
  }

  /** Replies to a board's questions. Each board has one link, and the next question is read after the reply has left. */
  async #serve(board: string, socket: TLSSocket): Promise<void> {
    this.#incoming.get(board)?.destroy();
    this.#incoming.set(board, socket);
    for await (const line of readLines(socket)) {
      const question = jsonAs(questionSchema, line);
      if (question === undefined || socket.destroyed) break;
      const reply = this.#options.reply(board, question);
      await new Promise((resolve) => socket.write(`${JSON.stringify(reply)}\n`, resolve));
    }
    if (this.#incoming.get(board) === socket) this.#incoming.delete(board);
  }
}

/** Yields the socket's lines. An error, a line that is too long or a long silence ends them, and closes the socket. */
async function* readLines(socket: TLSSocket): AsyncGenerator<string, undefined> {
  let rest = "";
  try {
    for await (const text of socket.setEncoding("utf8").setTimeout(idleMsMax, () => socket.destroy())) {
      const lines = `${rest}${text}`.split("\n");
      rest = lines.pop() ?? "";
      if (rest.length > lineLengthMax) return;
      yield* lines;
    }
  } catch {
    // A broken link counts as a missing reply, and the sender connects again.
  } finally {
    socket.destroy();
  }
}
