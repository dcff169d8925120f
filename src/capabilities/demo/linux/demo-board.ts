/** One of the demo's boards: a real agent in this process, on three boards a real voter, and a plug. */

import { randomUUID } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { openBoardContext } from "#agent/board-context.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { ignoreMissing } from "#lib/errors.ts";
import { BoardServices } from "#lib/parts/part-service.ts";
import type { Board } from "#platform/board/board.ts";
import { startParts } from "#platform/board/start-parts.ts";
import { bramble } from "#platform/host/release.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { DemoRuntime } from "../board/demo-runtime.ts";
import { simulateFacts } from "../board/simulated-machine.ts";
import type { PlannedBoard } from "../contract/plan-boards.ts";
import { confineSystem } from "./confined-system.ts";
import type { DemoMachinery, DemoVoter } from "./demo-machinery.ts";
import { simulatedHardwarePart } from "./simulated-hardware-part.ts";
import { simulatedObserverPart } from "./simulated-observer-part.ts";
import { simulatedPodsPart } from "./simulated-pods-part.ts";

export interface DemoBoardOptions {
  readonly board: Board;
  readonly plan: PlannedBoard;
  readonly machinery: DemoMachinery;
  readonly fail: (error: unknown) => void;
}

export class DemoBoard {
  readonly #options: DemoBoardOptions;
  /** Outlives a power cut, with its ended containers. */
  readonly #runtime: DemoRuntime;
  /** Undefined without power. */
  #running: AsyncDisposableStack | undefined;
  #voter: DemoVoter | undefined;
  #unpluggedMs: number | undefined;

  constructor(options: DemoBoardOptions) {
    this.#options = options;
    this.#runtime = new DemoRuntime(options.board.environment.clock, options.plan.peculiarity);
  }

  get name(): string {
    return this.#options.board.identity.node;
  }

  get isVoter(): boolean {
    return this.#options.plan.isVoter;
  }

  /** Undefined without power, and on a board that does not vote. */
  get voter(): DemoVoter | undefined {
    return this.#voter;
  }

  async plugIn(): Promise<void> {
    if (this.#running !== undefined) return;
    const { machinery, fail } = this.#options;
    const board = { ...this.#options.board, lastWriteMs: this.#unpluggedMs };
    const { voterId } = board.identity;
    await using started = new AsyncDisposableStack();
    const voter = voterId === undefined ? undefined : await machinery.startVoter(board, voterId, fail);
    started.defer(() => voter?.stop());
    this.#runtime.comeBack();
    await this.#startAgent(board, voter, started);
    this.#running = started.move();
    this.#voter = voter;
  }

  async unplug(): Promise<void> {
    const running = this.#running;
    if (running === undefined) return;
    this.#running = undefined;
    this.#voter = undefined;
    this.#unpluggedMs = Date.now();
    // The journal would record an orderly stop, for which a board without power has no time.
    const journalPath = join(this.#options.board.directory.path, "journal.json");
    const journal = await readFile(journalPath).catch(ignoreMissing);
    await running.disposeAsync();
    this.#runtime.losePower();
    if (journal !== undefined) await writeFile(journalPath, journal);
  }

  async #startAgent(board: Board, voter: DemoVoter | undefined, started: AsyncDisposableStack): Promise<void> {
    const { machinery, plan } = this.#options;
    const { shownAddress, labels, peculiarity } = plan;
    const { identity, credentials, directory, environment } = board;
    const cipher = boardCipher(credentials.current.keyPem);
    const sliceStore = await LevelSliceStore.open(join(directory.path, "slice"), cipher, environment.log);
    started.defer(() => sliceStore.close());
    const link = machinery.openAgentLink(board);
    const context = await openBoardContext({
      ...environment,
      node: identity.node,
      address: shownAddress,
      firstLabels: labels,
      facts: simulateFacts(identity.node, shownAddress, randomUUID()),
      version: bramble.kubeletVersion,
      upkeep: defaultUpkeep,
      link,
      sliceStore,
      isMetered: false,
      onTime() {},
    });
    started.use(context);
    const system = confineSystem(directory.path);
    const parts = [
      ...machinery.boardParts(system),
      simulatedHardwarePart(peculiarity),
      simulatedObserverPart,
      simulatedPodsPart(this.#runtime, system, peculiarity),
    ];
    const lacksLeader = () =>
      voter?.store.leadership.role === "follower" && voter.store.leadership.leader === undefined;
    await startParts(parts, { ...context, board, lacksLeader }, new BoardServices(context.onError), started);
    started.defer(() => link.close());
    link.setVoters(identity.voters);
  }
}
