/** The board's ends of the connections of `bramble ssh` and `bramble tunnel`. They outlive the streams that carry them. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { type AccessRequest, type AccessTarget, describeTarget } from "../contract/access-request.ts";
import { gapMinutesMax, ResumableConnection } from "../contract/resumable-connection.ts";
import { type FoundTarget, findTarget, type TargetRules } from "./find-target.ts";
import { wrapTcpSocket } from "./local-socket.ts";

/** The limit for each kind of target. Busy tunnels leave room for ssh, and both leave room for the board's other streams. */
const connectionsMax = 32;
const connectMsMax = 5_000;

export interface BoardConnectionsOptions extends TargetRules {
  readonly recordEvent: (message: string) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

export class BoardConnections {
  readonly #options: BoardConnectionsOptions;
  /** The key has the user and the target, so a connection is resumed only with the right that opened it. */
  readonly #connections = {
    ssh: new Map<string, ResumableConnection>(),
    tunnel: new Map<string, ResumableConnection>(),
  };

  constructor(options: BoardConnectionsOptions) {
    this.#options = options;
  }

  /** Serves one route of a connection. Throws `StreamRefusal`. */
  async serve(stream: StreamEndpoint, request: AccessRequest, signal: AbortSignal): Promise<void> {
    if (request.action === "check") {
      await findTarget(request.target, this.#options);
      stream.accept();
      return;
    }
    const connection = this.#find(request) ?? (await this.#open(request, signal));
    stream.accept();
    await connection.useRoute({
      input: stream.read(0),
      write: (bytes) => stream.write(0, bytes),
      close: () => stream.end({ type: "closed" }),
    });
  }

  stop(): void {
    for (const connections of Object.values(this.#connections)) for (const each of connections.values()) each.close();
  }

  /** `open` may find its connection too, if the answer to its first try was lost. */
  #find(request: AccessRequest): ResumableConnection | undefined {
    const connection = this.#connections[request.target.type].get(buildKey(request));
    if (connection !== undefined || request.action === "open") return connection;
    const problem = `board ${this.#options.node} no longer has this connection`;
    throw new StreamRefusal("NotFound", `${problem}, because it was closed or bramble has restarted: connect again`);
  }

  async #open(request: AccessRequest, signal: AbortSignal): Promise<ResumableConnection> {
    const { node, recordEvent, clock, log } = this.#options;
    const { user, from, target } = request;
    const socket = await this.#connect(target, await findTarget(target, this.#options), signal);
    const connections = this.#connections[target.type];
    const key = buildKey(request);
    if (connections.size >= connectionsMax || connections.has(key)) {
      socket.destroy();
      const problem = `board ${node} has ${connections.size} connections of \`bramble ${target.type}\` already`;
      throw new StreamRefusal("Unavailable", `${problem}: close some; abandoned ones end in ${gapMinutesMax} minutes`);
    }
    const connection = new ResumableConnection(wrapTcpSocket(socket), clock);
    connections.set(key, connection);
    // sshd logs the local port too, which links a login to the fleet's user.
    const facts = { user, from, target: describeTarget(target), localPort: socket.localPort };
    log.info("remote access opened", facts);
    recordEvent(`${user} at ${from} connected to ${facts.target}`);
    void connection.ended.then((end) => {
      connections.delete(key);
      log.info("remote access ended", { ...facts, end });
    });
    return connection;
  }

  async #connect(target: AccessTarget, { addresses, port }: FoundTarget, signal: AbortSignal): Promise<Socket> {
    let failure: unknown;
    for (const host of addresses) {
      signal.throwIfAborted();
      const socket = connect({ host, port, allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: 60_000 });
      const cancel = this.#options.clock.after(connectMsMax, () =>
        socket.destroy(new Error(`${host} does not answer`)),
      );
      try {
        await once(socket, "connect", { signal });
        return socket;
      } catch (thrown) {
        socket.destroy();
        failure ??= thrown;
      } finally {
        cancel();
      }
    }
    const { node } = this.#options;
    const remedy =
      target.type === "ssh"
        ? "install openssh-server there and run `systemctl enable --now ssh`, or set sshPort in its /etc/bramble/config.yaml"
        : "check the device's address, port and power";
    const problem = `board ${node} cannot connect to ${describeTarget(target)} (${messageOf(failure)})`;
    throw new StreamRefusal("Unavailable", `${problem}: ${remedy}`);
  }
}

function buildKey({ id, user, target }: AccessRequest): string {
  return JSON.stringify([id, user, describeTarget(target)]);
}
