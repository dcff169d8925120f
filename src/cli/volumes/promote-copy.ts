/** `bramble volume promote`: a copy becomes the volume. The leader does that; the command says what it costs, and waits. */
import { nodeResource } from "../../api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "../../api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../api/kinds/persistent-volume-claim.ts";
import { controllerOf } from "../../api/meta/owner.ts";
import { formatTime } from "../../api/meta/time.ts";
import { shortDuration } from "../../api/printing.ts";
import { copyPlanOf } from "../../api/rules/volumes/copy-plan.ts";
import { copyReportsOf, hasUnreadableReport, unreadableReportText } from "../../api/rules/volumes/copy-report.ts";
import { asideClaimsOf, remedyWithoutCopy } from "../../api/rules/volumes/lost-data.ts";
import { canRun } from "../../api/rules/volumes/suited-boards.ts";
import { copyingAnnotation, promoteDamagedAnnotation, promoteToAnnotation } from "../../api/volume-names.ts";
import { UsageError } from "../../lib/errors.ts";
import type { ClaimOverview } from "../../protocol/telemetry/overview.ts";
import type { ObjectSession } from "../objects/object-session.ts";
import { completeCopies, lackedText, readClaims } from "./claim-losses.ts";
import { claimCalled, volumeOf } from "./copy-volume.ts";
import { askEveryMs, insist, isReady, list, read, reportOn, request, requireReadablePlan } from "./volume-requests.ts";
import { podsOf } from "./without-pods.ts";

export interface PromoteFlags {
  readonly to?: string;
  readonly yes: boolean;
  /** Also while the volume's board works, and also a damaged copy. */
  readonly force: boolean;
}

const promotionMsMax = 180_000;

export async function promoteCopy(session: ObjectSession, name: string, flags: PromoteFlags): Promise<void> {
  const { io } = session;
  const claim = await claimCalled(session, name);
  const { volume, board } = await volumeOf(session, claim);
  requireReadablePlan(volume);
  const copying = claim.metadata.annotations?.[copyingAnnotation];
  if (copying !== undefined)
    throw new UsageError(`${name} is held (${copying}): wait, or remove its annotation ${copyingAnnotation}`);
  const known = (await readClaims(session)).find(
    (one) => one.namespace === claim.metadata.namespace && one.name === name,
  );
  const copy = chooseCopy(name, known, flags.to);
  if (copy === undefined) throw new UsageError(await whyNoCopy(session, claim, volume, board, flags.to));
  const isLost = known?.offlineMs !== undefined || (await reportOn(session, board, volume))?.isMissing === true;
  if (!isLost && !flags.force) {
    throw new UsageError(
      `${board} is online and has the data of ${name}: \`bramble volume move ${name} --to ${copy.node}\` loses nothing. To go back to the copy nevertheless, use --force`,
    );
  }
  if (copy.damage !== undefined && !flags.force) throw damagedCopy(name, copy.node, copy.damage);
  if (copy.damage !== undefined) io.err(`Warning: the copy on ${copy.node} is damaged: ${copy.damage}\n`);
  io.out(consequences(known, copy, board, io.nowMs()));
  await warnOfPods(session, claim, copy.node);
  if (!flags.yes && (await io.ask?.("Promote the copy?")) !== true)
    throw new UsageError("nothing was changed: confirm with --yes");
  await io.interruptible(async (signal) => {
    await request(session, volume, {
      [promoteToAnnotation]: copy.node,
      [promoteDamagedAnnotation]: copy.damage === undefined ? null : copy.node,
    });
    try {
      await awaitPromotion(session, claim, volume, copy.node, signal);
    } finally {
      // A request that stays would take effect at an unknown time.
      await request(session, volume, { [promoteToAnnotation]: null, [promoteDamagedAnnotation]: null });
    }
  });
  io.out(`The volume of ${name} is on ${copy.node} now, and its pods start there.\n`);
}

type Copy = ClaimOverview["copies"][number];

function chooseCopy(name: string, claim: ClaimOverview | undefined, to: string | undefined): Copy | undefined {
  const copies = (claim === undefined ? [] : completeCopies(claim)).filter(({ node }) => (to ?? node) === node);
  const online = copies.find(({ isOnline }) => isOnline);
  if (online !== undefined) return online;
  if (copies.length > 0)
    throw new UsageError(
      `the copy of ${name} is on ${copies[0]?.node}, which is offline: start it, then run this again`,
    );
  return undefined;
}

async function whyNoCopy(
  session: ObjectSession,
  { metadata: { name, namespace = "" } }: PersistentVolumeClaim,
  volume: PersistentVolume,
  board: string,
  to: string | undefined,
): Promise<string> {
  const nodes = await list(session, nodeResource);
  const keepers = copyPlanOf(volume)?.keepers.filter((keeper) => (to ?? keeper) === keeper) ?? [];
  for (const node of nodes.filter(({ metadata }) => keepers.includes(metadata.name))) {
    const keeper = node.metadata.name;
    if (hasUnreadableReport(node, volume.metadata.name)) return unreadableReportText(keeper);
    const { problem } = copyReportsOf(node).get(volume.metadata.name) ?? {};
    if (problem !== undefined) return `${keeper} may have a copy of ${name}, but cannot read it: ${problem}`;
  }
  const isOnline = (wanted: string) => nodes.some((node) => node.metadata.name === wanted && isReady(node));
  if (to !== undefined) return `${to} has no complete copy of ${name}: see \`bramble volume status\``;
  const asides = asideClaimsOf(volume, await list(session, persistentVolumeResource));
  const aside = asides.find((one) => isOnline(one.board));
  return `${name} has no complete copy. ${remedyWithoutCopy({ name, namespace }, aside, isOnline(board))}`;
}

function damagedCopy(name: string, board: string, damage: string): UsageError {
  const remedy = "Use another copy or a backup, or take it as it is: run this again with --force";
  return new UsageError(`the copy of ${name} on ${board} is damaged (${damage}). ${remedy}`);
}

function consequences(claim: ClaimOverview | undefined, { node, ageMs }: Copy, board: string, nowMs: number): string {
  const state =
    ageMs === undefined || claim === undefined
      ? `${node} has not told the age of its copy yet. All changes since that copy are lost.`
      : `The copy on ${node} has everything up to ${formatTime(nowMs - ageMs)}, ${shortDuration(ageMs)} ago.\nLost with ${board}: ${lackedText(claim, ageMs)}.`;
  return `${state}\nIf ${board} still has its data, it puts that aside in a claim of its own. Nothing is merged or deleted.\n`;
}

async function warnOfPods(session: ObjectSession, claim: PersistentVolumeClaim, board: string): Promise<void> {
  const node = await read(session, nodeResource, board);
  for (const pod of await podsOf(session, claim)) {
    const warn = (text: string) => session.io.err(`Warning: pod ${pod.metadata.name} ${text}\n`);
    if (controllerOf(pod) === undefined) warn("is deleted, and has no controller that would start it again");
    else if (!canRun([pod], node))
      warn(`cannot run on ${board}: change the selectors or tolerations of its controller`);
  }
}

async function awaitPromotion(
  session: ObjectSession,
  { metadata: { name, namespace } }: PersistentVolumeClaim,
  { metadata }: PersistentVolume,
  to: string,
  signal: AbortSignal,
): Promise<void> {
  const deadlineMs = session.io.nowMs() + promotionMsMax;
  for (;;) {
    const volume = await insist(session, () => read(session, persistentVolumeResource, metadata.name));
    const plan = copyPlanOf(volume);
    if (plan?.source === to && plan.takeover === undefined) return;
    const isRefused = plan?.source !== to && volume.metadata.annotations?.[promoteToAnnotation] === undefined;
    // The keeper checks its copy once more before it is promoted.
    const damage = isRefused ? (await reportOn(session, to, volume))?.copy?.damage : undefined;
    if (damage !== undefined) throw damagedCopy(name, to, damage);
    if (isRefused || session.io.nowMs() > deadlineMs)
      throw new UsageError(
        `the copy on ${to} has not become the volume: see \`bramble describe pvc ${name} -n ${namespace}\``,
      );
    signal.throwIfAborted();
    await session.io.pause(askEveryMs);
  }
}
