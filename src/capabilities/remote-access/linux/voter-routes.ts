/** Opens routes to a board: WebSockets to a voter of the kubeconfig, which relays them. */
import type { WebSocket } from "ws";
import { webSocketLink } from "#apiserver/streams/websocket/websocket-link.ts";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { administratorTransport } from "#platform/host/clients/administrator.ts";
import { findRespondingVoter } from "#platform/host/clients/answering-voter.ts";
import { openVoterSocket } from "#platform/host/clients/voter-socket.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import type { Route } from "../contract/resumable-connection.ts";

const openMsMax = 20_000;
const pingMs = 2_000;
const unansweredPingsMax = 5;
/** How long the board may take to read the last frames and close the route. */
const closeMsMax = 2_000;

type Fleet = Awaited<ReturnType<typeof administratorTransport>>;

export class VoterRoutes {
  readonly #fleet: Fleet;
  /** The voters, as `host:port`. The first one is used. */
  #servers: readonly [string, ...string[]];
  #hasFailed = false;

  /** Throws `UsageError` if the kubeconfig is unusable, or if no voter answers. */
  static async connect(files: AdministratorFiles): Promise<VoterRoutes> {
    return new VoterRoutes(await administratorTransport(files));
  }

  private constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#servers = [fleet.server, ...fleet.servers.filter((server) => server !== fleet.server)];
  }

  /** Throws `ApiError` for a refusal. The next call tries another voter. */
  async open(path: string, signal: AbortSignal): Promise<Route> {
    if (this.#hasFailed) await this.#changeVoter();
    const [server] = this.#servers;
    try {
      return await this.#openAt(server, path, signal);
    } catch (thrown) {
      this.#hasFailed = true;
      throw thrown;
    }
  }

  /** Prefers the next voter, because one that answers may still be cut off from the board. */
  async #changeVoter(): Promise<void> {
    const [last, ...others] = this.#servers;
    const [next = last, ...rest] = [...others, last];
    const ask = (server: string, signal: AbortSignal) =>
      this.#fleet.at(server).request({ method: "GET", path: "/livez" }, signal);
    const found = await findRespondingVoter([next, ...rest], ask, systemClock);
    this.#servers = [found, ...[next, ...rest].filter((server) => server !== found)];
    this.#hasFailed = false;
  }

  async #openAt(server: string, path: string, signal: AbortSignal): Promise<Route> {
    signal.throwIfAborted();
    const opened = Promise.withResolvers<void>();
    const socket = openVoterSocket({ ...this.#fleet.user, server: `https://${server}` }, path, [], opened.reject);
    const link = webSocketLink(socket, systemClock);
    socket.once("open", opened.resolve);
    const abort = () => opened.reject(signal.reason);
    signal.addEventListener("abort", abort);
    const cancel = systemClock.after(openMsMax, () => opened.reject(new UsageError(`${server} does not answer`)));
    try {
      await opened.promise;
    } catch (thrown) {
      socket.terminate();
      throw thrown;
    } finally {
      cancel();
      signal.removeEventListener("abort", abort);
    }
    terminateWhenSilent(socket, () => {
      this.#hasFailed = true;
    });
    return {
      input: link.read(),
      write: (bytes) => link.write([bytes]),
      // A voter drops the bytes of a client that has gone, so the board closes first.
      close: () => void setTimeout(link.destroy, closeMsMax).unref(),
    };
  }
}

/** TCP needs minutes to notice a voter without power, or a laptop in another network. */
function terminateWhenSilent(socket: WebSocket, onSilence: () => void): void {
  let unanswered = 0;
  const noteAnswer = () => {
    unanswered = 0;
  };
  const timer = setInterval(() => {
    unanswered += 1;
    if (unanswered <= unansweredPingsMax) return socket.ping();
    onSilence();
    socket.terminate();
  }, pingMs);
  socket.on("message", noteAnswer).on("pong", noteAnswer);
  socket.once("close", () => clearInterval(timer));
}
