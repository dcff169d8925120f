/** Chooses where the data of a lost board's application comes from. It is never a mixture of copies and backups. */

import { isNodeReady, type Node } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { formatTime } from "#api/meta/time.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import { type Backup, containsAllClaims } from "#capabilities/backups/contract/backup-catalogue.ts";
import { parsePathKey } from "#capabilities/backups/contract/path-key.ts";
import { describeNewerBackup } from "#capabilities/backups/contract/restore/newer-backup.ts";
import { opensEarlierBackups } from "#capabilities/backups/contract/restore/open-earlier-backups.ts";
import { prepareRestore } from "#capabilities/backups/contract/restore/restore-group.ts";
import { PinnedPodError, readVolumeAndBoard, requireMovable } from "#capabilities/volumes/contract/claim-operations.ts";
import { joinClaimNames, type PlacedClaim } from "#capabilities/volumes/contract/claim-siblings.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { startClaimsEmpty } from "#capabilities/volumes/contract/give-directories.ts";
import { type PreparedPromotion, preparePromotion } from "#capabilities/volumes/contract/prepare-promotion.ts";
import { rankSuitableBoards } from "#capabilities/volumes/contract/suited-boards.ts";
import { formatDuration } from "#lib/duration-text.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { isWithin } from "#lib/is-within.ts";
import { describeLostChanges, listCompleteCopies } from "#protocol/telemetry/data-losses.ts";
import type { ClaimOverview } from "#protocol/telemetry/overview.ts";
import type { FleetBackups } from "../fleet-backups.ts";
import type { LostApplication } from "./lost-applications.ts";

export interface DataSource {
  /** Where the data comes from, and what is lost. */
  readonly text: string;
  readonly warnings: readonly string[];
  /** The age of the data; undefined if its board has not reported that. */
  readonly ageMs: number | undefined;
  /** True for a backup, whose data may take hours to arrive. */
  readonly isSlow: boolean;
  run(): Promise<void>;
}

export interface RecoveryContext {
  readonly nodes: readonly Node[];
  readonly overview: readonly ClaimOverview[];
  /** The board for all data that comes from backups, if a person has chosen one. Copies are then used only there. */
  readonly to: string | undefined;
}

/** Throws `UsageError` unless all lost claims have usable copies. Changes nothing. */
export async function prepareFromCopies(
  session: RequestSession,
  application: LostApplication,
  { overview, to }: RecoveryContext,
): Promise<DataSource> {
  const { claims, folders } = application;
  const copiesOf = (placed: PlacedClaim) => listCompleteCopies(findOverview(overview, placed) ?? { copies: [] });
  const lacking = claims.filter((each) => copiesOf(each).length === 0);
  if (lacking.length > 0) throw new UsageError(`there is no complete copy of ${joinClaimNames(lacking)}`);
  if (folders.length > 0)
    throw new UsageError(
      `the folder ${folders.join(", ")} has no copy (to use the claims' copies without it: \`bramble volume promote ${claims[0].claim.metadata.name} -n ${application.namespace}\`)`,
    );
  const warnings: string[] = [];
  const note = (text: string) => warnings.push(text);
  const quiet = { request: session.request, io: { ...session.io, out() {}, warn: note } };
  const promotions: PreparedPromotion[] = [];
  const starts: { readonly claim: PlacedClaim["claim"]; readonly to: string }[] = [];
  const findPromotion = ({ claim }: PlacedClaim) =>
    promotions.find((each) => each.claims.includes(claim.metadata.name));
  for (const placed of claims) {
    if (findPromotion(placed) !== undefined) continue;
    const promotion = await preparePromotion(quiet, placed.claim, { force: false, ...(to !== undefined && { to }) });
    const neighbours = application.listNeighbours(placed);
    const left = claims
      .filter(({ claim }) => neighbours.includes(claim.metadata.name))
      .filter(({ claim }) => promotion?.claims.includes(claim.metadata.name) !== true);
    if (promotion === undefined || left.length > 0)
      throw new UsageError(`no board has copies of all of ${neighbours.join(", ")}`);
    promotions.push(promotion);
    starts.push({ claim: placed.claim, to: promotion.to });
    for (const { name, hasController } of promotion.stuckPods)
      note(`pod ${name} ${hasController ? `may not run on ${promotion.to}` : "has no controller to start it again"}`);
  }
  const ages = claims.map((each) => copiesOf(each).find(({ node }) => node === findPromotion(each)?.to)?.ageMs);
  const ageMs = ages.includes(undefined) ? undefined : Math.max(...ages.map(Number));
  const boards = [...new Set(promotions.map((each) => each.to))].join(" and ");
  return {
    text: `from the copies on ${boards}${describeLoss(findOverview(overview, claims[0]), ageMs)}`,
    warnings,
    ageMs,
    isSlow: false,
    async run() {
      // Each is prepared again, because the one before may have taken some of its claims along.
      for (const { claim, to } of starts) {
        if ((await readVolumeAndBoard(session, claim)).board === claims[0].board)
          await (await preparePromotion(quiet, claim, { force: false, to }))?.run();
      }
    },
  };
}

function findOverview(overview: readonly ClaimOverview[], { claim: { metadata } }: PlacedClaim) {
  return overview.find(({ namespace, name }) => namespace === metadata.namespace && name === metadata.name);
}

function describeLoss(claim: ClaimOverview | undefined, ageMs: number | undefined): string {
  if (ageMs === undefined) return ", whose age is not known yet. Lost: all changes since then";
  return `, ${formatDuration(ageMs)} old. Lost: ${describeLostChanges(claim ?? { copies: [] }, ageMs)}`;
}

/** All repositories were read, and no backup has the whole data. */
export class NoBackupError extends UsageError {}

/** Throws `UsageError` unless one backup has all lost claims and folders. Changes nothing. */
export async function prepareFromBackup(
  session: RequestSession,
  application: LostApplication,
  { backups, problems }: FleetBackups,
  context: RecoveryContext,
): Promise<DataSource> {
  const { namespace, claims, folders } = application;
  const [first] = claims;
  const key = `${namespace}/${first.claim.metadata.name}`;
  const keys = claims.map(({ claim }) => `${namespace}/${claim.metadata.name}`);
  const findFolder = (backup: Backup, folder: string) =>
    backup.claims.find(({ claim }) => {
      const saved = parsePathKey(claim);
      return saved?.board === first.board && isWithin(folder, saved.path);
    })?.claim;
  const found = backups.find(
    ({ backup }) => containsAllClaims(backup, keys) && folders.every((folder) => findFolder(backup, folder)),
  );
  if (found === undefined)
    throw problems[0] === undefined
      ? new NoBackupError(`no backup has ${[joinClaimNames(claims), ...folders].join(" and ")}`)
      : new UsageError(problems[0]);
  const { backup, schedule } = found;
  if (await opensEarlierBackups(session, namespace, backup))
    throw new UsageError(
      `its last whole backup, ${backup.id}, is older than the namespace, whose users would get the data of a deleted one. If they may, run \`bramble backup restore claim ${first.claim.metadata.name} -n ${namespace} --backup ${backup.id} --to BOARD\``,
    );
  const others = new Set([...keys.slice(1), ...folders.flatMap((folder) => findFolder(backup, folder) ?? [])]);
  const choice = { key, schedule, backup, isForeign: false, others: [...others], left: [], formerBackup: undefined };
  const flags = { force: true, to: context.to ?? (await chooseBoard(session, application, context)) };
  const ageMs = Math.max(0, session.io.nowMs() - backup.timeMs);
  const { newerData } = await prepareRestore(session, choice, flags).catch((cause: unknown) => {
    const remedy = cause instanceof PinnedPodError ? `, or replace ${cause.board} and run this again` : "";
    const found = `the backup ${backup.id} has its data, ${formatDuration(ageMs)} old`;
    throw new UsageError(`${found}, but ${messageOf(cause)}${remedy}`, { cause });
  });
  const loss = describeLoss(findOverview(context.overview, first), ageMs);
  const history = backups.map((each) => each.backup);
  return {
    text: `on ${flags.to}, from the backup ${backup.id} of ${formatTime(backup.timeMs)}${loss}`,
    warnings: [...problems, ...newerData, describeNewerBackup(history, backup, [key, ...others]) ?? []].flat(),
    ageMs,
    isSlow: true,
    // Other applications may have taken long, so this looks at the pods again.
    run: async () => (await prepareRestore(session, choice, flags)).run(),
  };
}

/** Returns undefined if any part of the data may still exist, or the application cannot start elsewhere. */
export async function prepareEmptyStart(
  session: RequestSession,
  application: LostApplication,
  { backups }: FleetBackups,
  context: RecoveryContext,
): Promise<(() => Promise<void>) | undefined> {
  const { namespace, claims, others, pods } = application;
  const mayHaveData = (placed: PlacedClaim) =>
    (getCopyPlan(placed.volume)?.wasCopied ?? false) ||
    (findOverview(context.overview, placed)?.copies.length ?? 0) > 0 ||
    backups.some(({ backup }) => containsAllClaims(backup, [`${namespace}/${placed.claim.metadata.name}`]));
  if (others.length > 0 || claims.some(mayHaveData)) return undefined;
  try {
    const to = context.to ?? (await chooseBoard(session, application, context));
    for (const pod of pods) await requireMovable(session, pod, to, { force: true });
    return () => startClaimsEmpty(session, claims, to, { force: true });
  } catch (thrown) {
    if (thrown instanceof UsageError) return undefined;
    throw thrown;
  }
}

async function chooseBoard(
  session: RequestSession,
  { claims, others, pods, listNeighbours }: LostApplication,
  { nodes }: RecoveryContext,
): Promise<string> {
  const [{ volume, board }] = claims;
  if (nodes.some((node) => node.metadata.name === board && isNodeReady(node))) return board;
  const neighbours = claims.flatMap(listNeighbours);
  const tied = others.find(({ claim }) => neighbours.includes(claim.metadata.name));
  if (tied !== undefined) return tied.board;
  const classes = await list(session, storageClassResource);
  const storageClass = classes.find(({ metadata }) => metadata.name === volume.spec.storageClassName);
  const volumes = await list(session, persistentVolumeResource);
  const [best] = rankSuitableBoards({ volume, storageClass, pods, nodes, volumes });
  if (best !== undefined) return best.metadata.name;
  throw new UsageError("it has a backup, but no other board can take its data: add a board, or name one with --to");
}
