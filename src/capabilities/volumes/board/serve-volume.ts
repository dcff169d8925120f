/** Serves copies of this board's volumes: sends, receives and removes their content. */

import { StreamRefusal } from "../../../agent/streams/stream-refusal.ts";
import type { StreamRequest } from "../../../protocol/board-stream.ts";
import type { StreamEndpoint } from "../../../protocol/board-streams/stream-endpoint.ts";
import { encodeNote, notesIn } from "../contract/volume-copy.ts";
import { ArchiveSummer } from "./archive-sum.ts";
import type { VolumeCopies } from "./volume-copies.ts";

type VolumeRequest = Extract<StreamRequest, { readonly type: "volumeRead" | "volumeWrite" | "volumeRemove" }>;

/** So many files that cannot be read are named; the others are only counted. */
const problemsMax = 50;

export async function serveVolume(
  copies: VolumeCopies | undefined,
  stream: StreamEndpoint,
  request: VolumeRequest,
  signal: AbortSignal,
): Promise<void> {
  if (copies === undefined) throw new StreamRefusal("NotFound", "this board cannot copy volumes");
  if (request.type === "volumeRead") await send(copies, stream, request, signal);
  else if (request.type === "volumeWrite") await receive(copies, stream, request, signal);
  else {
    await copies.remove(request);
    stream.accept();
  }
  stream.end({ type: "closed" });
}

/** The archive is on channel 1, and notes about it on channel 2. */
async function send(
  copies: VolumeCopies,
  stream: StreamEndpoint,
  request: Extract<VolumeRequest, { readonly type: "volumeRead" }>,
  signal: AbortSignal,
): Promise<void> {
  const problems: string[] = [];
  let more = 0;
  const onProblem = (message: string) => {
    if (problems.length < problemsMax) problems.push(message);
    else more += 1;
  };
  const { sizeBytes, archive } = await copies.read(request, signal, request.partial ? onProblem : undefined);
  stream.accept();
  await stream.write(2, encodeNote({ type: "size", bytes: sizeBytes }));
  const sum = new ArchiveSummer();
  for await (const chunk of sum.of(archive)) await stream.write(1, chunk);
  if (more > 0) problems.push(`and ${more} more`);
  await stream.write(2, encodeNote({ type: "whole", ...sum.result(), problems }));
}

/** The archive is on channel 0, the answer on channel 1, and the decision about the copy on channel 2. */
async function receive(
  copies: VolumeCopies,
  stream: StreamEndpoint,
  request: Extract<VolumeRequest, { readonly type: "volumeWrite" }>,
  signal: AbortSignal,
): Promise<void> {
  const copy = await copies.receive(request, request.sizeBytes, signal);
  try {
    stream.accept();
    const sum = await copy.unpack(stream.read(0));
    await stream.write(1, encodeNote({ type: "received", ...sum }));
    const { value: decision } = await notesIn(stream.read(2)).next();
    if (decision?.type !== "keep") throw new StreamRefusal("Unavailable", "the copy was interrupted");
    await copy.keep();
  } finally {
    await copy.discard();
  }
}
