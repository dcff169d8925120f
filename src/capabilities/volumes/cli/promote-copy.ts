/** `bramble volume promote`: shows the data loss, asks for a confirmation, and promotes the copies of a pod. */

import type { ObjectSession } from "#cli/objects/object-session.ts";
import { UsageError } from "#lib/errors.ts";
import { listCompleteCopies } from "#protocol/telemetry/data-losses.ts";
import type { ClaimName } from "../contract/claim-groups.ts";
import { isBackupNewer, type PromotionOptions, preparePromotion } from "../contract/prepare-promotion.ts";
import { readOverview } from "../contract/volume-requests.ts";
import { readClaim } from "./copy-volume.ts";

export interface PromoteFlags extends PromotionOptions {
  readonly yes: boolean;
}

export async function promoteCopy(session: ObjectSession, name: string, flags: PromoteFlags): Promise<void> {
  const { io } = session;
  const promotion = await preparePromotion(session, await readClaim(session, name), flags);
  if (promotion === undefined) return;
  for (const pod of promotion.stuckPods) {
    const problem = pod.hasController
      ? `cannot run on ${promotion.to}: change the selectors or tolerations of its controller`
      : "is deleted, and has no controller that would start it again";
    io.err(`Warning: pod ${pod.name} ${problem}\n`);
  }
  const copies = promotion.claims.length === 1 ? "copy" : "copies";
  const question = promotion.keepsVolumes ? `Go on with the data on ${promotion.to}?` : `Promote the ${copies}?`;
  if (!flags.yes && (await io.ask?.(question)) !== true)
    throw new UsageError("nothing was changed: confirm with --yes");
  io.out(`${await promotion.run()}\n`);
}

/** Returns the claim's board if that is offline, and a backup has newer data than every copy. */
export async function findBoardWithNewerBackup(session: ObjectSession, claim: ClaimName): Promise<string | undefined> {
  // The promotion reads the overview again, and reports a failure.
  const overview = await readOverview(session).catch(() => undefined);
  const { claims = [] } = overview ?? {};
  const known = claims.find(({ namespace, name }) => namespace === claim.namespace && name === claim.name);
  const [copy] = known?.offlineMs === undefined ? [] : listCompleteCopies(known);
  return known !== undefined && copy !== undefined && isBackupNewer(known, copy) ? known.node : undefined;
}
