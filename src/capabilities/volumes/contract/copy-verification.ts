import type { CopyPlan } from "./copy-plan.ts";
import type { ReportedCopy } from "./copy-report.ts";

/** The IDs of the leader's verification requests. A user's request has the ID in `verifyAnnotation`. */
export const forMove = "move";
export const forReplacement = "replacement";

/** `forMove` stands for any move, and this request for one. */
export function forMoveWithId(id: string): string {
  return `${forMove} ${id.slice(0, 64)}`;
}

/** Lists the IDs of the current requests for this board to compare its copy with the volume. */
export function verificationRequests(plan: CopyPlan, byPerson: string | undefined, keeper: string): readonly string[] {
  return [
    ...(plan.moveTo === keeper ? [forMove] : []),
    ...(plan.moveTo === keeper && plan.moveId !== undefined ? [forMoveWithId(plan.moveId)] : []),
    ...(plan.verifying?.includes(keeper) ? [forReplacement] : []),
    ...(byPerson ? [byPerson.slice(0, 64)] : []),
  ];
}

/** Whether the copy is intact, and was compared with the volume or received in full since the request. */
export function isVerified(copy: ReportedCopy | undefined, request: string): boolean {
  return copy?.verified?.includes(request) === true && copy.damage === undefined;
}
