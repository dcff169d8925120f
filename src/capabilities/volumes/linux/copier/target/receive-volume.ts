/** The target's side of a copy: answers from the last complete copy, and takes changes into a journal. */
import { join } from "node:path";
import { descriptorPath } from "#agent/volumes/held-path.ts";
import { ignoreMissingPath } from "#lib/errors.ts";
import { hashBlocks } from "../../../board/transfer/block-hashes.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import { badPeerError } from "../../../board/transfer/copy-error.ts";
import { computeDigest } from "../../../board/transfer/listing.ts";
import type { Content, CopyRecord } from "../../../board/transfer/messages.ts";
import type { Agree, CopyResult, CopyState } from "../../../board/transfer/ports.ts";
import type { RepairListing } from "../check/repair-listing.ts";
import type { WrittenEntries } from "../check/seal-copy.ts";
import type { FileCalls } from "../file-calls.ts";
import { readSegments } from "../file-segments.ts";
import { OpenTree, openDirectory, openToRead } from "../open-tree.ts";
import { changeTypes, Journal } from "./journal.ts";
import type { Place } from "./place.ts";

const expected = [
  ...changeTypes,
  "askPages",
  "askPage",
  "askHashes",
  "passEnd",
  "page",
  "commit",
  "unchanged",
] as const;

export interface Receiving {
  readonly copy: CopyRecord | undefined;
  /** A listing that is sent instead of the copy's own, so that the source resends damaged entries. */
  readonly repair: RepairListing | undefined;
  readonly written: WrittenEntries;
  readonly agree?: Agree | undefined;
}

/** Receives one pass into a journal, which may stay incomplete. Call `Place.settle` before and after this. */
export async function receiveVolume(
  place: Place,
  channel: Channel,
  calls: FileCalls,
  { copy, repair, written, agree }: Receiving,
): Promise<CopyResult> {
  const shown = copy && repair ? { ...copy, survey: undefined, pages: repair.pages } : copy;
  const soundPages = copy?.pages.filter((digest) => !repair?.lost.has(digest));
  await channel.send({ type: "copy", ...(shown && { copy: summarizeCopy(shown) }) });
  const result = ({ time, files, bytes }: CopyState, hasChanged: boolean) => {
    return { time, files, bytes, hasChanged, sentBytes: channel.sentBytes, pausedMs: 0 };
  };
  let journal: Journal | undefined;
  try {
    for (;;) {
      const message = await channel.expect(...expected);
      if (message.type === "askPages") await channel.send({ type: "pages", pages: shown?.pages ?? [] });
      else if (message.type === "askPage")
        await channel.send(
          { type: "page" },
          (await repair?.read(message.digest)) ?? (await readPage(place, message.digest)),
        );
      else if (message.type === "askHashes") {
        if (copy !== undefined) await sendBlockHashes(place, message, channel, calls);
        await channel.send({ type: "done" });
      } else if (message.type === "passEnd") await journal?.endPass();
      else if (message.type === "unchanged") {
        if (copy === undefined || journal !== undefined)
          throw badPeerError("a message that nothing has changed, although the copy is missing or has pending changes");
        await agree?.(copy.time, channel.signal);
        return result({ ...copy, time: message.time }, false);
      } else {
        journal ??= await Journal.begin(place, soundPages, channel, calls);
        if ("path" in message && message.type !== "directoryTime") written.add(message);
        if (message.type === "page") await journal.addPage(message.payload);
        else if (message.type !== "commit") await journal.add(message);
        else {
          await journal.commit(message.record, agree && (() => agree(message.record.time, channel.signal)));
          return result(message.record, true);
        }
      }
    }
  } finally {
    await journal?.[Symbol.asyncDispose]();
  }
}

function summarizeCopy({ time, files, bytes, survey, pages }: CopyRecord) {
  return { time, files, bytes, survey, id: computeDigest([time, ...pages].join()) };
}

/** Reads a page of the listing; undefined if it is missing, which the source treats as damage. */
async function readPage(place: Place, digest: string): Promise<Buffer | undefined> {
  await using file = await openToRead(join(place.listing, digest)).catch(ignoreMissingPath);
  return await file?.readFile();
}

/** Sends a file's block hashes, computed from the file itself, so that corrupted blocks are sent again. */
async function sendBlockHashes(
  place: Place,
  { path, inode }: Content,
  channel: Channel,
  calls: FileCalls,
): Promise<void> {
  await using root = await openDirectory(inode === undefined ? place.files : place.inodes);
  if (root === undefined) return;
  await using tree = new OpenTree(root);
  await using handle = await tree.open(inode ?? path);
  const stats = await handle?.stat({ bigint: true });
  if (handle === undefined || !stats?.isFile()) return;
  await using file = await openToRead(descriptorPath(handle));
  for await (const { index, bytes } of readSegments(file, stats, calls)) {
    channel.signal.throwIfAborted();
    await channel.writer.put({ type: "hashes", segment: index }, hashBlocks(bytes));
  }
}
