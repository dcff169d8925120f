/** The real controllers' decisions for a copied claim on b3, from the boards' reports. */
import { expect, it } from "vitest";
import type { Position } from "#api/kinds/data-position.ts";
import { findClaimTies } from "#api/rules/applications/claim-ties.ts";
import { makeClaim, makeNode, makeVolume } from "#test/support/client/objects.ts";
import { copyPlanOrder, createInitialPlan } from "../../contract/copy-plan.ts";
import { type CopyReport, serializeCopyReports } from "../../contract/copy-report.ts";
import { listDataInstances } from "../../contract/data-instances.ts";
import { beginChosenBranch, beginLineage, stepPosition } from "../../contract/position.ts";
import { type VolumeReport, volumeReportOf } from "../../contract/volume-report.ts";
import { computeCopiedCondition } from "../copies/condition.ts";
import { gatherCopyFacts } from "../copies/gather-facts.ts";
import { planCopies } from "../copies/plan.ts";
import { findStrayDataTrouble } from "../telemetry/data-troubles.ts";
import { computeDataCondition } from "./advice.ts";
import { choosePosition } from "./plan.ts";

type Board = Partial<VolumeReport> & { readonly copies?: CopyReport };

const name = { namespace: "default", name: "data" };
const old = beginLineage("a");
const later = stepPosition(old, "b");
const moved = beginChosenBranch({ parent: later, replaced: undefined, others: [] }, "c");
const keeps = (position: Position): Board => ({ copies: { isKept: true, copy: { epoch: 1, position } } });
const stray = (position: Position): Board => ({ strays: [{ id: "s", name: "pv", position }] });
const cloned: Board = { positions: [{ volume: "pv", id: "own", position: old, behind: "older" }] };
const emptied: Board = { missing: [{ volume: "pv" }], copies: { isMissing: true } };

function decide(position: Position, boards: Record<string, Board>, asked: Record<string, string> = {}) {
  const plan = { ...createInitialPlan("b3"), keepers: ["b2"], wasCopied: true };
  const settings = { "bramble.io/copies": "1", "bramble.io/promote-after": "30s" };
  const claim = makeClaim("data", { metadata: { annotations: settings } });
  const volume = makeVolume("pv", {
    metadata: { labels: { "bramble.io/board": "b3" }, annotations: { ...copyPlanOrder.entry(plan), ...asked } },
    spec: { local: { path: "pv" }, claimRef: name },
    status: { phase: "Bound", position },
  });
  const nodes = Object.entries(boards).map(([board, { copies, ...report }]) => {
    const copyReports = serializeCopyReports(new Map(copies && [["pv", copies]]));
    const annotations = { "bramble.io/volumes": JSON.stringify(report), "bramble.io/volume-copies": copyReports };
    return makeNode(board, { metadata: { annotations } });
  });
  const fleet = { nodes, volumes: [volume] };
  const facts = {
    volume,
    board: "b3",
    claim,
    storageClass: undefined,
    pods: [],
    reports: new Map(nodes.map((node) => [node.metadata.name, volumeReportOf(node)])),
    instances: listDataInstances({ ...fleet, claim: name, volumeName: "pv" }),
    isReplaced: false,
    standbysWithOwnData: [],
  };
  const lookups = { claim: () => claim, standby: () => undefined, roundMs: () => 3_600_000 };
  const copyFacts = gatherCopyFacts(
    { volume, claim, pods: [] },
    { ...fleet, ...lookups, classes: [], ties: findClaimTies([]), awayMs: new Map() },
  );
  return {
    facts,
    condition: computeDataCondition(facts, claim),
    copied: computeCopiedCondition(copyFacts, plan, name),
    step: planCopies(copyFacts),
    warning: nodes.map((node) => findStrayDataTrouble(node, fleet)).find((trouble) => trouble !== undefined),
  };
}

const commandsIn = (text = "") => Array.from(text.matchAll(/`([^`]+)`/g), ([, command]) => command);

it("a cloned card is offered its newer copy first, and then its own data", () => {
  const { condition, copied } = decide(later, { b3: cloned, b2: keeps(later) });
  expect([condition?.reason, copied.reason]).toEqual(["DataOlder", "SourceBehind"]);
  expect(commandsIn(condition?.message)).toEqual([
    "bramble volume promote data -n default --to b2",
    "bramble volume adopt own",
  ]);
});

it("a copy that is no newer than the cloned card is not offered", () => {
  const { condition } = decide(later, { b3: cloned, b2: keeps(old) });
  expect(commandsIn(condition?.message)[0]).toBe("bramble volume adopt own");
  expect(condition?.message).toContain("`bramble volume adopt own` (needs an administrator)");
  expect(condition?.message).toContain("No board reports newer data");
});

it("a directory whose position is damaged is offered before a former state in the trash", () => {
  const b3: Board = { positions: [{ volume: "pv", id: "own", position: beginLineage("x"), behind: "unknown" }] };
  const b4: Board = { trash: [{ id: "t", name: "pv", position: later, reason: "deleted", keepMs: 1 }] };
  expect(commandsIn(decide(moved, { b3, b4 }).condition?.message)[0]).toBe("bramble volume adopt own");
  expect(decide(moved, { b3, b4 }).facts.instances.map(({ id }) => id)).toContain("t");
});

it("a removed board is asked back before a copy is offered, unless it has returned under another name", () => {
  const { condition, copied } = decide(later, { b2: keeps(old) });
  for (const message of [condition?.message, copied.message])
    expect(message).toMatch(/If b3 still has the data, join it again.*Otherwise.*bramble volume promote data/);
  const returned = decide(later, { b2: keeps(old), shed: stray(later) });
  expect(`${returned.condition?.message} ${returned.copied.message}`).not.toContain("join it again");
});

it("a volume that is behind does not move, and keeps its copy", () => {
  const { step } = decide(later, { b3: cloned, b2: keeps(later), b4: {} }, { "bramble.io/move-to": "b4" });
  expect(step).toMatchObject({ news: { reason: "MoveRefused" }, plan: { keepers: ["b2"], dropped: [] } });
});

it.each<[string, Board]>([
  ["without a copy", {}],
  ["with an older copy, which is not promoted", keeps(later)],
])("after a restore of the fleet, all advice names the board that the claim had moved to: %s", (_, b2) => {
  const { condition, copied, warning, step } = decide(old, { b3: emptied, b2, b4: stray(moved) });
  for (const text of [condition?.message, copied.message, warning?.advice])
    expect(commandsIn(text)[0]).toBe("bramble volume adopt s --replace");
  expect(warning?.title).toContain("b4 has newer data");
  expect(step?.plan.stage).toBeUndefined();
});

it("the fleet remembers a later stray, and still calls it the newer data afterwards", () => {
  expect(choosePosition(decide(later, { b3: {}, b4: stray(moved) }).facts)).toEqual(moved);
  expect(decide(moved, { b3: {}, b4: stray(moved) }).warning?.title).toContain("b4 has newer data");
});

it("a board that returns with changes that a restored volume lacks is offered first, whichever has counted further", () => {
  const restored = stepPosition(stepPosition(old, "r"), "r");
  const second = { strays: [{ id: "t", name: "pv", position: stepPosition(old, "t") }] };
  expect(choosePosition(decide(restored, { b3: {}, b4: stray(later) }).facts)).toEqual(later);
  const b3: Board = { positions: [{ volume: "pv", id: "own", position: restored, behind: "diverged" }] };
  const { facts, condition } = decide(later, { b3, b4: stray(later), b5: second });
  expect([condition?.reason, commandsIn(condition?.message)[0]]).toEqual([
    "DataDiverged",
    "bramble volume adopt s --replace",
  ]);
  expect(choosePosition(facts)).toEqual(later);
});

it("an older stray changes nothing, and is offered a claim of its own", () => {
  const { facts, warning } = decide(moved, { b3: {}, b4: stray(old) });
  expect(choosePosition(facts)).toEqual(moved);
  expect(warning?.advice).toMatch(/an older state.*`bramble volume adopt s --as data-s`/);
});

it("the fleet follows the volume's board, but not a clone that has counted further", () => {
  const further = stepPosition(stepPosition(old, "x"), "x");
  const reporting = (entry: object) =>
    decide(later, { b3: { positions: [{ volume: "pv", id: "own", ...entry }] } }).facts;
  expect(choosePosition(reporting({ position: moved }))).toEqual(moved);
  expect(choosePosition(reporting({ position: further, behind: "diverged" }))).toEqual(later);
  expect(choosePosition(reporting({ position: further }))).toEqual(later);
});

it("a standby that the claim's copy-boards rule out gets no copy", () => {
  const plan = { ...createInitialPlan("b3"), keepers: ["b2"], standby: { board: "b4", pod: "p" } };
  const board = { awayMs: undefined, isCordoned: false, runsPods: true, report: undefined };
  const decision = planCopies({
    volume: "pv",
    claim: "data",
    board: "b3",
    plan,
    settings: { copies: 1, intervalMs: 10_000, promoteAfterMs: 30_000, boards: ["b2"], mayBeEmpty: false },
    isDeleted: false,
    hold: undefined,
    moveTo: undefined,
    promoteTo: undefined,
    boards: new Map(["b2", "b3", "b4"].map((each) => [each, board])),
    suited: ["b4", "b2"],
    usedOn: ["b3"],
    standbys: [{ pod: "p", holder: "b3", standby: "b4" }],
    siblings: [],
    roundMs: 0,
  });
  expect(decision?.plan.keepers).toEqual(["b2"]);
});

it("advice never acts on the claim that had the volume before", () => {
  const former = { id: "s", name: "pv", origin: { namespace: "other", claim: "earlier" }, position: later };
  const adviceFor = (position: Position, b4: Board) => decide(position, { b3: emptied, b4 }).condition?.message;
  const trash = [{ ...former, reason: "recycled", keepMs: 1 }];
  expect(adviceFor(later, { trash })).not.toContain("trash restore");
  expect(adviceFor(moved, { strays: [former] })).not.toContain("adopt");
  expect(commandsIn(adviceFor(old, { strays: [former] }))[0]).toBe(
    "bramble volume adopt s --replace --as data -n default",
  );
});
