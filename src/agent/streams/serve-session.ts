/**
 * Serves `exec` and `attach`: interactive sessions with a process. A process that `exec` has started is killed when its
 * client disconnects.
 */
import { messageOf } from "#lib/errors.ts";
import type { StreamRequest } from "#protocol/board-stream.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import type { RuntimeSession } from "../ports/runtime.ts";
import { findPod, findRunningContainer, observePodInEngine } from "./find-pod.ts";
import type { StreamContext } from "./stream-context.ts";

type SessionRequest = Extract<StreamRequest, { readonly type: "exec" | "attach" }>;

export async function serveSession(
  context: StreamContext,
  stream: StreamEndpoint,
  request: SessionRequest,
  signal: AbortSignal,
): Promise<void> {
  const { runtime, log } = context;
  const pod = findPod(context, request);
  const container = findRunningContainer(pod, await observePodInEngine(context, pod), request.container);
  await context.paused?.whenResumed(container.id);
  const session = await (request.type === "exec"
    ? runtime.openExec(container.id, request.command, request)
    : runtime.attach(container.id, request));
  const leave = () => {
    session.close().catch((thrown: unknown) => log.debug("cannot close the session", { reason: messageOf(thrown) }));
  };
  signal.addEventListener("abort", leave, { once: true });
  if (signal.aborted) return leave();
  stream.onResize((columns, rows) => {
    session
      .resize(columns, rows)
      .catch((thrown: unknown) => log.debug("cannot resize the terminal", { reason: messageOf(thrown) }));
  });
  stream.accept();
  if (request.stdin) void copyInputToProcess(stream, session);
  for await (const { channel, bytes } of session.output) await stream.write(channel, bytes);
  if (signal.aborted) return;
  stream.end(request.type === "exec" ? { type: "exited", code: await session.exitCode() } : { type: "closed" });
}

/** Copies the client's input to the process. It is not an error if the process stops reading. */
async function copyInputToProcess(stream: StreamEndpoint, session: RuntimeSession): Promise<void> {
  let isRead = true;
  for await (const bytes of stream.read(0)) {
    if (isRead)
      isRead = await session.write(bytes).then(
        () => true,
        () => false,
      );
  }
  session.endInput();
}
