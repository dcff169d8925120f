/** Transfers a volume's archive between a board and the client (`contract/volume-copy.ts`). */

import { ApiError } from "#api/api-error.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { shareRights } from "#apiserver/operations/namespace-share.ts";
import { toApiError } from "#apiserver/streams/board-refusal.ts";
import { LinkClosedError } from "#apiserver/streams/byte-link.ts";
import type { PluginStream } from "#apiserver/streams/plugin-stream.ts";
import type { StreamSources, Upgrade } from "#apiserver/streams/upgrade.ts";
import { acceptWebSocket } from "#apiserver/streams/websocket/accept-websocket.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { type VolumeNote, volumeNoteSchema } from "../../contract/volume-copy.ts";
import { TransferSocket } from "../transfer-socket.ts";
import { foreignVolumeError, servesAnyClaim } from "../volume-share.ts";
import { type ArchiveSink, type ArchiveSource, openBoardSink, openBoardSource, pipeArchive } from "./archive-ends.ts";

const progressMs = 1_000;

/** The rights for a transfer. It can replace data, so it needs POST too, although a WebSocket opens with GET. */
export const transferRights: PluginStream["rights"] = (asked, { query: { namespace } }) =>
  namespace ? shareRights(namespace, "change") : [asked, { ...asked, verb: "post" }];

/** Opens the streams to the boards, and returns a function that accepts the WebSocket. Throws `ApiError`. */
export async function openArchiveTransfer(
  { objects, boards, clock }: StreamSources,
  name: string,
  { request, socket, head, query, protocol, signal }: Upgrade,
): Promise<() => Promise<void>> {
  if (protocol !== "websocket") throw ApiError.badRequest("volumes are copied over a WebSocket");
  const stored = await objects.get(persistentVolumeResource, { namespace: "", name }, signal);
  await requireOwnVolumeRead(objects, stored, query, signal);
  const { spec } = stored;
  if (spec.local === undefined) {
    throw ApiError.badRequest(`persistentvolume "${name}" is not a directory of one board: copy its data yourself`);
  }
  const volume = { volume: name, path: spec.local.path };
  const [from, to] = ["from", "to"].map((key) => query.get(key) ?? undefined);
  if ((from === undefined) === (to === undefined)) throw ApiError.badRequest("name one board, in from or in to");
  let source: ArchiveSource | undefined;
  let sink: ArchiveSink | undefined;
  try {
    const [partial, live] = ["partial", "live"].map((key) => query.get(key) === "true");
    const how = { partial: partial === true, live: live === true };
    if (from !== undefined) source = await openBoardSource(boards, from, { ...volume, ...how }, signal);
    const sizeBytes = Number(query.get("bytes")) || 0;
    if (to !== undefined) sink = await openBoardSink(boards, to, { ...volume, sizeBytes }, signal);
  } catch (thrown) {
    throw toApiError(thrown);
  }
  return async () => {
    const webSocket = await acceptWebSocket(request, socket, head, "");
    if (webSocket !== undefined) await serveTransfer(new ArchiveClient(webSocket, clock), source, sink, clock);
    source?.close();
    sink?.close();
  };
}

/**
 * Limits the user of a namespace to reading the volume of one of its claims, on the board that has it. Such a user cannot
 * write archives, because boards unpack them as root, with all owners, device files and attributes.
 */
async function requireOwnVolumeRead(
  objects: StreamSources["objects"],
  volume: PersistentVolume,
  query: URLSearchParams,
  signal: AbortSignal,
): Promise<void> {
  const namespace = query.get("namespace");
  if (!namespace) return;
  const { name, labels } = volume.metadata;
  const { claimRef } = volume.spec;
  if (claimRef?.namespace !== namespace) throw foreignVolumeError(name, namespace);
  const claim = await objects.get(persistentVolumeClaimResource, { namespace, name: claimRef.name ?? "" }, signal);
  if (!servesAnyClaim(volume, [claim])) throw foreignVolumeError(name, namespace);
  if (query.get("from") === labels?.[boardLabel] && !query.has("to")) return;
  throw ApiError.forbidden(persistentVolumeResource, name, "writing an archive needs the ClusterRole cluster-admin");
}

async function serveTransfer(
  client: ArchiveClient,
  from: ArchiveSource | undefined,
  to: ArchiveSink | undefined,
  clock: Clock,
): Promise<void> {
  try {
    if (from !== undefined) await client.sendNote({ type: "size", bytes: from.sizeBytes });
    let saidMs = clock.monotonicMs();
    await pipeArchive(from ?? client.source(0), to ?? client.sink(), async (bytes) => {
      if (to === undefined || clock.monotonicMs() - saidMs < progressMs) return;
      saidMs = clock.monotonicMs();
      await client.sendNote({ type: "progress", bytes });
    });
    await client.sendNote({ type: "done" });
  } catch (thrown) {
    await client.sendNote({ type: "failed", message: messageOf(thrown) }).catch(() => {});
  }
  client.end();
}

/** The client of a transfer, over a WebSocket: binary messages are the archive, text messages are notes. */
class ArchiveClient extends TransferSocket {
  sendNote(note: VolumeNote): Promise<void> {
    return this.send(JSON.stringify(note));
  }

  source(sizeBytes: number): ArchiveSource {
    return {
      sizeBytes,
      chunks: this.inbox.read(),
      whole: async () => {
        const note = jsonAs(volumeNoteSchema, this.closingText);
        if (note?.type !== "whole") throw new LinkClosedError("the client did not send the whole archive");
        return note;
      },
      close: () => this.inbox.discardInput(),
    };
  }

  sink(): ArchiveSink {
    return { write: (bytes) => this.send(bytes), finish: (whole) => this.sendNote(whole), close: () => {} };
  }
}
