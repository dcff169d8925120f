/** The source's side of a comparison, which a target may ask for before a copy. The pods run meanwhile. */
import type { FileHandle } from "node:fs/promises";
import { bufferCollector } from "../../../../../platform/host/heap-tuning.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import { digestOf, parsePage } from "../../../board/transfer/listing.ts";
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
  // The pages that both boards have need not cross the link.
  await listVolume(root, scratchDirectory, channel.signal, async (page) => void (await pages.keep(page)));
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
      await channel.send({ type: "sums", digest: digestOf(sums.join()), changed });
    }
    message = await channel.expect("copy", "askSums", "askEachSum");
  }
  return message;
}
