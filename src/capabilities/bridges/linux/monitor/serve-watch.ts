/** Streams a bridge's live messages to a watcher. Messages never wait for it: those that do not fit are only counted. */
import { isUtf8 } from "node:buffer";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import type { RequestOf } from "#agent/streams/stream-servers.ts";
import { type Clock, delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { encodeJsonLine } from "#protocol/json-lines.ts";
import type { RunningBridge } from "../../board/running-bridge.ts";
import { type WatchedMessage, type WatchLine, watchedPayloadBytesMax } from "../../contract/watched-message.ts";
import { isTopicFilter, matchesFilter } from "../broker/routed-message.ts";

/** Together these limit a watcher to about 100 kB a second, so that it cannot fill the board's link. */
const sendEveryMs = 200;
const waitingBytesMax = 20_000;

type TappedMessage = Parameters<Parameters<RunningBridge["tap"]>[0]>[0];

export interface WatchSources {
  readonly node: string;
  readonly clock: Clock;
  listRunning(): readonly RunningBridge[];
}

export async function serveWatch(
  { node, clock, listRunning }: WatchSources,
  stream: Pick<StreamEndpoint, "accept" | "write">,
  { uid, topic: filter }: RequestOf<"bridgeMessages">,
  signal: AbortSignal,
): Promise<void> {
  if (!isTopicFilter(filter)) throw new StreamRefusal("BadRequest", "the topic must be a filter such as `sensors/#`");
  const findBridge = () => listRunning().find(({ order }) => order.metadata.uid === uid);
  const bridge = findBridge();
  if (bridge === undefined)
    throw new StreamRefusal(
      "NotFound",
      `the bridge does not run on ${node}: choose a board with a pod of its namespace`,
    );
  const filterLevels = filter.split("/");
  const waiting = new WaitingLines();
  const endTap = bridge.tap((message) => {
    if (matchesFilter(filterLevels, { topic: message.topic, levels: message.topic.split("/") }))
      waiting.add(() => describeMessage(message, epochMs(clock.now())));
  });
  try {
    stream.accept();
    while (findBridge() === bridge) {
      await delay(clock, sendEveryMs, signal);
      const bytes = waiting.take();
      if (bytes.length > 0) await stream.write(1, bytes);
    }
    throw new StreamRefusal("Unavailable", `the bridge has stopped on ${node}`);
  } finally {
    endTap();
  }
}

class WaitingLines {
  #lines: Uint8Array[] = [];
  #bytes = 0;
  #skipped = 0;

  /** Calls `build` only if there is room for another line. */
  add(build: () => WatchLine): void {
    if (this.#bytes >= waitingBytesMax) {
      this.#skipped += 1;
      return;
    }
    const line = encodeJsonLine(build());
    this.#lines.push(line);
    this.#bytes += line.length;
  }

  take(): Uint8Array {
    const lines = this.#lines;
    if (this.#skipped > 0) lines.push(encodeJsonLine({ type: "skipped", count: this.#skipped } satisfies WatchLine));
    this.#lines = [];
    this.#bytes = 0;
    this.#skipped = 0;
    return Buffer.concat(lines);
  }
}

function describeMessage({ sender, topic, qos, retain, payload }: TappedMessage, nowMs: number): WatchedMessage {
  const encoding = isUtf8(payload) ? "utf8" : "hex";
  return {
    type: "message",
    time: new Date(nowMs).toISOString(),
    sender,
    topic,
    qos,
    retain,
    bytes: payload.length,
    encoding,
    payload: payload.toString(encoding, 0, watchedPayloadBytesMax),
  };
}
