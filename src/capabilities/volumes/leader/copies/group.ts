/** Plans for a volume together with the other volumes of its pods and of its application. Pure. */
import type { CopyPlan } from "../../contract/copy-plan.ts";
import { areFromSameMoment } from "../../contract/copy-report.ts";
import { type CopyFacts, getReport, keepersWithCompleteCopy } from "./facts.ts";

/** The facts about a volume that has a copy plan. */
export type Member = CopyFacts & { readonly plan: CopyPlan };

export function hasPlan(facts: CopyFacts): facts is Member {
  return facts.plan !== undefined;
}

/** A standby takes over one pod without the leader, so the claims of that pod must not depend on any others. */
export function isCopiedWithApplication(facts: CopyFacts): boolean {
  return [facts, ...facts.siblings].every(
    ({ settings, standbys = [], plan }) => settings.copies > 0 && standbys.length === 0 && plan?.standby === undefined,
  );
}

export function listTiedVolumes({ siblings, companions = [] }: CopyFacts): readonly CopyFacts[] {
  return [...siblings, ...companions];
}

export function listCopiedCompanions(facts: CopyFacts): readonly CopyFacts[] {
  const { companions = [], board } = facts;
  if (!isCopiedWithApplication(facts)) return [];
  return companions.filter((companion) => companion.board === board && isCopiedWithApplication(companion));
}

/** Lists the other volumes that are copied together with this one. */
export function listCopiedSiblings(facts: CopyFacts): readonly CopyFacts[] {
  const siblings = facts.siblings.filter(({ board, settings }) => board === facts.board && settings.copies > 0);
  return [...siblings, ...listCopiedCompanions(facts)];
}

/** Lists the other volumes of the pods and of the application that have a complete copy on `keeper`. */
export function siblingsWithCopyOn(facts: CopyFacts, keeper: string): readonly Member[] {
  return [...facts.siblings, ...listCopiedCompanions(facts)]
    .filter(hasPlan)
    .filter((one) => one.plan.source === facts.board && keepersWithCompleteCopy(one, one.plan).includes(keeper));
}

/**
 * Lists the volumes that are promoted to `keeper` with this one. Unless a person has asked, a companion follows only if
 * it allows that, and its pods can run there. Otherwise it stays, and holds nothing back.
 */
export function listPromotedAlong(facts: CopyFacts, keeper: string): readonly Member[] {
  const withCopy = siblingsWithCopyOn(facts, keeper);
  if ([facts, ...withCopy].some(({ promoteTo }) => promoteTo === keeper)) return withCopy;
  const canFollow = ({ volume, settings, boards, hold }: CopyFacts) =>
    settings.promoteAfterMs !== undefined &&
    hold === undefined &&
    boards.get(keeper)?.runsPods === true &&
    withCopy.some((one) => one.volume === volume);
  return withCopy.filter((one) => facts.siblings.includes(one) || [one, ...one.siblings].every(canFollow));
}

export function listSiblingsNamed(facts: CopyFacts, claims: readonly string[]): readonly Member[] {
  return listTiedVolumes(facts)
    .filter(hasPlan)
    .filter(({ claim }) => claims.includes(claim));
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
  const others = [...facts.siblings, ...listCopiedCompanions(facts)];
  if (others.length === 0) return undefined;
  const joined = [...keepersWithCompleteCopy(facts, plan), ...(plan.group?.keepers ?? [])];
  return {
    claims: others.map(({ claim }) => claim).sort(),
    keepers: plan.keepers.filter((keeper) => joined.includes(keeper)),
  };
}

export function areCopiesFromSameMoment(members: readonly CopyFacts[], keeper: string): boolean {
  return areFromSameMoment(new Map(members.map((member) => [member.volume, getReport(member, keeper)])));
}

export function claimNames(members: readonly CopyFacts[]): string {
  return members.map(({ claim }) => claim).join(", ");
}
