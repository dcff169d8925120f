/** One run of a board, from its boot to the loss of its power: a real session and journal, and pods that start at once. */
import { BoardJournal, type JournalOptions } from "#capabilities/history/board/board-journal.ts";
import type { Environment } from "#client/controller.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import { Latest } from "#lib/feed.ts";
import { clockFloorMs, FleetClock } from "#lib/fleet-clock.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { SimulatedBoard } from "#test/support/boards/simulated-board.ts";
import type { ReportVoter } from "./report-voter.ts";

export const images = {
  first: "registry.example/app:1",
  good: "registry.example/app:2",
  bad: "registry.example/app:bad",
};

const crashing = {
  restartCount: 3,
  ready: false,
  state: { waiting: { reason: "CrashLoopBackOff", message: "back-off" } },
  lastState: { terminated: { exitCode: 3 } },
};

function imageOf(pod: SliceObject): string {
  return Object(pod["spec"]).containers[0].image;
}

export class ReportBoard {
  /** The voter to which it is connected. */
  home: ReportVoter | undefined;
  readonly #board: SimulatedBoard;
  readonly #fleetClock: Environment["clock"];
  readonly #clock: FleetClock;
  readonly #isInStep = new Latest(false, (error) => void Promise.reject(error));

  /** The board has no battery, so it learns the date of `environment` only from a voter. */
  constructor(name: string, journal: JournalOptions["file"], environment: Environment, uptimeMs: number) {
    const { clock, log } = environment;
    const bootId = `${clock.monotonicMs()}`;
    this.#fleetClock = clock;
    this.#clock = new FleetClock({ ...clock, now: () => fleetDate(clock.monotonicMs()) }, clockFloorMs);
    this.#board = new SimulatedBoard(name, { ...environment, clock: this.#clock });
    this.#board.statusOf = (pod) => {
      const image = imageOf(pod);
      return image === images.bad
        ? { containerStatuses: [{ name: "main", image, imageID: "", ...crashing }] }
        : undefined;
    };
    const start = { bootId, processId: bootId, version: "test", uptimeMs, lastWriteMs: undefined };
    void BoardJournal.open({
      clock: this.#clock,
      log,
      link: this.#board.cable,
      isInStep: this.#isInStep,
      file: journal,
      start,
    });
  }

  /** The images of its pods. */
  get images(): readonly string[] {
    const pods = this.#board.slice
      .values()
      .filter(({ kind, metadata }) => kind === "Pod" && !metadata["deletionTimestamp"]);
    return Array.from(pods, imageOf);
  }

  connect(voter: ReportVoter): void {
    this.home = voter;
    this.takeDate();
    this.#board.cable.plugInto(voter.socket);
    this.#isInStep.send(true);
  }

  takeDate(): void {
    if (this.home !== undefined) this.#clock.acceptVoterTime(epochMs(this.#fleetClock.now()));
  }

  disconnect(): void {
    this.home = undefined;
    this.#isInStep.send(false);
    this.#board.cable.unplug();
  }
}
