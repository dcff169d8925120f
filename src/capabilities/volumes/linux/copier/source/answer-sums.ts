/** Answers the receiving board's requests for checksums before a copy is updated. The pods keep running. */
import type { FileHandle } from "node:fs/promises";
import { bufferCollector } from "#platform/host/heap-tuning.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import { computeDigest, parsePage } from "../../../board/transfer/listing.ts";
import type { Received } from "../../../board/transfer/messages.ts";
import { checksumSourceEntries } from "../check/read-entries.ts";
import { FileCalls } from "../file-calls.ts";
import { listVolume } from "./list-volume.ts";
import { ListingPages } from "./listing-pages.ts";

/** Answers the target's checksum requests until the target sends its `copy` message. */
export async function answerChecksumRequests(
  root: FileHandle,
  channel: Channel,
  prepareScratch: () => Promise<string>,
): Promise<Received<"copy">> {
  let message: Received<"copy" | "askSums" | "askEachSum"> = await channel.expect("copy", "askSums");
  if (message.type === "copy") return message;
  const scratchDirectory = await prepareScratch();
  using calls = new FileCalls();
  await using pages = new ListingPages(channel, scratchDirectory);
  // Lists the volume first, so that listing pages that both boards have need not be transferred.
  await listVolume(root, scratchDirectory, channel.signal, async (page) => void (await pages.storePage(page)));
  const reader = { calls, signal: channel.signal, pace: bufferCollector() };
  let sums: readonly (string | undefined)[] = [];
  while (message.type !== "copy") {
    if (message.type === "askEachSum") await channel.send({ type: "eachSum" }, Buffer.from(sums.join()));
    else {
      const entries = parsePage(await pages.read(message.digest));
      sums = await checksumSourceEntries(
        root,
        message.lines?.flatMap((line) => entries[line] ?? []) ?? entries,
        reader,
      );
      const changed = sums.flatMap((sum, index) => (sum === undefined ? [index] : []));
      await channel.send({ type: "sums", digest: computeDigest(sums.join()), changed });
    }
    message = await channel.expect("copy", "askSums", "askEachSum");
  }
  return message;
}
