/** Reaches the blob service of a board at another site through a voter, if the mesh does not lead there. */

import { addAbortSignal } from "node:stream";
import { FetchError } from "#agent/ports/images.ts";
import { ApiError } from "#api/api-error.ts";
import type { LinkWay } from "#api/link-way.ts";
import { boardSocket } from "#apiserver/streams/proxy/board-socket.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import { listApiWays } from "#platform/host/api-ways.ts";
import { isReachable } from "#platform/host/network/is-reachable.ts";
import type { TlsCredentials } from "#platform/mqtt/tls-credentials.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import type { Peer } from "../board/ports.ts";
import { blobRelaysPath } from "../contract/blob-relay.ts";
import type { BlobListener, OpenRelay } from "./mesh-blobs.ts";

/** How long the result of a probe of the mesh is used. */
const probedMs = 60_000;
/** A quiet tunnel may need a call before it carries the first packet. */
const probesMax = 3;
const openMsMax = 20_000;

export interface RelayOptions {
  readonly node: string;
  readonly clock: Clock;
  readonly credentials: () => TlsCredentials;
  /** The way of the board's link; undefined while it has none. */
  readonly linkWay: () => LinkWay | undefined;
  /** Returns the way to the API of the voter at this MQTT port. */
  readonly findApiWay: (broker: string) => Promise<LinkWay | undefined>;
  readonly isInMesh: (address: string) => Promise<boolean>;
}

export function boardRelays({ node, clock, board, link }: BoardPartContext): OpenRelay {
  return createRelays({
    node,
    clock,
    credentials: () => board.credentials.current,
    linkWay: () => link.home?.way,
    findApiWay: async (broker) =>
      listApiWays([broker], await board.directory.readVoterNames(), board.identity.ports.api)[0],
    isInMesh: isReachable,
  });
}

export function createRelays(options: RelayOptions): OpenRelay {
  const { clock, linkWay, findApiWay } = options;
  const probes = new Map<string, Promise<boolean>>();
  const isInMesh = ({ address }: Peer) => {
    if (!probes.has(address)) {
      probes.set(address, probeMesh(address, options));
      clock.after(probedMs, () => probes.delete(address));
    }
    return probes.get(address);
  };
  return async (peer, signal) => {
    const used = linkWay();
    if (peer.isOnSite || used === undefined || (await isInMesh(peer))) return undefined;
    const way = used.kind === "mqttPort" ? await findApiWay(used.server) : used;
    try {
      return way && (await openRelay(way, peer, options, signal));
    } catch (thrown) {
      signal.throwIfAborted();
      probes.delete(peer.address);
      // The voter's API may be closed to this site, and the mesh may only be slow.
      const isPeerAway = thrown instanceof ApiError && thrown.code === 503;
      if (used.kind === "mqttPort" && !isPeerAway) return undefined;
      const message = `${peer.name} answers neither in the mesh nor through the voter: ${messageOf(thrown)}`;
      throw new FetchError("unreachable", message, { cause: thrown });
    }
  };
}

/** The other end: serves the connection of `asker` that a voter relays. Resolves at its end. */
export async function acceptRelay(
  stream: StreamEndpoint,
  listener: BlobListener,
  asker: Peer,
  signal: AbortSignal,
): Promise<void> {
  stream.accept();
  const connection = addAbortSignal(signal, boardSocket(stream));
  listener.adopt(connection, asker.address);
  await new Promise((resolve) => connection.once("close", resolve));
}

async function probeMesh(address: string, { isInMesh }: RelayOptions): Promise<boolean> {
  for (let count = 0; count < probesMax; count += 1) if (await isInMesh(address)) return true;
  return false;
}

async function openRelay(way: LinkWay, peer: Peer, { node, credentials }: RelayOptions, signal: AbortSignal) {
  // Imported late, because most boards never need a relay.
  const { openVoterStream } = await import("#platform/host/clients/voter-socket.ts");
  const user = { ...credentials(), server: `https://${way.server}`, isProxied: way.kind === "proxy" };
  const { stream, opened } = openVoterStream(user, `${blobRelaysPath}${peer.name}?from=${node}`);
  try {
    await untilAborted(opened, AbortSignal.any([signal, AbortSignal.timeout(openMsMax)]));
    return stream;
  } catch (thrown) {
    stream.destroy();
    throw thrown;
  }
}
