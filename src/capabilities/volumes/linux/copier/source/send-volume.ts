/** The source's side of a copy: passes while the pods run, a last pass while they are paused, and the commit. */
import { constants } from "node:fs";
import { open, statfs } from "node:fs/promises";
import { descriptorPath, pathOnly } from "#agent/volumes/held-path.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import { CopyError } from "../../../board/transfer/copy-error.ts";
import { MessageWriter } from "../../../board/transfer/frames.ts";
import type { CopyResult, CopyState, SendOptions } from "../../../board/transfer/ports.ts";
import { quotePath } from "../../../board/transfer/volume-path.ts";
import type { WhilePaused } from "../../../contract/volume-access.ts";
import { FileCalls } from "../file-calls.ts";
import { type Extent, Scratch } from "../scratch.ts";
import { answerChecksumRequests } from "./answer-sums.ts";
import { hashVolumeListing, type Listed } from "./list-volume.ts";
import { ListingPages } from "./listing-pages.ts";
import { type PassResult, runPass } from "./pass.ts";
import { SentHashes } from "./sent-hashes.ts";
import type { Source } from "./source.ts";

const usualPauseMsMax = 20_000;
const pausesMax = 3;
/** The most bytes of whole files sent during a pause. Above this, another pass and another pause are cheaper. */
const wholeBytesMax = 512 * 1024;
const pauseMemoryBytes = 8 * 2 ** 20;
/** A pass that is shorter than this leaves so few changes that no more is needed before the pause. */
const shortPassMs = 300;
/** If a listing takes longer than this, and two passes found no difference, the pods are not paused. */
const longListingMs = 2_000;
const passesMax = 5;
/** ext4, XFS, Btrfs and F2FS, by statfs(2). On others, such as tmpfs, every pass reads every file. */
const typesWithReliableTimes = new Set([0xef53, 0x58465342, 0x9123683e, 0xf2f52010]);

export interface SourceContext {
  readonly clock: Clock;
  /** Makes the directory for temporary files, and returns it. */
  scratchDirectory(): Promise<string>;
  /** Listing digests known to match a copy, by the copy's ID. They are kept here to save the receiver a disk write. */
  readonly provenSurveys: Map<string, string>;
}

export async function sendVolume(
  directory: string,
  channel: Channel,
  options: SendOptions,
  context: SourceContext,
): Promise<CopyResult> {
  const { clock } = context;
  await using root = await open(directory, pathOnly | constants.O_DIRECTORY);
  const { copy } = await answerChecksumRequests(root, channel, context.scratchDirectory);
  // Ends the transfer. Always await it: a rejection while files are closed would be unhandled, and end the process.
  const end = async (state: CopyState, hasChanged: boolean, pausedMs: number) => {
    if (!hasChanged) await channel.send({ type: "unchanged", time: state.time });
    await channel.expect("done");
    const { time, files, bytes } = state;
    return { time, files, bytes, hasChanged, sentBytes: channel.sentBytes, pausedMs };
  };

  const all = (vote: boolean) =>
    options.all ? untilAborted(options.all(vote), channel.signal) : Promise.resolve(vote);

  const proven = copy && (context.provenSurveys.get(copy.id) ?? copy.survey);
  const surveyTime = epochMs(clock.now());
  const survey = proven === undefined ? undefined : await hashVolumeListing(root, channel.signal);
  const isAsProven = survey !== undefined && survey.digest === proven && survey.problem === undefined;
  if ((await all(isAsProven)) && copy !== undefined) return await end({ ...copy, time: surveyTime }, false, 0);

  const scratchDirectory = await context.scratchDirectory();
  const hasReliableTimes = typesWithReliableTimes.has((await statfs(descriptorPath(root))).type);
  using calls = new FileCalls();
  await using pages = new ListingPages(channel, scratchDirectory);
  await using hashes = new SentHashes(scratchDirectory);
  const check = (listed: Listed) => refuseEmptySource(listed, options.mayBeEmpty ? 0 : (copy?.files ?? 0));
  const source = {
    root,
    hasReliableTimes,
    channel,
    pages,
    hashes,
    calls,
    clock,
    scratchDirectory,
    check,
    hasSentChanges: false,
  };
  await channel.send({ type: "askPages" });
  const atTarget = (await channel.expect("pages")).pages;

  const first = await runPass(source, atTarget, channel);
  const isSame = copy !== undefined && !first.hasChanged && first.isComplete;
  if (isSame && !first.hasDoubts) context.provenSurveys.set(copy.id, first.digest);
  const votedMs = clock.monotonicMs();
  if (await all(isSame)) return await end(first, false, 0);
  // Changes made while another volume was being sent must be sent before the pause.
  const hasWaited = options.all !== undefined && clock.monotonicMs() - votedMs > shortPassMs;
  const latest = hasWaited ? await runPass(source, first.pages, channel) : first;
  const { last, pausedMs } = await runPassesUntilConsistent(source, latest, options, all);
  // Reports no change if the pause was needed only for another volume of the group.
  if (isSame && !source.hasSentChanges) return await end(last, false, pausedMs);
  const known = new Set(atTarget);
  for (const digest of last.pages)
    if (!known.has(digest)) await channel.writer.put({ type: "page" }, await pages.read(digest));
  const { time, files, bytes } = last;
  const record = { time, files, bytes, pages: [...last.pages], ...(!last.hasDoubts && { survey: last.digest }) };
  await channel.send({ type: "commit", record });
  return await end(last, true, pausedMs);
}

/** Runs passes until one gives a consistent state of the volume, pausing the pods if necessary. */
async function runPassesUntilConsistent(
  source: Source,
  first: PassResult,
  options: SendOptions,
  all: (vote: boolean) => Promise<boolean>,
) {
  const { whilePaused, pauseMsMax = usualPauseMsMax } = options;
  let pass = first;
  let pausedMs = 0;
  for (let pause = 1; pause <= pausesMax; pause += 1) {
    pass = await runCatchUpPasses(source, pause === 1 ? pass : await runPass(source, pass.pages, source.channel));
    // Only a single volume may skip the pause: a group's volumes may have been unchanged at different times.
    const wasStill = options.all === undefined && pass.isComplete && !pass.hasChanged;
    if (wasStill && pass.listingMs > longListingMs) return { last: pass, pausedMs };
    // Fail without pausing the pods if listing the volume alone takes longer than the longest allowed pause.
    if (pass.listingMs > pauseMsMax) throw pauseTooLongError(pauseMsMax, pass);
    const limits = { pauseMsMax, wholeBytesMax: pause < pausesMax ? wholeBytesMax : Infinity };
    const paused = await runPausedPass(source, pass, whilePaused, limits);
    pass = paused.pass;
    pausedMs += paused.pausedMs;
    if (!pass.isComplete && pause === pausesMax) break;
    if (await all(pass.isComplete)) return { last: pass, pausedMs };
  }
  if (pass.changing === undefined) throw listingError(pass);
  const remedy = "Stop the program outside the volume's pods that writes to it";
  throw new CopyError("SourceChanging", `${quotePath(pass.changing)} changed while the pods were paused. ${remedy}`);
}

/** Repeats passes as long as they get shorter, so that little is left to send during the pause. */
async function runCatchUpPasses(source: Source, first: PassResult): Promise<PassResult> {
  let pass = first;
  for (let count = 1; count < passesMax && pass.hasChanged && pass.tookMs > shortPassMs; count += 1) {
    const before = pass;
    pass = await runPass(source, before.pages, source.channel);
    if (pass.tookMs > 0.7 * before.tookMs) break;
  }
  return pass;
}

/** Runs a pass with the pods paused. Its changes are buffered on this board, and sent after the pods resume. */
async function runPausedPass(
  source: Source,
  before: PassResult,
  whilePaused: WhilePaused,
  { pauseMsMax, wholeBytesMax }: { readonly pauseMsMax: number; readonly wholeBytesMax: number },
) {
  const { channel, clock } = source;
  await using changes = new Scratch(source.scratchDirectory, pauseMemoryBytes);
  const frames: Extent[] = [];
  const writer = new MessageWriter(async (frame) => void frames.push(await changes.append(frame)));
  const limit = new AbortController();
  const signal = AbortSignal.any([channel.signal, limit.signal]);
  let passing: Promise<PassResult> | undefined;
  const paused = await whilePaused(async () => {
    const cancel = clock.after(pauseMsMax, () => limit.abort(pauseTooLongError(pauseMsMax, before)));
    passing = runPass(source, before.pages, { writer, signal, paused: { wholeBytesMax } });
    // Stop waiting on abort, so that the paused containers resume even if a disk read hangs.
    const pass = await untilAborted(passing, signal).finally(cancel);
    return { pass, pausedMs: Math.ceil(pass.tookMs) };
  }).finally(() => {
    // Aborts the pass and waits for it, because `whilePaused` may reject while the pass still runs.
    limit.abort();
    return passing?.catch(() => {});
  });
  for (const frame of frames) await channel.write(await changes.read(frame));
  return paused;
}

function refuseEmptySource(listed: Listed, filesOfCopy: number): void {
  if (listed.files > 0 || filesOfCopy === 0) return;
  if (listed.problem !== undefined) throw listingError(listed);
  throw new CopyError(
    "SourceEmpty",
    `the volume has no files, so its copy with ${filesOfCopy} is kept. Check that the volume's disk is mounted`,
  );
}

function listingError({ problem }: Listed): CopyError {
  return new CopyError("SourceFailed", `cannot list the volume: ${problem}`);
}

function pauseTooLongError(pauseMsMax: number, { files }: Listed): CopyError {
  const cause = `The volume has too many files (${files}) or changes too much for this disk`;
  return new CopyError(
    "HoldTooLong",
    `the last pass needs more than the ${pauseMsMax / 1_000} s for which pods may be paused. ${cause}: use a faster disk, or several claims`,
  );
}
