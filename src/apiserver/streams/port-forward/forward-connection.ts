/**
 * One forwarded connection: bytes both ways between a client's channel and a port of a pod, and an error message if it
 * fails.
 */
import { messageOf } from "#lib/errors.ts";
import type { BoardStream, StreamRequest } from "#protocol/board-stream.ts";
import { findStreamFailure } from "../board-refusal.ts";
import { LinkClosedError } from "../byte-link.ts";
import { type Channel, forwardToBoard } from "../channel.ts";

export interface ForwardedPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** Opens a stream to the pod's board. Throws `BoardStreamError`. */
  open(request: StreamRequest, signal: AbortSignal): Promise<BoardStream>;
}

interface ForwardedChannels {
  readonly data: Channel;
  readonly error: Channel;
  /** Whether the client can close its direction while the other one continues. */
  readonly hasHalfClose: boolean;
}

/**
 * Forwards one connection to a pod's port until it ends; never rejects. A failure is written to the `error` channel,
 * and affects no other connection.
 */
export async function forwardConnection(pod: ForwardedPod, port: number, channels: ForwardedChannels): Promise<void> {
  const { data, error } = channels;
  error.discardInput();
  try {
    const { namespace, name, uid } = pod;
    const stream = await pod.open({ type: "connect", namespace, pod: name, uid, port }, data.gone);
    const failure = await joinStreams(stream, channels);
    if (failure !== undefined) await error.write(failureText(pod, port, failure));
  } catch (thrown) {
    if (!data.gone.aborted) await error.write(failureText(pod, port, messageOf(thrown))).catch(() => {});
  } finally {
    data.discardInput();
    data.finish();
    error.finish();
  }
}

/** Copies bytes in both directions until each ends. Returns the error message, if there was a failure. */
async function joinStreams(
  stream: BoardStream,
  { data, error, hasHalfClose }: ForwardedChannels,
): Promise<string | undefined> {
  const abandon = () => stream.close();
  data.gone.addEventListener("abort", abandon, { once: true });
  if (data.gone.aborted) abandon();
  try {
    void forwardToBoard(stream, data);
    for await (const bytes of stream.read(0)) await data.write(bytes);
    data.finish();
    const failure = await findStreamFailure(stream);
    if (failure !== undefined) return data.gone.aborted ? undefined : failure;
    // End the error channel first, because Kubernetes' Go client waits for that before it closes the local connection.
    error.finish();
    if (!hasHalfClose) stream.finish(0);
    await stream.ended;
    return undefined;
  } catch (thrown) {
    if (data.gone.aborted || thrown instanceof LinkClosedError) return undefined;
    throw thrown;
  } finally {
    data.gone.removeEventListener("abort", abandon);
    stream.close();
  }
}

function failureText({ namespace, name, uid }: ForwardedPod, port: number, why: string): Uint8Array {
  return new TextEncoder().encode(`error forwarding port ${port} to pod ${namespace}/${name}, uid ${uid}: ${why}`);
}
