/** Reads a copy's content, compares it with the recorded checksums and with the source, and records any damage. */

import type { Channel } from "../../../board/transfer/channel.ts";
import { badPeerError } from "../../../board/transfer/copy-error.ts";
import { computeDigest } from "../../../board/transfer/listing.ts";
import { findDamagedSide, type Reading, unreadable } from "../../../board/transfer/seal.ts";
import type { Findings } from "./findings.ts";
import { type Reader, readCopyEntries } from "./read-entries.ts";
import type { SealedEntry, SealedListing } from "./sealed-listing.ts";

export interface ReadingPlan {
  /** Whether to read this file. Called once for each entry, in the order of the listing. */
  isWanted(sealed: SealedEntry): boolean;
  /** The connection to the source board. Set if that board reads the same files at the same time, for comparison. */
  readonly source?: { readonly channel: Channel; readonly damage: Findings } | undefined;
}

export async function verifyContent(listing: SealedListing, plan: ReadingPlan, reader: Reader): Promise<void> {
  const { source } = plan;
  for (const digest of listing.record.pages) {
    // Skips a lost page of the listing, which `inspectCopy` reports.
    const page = (await listing.read(digest)) ?? [];
    const lines = page.flatMap((sealed, line) => (plan.isWanted(sealed) ? [line] : []));
    const wanted = lines.flatMap((line) => page[line] ?? []);
    if (wanted.length === 0) continue;
    const entries = wanted.map(({ entry }) => entry);
    const reading = readCopyEntries(listing.place, entries, reader, "disk");
    const question = { digest, ...(lines.length < page.length && { lines }) };
    const [own, atSource] = await Promise.all([
      reading,
      source && requestSourceChecksums(listing, source.channel, question, reading),
    ]);
    const judged = new Map<SealedEntry, SealedEntry>();
    for (const [index, sealed] of wanted.entries()) {
      const { seal, isSourceDamaged } = findDamagedSide(sealed.entry, sealed.seal, own[index], atSource?.[index]);
      judged.set(sealed, { entry: sealed.entry, seal });
      const what = atSource?.[index] === unreadable ? "cannot be read" : "differs";
      if (isSourceDamaged) source?.damage.add(sealed.entry.path, what);
    }
    await listing.write(
      digest,
      page.map((sealed) => judged.get(sealed) ?? sealed),
    );
  }
}

/** Fetches the source's checksums for a listing page. Compares one digest first, and fetches them only if it differs. */
async function requestSourceChecksums(
  listing: SealedListing,
  channel: Channel,
  question: { readonly digest: string; readonly lines?: number[] },
  reading: Promise<readonly (Reading | undefined)[]>,
): Promise<readonly (string | undefined)[]> {
  await channel.send({ type: "askSums", ...question });
  let answer = await channel.expect("askPage", "sums");
  if (answer.type === "askPage") {
    await channel.send({ type: "page" }, await listing.readPage(answer.digest));
    answer = await channel.expect("sums");
  }
  const changed = new Set(answer.changed);
  const own = (await reading).map((one, index) => (changed.has(index) ? undefined : (one?.sum ?? "missing")));
  if (computeDigest(own.join()) === answer.digest) return own;
  await channel.send({ type: "askEachSum" });
  const sums = (await channel.expect("eachSum")).payload.toString().split(",");
  if (sums.length !== own.length || !sums.every((sum) => /^\w{0,16}$/.test(sum))) throw badPeerError("invalid sums");
  return sums.map((sum) => sum || undefined);
}
