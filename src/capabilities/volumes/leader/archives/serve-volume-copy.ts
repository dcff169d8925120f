/** Transfers a volume's archive between boards, or between a board and the client (`contract/volume-copy.ts`). */
import { ApiError } from "../../../../api/api-error.ts";
import { persistentVolumeResource } from "../../../../api/kinds/persistent-volume.ts";
import { asRefusal } from "../../../../apiserver/streams/board-refusal.ts";
import type { StreamSources, Upgrade } from "../../../../apiserver/streams/upgrade.ts";
import { acceptWebSocket } from "../../../../apiserver/streams/websocket/accept-websocket.ts";
import type { Clock } from "../../../../lib/clock.ts";
import { messageOf } from "../../../../lib/errors.ts";
import { type ArchiveSink, type ArchiveSource, openBoardSink, openBoardSource } from "./archive-ends.ts";
import { ArchiveClient } from "./copy-client.ts";

const progressMs = 1_000;

/** Opens the streams to the boards, and returns a function that accepts the WebSocket. Throws `ApiError`. */
export async function openArchiveTransfer(
  { objects, boards, clock }: StreamSources,
  name: string,
  { request, socket, head, query, protocol, signal }: Upgrade,
): Promise<() => Promise<void>> {
  if (protocol !== "websocket") throw ApiError.badRequest("volumes are copied over a WebSocket");
  const { spec } = await objects.get(persistentVolumeResource, { namespace: "", name }, signal);
  if (spec.local === undefined) {
    throw ApiError.badRequest(`persistentvolume "${name}" is not a directory of one board: copy its data yourself`);
  }
  const volume = { volume: name, path: spec.local.path };
  const [from, to, remove] = ["from", "to", "remove"].map((key) => query.get(key) ?? undefined);
  if ((from ?? to ?? remove) === undefined) throw ApiError.badRequest("name a board in from, to or remove");
  let source: ArchiveSource | undefined;
  let sink: ArchiveSink | undefined;
  try {
    if (remove !== undefined) (await boards.open(remove, { type: "volumeRemove", ...volume }, signal)).close();
    const [partial, live] = ["partial", "live"].map((key) => query.get(key) === "true");
    const how = { partial: partial === true, live: live === true };
    if (from !== undefined) source = await openBoardSource(boards, from, { ...volume, ...how }, signal);
    const sizeBytes = source?.sizeBytes ?? (Number(query.get("bytes")) || 0);
    if (to !== undefined) sink = await openBoardSink(boards, to, { ...volume, sizeBytes }, signal);
  } catch (thrown) {
    source?.close();
    throw asRefusal(thrown);
  }
  return async () => {
    const webSocket = await acceptWebSocket(request, socket, head, "");
    if (webSocket !== undefined) await serveTransfer(new ArchiveClient(webSocket, clock), source, sink, clock);
    source?.close();
    sink?.close();
  };
}

async function serveTransfer(
  client: ArchiveClient,
  from: ArchiveSource | undefined,
  to: ArchiveSink | undefined,
  clock: Clock,
): Promise<void> {
  try {
    if (from !== undefined) await client.sendNote({ type: "size", bytes: from.sizeBytes });
    if ((from ?? to) !== undefined) {
      let saidMs = clock.monotonicMs();
      await pipeArchive(from ?? client.source(0), to ?? client.sink(), async (bytes) => {
        if (to === undefined || clock.monotonicMs() - saidMs < progressMs) return;
        saidMs = clock.monotonicMs();
        await client.sendNote({ type: "progress", bytes });
      });
    }
    await client.sendNote({ type: "done" });
  } catch (thrown) {
    await client.sendNote({ type: "failed", message: messageOf(thrown) }).catch(() => {});
  }
  client.end();
}

async function pipeArchive(
  source: ArchiveSource,
  sink: ArchiveSink,
  onProgress: (bytes: number) => Promise<void>,
): Promise<void> {
  let bytes = 0;
  for await (const chunk of source.chunks) {
    await sink.write(chunk);
    bytes += chunk.byteLength;
    await onProgress(bytes);
  }
  await sink.finish(await source.whole());
}
