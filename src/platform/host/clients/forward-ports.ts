/** `bramble port-forward`: carries each local connection to a pod's port over a WebSocket of its own. */
import { once } from "node:events";
import type { Socket } from "node:net";
import { ApiError } from "#api/api-error.ts";
import type { AdministratorFiles, CliContext, PortForwardRequest } from "#cli/cli-actions.ts";
import { joinHostAndPort } from "#lib/endpoint.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { halfCloseProtocol } from "#protocol/port-forward.ts";
import { findStreamVoter } from "./administrator.ts";
import { sendInput, writeWithBackpressure } from "./exec-client.ts";
import { LocalListeners } from "./local-listeners.ts";
import type { KubeconfigUser } from "./read-kubeconfig.ts";
import { openVoterSocket } from "./voter-socket.ts";

const dataChannel = 0;
/** After these answers no further connection can succeed: the right or the pod is gone. */
const finalCodes = [401, 403, 404];

/** Listens until `signal` aborts. A failed connection ends only itself. Throws `UsageError` and `ApiError`. */
export async function forwardPorts(
  files: AdministratorFiles,
  { namespace, pod, addresses, ports }: PortForwardRequest,
  io: Pick<CliContext, "out" | "err">,
  signal: AbortSignal,
): Promise<void> {
  let user = await findStreamVoter(files);
  const refused = Promise.withResolvers<ApiError>();
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/portforward`;
  const serve = async (local: Socket, remotePort: number) => {
    io.out(`Handling connection for ${local.localPort}\n`);
    try {
      await forwardConnection(user, `${path}?ports=${remotePort}`, local);
    } catch (thrown) {
      local.destroy();
      if (thrown instanceof ApiError && finalCodes.includes(thrown.code)) return refused.resolve(thrown);
      io.err(`bramble: ${messageOf(thrown)}\n`);
      // The voter may have gone. The next connection then uses another one.
      user = await findStreamVoter(files).catch(() => user);
    }
  };
  using listeners = new LocalListeners();
  for (const { local, remote } of ports) {
    const listen = async (address: string, port: number) => {
      const bound = await listeners.listen(address, port, (socket) => void serve(socket, remote));
      io.out(`Forwarding from ${joinHostAndPort(address, bound)} -> ${remote}\n`);
      return bound;
    };
    let port = local;
    for (const address of addresses) {
      port = await listen(address === "localhost" ? "127.0.0.1" : address, port);
      // Many machines have no IPv6.
      if (address === "localhost") await listen("::1", port).catch(() => {});
    }
  }
  const outcome = signal.aborted ? undefined : await Promise.race([refused.promise, once(signal, "abort")]);
  if (outcome instanceof ApiError) throw outcome;
}

/** Copies bytes in both directions until the pod's side ends, or the local one fails. */
function forwardConnection(user: KubeconfigUser, path: string, local: Socket): Promise<void> {
  return new Promise((resolve, reject) => {
    const remote = openVoterSocket(user, path, [halfCloseProtocol], reject);
    const begunChannels = new Set<number | undefined>();
    // An error closes the socket, which is handled below.
    local.on("error", () => {});
    local.on("close", () => {
      resolve();
      remote.terminate();
    });
    remote.on("open", () => sendInput(remote, local));
    remote.on("message", (message: Buffer) => {
      const [channel] = message;
      // The first message of each channel only repeats the port.
      if (!begunChannels.has(channel)) begunChannels.add(channel);
      else if (channel === dataChannel) writeWithBackpressure(remote, local, message.subarray(1));
      else reject(new UsageError(message.subarray(1).toString()));
    });
    remote.on("close", () => local.destroySoon());
  });
}
