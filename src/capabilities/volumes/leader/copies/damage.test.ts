/** Moves and promotions, with what the keepers have found. The volume is on `a`, and `b` and `c` keep copies. */

import { describe, expect, it } from "vitest";
import { holdReasons } from "../../contract/claim-holds.ts";
import type { CopyPlan } from "../../contract/copy-plan.ts";
import type { ReportedCopy } from "../../contract/copy-report.ts";
import { computeCopiedCondition } from "./condition.ts";
import type { CopyBoard, CopyFacts } from "./facts.ts";
import { planCopies } from "./plan.ts";

interface Scene {
  readonly b?: Partial<ReportedCopy>;
  readonly c?: Partial<ReportedCopy>;
  readonly awayMs?: number;
  readonly plan?: Partial<CopyPlan>;
  readonly asked?: Partial<CopyFacts>;
}

const damage = '"photo" is missing';

function decide({ b, c, awayMs, plan, asked }: Scene) {
  const board = { awayMs: undefined, isCordoned: false, runsPods: true, report: {} };
  const keeper = (copy = {}): CopyBoard => ({ ...board, report: { isKept: true, copy: { epoch: 1, ...copy } } });
  const nobody = { dropped: [], former: [], passedOver: [], behind: [] };
  const timing = { intervalMs: 300_000, mayBeEmpty: false };
  const facts: CopyFacts = {
    volume: "pv",
    claim: "data",
    board: "a",
    plan: { ...nobody, ...timing, source: "a", epoch: 1, round: 1, wasCopied: true, keepers: ["b", "c"], ...plan },
    settings: { ...timing, copies: 2, promoteAfterMs: 60_000, boards: [] },
    isDeleted: false,
    hold: undefined,
    moveTo: undefined,
    promoteTo: undefined,
    boards: new Map(Object.entries({ a: { ...board, awayMs }, b: keeper(b), c: keeper(c) })),
    suited: ["b", "c"],
    usedOn: [],
    siblings: [],
    roundMs: 0,
    ...asked,
  };
  const decision = planCopies(facts);
  const condition = decision && computeCopiedCondition(facts, decision.plan, { namespace: "home", name: "data" });
  return { ...decision?.plan, news: decision?.news?.message, condition };
}

describe("a move to b", () => {
  const scene = {
    plan: { stage: "lastPass", moveTo: "b" },
    asked: { moveTo: "b", hold: holdReasons.move("b") },
  } as const;
  const verified = { round: 1, verified: ["move"] };

  it("gives the original up only for a verified copy that is sound", () => {
    expect(decide({ ...scene, b: verified }).former).toContainEqual({ board: "a", epoch: 2, fate: "remove" });
    expect(decide({ ...scene, b: { ...verified, damage } })).toMatchObject({ source: "a", stage: "lastPass" });
  });

  it("waits if b confirms the last pass without a verification", () => {
    expect(decide({ ...scene, b: { round: 1 } })).toMatchObject({ source: "a", stage: "lastPass" });
  });

  it("keeps a damaged original aside, and does not overwrite the intact files on c", () => {
    const b = { ...verified, sourceDamage: damage };
    expect(decide({ ...scene, b }).former).toContainEqual({ board: "a", epoch: 2, fate: "aside" });
    const news = expect.stringContaining("its copy on c is not");
    expect(decide({ ...scene, b: verified, c: { sourceDamage: damage } })).toMatchObject({ source: "a", news });
  });
});

describe("a damaged copy", () => {
  const choosing = { awayMs: 60_000, plan: { stage: "choosing" } } as const;
  const b = { round: 1, ageMs: 1, damage };

  it("shows on the claim, and so does a damaged volume", () => {
    const message = expect.stringContaining(damage);
    expect(decide({ b }).condition).toEqual({ status: "False", reason: "Damaged", message });
    expect(decide({ b: { sourceDamage: damage } }).condition).toMatchObject({ reason: "SourceDamaged", message });
  });

  it("yields to an older one that is sound", () => {
    expect(decide({ ...choosing, b, c: { round: 1, ageMs: 9 } }).source).toBe("c");
  });

  it("is not promoted by itself", () => {
    const { source, condition } = decide({ ...choosing, b, c: b });
    expect(source).toBe("a");
    expect(condition?.message).toMatch(/because the copy is damaged.*promote data -n home --force$/);
  });

  it("is promoted only for a person who knows", () => {
    const news = expect.stringContaining(damage);
    expect(decide({ ...choosing, b, asked: { promoteTo: "b" } })).toMatchObject({ source: "a", news });
    const asked = { promoteTo: "b", promotesDamaged: "b" };
    expect(decide({ ...choosing, b, asked })).toMatchObject({ source: "b", news });
  });
});
