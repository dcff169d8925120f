/** Serves a container's log: the existing lines and, with `follow`, new ones until the container ends. */

import type { StreamRequest } from "#protocol/board-stream.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { readLogPart } from "../logs/read-log-part.ts";
import { findContainerForLog, findPod, observePodInEngine } from "./find-pod.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";

export async function serveLog(
  context: StreamContext,
  stream: StreamEndpoint,
  request: Extract<StreamRequest, { readonly type: "log" }>,
  signal: AbortSignal,
): Promise<void> {
  const pod = findPod(context, request);
  const container = findContainerForLog(
    pod,
    await observePodInEngine(context, pod),
    request.container,
    request.previous,
  );
  const {
    follow,
    timestamps,
    tailLines,
    sinceMs,
    sinceSeconds,
    fromLine,
    limitBytes = Number.POSITIVE_INFINITY,
  } = request;
  const part = { follow, timestamps, tailLines, sinceMs, fromLine, sinceAgeMs: sinceSeconds && sinceSeconds * 1_000 };
  // Stops reading at the limit, and not only when the client disconnects.
  const enough = new AbortController();
  const stop = () => enough.abort(signal.reason);
  signal.addEventListener("abort", stop, { once: true });
  const lines = readLogPart(
    (options) => context.runtime.logs(container.id, options, enough.signal),
    part,
    context.clock,
  );
  stream.accept();
  let left = limitBytes;
  try {
    for await (const bytes of lines) {
      await stream.write(1, bytes.subarray(0, left));
      left -= bytes.length;
      if (left <= 0) break;
    }
  } finally {
    signal.removeEventListener("abort", stop);
    enough.abort(new Error("enough was read"));
  }
  if (follow && left > 0 && (await context.runtime.inspect(container.id))?.state === "running") {
    throw new StreamRefusal("Unavailable", `the container engine of board ${context.node} ended the log: try again`);
  }
  stream.end({ type: "closed" });
}
