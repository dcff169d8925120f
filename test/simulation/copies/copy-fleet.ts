/**
 * One claim on four boards, second by second: the leader's real planner, the boards' real code, and a pod that writes.
 * Slices and reports are late at random.
 */
import { setImmediate } from "node:timers/promises";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import {
  type CopyPlan,
  copyPlanAnnotation,
  explainUnusableVolume,
  type FormerBoard,
  listOtherBoardsInPlan,
} from "#capabilities/volumes/contract/copy-plan.ts";
import type { CopyReport } from "#capabilities/volumes/contract/copy-report.ts";
import type { CopySettings } from "#capabilities/volumes/contract/copy-settings.ts";
import { computeCopiedCondition } from "#capabilities/volumes/leader/copies/condition.ts";
import type { CopyFacts } from "#capabilities/volumes/leader/copies/facts.ts";
import { planCopies } from "#capabilities/volumes/leader/copies/plan.ts";
import type { Random } from "#lib/random.ts";
import { sameJson } from "#lib/same-json.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { Sightings } from "../sometimes.ts";
import { directory, SimulatedBoard, volumeName } from "./simulated-board.ts";

interface KnownPod {
  readonly id: number;
  readonly board: string;
  isEnding: boolean;
}

export class CopyFleet {
  readonly clock = new VirtualClock();
  readonly sightings = new Sightings();
  readonly boards: readonly SimulatedBoard[];
  readonly asides: FormerBoard[] = [];
  /** Writes that a move had brought to a card which then died. The board that they left cannot know, and removes its own. */
  readonly lostAfterMove = new Set<number>();
  plan: CopyPlan | undefined;
  /** The fleet's pod of the claim; one that was deleted by force may still run. */
  pod: KnownPod | undefined;
  /** What commands and people have written on the claim and the volume. */
  asked: { -readonly [Key in "hold" | "moveTo" | "promoteTo" | "isDeleted"]?: CopyFacts[Key] } = {};
  isWriting = true;
  storeWrites = 0;
  readonly #random: Random;
  readonly #settings: CopySettings;
  readonly #reports = new Map<string, CopyReport | undefined>();
  readonly #awaySinceMs = new Map<string, number>();
  readonly #inStep = new Set<string>();
  #round = { key: "", sinceMs: 0 };
  #lastId = 0;

  constructor(random: Random, settings: CopySettings) {
    this.#random = random;
    this.#settings = settings;
    const reach = (from: SimulatedBoard, to: string) =>
      this.boards.find(({ name, isCutOff }) => name === to && isCutOff === from.isCutOff);
    this.boards = ["a", "b", "c", "d"].map((name) => new SimulatedBoard(name, { clock: this.clock, random, reach }));
  }

  get source(): string {
    return this.plan?.source ?? "a";
  }

  get condition() {
    return this.plan && computeCopiedCondition(this.#facts(), this.plan, { namespace: "default", name: "data" });
  }

  start(board: SimulatedBoard): Promise<void> {
    const report = this.#reports.get(board.name);
    return board.start(new Map(report && [[volumeName, report]]));
  }

  replaceCard(board: SimulatedBoard): void {
    const isClearingUp = board.name === this.source && this.plan?.former.some(({ fate }) => fate === "remove");
    if (isClearingUp) for (const write of board.directories.get(directory)?.writes ?? []) this.lostAfterMove.add(write);
    board.replaceCard();
  }

  newLeader(): void {
    const nowMs = this.clock.monotonicMs();
    for (const name of this.#awaySinceMs.keys()) this.#awaySinceMs.set(name, nowMs);
    this.#round = { key: "", sinceMs: nowMs };
  }

  async second(): Promise<void> {
    for (const board of this.boards) {
      this.#exchange(board);
      this.#runPod(board);
    }
    if (this.#random.below(4) > 0) this.#lead();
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
      const pod = this.pod?.board === name && !this.pod.isEnding ? this.pod.id : undefined;
      const hasVolume = [this.source, this.pod?.board, ...listOtherBoardsInPlan(this.plan)].includes(name);
      board.slice = { plan: hasVolume ? this.plan : undefined, isDeleted: this.asked.isDeleted === true, pod };
      this.#inStep.add(name);
    }
    const { plan, isDeleted } = board.slice;
    const volumes = plan ? [{ name: volumeName, directory, claim: { namespace: "", name: "" }, plan, isDeleted }] : [];
    copies?.update(volumes, this.#inStep.has(name));
    if (!isConnected || this.#random.below(2) === 0) return;
    const report = copies.reports.get(volumeName);
    if (!sameJson(report, this.#reports.get(name))) this.storeWrites += 1;
    this.#reports.set(name, report);
    const hasEnded = this.#inStep.has(name) && (board.runningPod ?? board.slice.pod) === undefined;
    if (this.pod?.board === name && this.pod.isEnding && hasEnded) this.pod = undefined;
  }

  /** The worst agent: it starts its pod without waiting for a voter. */
  #runPod(board: SimulatedBoard): void {
    const { plan, pod } = board.slice;
    if (board.copies === undefined) return;
    if (board.runningPod !== pod) board.runningPod = undefined;
    const content = board.directories.get(directory);
    const isWithheld = plan !== undefined && explainUnusableVolume(volumeWith(plan), board.name) !== undefined;
    if (pod !== undefined && !isWithheld && (content !== undefined || plan?.wasCopied !== true)) board.runningPod = pod;
    if (board.runningPod === undefined || (content !== undefined && !this.isWriting)) return;
    board.directories.set(directory, { writes: [...(content?.writes ?? []), ++this.#lastId], time: 0 });
  }

  #lead(): void {
    const decision = planCopies(this.#facts());
    if (decision !== undefined) {
      if (!sameJson(decision.plan, this.plan)) this.storeWrites += 1;
      this.plan = decision.plan;
      this.asides.push(...decision.asides);
      this.sightings.sometimes("data put aside", decision.asides.length);
      if (decision.news !== undefined) this.sightings.sometimes(decision.news.reason);
      if (decision.endsRequests) this.asked = { ...this.asked, moveTo: undefined, promoteTo: undefined };
    }
    const { pod } = this;
    const isHeld = this.asked.hold !== undefined || this.asked.isDeleted === true;
    if (pod === undefined) {
      if (!isHeld && !this.#awaySinceMs.has(this.source))
        this.pod = { id: ++this.#lastId, board: this.source, isEnding: false };
    } else if (pod.board !== this.source && this.#awaySinceMs.has(pod.board)) {
      // A write of its own, which may come late.
      if (this.#random.below(8) === 0) this.pod = undefined;
    } else if (pod.board !== this.source || isHeld) pod.isEnding = true;
  }

  #facts(): CopyFacts {
    const nowMs = this.clock.monotonicMs();
    const key = `${this.plan?.round} ${this.#reports.get(this.source)?.isMissing}`;
    if (key !== this.#round.key) this.#round = { key, sinceMs: nowMs };
    const boardOf = ({ name }: SimulatedBoard) => {
      const sinceMs = this.#awaySinceMs.get(name);
      const awayMs = sinceMs === undefined ? undefined : nowMs - sinceMs;
      return [name, { awayMs, isCordoned: false, runsPods: true, report: this.#reports.get(name) }] as const;
    };
    const { hold, moveTo, promoteTo, isDeleted = false } = this.asked;
    return {
      hold,
      moveTo,
      promoteTo,
      isDeleted,
      board: this.source,
      plan: this.plan,
      settings: this.#settings,
      volume: volumeName,
      claim: "data",
      boards: new Map(this.boards.map(boardOf)),
      suited: this.boards
        .map(({ name }) => name)
        .filter((name) => name !== this.source && !this.#awaySinceMs.has(name)),
      usedOn: this.pod === undefined ? [] : [this.pod.board],
      siblings: [],
      roundMs: nowMs - this.#round.sinceMs,
    };
  }
}

function volumeWith(plan: CopyPlan): PersistentVolume {
  const annotations = { [copyPlanAnnotation]: JSON.stringify(plan) };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: volumeName, labels: { [boardLabel]: plan.source }, annotations },
    spec: { persistentVolumeReclaimPolicy: "Delete", volumeMode: "Filesystem" },
    status: {},
  };
}
