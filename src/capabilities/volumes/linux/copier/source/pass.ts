/** One pass over a volume: lists the volume, and sends the differences from the previous pass's listing. */

import { epochMs } from "#lib/dates.ts";
import { type Entry, encodePage, formatEntry, parsePage, sortsBefore } from "../../../board/transfer/listing.ts";
import { OpenTree } from "../open-tree.ts";
import { EntrySender, type Suspect } from "./entry-sender.ts";
import { type Listed, listVolume } from "./list-volume.ts";
import type { ListingPages } from "./listing-pages.ts";
import type { PassOptions, Source } from "./source.ts";

export interface PassResult extends Listed {
  /** When the pass began. */
  readonly time: number;
  readonly listingMs: number;
  readonly tookMs: number;
  readonly pages: readonly string[];
  readonly hasChanged: boolean;
  readonly hasDoubts: boolean;
  /** A path that changed between the listing and the end of its reading. */
  readonly changing: string | undefined;
  /** Whether the target now has every entry of the listing, and the listing has every entry of the volume. */
  readonly isComplete: boolean;
}

export async function runPass(source: Source, before: readonly string[], options: PassOptions): Promise<PassResult> {
  const { clock, root } = source;
  const time = epochMs(clock.now());
  const startMs = clock.monotonicMs();
  const fresh: string[] = [];
  const listed = await listVolume(root, source.scratchDirectory, options.signal, async (page) => {
    fresh.push(await source.pages.storePage(page));
  });
  source.check(listed);
  const listingMs = clock.monotonicMs() - startMs;
  await using tree = new OpenTree(root);
  const sender = new EntrySender(source, tree, options);
  const pages = await sendDifference(before, fresh, source.pages, sender);
  await options.writer.put({ type: "passEnd" });
  await options.writer.flush();
  const { hasChanged, changing } = sender;
  source.hasSentChanges ||= hasChanged;
  const hasDoubts = pages.some((digest, index) => digest !== fresh[index]);
  const isComplete = !sender.hasLeftOut && changing === undefined && listed.problem === undefined;
  const tookMs = clock.monotonicMs() - startMs;
  return { ...listed, time, listingMs, tookMs, pages, hasChanged, hasDoubts, changing, isComplete };
}

/** Compares two listings, and sends the differences. Returns the new pages, with marks on files to recheck. */
async function sendDifference(
  before: readonly string[],
  fresh: readonly string[],
  pages: ListingPages,
  sender: EntrySender,
): Promise<readonly string[]> {
  const inBefore = new Set(before);
  const inFresh = new Set(fresh);
  const oldEntries = pages.entries(before.filter((digest) => !inFresh.has(digest)));
  let old = (await oldEntries.next()).value;
  const removeUpTo = async (entry?: Entry) => {
    for (; old !== undefined && (entry === undefined || sortsBefore(old, entry)); old = (await oldEntries.next()).value)
      await sender.remove(old.path);
  };
  const sendPage = async (digest: string) => {
    const entries = parsePage(await pages.read(digest));
    const suspects: Suspect[] = [];
    for (const entry of entries) {
      await removeUpTo(entry);
      const previous = old?.path === entry.path ? old : undefined;
      if (previous !== undefined) old = (await oldEntries.next()).value;
      if (previous?.stamp !== entry.stamp || previous.doubt !== undefined) suspects.push({ entry, previous });
    }
    const doubts = await sender.send(suspects);
    return pages.storePage(encodePage(entries.map((entry) => formatEntry(entry, doubts.get(entry)))));
  };
  const result: string[] = [];
  for (const digest of fresh) result.push(inBefore.has(digest) ? digest : await sendPage(digest));
  await removeUpTo();
  return result;
}
