/** Proxies a protocol upgrade to a pod. If the pod refuses, its response is relayed and the connection closed. */
import type { ClientRequest, IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { Duplex } from "node:stream";
import type { Upgrade } from "../upgrade.ts";
import { writeHead } from "../upgrade-answer.ts";
import type { Backend } from "./backend.ts";
import { returnedHeaders } from "./proxy-headers.ts";
import { backendUnreachableError } from "./serve-proxy.ts";

type Answer =
  | { readonly type: "upgraded"; readonly response: IncomingMessage; readonly peer: Duplex; readonly head: Buffer }
  | { readonly type: "refused"; readonly response: IncomingMessage };

/** Sends the upgrade, and returns a function that serves the connection until it ends. Throws `ApiError` (503). */
export async function proxyUpgrade(
  outgoing: ClientRequest,
  backend: Pick<Backend, "address" | "port">,
  prefix: string,
  { socket, head }: Upgrade,
): Promise<() => Promise<void>> {
  const answered = Promise.withResolvers<Answer>();
  outgoing.on("upgrade", (response, peer, first) =>
    answered.resolve({ type: "upgraded", response, peer, head: first }),
  );
  outgoing.on("response", (response) => answered.resolve({ type: "refused", response }));
  outgoing.on("error", (error) => answered.reject(backendUnreachableError(error)));
  outgoing.end();
  const answer = await answered.promise;
  const { response } = answer;
  const headers = returnedHeaders(response, backend, prefix);
  const closed = new Promise<void>((resolve) => socket.once("close", resolve));
  socket.once("close", () => outgoing.destroy());
  return async () => {
    if (answer.type === "refused") {
      // The upgrade failed, so close the connection: later requests on it must not reach the backend unchecked.
      writeHead(socket, response.statusCode ?? 502, { ...toHeaderValues(headers), connection: "close" });
      response.on("error", () => socket.destroy());
      response.pipe(socket, { end: false });
      response.once("end", () => socket.end(() => socket.destroySoon()));
      await closed;
      return;
    }
    const { peer } = answer;
    writeHead(socket, 101, {
      ...toHeaderValues(headers),
      connection: "Upgrade",
      upgrade: response.headers.upgrade ?? "",
    });
    peer.on("error", () => socket.destroy()).once("close", () => socket.destroySoon());
    socket.once("close", () => peer.destroy());
    socket.write(answer.head);
    peer.write(head);
    peer.pipe(socket);
    socket.pipe(peer);
    await closed;
  };
}

function toHeaderValues(headers: OutgoingHttpHeaders): Record<string, string | readonly string[]> {
  const kept: Record<string, string | readonly string[]> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined) kept[name] = typeof value === "number" ? String(value) : value;
  }
  return kept;
}
