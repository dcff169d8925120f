/** `bramble volume start-empty`: gives an empty directory to a volume whose data is missing. */

import { type Node, nodeResource } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { findCondition } from "#api/meta/condition.ts";
import { list, requireReady } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { explainRefusedHold } from "../contract/claim-holds.ts";
import { readVolumeAndBoard } from "../contract/claim-operations.ts";
import { listPodsUsingClaims } from "../contract/claim-pods.ts";
import { describeSplitClaimGroup } from "../contract/claim-siblings.ts";
import { getCopyPlan, requireReadablePlan } from "../contract/copy-plan.ts";
import { hasUnreadableReport, readCopyReports } from "../contract/copy-report.ts";
import { isDataBehind } from "../contract/data-instances.ts";
import { startClaimsEmpty } from "../contract/give-directories.ts";
import { dataMissingCondition } from "../contract/volume-names.ts";
import { readClaim } from "./copy-volume.ts";

export interface StartEmptyFlags {
  /** The board that gets the volume, if the volume's own board was removed. */
  readonly to?: string;
  /** Starts empty even if a board has a copy. */
  readonly force: boolean;
}

/** Only a volume without a directory starts empty, so this never hides data. */
export async function startEmpty(session: ObjectSession, name: string, flags: StartEmptyFlags): Promise<void> {
  const { io } = session;
  const claim = await readClaim(session, name);
  const { volume, board } = await readVolumeAndBoard(session, claim);
  if (findCondition(claim.status.conditions, dataMissingCondition) === undefined)
    throw new UsageError(
      `the data of ${name} is not missing, as far as the fleet knows: to start with an empty volume, delete the claim and create it again`,
    );
  if (isDataBehind(claim))
    throw new UsageError(
      `${board} has data of ${name}, which may be older: choose the data to go on with, as \`bramble describe pvc ${name} -n ${claim.metadata.namespace}\` shows`,
    );
  requireReadablePlan(volume);
  const nodes = await list(session, nodeResource);
  if (!flags.force) requireNoCopy(name, volume, nodes);
  if (flags.to === undefined && !nodes.some(({ metadata }) => metadata.name === board))
    throw new UsageError(`${board}, which had the volume, was removed: name the board that gets it, with --to`);
  const to = flags.to ?? board;
  await requireReady(session, to);
  const refusal = explainRefusedHold(claim, { action: "UseDirectory", claims: [{ name }] });
  if (refusal !== undefined) throw new UsageError(refusal);
  await startClaimsEmpty(session, [{ claim, board }], to, { force: false, keepsPods: true });
  const apart = await describeSplitClaimGroup(session, claim, to);
  io.out(`The volume of ${name} on ${to} is empty${apart === undefined ? ", and its pods start" : ""}.\n`);
  if (apart !== undefined) io.err(apart);
  for (const { metadata } of (await listPodsUsingClaims(session, claim)).filter(
    ({ status }) => status.phase === "Running",
  ))
    io.err(`Warning: pod ${metadata.name} still has the lost directory: delete the pod, so that it starts again\n`);
}

/** Throws `UsageError` if a keeper has a copy of the claim `name`, or may have one. */
function requireNoCopy(name: string, volume: PersistentVolume, nodes: readonly Node[]): void {
  const keepers = getCopyPlan(volume)?.keepers ?? [];
  for (const node of nodes.filter(({ metadata }) => keepers.includes(metadata.name))) {
    const { isKept, problem } = readCopyReports(node).get(volume.metadata.name) ?? {};
    const isUnknown = problem !== undefined || hasUnreadableReport(node, volume.metadata.name);
    if (isKept !== true && !isUnknown) continue;
    throw new UsageError(
      `${node.metadata.name} ${isKept === true ? "has" : "may have"} a copy of ${name}: use it with \`bramble volume promote\`, or let it be overwritten with --force`,
    );
  }
}
