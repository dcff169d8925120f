/** Serves the streams that send or receive a volume of this board as an archive, or move its directory to the trash. */

import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import type { RequestOf, StreamServers } from "#agent/streams/stream-servers.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { encodeNote, readNotes } from "../../contract/volume-copy.ts";
import { ArchiveSummer } from "./archive-sum.ts";
import { VolumeArchives, type VolumeArchivesOptions } from "./volume-archives.ts";

/** Maximum number of unreadable files that are named. Further ones are only counted. */
const problemsMax = 50;

export function archiveServers(options: VolumeArchivesOptions): StreamServers {
  const archives = new VolumeArchives(options);
  return {
    volumeRead: (stream, request, signal) => sendArchive(archives, stream, request, signal),
    volumeWrite: (stream, request, signal) => receiveArchive(archives, stream, request, signal),
    async volumeRemove(stream, request) {
      await archives.remove(request);
      stream.accept();
    },
  };
}

/** Sends a volume's archive on channel 1, and its size, checksum and read errors on channel 2. */
async function sendArchive(
  archives: VolumeArchives,
  stream: StreamEndpoint,
  request: RequestOf<"volumeRead">,
  signal: AbortSignal,
): Promise<void> {
  const problems: string[] = [];
  let more = 0;
  const onProblem = (message: string) => {
    if (problems.length < problemsMax) problems.push(message);
    else more += 1;
  };
  const { sizeBytes, archive } = await archives.read(request, signal, request.partial ? onProblem : undefined);
  stream.accept();
  await stream.write(2, encodeNote({ type: "size", bytes: sizeBytes }));
  const sum = new ArchiveSummer();
  for await (const chunk of sum.hashChunks(archive)) await stream.write(1, chunk);
  if (more > 0) problems.push(`and ${more} more`);
  await stream.write(2, encodeNote({ type: "whole", ...sum.result(), problems }));
}

/** Receives an archive on channel 0, confirms it on channel 1, and keeps it if channel 2 orders that. */
async function receiveArchive(
  archives: VolumeArchives,
  stream: StreamEndpoint,
  request: RequestOf<"volumeWrite">,
  signal: AbortSignal,
): Promise<void> {
  const copy = await archives.receive(request, request.sizeBytes, signal);
  try {
    stream.accept();
    const sum = await copy.unpack(stream.read(0));
    await stream.write(1, encodeNote({ type: "received", ...sum }));
    const { value: decision } = await readNotes(stream.read(2)).next();
    if (decision?.type !== "keep") throw new StreamRefusal("Unavailable", "the transfer of the volume was interrupted");
    await copy.keep();
  } finally {
    await copy.discard();
  }
}
