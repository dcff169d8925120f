/** Serves the streams that voters open on this board. */

import { withDiskRemedy } from "#lib/disk-faults.ts";
import { messageOf } from "#lib/errors.ts";
import type { StreamFailure, StreamRequest } from "#protocol/board-stream.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { RuntimeUnavailableError } from "../ports/runtime.ts";
import { serveConnect } from "./serve-connect.ts";
import { serveLog } from "./serve-log.ts";
import { serveSession } from "./serve-session.ts";
import type { StreamHandler } from "./stream-acceptor.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";
import { replyWithText, type StreamServer } from "./stream-servers.ts";

export function serveStreams(context: StreamContext): StreamHandler {
  return async (stream, request, signal) => {
    try {
      await dispatchRequest(context, stream, request, signal);
    } catch (thrown) {
      if (signal.aborted) return;
      context.log.debug("stream failed", { type: request.type, pod: podOf(request), reason: messageOf(thrown) });
      stream.end(toStreamFailure(thrown));
    }
  };
}

async function dispatchRequest(
  context: StreamContext,
  stream: StreamEndpoint,
  request: StreamRequest,
  signal: AbortSignal,
): Promise<void> {
  switch (request.type) {
    case "log":
      return serveLog(context, stream, request, signal);
    case "logRun":
      return (await import("./serve-log-runs.ts")).serveRun(context, stream, request, signal);
    case "connect":
      return serveConnect(context, stream, request, signal);
    case "exec":
    case "attach":
      return serveSession(context, stream, request, signal);
    case "logRuns":
      await replyWithText(
        stream,
        JSON.stringify(await (await import("./serve-log-runs.ts")).listRuns(context, request)),
      );
      break;
    case "usage": {
      const meter = await context.usage();
      await replyWithText(stream, JSON.stringify(await meter.answer(request.withCounters === true)));
      break;
    }
    default: {
      // The compiler does not see that the key and the request have the same type.
      const server = context.servers[request.type] as StreamServer | undefined;
      if (server === undefined) throw new StreamRefusal("NotFound", `this board has no ${request.type}`);
      await server(stream, request, signal);
    }
  }
  stream.end({ type: "closed" });
}

function podOf(request: StreamRequest): string | undefined {
  return "pod" in request ? `${request.namespace}/${request.pod}` : undefined;
}

function toStreamFailure(thrown: unknown): StreamFailure {
  const message = withDiskRemedy(thrown).slice(0, 4_096);
  if (thrown instanceof StreamRefusal) return { type: "failed", reason: thrown.reason, message };
  if (thrown instanceof RuntimeUnavailableError) return { type: "failed", reason: "Unavailable", message };
  return { type: "failed", reason: "Internal", message };
}
