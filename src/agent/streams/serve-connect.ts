/** Serves `port-forward` and the API's proxies: a TCP connection to a port of a pod. */
import type { Pod } from "#api/kinds/pod.ts";
import { messageOf } from "#lib/errors.ts";
import type { StreamRequest } from "#protocol/board-stream.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import type { PodConnection } from "../ports/network.ts";
import { findPod, observePodInEngine } from "./find-pod.ts";
import type { StreamContext } from "./stream-context.ts";
import { StreamRefusal } from "./stream-refusal.ts";

export async function serveConnect(
  context: StreamContext,
  stream: StreamEndpoint,
  request: Extract<StreamRequest, { readonly type: "connect" }>,
  signal: AbortSignal,
): Promise<void> {
  const pod = findPod(context, request);
  const connection = await connectToPod(context, pod, request, signal);
  signal.addEventListener("abort", () => connection.close(), { once: true });
  if (signal.aborted) return connection.close();
  stream.accept();
  await Promise.all([copyToPod(stream, connection), copyFromPod(stream, connection)]);
  connection.close();
  stream.end({ type: "closed" });
}

async function connectToPod(
  context: StreamContext,
  pod: Pod,
  request: { readonly namespace: string; readonly pod: string; readonly uid: string; readonly port: number },
  signal: AbortSignal,
): Promise<PodConnection> {
  const { dialler, hostAddress } = context;
  const { port } = request;
  const isOnHost = pod.spec.hostNetwork === true;
  const sandbox = (await observePodInEngine(context, pod)).sandboxes.find(({ state }) => state === "running");
  if (sandbox === undefined) throw new StreamRefusal("Unavailable", `pod ${request.pod} is not running`);
  const address = isOnHost ? hostAddress : sandbox.address;
  try {
    return await dialler.dial(isOnHost ? undefined : sandbox, { address, port }, signal);
  } catch (thrown) {
    const text = `cannot connect to port ${port} of pod ${request.pod}: ${messageOf(thrown)}`;
    throw new StreamRefusal("Unavailable", text);
  }
}

/** Copies the client's data to the pod. Discards it if the server stops reading, since the server may still send. */
async function copyToPod(stream: StreamEndpoint, connection: PodConnection): Promise<void> {
  let isReading = true;
  for await (const bytes of stream.read(0)) {
    if (isReading)
      isReading = await connection.write(bytes).then(
        () => true,
        () => false,
      );
  }
  connection.endOutput();
}

async function copyFromPod(stream: StreamEndpoint, connection: PodConnection): Promise<void> {
  for await (const bytes of connection.input) await stream.write(0, bytes);
  stream.finish(0);
}
