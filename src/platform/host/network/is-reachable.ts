/** Probes with a TCP connection. These functions never reject. */
import { once } from "node:events";
import { connect } from "node:net";
import { hasErrorCode } from "#lib/errors.ts";

/** The discard port of RFC 863, on which nothing listens. */
const discardPort = 9;

/** Whether a board's kernel answers; a refused connection counts as an answer. */
export function isReachable(address: string): Promise<boolean> {
  return tryConnect(address, discardPort, 1_000).catch((thrown: unknown) => hasErrorCode(thrown, "ECONNREFUSED"));
}

/** Whether a server accepts connections there. */
export function answersTcp({ address, port }: { readonly address: string; readonly port: number }): Promise<boolean> {
  return tryConnect(address, port, 2_000).catch(() => false);
}

async function tryConnect(host: string, port: number, timeoutMs: number): Promise<true> {
  const socket = connect({ host, port });
  try {
    await once(socket, "connect", { signal: AbortSignal.timeout(timeoutMs) });
    return true;
  } finally {
    socket.destroy();
  }
}
