/**
 * One pod with the claims `db` and `files` on three boards, second by second: the leader's real planner, which writes one
 * volume at a time, and the boards' real code. Slices and reports are late at random.
 */
import { setImmediate } from "node:timers/promises";
import type { PlannedVolume } from "#capabilities/volumes/board/copies/ports.ts";
import type { CopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import type { CopyReport } from "#capabilities/volumes/contract/copy-report.ts";
import type { CopySettings } from "#capabilities/volumes/contract/copy-settings.ts";
import { computeCopiedCondition } from "#capabilities/volumes/leader/copies/condition.ts";
import type { CopyFacts } from "#capabilities/volumes/leader/copies/facts.ts";
import { planCopies } from "#capabilities/volumes/leader/copies/plan.ts";
import type { Random } from "#lib/random.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { Sightings } from "../sometimes.ts";
import { SimulatedBoard } from "./simulated-board.ts";

export interface Claim {
  /** Also that of its volume. */
  readonly name: string;
  settings: CopySettings;
  plan?: CopyPlan;
  asked: { -readonly [Key in "hold" | "moveTo" | "moveWith" | "promoteTo"]?: CopyFacts[Key] };
  round: { readonly key: number | undefined; readonly sinceMs: number };
}

export class PodFleet {
  readonly clock = new VirtualClock();
  readonly sightings = new Sightings();
  readonly boards: readonly SimulatedBoard[];
  readonly claims: readonly [Claim, Claim];
  isWriting = true;
  /** The board of the fleet's pod. */
  #podBoard: string | undefined;
  /** For each write to `db`, the last write to `files` before it. */
  readonly #filesBefore = new Map<number, number | undefined>();
  readonly #random: Random;
  readonly #reports = new Map<string, ReadonlyMap<string, CopyReport>>();
  readonly #slices = new Map<string, readonly PlannedVolume[]>();
  readonly #awaySinceMs = new Map<string, number>();
  readonly #inStep = new Set<string>();
  #lastId = 0;

  constructor(random: Random, settings: CopySettings) {
    this.#random = random;
    const reach = (from: SimulatedBoard, to: string) =>
      this.boards.find(({ name, isCutOff }) => name === to && isCutOff === from.isCutOff);
    this.boards = ["a", "b", "c"].map((name) => new SimulatedBoard(name, { clock: this.clock, random, reach }));
    const claim = (name: string): Claim => ({ name, settings, asked: {}, round: { key: undefined, sinceMs: 0 } });
    this.claims = [claim("db"), claim("files")];
  }

  get sources(): readonly string[] {
    return this.claims.map(({ plan }) => plan?.source ?? "a");
  }

  get reasons(): readonly (string | undefined)[] {
    const reasonOf = (claim: Claim, plan: CopyPlan) =>
      computeCopiedCondition(this.#facts(claim), plan, { namespace: "", name: claim.name }).reason;
    return this.claims.map((claim) => claim.plan && reasonOf(claim, claim.plan));
  }

  start(board: SimulatedBoard): Promise<void> {
    return board.start(this.#reports.get(board.name) ?? new Map());
  }

  /** `prefix` selects the volumes or their copies. Undefined unless the board has both. */
  showsOneMoment({ directories }: SimulatedBoard, prefix: "" | ".copy-"): boolean | undefined {
    const [db, files] = this.claims.map(({ name }) => directories.get(`/volumes/${prefix}${name}`)?.writes.at(-1));
    return db === undefined || files === undefined ? undefined : this.#filesBefore.get(db) === files;
  }

  async second(): Promise<void> {
    for (const board of this.boards) {
      this.#exchange(board);
      this.#runPod(board);
    }
    for (let step = 0; step < 2; step += 1) this.#lead(this.claims[this.#random.below(2) === 0 ? 0 : 1]);
    this.clock.advance(1_000);
    await setImmediate();
  }

  #exchange(board: SimulatedBoard): void {
    const { name, copies } = board;
    const isConnected = copies !== undefined && !board.isCutOff;
    if (isConnected) this.#awaySinceMs.delete(name);
    else if (!this.#awaySinceMs.has(name)) this.#awaySinceMs.set(name, this.clock.monotonicMs());
    if (!isConnected) this.#inStep.delete(name);
    if (isConnected && this.#random.below(2) === 0) {
      this.#slices.set(name, this.claims.flatMap(plannedVolume));
      board.slice = { plan: undefined, isDeleted: false, pod: this.#podBoard === name ? 1 : undefined };
      this.#inStep.add(name);
    }
    copies?.update(this.#slices.get(name) ?? [], this.#inStep.has(name));
    if (isConnected && this.#random.below(2) === 0) this.#reports.set(name, copies.reports);
  }

  /** Each write goes to `db`. Now and then one to `files` comes first. */
  #runPod(board: SimulatedBoard): void {
    const isUsable = ({ plan }: PlannedVolume) =>
      plan.source === board.name && plan.takeover === undefined && plan.stage !== "lastPass";
    const mayRun = board.copies !== undefined && (this.#slices.get(board.name) ?? []).every(isUsable);
    board.runningPod = mayRun ? board.slice.pod : undefined;
    if (board.runningPod === undefined || !this.isWriting) return;
    const write = (claim: string) => board.directories.set(`/volumes/${claim}`, { writes: [++this.#lastId], time: 0 });
    if (!board.directories.has("/volumes/files") || this.#random.below(12) === 0) write("files");
    write("db");
    this.#filesBefore.set(this.#lastId, board.directories.get("/volumes/files")?.writes.at(-1));
  }

  #lead(claim: Claim): void {
    const decision = planCopies(this.#facts(claim));
    if (decision !== undefined) claim.plan = decision.plan;
    if (decision?.news !== undefined) this.sightings.sometimes(decision.news.reason);
    if (decision?.endsRequests) claim.asked = { hold: claim.asked.hold };
    const [source, other] = this.sources;
    const isHeld = this.claims.some(({ asked }) => asked.hold !== undefined);
    this.#podBoard = source === other && !isHeld ? source : undefined;
  }

  #facts(claim: Claim): CopyFacts {
    const siblings = this.claims.filter((other) => other !== claim).map((other) => this.#ownFacts(other));
    return { ...this.#ownFacts(claim), siblings };
  }

  #ownFacts(claim: Claim): CopyFacts {
    const { name, plan, settings, asked } = claim;
    const nowMs = this.clock.monotonicMs();
    if (plan?.round !== claim.round.key) claim.round = { key: plan?.round, sinceMs: nowMs };
    const board = plan?.source ?? "a";
    const online = this.boards.filter((one) => !this.#awaySinceMs.has(one.name));
    const boardOf = (one: SimulatedBoard) => {
      const sinceMs = this.#awaySinceMs.get(one.name);
      const awayMs = sinceMs === undefined ? undefined : nowMs - sinceMs;
      const report = this.#reports.get(one.name)?.get(name);
      return [one.name, { awayMs, isCordoned: false, runsPods: true, report }] as const;
    };
    const suited = online.map((one) => one.name).filter((one) => one !== board);
    return {
      volume: name,
      claim: name,
      board,
      plan,
      settings,
      isDeleted: false,
      hold: asked.hold,
      moveTo: asked.moveTo,
      moveWith: asked.moveWith,
      promoteTo: asked.promoteTo,
      boards: new Map(this.boards.map(boardOf)),
      // Each claim would choose another keeper by itself.
      suited: name === "db" ? suited : suited.toReversed(),
      usedOn: online.filter(({ slice }) => slice.pod !== undefined).map((one) => one.name),
      siblings: [],
      roundMs: nowMs - claim.round.sinceMs,
    };
  }
}

function plannedVolume({ name, plan }: Claim): PlannedVolume[] {
  const claim = { namespace: "", name };
  return plan === undefined ? [] : [{ name, directory: `/volumes/${name}`, claim, plan, isDeleted: false }];
}
