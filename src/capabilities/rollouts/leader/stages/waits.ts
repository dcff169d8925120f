/** Messages about what a rollout waits for. They should rarely change, because each change causes a write. Pure. */

import { shortDuration } from "../../../../api/printing.ts";
import { formatBoardNames } from "../../../../controllers/boards-reached.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { Member } from "../../contract/stages/member.ts";
import type { StageProgress } from "../../contract/stages/stages.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";

export type Wait = Pick<RolloutStatus, "message" | "needsAttention" | "approval">;

export const waits = {
  paused: { message: "paused, until `bramble rollout resume`" },
  pods: { message: "the workload has no pods, so its new version cannot be tested" },
  approval: (stage: string, approval: string) => ({
    message: `the stage ${stage} waits for \`bramble rollout approve\``,
    approval,
  }),
  policy: (name: string) => ({
    message: `the RolloutPolicy ${name} does not exist: create it, or correct the annotation bramble.io/rollout-policy`,
    needsAttention: true,
  }),
};

/** Returns why the stage still waits; undefined if it does not. `subject` names the stage in the message. */
export function describeStageWait(
  subject: string,
  { pending, awaited, recheckMs }: StageProgress,
  steadySeconds: number,
  { terms, closedFor }: { readonly terms: RolloutSettings; closedFor(member: Member): string | undefined },
): Wait | undefined {
  const unbegun = pending.filter(({ pod }) => pod === undefined);
  if (unbegun.length > 0 && terms.isPaused) return waits.paused;
  const closed = pending.map((member) => (member.pod === undefined ? closedFor(member) : undefined));
  if (pending.length > 0)
    return { message: `${subject} ${closed.includes(undefined) ? "is being updated" : `waits: ${closed[0]}`}` };
  if (awaited.length > 0) {
    const limit = shortDuration(terms.deadlineSeconds * 1000);
    return {
      message: `${subject} waits up to ${limit} for boards that went offline with this version: ${formatBoardNames(boardOrMemberNames(awaited))}`,
    };
  }
  if (recheckMs === undefined) return undefined;
  return {
    message: `${subject} waits until its pods have been Ready for ${shortDuration(steadySeconds * 1000)}`,
  };
}

export function describeUntestedVersion(subject: string, away: readonly string[]): Wait {
  const why =
    away.length > 0
      ? `its boards are away (${formatBoardNames(away)}); bring one back, or choose others`
      : "none of its boards runs this version; check the boards' labels against the policy and the template";
  return { message: `${subject} has proved nothing, because ${why}`, needsAttention: true };
}

export function describeMissingStage(members: readonly Member[]): Wait {
  const message = `no stage of the policy has ${formatBoardNames(boardOrMemberNames(members))}: label them, or add a last stage with only a name`;
  return { message, needsAttention: true };
}

export function boardOrMemberNames(members: readonly Member[]): readonly string[] {
  return [...new Set(members.map(({ name, node }) => node?.metadata.name ?? name))];
}
