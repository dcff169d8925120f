/** Gives the simulated site's pod a copied claim, with the real code for copies and the oracle of the rehearsal. */
import { setImmediate } from "node:timers/promises";
import type { SitePod } from "#capabilities/volumes/contract/standby-claims.ts";
import { sameJson } from "#lib/same-json.ts";
import { type LeaderView, SiteVolumes } from "../copies/site-volume.ts";
import { SiteWrites } from "../copies/site-writes.ts";
import type { BoardProcess, BoardWorld, SiteBoard } from "./site-board.ts";
import type { SiteLeader } from "./site-leader.ts";

const claim = "data";
const settings = { copies: 1, intervalMs: 20_000, promoteAfterMs: 120_000, boards: [], mayBeEmpty: false };
const writeEverySeconds = 9;

export class SiteClaim {
  readonly volumes: SiteVolumes;
  readonly writes: SiteWrites;
  readonly #world: BoardWorld;
  readonly #boards: readonly SiteBoard[];
  readonly #leader: SiteLeader;
  /** The process in which each board's copies run. A process that hangs counts as ended. */
  readonly #processes = new Map<string, BoardProcess | undefined>();
  readonly #inStep = new Set<string>();
  #wireChanges = 0;
  #seconds = 0;

  constructor(world: BoardWorld, boards: readonly SiteBoard[], leader: SiteLeader) {
    const { clock, random, wires } = world;
    const canReach = (from: string, to: string) => wires.connects(from, to);
    const names = boards.map(({ name }) => name);
    this.#world = world;
    this.#boards = boards;
    this.#leader = leader;
    this.volumes = new SiteVolumes({ clock, random, boards: names, claims: [claim], settings, canReach });
    this.writes = new SiteWrites(this.volumes, clock);
  }

  get isAtRest(): boolean {
    const [condition] = this.volumes.listConditions(this.#createView());
    return condition?.reason === "Copied" && this.volumes.sources[0] === this.#leader.pod.board;
  }

  sendSlice(board: string): void {
    this.volumes.sendSlice(board);
    this.#inStep.add(board);
  }

  disconnect(board: string): void {
    this.#inStep.delete(board);
  }

  /** Takes one step of the leader. A pod whose volume has gone to another board is replaced there. */
  lead(): void {
    if (this.volumes.lead(this.#createView())) this.#leader.replacePod(this.volumes.sources[0] ?? "");
  }

  async passSecond(): Promise<void> {
    const { changes } = this.#world.wires;
    if (changes !== this.#wireChanges) for (const board of this.volumes.boards) board.dropLinks();
    this.#wireChanges = changes;
    for (const board of this.#boards) {
      const process = board.isActive ? board.process : undefined;
      if (process !== this.#processes.get(board.name)) await this.#replaceProcess(board.name, process);
      if (process !== undefined) this.#reconcile(board);
    }
    this.writes.observe(this.#boards.filter(({ running }) => running !== undefined).map(({ name }) => name));
    this.#seconds += 1;
    if (this.#seconds % writeEverySeconds === 0) this.writes.write(claim);
    await setImmediate();
  }

  async #replaceProcess(name: string, process: BoardProcess | undefined): Promise<void> {
    this.#processes.set(name, process);
    this.#inStep.delete(name);
    this.volumes.board(name).losePower();
    if (process !== undefined) await this.volumes.start(name);
  }

  #reconcile(board: SiteBoard): void {
    const { name, slice, running } = board;
    this.volumes.board(name).runningPod = running === undefined ? undefined : 1;
    this.volumes.reconcileBoard(name, this.#inStep.has(name), listSitePods(board));
    const { uid } = slice.pod ?? {};
    const claims = {
      canComeAlong: uid !== undefined && this.volumes.findProblem(name, uid) === undefined,
      areHere: uid !== undefined && this.volumes.areClaimsOn(name),
    };
    if (sameJson(claims, board.claims)) return;
    board.claims = claims;
    board.reconcile();
  }

  #createView(): LeaderView {
    const leader = this.#leader;
    const { spec } = leader.order ?? {};
    const roles = spec && { holder: spec.holder, standby: spec.standby };
    return { pod: leader.pod, roles, awayMs: (board) => leader.findAwayMs(board) };
  }
}

function listSitePods({ slice: { order }, decision }: SiteBoard): readonly SitePod[] {
  if (order === undefined || decision === undefined) return [];
  const takeover = decision.runner === order.holder ? undefined : { from: order.holder, to: decision.runner };
  return [{ podUid: order.podUid, isHolderSeen: decision.isHolderSeen, takeover }];
}
