/**
 * Stands in for the WebSocket between a command and a voter, and for the kubeconfig that leads to it. The code at both ends is
 * the real one.
 */
import { EventEmitter } from "node:events";
import { assert } from "#lib/assert.ts";
import { Boot } from "./boot.ts";

/** Each message takes a moment, so that a command can be killed between two. */
const messageMs = 200;

/** As much of a `WebSocket` as transfers use. */
export class SocketEnd extends EventEmitter {
  readonly closed = new AbortController();
  other: SocketEnd = this;
  /** Undefined at the voter. */
  readonly #command: Boot | undefined;
  readonly #later: (action: () => void) => void;

  constructor(command: Boot | undefined, later: (action: () => void) => void) {
    super();
    this.#command = command;
    this.#later = later;
  }

  send(data: string | Uint8Array, done?: (error?: Error) => void): void {
    this.#command?.machine.beforeChange();
    if (this.#command?.hasPower === false) return;
    const isOpen = !this.closed.signal.aborted;
    this.#later(() => {
      if (isOpen) this.other.tell("message", Buffer.from(data), typeof data !== "string");
      this.#run(() => done?.(isOpen ? undefined : new Error("the WebSocket is closed")));
    });
  }

  close(): void {
    this.#later(() => {
      for (const end of [this, this.other].filter(({ closed }) => !closed.signal.aborted)) {
        end.tell("close");
        end.closed.abort(new Error("the WebSocket is closed"));
      }
    });
  }

  terminate(): void {
    this.close();
  }

  pause(): void {}

  resume(): void {}

  tell(event: string, ...args: unknown[]): void {
    if (!this.closed.signal.aborted) this.#run(() => this.emit(event, ...args));
  }

  #run(action: () => void): void {
    if (this.#command === undefined) Boot.outside(action);
    else this.#command.run(action);
  }
}

export interface SocketServer {
  after(delayMs: number, action: () => void): unknown;
  /** Returns a function that serves the socket. Throws `ApiError`. */
  upgrade(path: string, socket: SocketEnd): Promise<() => Promise<void>>;
}

/** The voter that each running command talks to. */
export const serversOfCommands = new WeakMap<Boot, SocketServer>();

export async function administratorTransport(): Promise<object> {
  return { server: "10.99.0.9:6443", user: {} };
}

export function openVoterSocket(
  _user: unknown,
  path: string,
  _protocols: unknown,
  onFailure: (error: unknown) => void,
): SocketEnd {
  const command = Boot.current;
  const server = command && serversOfCommands.get(command);
  assert(command !== undefined && server !== undefined, "only a command opens a WebSocket");
  const later = (action: () => void) => void server.after(messageMs, action);
  const own = new SocketEnd(command, later);
  own.other = new SocketEnd(undefined, later);
  own.other.other = own;
  command.opened.add(() => own.close());
  const upgrade = async () => command.call(true, () => server.upgrade(path, own.other));
  void upgrade().then(
    (serve) => {
      void Boot.outside(serve);
      own.tell("open");
    },
    (thrown: unknown) => command.run(() => onFailure(thrown)),
  );
  return own;
}

export async function acceptWebSocket(_request: unknown, socket: SocketEnd): Promise<SocketEnd | undefined> {
  return socket.closed.signal.aborted ? undefined : socket;
}
