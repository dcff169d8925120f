/** Opens the byte stream to a destination: TCP, TLS, or a WebSocket over either. */
import { once } from "node:events";
import { connect as connectTcp, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { checkServerIdentity, connect as connectTls, createSecureContext, type SecureContext } from "node:tls";
import type { Endpoint } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { toSocketOptions } from "#platform/host/network/connect-options.ts";
import type { Destination } from "../../board/forwarder.ts";

/** Returns the address to connect to. Throws, with the cause and its remedy, if the bridge may not reach the host. */
export type ResolveHost = (host: string, port: number) => Promise<Endpoint & { readonly localAddress?: string }>;

/** Resolves when the connection is made. `signal` destroys it, also later. */
export async function openStream(destination: Destination, resolve: ResolveHost, signal: AbortSignal): Promise<Duplex> {
  const { host, port, isSecure, servername } = toSocketOptions(destination);
  const secureContext = isSecure ? createContext(destination) : undefined;
  const websocket = /^ws/i.test(destination.url) ? await import("./websocket-stream.ts") : undefined;
  const address = await untilAborted(resolve(host, port), signal);
  // The signal may have aborted just after the address was found. It would then never destroy the socket.
  signal.throwIfAborted();
  const socket: Socket =
    secureContext === undefined
      ? connectTcp(address)
      : connectTls({
          ...address,
          secureContext,
          ...(servername !== undefined && { servername }),
          checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
        });
  socket.setNoDelay(true);
  // An error after the abort has no other listener.
  socket.on("error", () => {});
  signal.addEventListener("abort", () => socket.destroy(), { once: true });
  await untilAborted(once(socket, isSecure ? "secureConnect" : "connect"), signal);
  return websocket?.wrapInWebSocket(destination.url, socket) ?? socket;
}

function createContext({ caPem, certificatePem, keyPem }: Destination): SecureContext {
  if ((certificatePem === undefined) !== (keyPem === undefined))
    throw new Error('the Secret has only one of "tls.crt" and "tls.key": add the other');
  try {
    return createSecureContext({ ca: caPem, cert: certificatePem, key: keyPem });
  } catch (thrown) {
    const remedy = '"tls.crt" and "tls.key" must belong together, in PEM format and without a passphrase';
    throw new Error(`the client certificate cannot be used (${messageOf(thrown)}): ${remedy}`);
  }
}
