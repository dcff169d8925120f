/** Decides whether a copy becomes the volume, and which one. Pure. */
import type { CopyPlan } from "../../api/rules/volumes/copy-plan.ts";
import { ranked } from "../../api/rules/volumes/suited-boards.ts";
import { damageOf } from "./damage.ts";
import { awayMsOf, type CopyFacts, holdersOf, isReady, reportOf } from "./facts.ts";

/** A keeper that is Ready and does not answer delays the others no longer. */
export const answerMsMax = 15_000;

/** The boards whose copies may be promoted now; or why none is, if the claim allows it. */
export type Candidates = { readonly boards: readonly string[]; readonly obstacle?: string };

export function promotionCandidates(facts: CopyFacts, plan: CopyPlan): Candidates {
  const { promoteTo, settings, boards, siblings } = facts;
  const present = holdersOf(facts, plan).filter((holder) => isReady(facts, holder));
  if (facts.copying !== undefined) return { boards: [], obstacle: `the claim is held (${facts.copying})` };
  const damage =
    promoteTo === undefined || promoteTo === facts.promotesDamaged ? undefined : damageOf(facts, promoteTo);
  if (damage !== undefined)
    return { boards: [], obstacle: `it is damaged (${damage}). To take it as it is, use --force` };
  if (promoteTo !== undefined) return { boards: present.filter((holder) => holder === promoteTo) };
  if (settings.promoteAfterMs === undefined || (lostMsOf(facts, plan) ?? 0) < settings.promoteAfterMs)
    return { boards: [] };
  // A takeover that hangs goes back to its board, which loses nothing.
  if (plan.takeover?.from !== undefined && isReady(facts, plan.takeover.from)) return { boards: [] };
  if (boards.get(plan.source)?.isCordoned) return { boards: [], obstacle: `${plan.source} is cordoned` };
  const tests: readonly (readonly [string, (board: string) => boolean])[] = [
    ["no board with a copy is online", () => true],
    ["the copy is damaged", (board) => damageOf(facts, board) === undefined],
    ["the copy was stale already", (board) => !plan.behind.includes(board)],
    ["the copy's age is unknown", (board) => reportOf(facts, board).copy?.epoch !== 0],
    ["its pods would not start on the board with the copy", (board) => boards.get(board)?.runsPods === true],
    [
      "another claim of its pods would not follow",
      (board) => siblings.every((sibling) => sibling.board === board || sibling.follows.includes(board)),
    ],
  ];
  let left = present;
  for (const [obstacle, passes] of tests) {
    left = left.filter(passes);
    if (left.length === 0) return { boards: [], obstacle };
  }
  return { boards: left };
}

/** For how long the volume has been out of reach; undefined while it is not. */
export function lostMsOf(facts: CopyFacts, { source, stage }: CopyPlan): number | undefined {
  if (reportOf(facts, source).isMissing !== true) return awayMsOf(facts, source);
  return stage === "choosing" ? Number.POSITIVE_INFINITY : facts.roundMs;
}

/** The board with the newest copy, once the candidates have stopped taking data and have told how old theirs are. */
export function newestCopy(facts: CopyFacts, plan: CopyPlan, candidates: readonly string[]): string | undefined {
  const answers = candidates.flatMap((board) => {
    const { copy } = reportOf(facts, board);
    return copy?.round === plan.round ? [{ board, ...copy }] : [];
  });
  if (answers.length < candidates.length && facts.roundMs < answerMsMax) return undefined;
  // Ages do not depend on any board's clock being right.
  const hasAges = answers.every(({ ageMs }) => ageMs !== undefined);
  return ranked(answers, ({ epoch, isEmpty = false, ageMs = 0, time = 0 }) => [
    isEmpty && !plan.mayBeEmpty,
    -epoch,
    hasAges ? ageMs : -time,
  ])[0]?.board;
}
