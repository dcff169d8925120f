/** Plans for a volume together with the other volumes of its pods. Pure. */
import type { CopyPlan } from "../../contract/copy-plan.ts";
import { areFromSameMoment } from "../../contract/copy-report.ts";
import { type CopyFacts, getReport, keepersWithCompleteCopy } from "./facts.ts";

/** The facts about a volume that has a copy plan. */
export type Member = CopyFacts & { readonly plan: CopyPlan };

export function hasPlan(facts: CopyFacts): facts is Member {
  return facts.plan !== undefined;
}

/** Lists the other volumes of the same pods that are copied together with this one. */
export function listCopiedSiblings({ siblings, board }: CopyFacts): readonly CopyFacts[] {
  return siblings.filter((sibling) => sibling.board === board && sibling.settings.copies > 0);
}

/** Lists the other volumes of the same pods that have a complete copy on `keeper`, and so are promoted too. */
export function siblingsWithCopyOn({ siblings, board }: CopyFacts, keeper: string): readonly Member[] {
  return siblings
    .filter(hasPlan)
    .filter(
      (sibling) => sibling.plan.source === board && keepersWithCompleteCopy(sibling, sibling.plan).includes(keeper),
    );
}

export function listSiblingsNamed({ siblings }: CopyFacts, claims: readonly string[]): readonly Member[] {
  return siblings.filter(hasPlan).filter(({ claim }) => claims.includes(claim));
}

/** During a takeover, returns the volume's previous board, unless that has lost the directory. */
export function findPreviousBoard(member: Member): string | undefined {
  const from = member.plan.takeover?.from;
  return from === undefined || getReport(member, from).isMissing ? undefined : from;
}

/** Lists the claims that came along in a takeover, but cannot go back to its previous board. */
export function listClaimsWithoutWayBack({ source, takeover }: CopyPlan, group: readonly Member[]): readonly Member[] {
  const arrived = group.filter(({ claim, plan }) => takeover?.along?.includes(claim) && plan.source === source);
  return arrived.filter((member) => findPreviousBoard(member) !== takeover?.from);
}

/** Returns the board to which a takeover can go back with all its claims. */
export function findBoardToGoBackTo(member: Member, group: readonly Member[]): string | undefined {
  return listClaimsWithoutWayBack(member.plan, group).length === 0 ? findPreviousBoard(member) : undefined;
}

/** The shortest copy interval in the group. */
export function groupIntervalMs(facts: CopyFacts): number {
  return Math.min(...[facts, ...listCopiedSiblings(facts)].map(({ settings }) => settings.intervalMs));
}

/** Plans the volume's group. The volume is sent with the group only after its first copy, which may take hours. */
export function planCopyGroup(facts: CopyFacts, plan: CopyPlan): CopyPlan["group"] {
  if (facts.siblings.length === 0) return undefined;
  const joined = [...keepersWithCompleteCopy(facts, plan), ...(plan.group?.keepers ?? [])];
  return {
    claims: facts.siblings.map(({ claim }) => claim).sort(),
    keepers: plan.keepers.filter((keeper) => joined.includes(keeper)),
  };
}

export function areCopiesFromSameMoment(members: readonly CopyFacts[], keeper: string): boolean {
  return areFromSameMoment(new Map(members.map((member) => [member.volume, getReport(member, keeper)])));
}

/** Returns the volume's board or `keeper` if it runs release 0.6.0, which copies each volume separately. */
export function findBoardWithoutGroupSupport({ boards, board }: CopyFacts, keeper: string): string | undefined {
  return [board, keeper].find((name) => {
    const report = boards.get(name)?.report;
    return report !== undefined && report.format === undefined;
  });
}

export function claimNames(members: readonly CopyFacts[]): string {
  return members.map(({ claim }) => claim).join(", ");
}
