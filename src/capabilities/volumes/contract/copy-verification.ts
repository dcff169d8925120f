/** Who asks a keeper to compare its copy with the volume (`docs/design/verified-copies.md`). */

import type { Node } from "../../../api/kinds/node.ts";
import { runsReleaseBefore } from "../../../api/release-version.ts";
import type { CopyPlan } from "./copy-plan.ts";
import type { KeptCopy } from "./copy-report.ts";

/** The leader's requests. A person's is the value of `verifyAnnotation`. */
export const forMove = "move";
export const forReplacement = "replacement";

/** The keeper names each request in its report once it has served it, and for as long as the request stands. */
export function verificationRequests(plan: CopyPlan, byPerson: string | undefined, keeper: string): readonly string[] {
  return [
    ...(plan.moveTo === keeper ? [forMove] : []),
    ...(plan.verifying?.includes(keeper) ? [forReplacement] : []),
    ...(byPerson ? [byPerson.slice(0, 64)] : []),
  ];
}

/** The copy was compared with the volume, or made from nothing, since this request began; and it is sound now. */
export function isVerified(copy: KeptCopy | undefined, request: string): boolean {
  return copy?.verified?.includes(request) === true && copy.damage === undefined;
}

/** Whether the board is too old to check its copies of volumes. */
export function isBeforeVerifiedCopies(node: Node): boolean {
  return runsReleaseBefore(node, "0.7.0");
}
