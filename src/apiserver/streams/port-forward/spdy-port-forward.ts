/** Port forwarding over SPDY: each connection is a pair of streams, one for data and one for errors. */
import type { Clock } from "#lib/clock.ts";
import { resetStatus } from "../spdy/spdy-frame.ts";
import type { SpdyStream } from "../spdy/spdy-stream.ts";
import { type ForwardedPod, forwardConnection } from "./forward-connection.ts";
import { parsePort } from "./parse-port.ts";

export const portForwardProtocol = "portforward.k8s.io";
/** How long to wait for the second stream of a pair, as in Kubernetes. */
const pairingMsMax = 30_000;

interface Pair {
  data?: SpdyStream;
  error?: SpdyStream;
  readonly port: number;
  /** Cancels the timeout for the pair's second stream. */
  readonly cancel: () => void;
}

export class SpdyPortForward {
  readonly #pod: ForwardedPod;
  readonly #clock: Clock;
  readonly #pairs = new Map<string, Pair>();

  constructor(pod: ForwardedPod, clock: Clock) {
    this.#pod = pod;
    this.#clock = clock;
  }

  add(stream: SpdyStream): void {
    const type = stream.headers.get("streamtype");
    const port = parsePort(stream.headers.get("port") ?? "");
    const isPaired = (type === "data" || type === "error") && port !== undefined && this.#addToPair(stream, type, port);
    if (!isPaired) stream.reset(resetStatus.protocolError);
  }

  /** Adds a stream to its pair, and starts forwarding when both are there. Returns false if it does not fit. */
  #addToPair(stream: SpdyStream, type: "data" | "error", port: number): boolean {
    const id = stream.headers.get("requestid");
    if (id === undefined) return false;
    const pair = this.#pairs.get(id) ?? this.#openPair(id, port);
    if (pair[type] !== undefined || pair.port !== port) return false;
    pair[type] = stream;
    const { data, error } = pair;
    if (data === undefined || error === undefined) return true;
    this.#removePair(id);
    void forwardConnection(this.#pod, port, { data, error, hasHalfClose: true });
    return true;
  }

  /** Drops all incomplete pairs when the session ends. */
  close(): void {
    for (const id of [...this.#pairs.keys()]) this.#removePair(id);
  }

  #openPair(id: string, port: number): Pair {
    const giveUp = () => {
      this.#removePair(id);
      pair.data?.reset();
      pair.error?.reset();
    };
    const pair: Pair = { port, cancel: this.#clock.after(pairingMsMax, giveUp) };
    this.#pairs.set(id, pair);
    return pair;
  }

  #removePair(id: string): void {
    this.#pairs.get(id)?.cancel();
    this.#pairs.delete(id);
  }
}
