/** Connects both ends of a stream to a board with one pod, for tests. */

import type { PodDialler } from "#agent/ports/network.ts";
import type { Runtime, RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { viewSlice } from "#agent/slice/slice-view.ts";
import { serveStreams } from "#agent/streams/serve-streams.ts";
import type { StreamServers } from "#agent/streams/stream-servers.ts";
import { UsageMeter } from "#agent/usage/usage-meter.ts";
import type { Clock } from "#lib/clock.ts";
import { silentLogger } from "#lib/logger.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import type { StreamEnd, StreamRequest } from "#protocol/board-stream.ts";
import { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { plainContainer } from "./plain-container.ts";

export const podName = { namespace: "default", pod: "web", uid: "uid-web" };

export function logRequest(changes: object = {}): StreamRequest {
  const options = { follow: false, previous: false, timestamps: false };
  return { type: "log", ...podName, container: "main", ...options, ...changes };
}

export function execRequest(changes: object = {}): StreamRequest {
  const channels = { stdin: true, stdout: true, stderr: true, tty: false };
  return { type: "exec", ...podName, container: "main", command: ["sh"], ...channels, ...changes };
}

export const plainSpec: Omit<RuntimeContainerSpec, "name" | "labels"> = {
  image: "busybox:test",
  ...plainContainer,
};

export interface StreamBench {
  readonly runtime: Runtime;
  readonly dialler: PodDialler;
  readonly clock: Clock;
  /** The pod in the slice. */
  readonly pod: object;
  readonly servers?: StreamServers;
  readonly keptLogs?: () => Promise<string>;
}

/** Opens `request` on the board. `text` is its whole standard output, or all data of a connection. */
export function openStream(bench: StreamBench, request: StreamRequest) {
  const gone = new AbortController();
  const nowMs = () => bench.clock.monotonicMs();
  const opener: StreamEndpoint = new StreamEndpoint({
    id: 1,
    peer: "board b1",
    nowMs,
    open: { node: "b1", request },
    onReady: () => pass(opener, board),
    onOver: () => {},
  });
  const board: StreamEndpoint = new StreamEndpoint({
    id: 1,
    peer: "the voter",
    nowMs,
    onReady: () => pass(board, opener),
    onEnd: () => gone.abort(),
    onOver: () => {},
  });
  opener.nextMessage();
  const objects = new Map([["Pod default/web", bench.pod as SliceObject]]);
  const slice = viewSlice(objects, "b1", (key, error) => {
    throw new Error(key, { cause: error });
  });
  const { runtime, dialler, servers = {}, keptLogs } = bench;
  const usage = new UsageMeter({
    runtime,
    meter: { read: async () => ({ cpuNs: 0, memoryBytes: 0 }) },
    clock: new VirtualClock(),
  });
  const context = {
    node: "b1",
    runtime,
    dialler,
    usage: async () => usage,
    slice: () => slice,
    hostAddress: "10.99.0.1",
    servers,
    clock: bench.clock,
    ...(keptLogs !== undefined && { keptLogs }),
    log: silentLogger,
  };
  void serveStreams(context)(board, request, gone.signal);
  const ended: Promise<StreamEnd> = opener.ended;
  return {
    stream: opener,
    ended,
    /** Read once. */
    get text() {
      return textOf(opener, request.type === "connect" ? 0 : 1);
    },
  };
}

function pass(from: StreamEndpoint, to: StreamEndpoint): void {
  queueMicrotask(() => {
    for (let message = from.nextMessage(); message !== undefined; message = from.nextMessage()) to.receive(message);
  });
}

async function textOf(stream: StreamEndpoint, channel: 0 | 1): Promise<string> {
  let text = "";
  for await (const bytes of stream.read(channel)) text += new TextDecoder().decode(bytes);
  return text;
}
