/** Receives one update of a copy: checks the copy first, repairs any damage, and then records new checksums. */

import type { Channel } from "../../../board/transfer/channel.ts";
import type { Agree, CopyResult, PassChecks } from "../../../board/transfer/ports.ts";
import { type Checker, checkCopyHealth } from "../check/check-copy.ts";
import { Findings } from "../check/findings.ts";
import { compareStatusChecksums, inspectCopy } from "../check/inspect-copy.ts";
import { verifyContent } from "../check/read-through.ts";
import { RepairListing } from "../check/repair-listing.ts";
import { recordChecksums, WrittenEntries } from "../check/seal-copy.ts";
import { type SealedEntry, SealedListing } from "../check/sealed-listing.ts";
import type { Place } from "./place.ts";
import { receiveVolume } from "./receive-volume.ts";

/** Limits how many bytes of files without a checksum one update compares. Each file counts at least `entryBytes`. */
const unsummed = { bytesMax: 256e6, entryBytes: 64e3 };

/** Checks the copy, receives one update and records its checksums. Leaves no journal. Call `Place.settle` first. */
export async function checkAndReceive(
  place: Place,
  channel: Channel,
  checks: PassChecks,
  checker: Checker,
  agree?: Agree,
): Promise<CopyResult> {
  const { calls, signal } = checker;
  const copy = await place.read();
  const before = copy && new SealedListing(place, copy);
  const sourceDamage = new Findings();
  const written = new WrittenEntries();
  await using stack = new AsyncDisposableStack();
  const prepared =
    before && checks.before && (await prepareRepair(before, channel, checks, checker, sourceDamage, stack));
  const repair = prepared?.repair.isNeeded ? prepared.repair : undefined;
  // Check during the transfer to save time, as the pods are stopped. The files change only after the commit.
  const isQuickCheckDue = before !== undefined && checks.isLast === true && checks.before === undefined;
  const glancing = isQuickCheckDue ? compareStatusChecksums(before, signal).catch(() => undefined) : undefined;
  const result = await receiveVolume(place, channel, calls, { copy, repair, written, agree }).catch(
    async (thrown: unknown) => {
      // The first failure is the one to report. The next call tries again to drop the journal.
      await place.recoverJournal(calls).catch(() => {});
      throw thrown;
    },
  );
  const isSuspect = isQuickCheckDue && (await glancing)?.isAsSealed !== true;
  const repairedPages = repair?.replaced ?? new Set<string>();
  const depth = checks.isLast ? "status" : "cache";
  await place.recoverJournal(calls, (record) =>
    // Ignores errors: the copy is complete without checksums, and a later comparison with the source adds them.
    recordChecksums(
      new SealedListing(place, record),
      { before, written, repairedPages, sourceDamage, depth },
      checker,
    ).catch(() => {}),
  );
  if (checks.before === undefined && checks.isLast !== true && before !== undefined) return result;
  const now = repair !== undefined || isSuspect ? await place.read() : undefined;
  const damage = now && (await checkCopyHealth(new SealedListing(place, now), checker)).damage;
  const repaired = damage === undefined ? prepared?.damage : undefined;
  return { ...result, findings: { damage, repaired, sourceDamage: sourceDamage.text } };
}

/** Finds the damage, and builds the repair listing. */
async function prepareRepair(
  listing: SealedListing,
  channel: Channel,
  { before }: PassChecks,
  checker: Checker,
  sourceDamage: Findings,
  stack: AsyncDisposableStack,
): Promise<{ readonly repair: RepairListing; readonly damage: string | undefined } | undefined> {
  const isFull = before === "content";
  const isWanted = isFull ? () => true : selectEntriesWithoutChecksum();
  await verifyContent(listing, { isWanted, source: { channel, damage: sourceDamage } }, checker);
  if (!isFull && (await compareStatusChecksums(listing, checker.signal)).isAsSealed) return undefined;
  const scratchDirectory = await checker.scratchDirectory();
  const repair = stack.use(new RepairListing(scratchDirectory));
  return {
    repair,
    damage: await inspectCopy(listing, { scratchDirectory, repair, distrustsUnsummed: isFull }, checker),
  };
}

function selectEntriesWithoutChecksum(): (sealed: SealedEntry) => boolean {
  let bytes = 0;
  return ({ entry, seal }) => {
    if (seal.sum !== undefined || bytes >= unsummed.bytesMax) return false;
    bytes += Math.max(entry.size, unsummed.entryBytes);
    return true;
  };
}
