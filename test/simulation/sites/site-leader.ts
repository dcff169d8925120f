/** The fleet's leader with the real planner of standbys, for one pod. It replaces the pod as a Deployment would. */
import { type Node, nodeSchema } from "#api/kinds/node.ts";
import { podSchema } from "#api/kinds/pod.ts";
import type { Standby } from "#capabilities/sites/contract/standby.ts";
import { type StandbyReportEntry, standbyReport } from "#capabilities/sites/contract/standby-report.ts";
import type { Choice } from "#capabilities/sites/leader/standbys/choose-standby.ts";
import { planStandby, type StandbyPlan } from "#capabilities/sites/leader/standbys/plan.ts";
import type { Clock } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Sightings } from "../sometimes.ts";
import type { FleetPod, SiteSlice } from "./site-board.ts";

const lostAfterMs = 8_000;
const evictAfterMs = 60_000;

const basePod = podSchema.parse({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "app" },
  spec: { containers: [{ name: "app", image: "app" }] },
});
const baseNode = nodeSchema.parse({ apiVersion: "v1", kind: "Node", metadata: { name: "board" } });

interface KnownBoard {
  seenAtMs: number;
  report: StandbyReportEntry | undefined;
  /** Undefined after a change. */
  node: Node | undefined;
  isReady: boolean;
}

export class SiteLeader {
  readonly #clock: Clock;
  readonly #sightings: Sightings;
  readonly #boards: ReadonlyMap<string, KnownBoard>;
  #delayed = { step: "", sinceMs: 0 };
  pod: FleetPod = { uid: "pod-0", board: "a" };
  order: Pick<Standby, "spec" | "status"> | undefined;
  /** Whether the workload has the annotation. */
  isWanted = true;
  /** A board that no longer fits as the standby, as after a drain. */
  unfit: string | undefined;
  storeWrites = 0;

  constructor(clock: Clock, sightings: Sightings, names: readonly string[]) {
    this.#clock = clock;
    this.#sightings = sightings;
    const seenAtMs = clock.monotonicMs();
    this.#boards = new Map(
      names.map((name) => [name, { seenAtMs, report: undefined, node: undefined, isReady: true }]),
    );
  }

  createSlice(board: string): SiteSlice {
    const spec = this.order?.spec;
    const isNamed = spec !== undefined && [spec.holder, ...spec.deciders, ...spec.followers].includes(board);
    const hasPod = board === this.pod.board || board === spec?.standby;
    return { pod: hasPod ? this.pod : undefined, order: isNamed ? spec : undefined };
  }

  see(board: string): void {
    const known = this.#boards.get(board);
    if (known !== undefined) known.seenAtMs = this.#clock.monotonicMs();
  }

  receive(board: string, report: StandbyReportEntry | undefined): void {
    const known = this.#boards.get(board);
    if (known === undefined || sameJson(report, known.report)) return;
    known.report = report;
    known.node = undefined;
    this.storeWrites += 1;
  }

  /** A new leader gives every board the time to connect, and waits all delays again. */
  restart(): void {
    for (const [name, { isReady }] of this.#boards) if (isReady) this.see(name);
    this.#delayed = { step: "", sinceMs: 0 };
  }

  /** Returns for how long the board has been offline; undefined while it is Ready. */
  findAwayMs(board: string): number | undefined {
    const awayMs = this.#clock.monotonicMs() - (this.#boards.get(board)?.seenAtMs ?? 0) - lostAfterMs;
    return awayMs < 0 ? undefined : awayMs;
  }

  replacePod(board: string): void {
    this.storeWrites += 1;
    this.pod = { uid: `pod-${this.storeWrites}`, board };
    this.order = undefined;
    this.#sightings.sometimes("a pod is replaced");
  }

  /** Replaces the pod of a lost board, unless its standby may be running it. */
  evict(): void {
    const standby = this.order?.spec.standby;
    const isDue = (this.findAwayMs(this.pod.board) ?? 0) >= evictAfterMs;
    const [board] = this.#listFitting();
    if (isDue && board !== undefined && (standby === undefined || standby === this.pod.board)) this.replacePod(board);
  }

  /** Takes one step of the planner. */
  lead(): void {
    const nowMs = this.#clock.monotonicMs();
    const site = Array.from(this.#boards, ([name, known]) => readNode(name, known, nowMs));
    if (this.order === undefined && !this.isWanted) return;
    const { uid: podUid, board: holder } = this.pod;
    const first = { spec: { podUid, epoch: this.storeWrites, holder, deciders: [], followers: [] }, status: {} };
    const order = this.order ?? first;
    const plan = planStandby({
      pod: { ...basePod, spec: { ...basePod.spec, nodeName: holder } },
      isWanted: this.isWanted,
      order,
      site,
      findNode: (name) => this.#boards.get(name)?.node,
      choose: (current) => this.#choose(current),
      nowMs,
    });
    const step = this.#isDue(plan, order.spec.epoch, nowMs) ? plan.step : undefined;
    if (step?.type === "adopt") {
      this.pod = { uid: podUid, board: step.board };
      this.storeWrites += 1;
      this.#sightings.sometimes("a takeover is adopted");
    } else if (step?.type === "delete") this.#write(undefined);
    else this.#write({ spec: step?.spec ?? order.spec, status: step?.status ?? plan.status });
  }

  #write(order: SiteLeader["order"]): void {
    if (sameJson(order, this.order)) return;
    if (order?.spec.withdrawn && !this.order?.spec.withdrawn) this.#sightings.sometimes("an order is withdrawn");
    this.order = order;
    this.storeWrites += 1;
  }

  #isDue({ step, delayMs = 0 }: StandbyPlan, epoch: number, nowMs: number): boolean {
    const name = `${step?.type} ${epoch} ${delayMs}`;
    if (this.#delayed.step !== name) this.#delayed = { step: name, sinceMs: nowMs };
    return nowMs - this.#delayed.sinceMs >= delayMs;
  }

  #listFitting(): readonly string[] {
    return [...this.#boards].flatMap(([name, { isReady }]) => (isReady && name !== this.pod.board ? name : []));
  }

  #choose(current: string | undefined): Choice {
    const fitting = this.#listFitting().filter((name) => name !== this.unfit);
    const board = fitting.find((name) => name === current) ?? fitting[0];
    return board === undefined ? { reason: "NoBoardFits", message: "no other board is online" } : { board };
  }
}

function readNode(name: string, known: KnownBoard, nowMs: number): Node {
  const isReady = nowMs - known.seenAtMs < lostAfterMs;
  if (known.node !== undefined && isReady === known.isReady) return known.node;
  const annotations = { [standbyReport.key]: standbyReport.text(known.report === undefined ? [] : [known.report]) };
  const conditions = [{ type: "Ready", status: isReady ? "True" : "Unknown" } as const];
  known.isReady = isReady;
  known.node = { ...baseNode, metadata: { name, annotations }, status: { ...baseNode.status, conditions } };
  return known.node;
}
