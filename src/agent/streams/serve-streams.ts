/** Serves the streams that voters open on this board. */

import { serveVolume } from "../../capabilities/volumes/board/serve-volume.ts";
import { withDiskRemedy } from "../../lib/disk-faults.ts";
import { messageOf } from "../../lib/errors.ts";
import type { StreamFailure, StreamRequest } from "../../protocol/board-stream.ts";
import type { StreamEndpoint } from "../../protocol/board-streams/stream-endpoint.ts";
import { RuntimeUnavailableError } from "../ports/runtime.ts";
import { serveConnect } from "./serve-connect.ts";
import { serveLog } from "./serve-log.ts";
import { serveSession } from "./serve-session.ts";
import type { StreamHandler } from "./stream-acceptor.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";

export function serveStreams(context: StreamContext): StreamHandler {
  return async (stream, request, signal) => {
    try {
      await serve(context, stream, request, signal);
    } catch (thrown) {
      if (signal.aborted) return;
      context.log.debug("stream failed", { type: request.type, pod: podOf(request), reason: messageOf(thrown) });
      stream.end(failureOf(thrown));
    }
  };
}

async function serve(
  context: StreamContext,
  stream: StreamEndpoint,
  request: StreamRequest,
  signal: AbortSignal,
): Promise<void> {
  switch (request.type) {
    case "usage":
      return answer(stream, JSON.stringify(await context.usage.measure()));
    case "metrics":
    case "uplink":
    case "devices":
    case "hardware": {
      const read = context[request.type];
      if (read === undefined) throw new StreamRefusal("NotFound", `this board has no ${request.type}`);
      return answer(stream, await read());
    }
    case "imageUpload":
      if (context.receiveImage === undefined) throw new StreamRefusal("NotFound", "this board takes no images");
      stream.accept();
      await context.receiveImage({ input: stream.read(0), write: (bytes) => stream.write(1, bytes) }, signal);
      return stream.end({ type: "closed" });
    case "backup":
      if (context.serveBackup === undefined) throw new StreamRefusal("NotFound", "this board makes no backups");
      stream.accept();
      await context.serveBackup(stream, signal);
      return stream.end({ type: "closed" });
    case "log":
      return serveLog(context, stream, request, signal);
    case "logRuns":
      return answer(stream, JSON.stringify(await (await import("./serve-log-runs.ts")).listRuns(context, request)));
    case "logRun":
      return (await import("./serve-log-runs.ts")).serveRun(context, stream, request, signal);
    case "connect":
      return serveConnect(context, stream, request, signal);
    case "exec":
    case "attach":
      return serveSession(context, stream, request, signal);
    case "volumeRead":
    case "volumeWrite":
    case "volumeRemove":
      return serveVolume(context.copies, stream, request, signal);
  }
}

function podOf(request: StreamRequest): string | undefined {
  return "pod" in request ? `${request.namespace}/${request.pod}` : undefined;
}

function failureOf(thrown: unknown): StreamFailure {
  const message = withDiskRemedy(thrown).slice(0, 4_096);
  if (thrown instanceof StreamRefusal) return { type: "failed", reason: thrown.reason, message };
  if (thrown instanceof RuntimeUnavailableError) return { type: "failed", reason: "Unavailable", message };
  return { type: "failed", reason: "Internal", message };
}

async function answer(stream: StreamEndpoint, text: string): Promise<void> {
  stream.accept();
  await stream.write(1, new TextEncoder().encode(text));
  stream.end({ type: "closed" });
}
