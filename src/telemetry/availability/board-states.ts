/**
 * The state of every board as this and the other voters report it: whether it is online, and its latest measurements.
 */

import type { NodeCondition } from "#api/kinds/node-status.ts";
import { formatTime } from "#api/meta/time.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type {
  BoardTelemetry,
  BoardTelemetryCarrier,
  CopyAge,
  PodDownload,
  VoterTelemetryCarrier,
} from "#protocol/telemetry/carriers.ts";
import type { ProblemAges } from "../attention/problem-ages.ts";
import type { BoardPresence, Sighting } from "../topics/fleet-view.ts";
import type { LeaderWatch } from "./leader-watch.ts";
import {
  type AvailabilityView,
  availabilityOf,
  nextChangeMs,
  type ReadyState,
  repeatEveryMs,
  withoutVoter,
  withVoter,
} from "./plan.ts";
import { decodeBoardTelemetry, decodeVoterMessage, encodeVoterMessage } from "./voter-messages.ts";

/** Changes are batched for this long before they are sent to the other voters. */
const gatherMs = 50;
/** A smaller change of the date is not taken for a step of the clock. */
const stepMsMin = 2_000;
/** A voter is taken to have run this long after its last message. */
const outlivesMs = 1_000;

export interface BoardStatesOptions {
  /** This voter's id. */
  readonly self: string;
  readonly boards: BoardTelemetryCarrier;
  readonly voters: VoterTelemetryCarrier;
  readonly clock: Clock;
  readonly leaders: Pick<LeaderWatch, "resumedMs" | "caughtUpMs">;
  readonly problemAges: Pick<ProblemAges, "tell" | "hear">;
  /** Called with a board whose presence has changed. */
  readonly onPresence: (board: string) => void;
  readonly onTelemetry: (board: string, telemetry: BoardTelemetry) => void;
  /** Downloads that have begun, advanced or ended. */
  readonly onDownloads: (downloads: readonly PodDownload[]) => void;
  readonly onCopies?: (copies: readonly CopyAge[]) => void;
}

export interface HeardTelemetry extends BoardTelemetry {
  /** When the measurements were received, by this voter's clock, in milliseconds since 1970. */
  readonly heardMs: number;
}

interface Known {
  readonly written: ReadyState;
  /** When a leader has marked the board as lost, if it is so marked. */
  readonly lostTime: string | undefined;
  readonly presence: BoardPresence;
}

export class BoardStates {
  readonly #options: BoardStatesOptions;
  readonly #signal: AbortSignal;
  readonly #telemetry = new Map<string, HeardTelemetry>();
  /** The ages of copies by board, with the monotonic time at which they were received. */
  readonly #copies = new Map<string, { readonly ages: readonly CopyAge[]; readonly heardMs: number }>();
  readonly #known = new Map<string, Known>();
  /** When each other voter last sent anything. All times are monotonic. */
  readonly #heardMs = new Map<string, number>();
  /** Until when each board was connected, by the reports that `#view` no longer has. */
  readonly #seenMs = new Map<string, number>();
  /** The date minus the monotonic time, as the presences were dated. */
  #dateOffsetMs = 0;
  #view: AvailabilityView = { voters: new Map(), leftMs: new Map() };
  #own: ReadonlySet<string> = new Set();
  #cancelBeat = () => {};
  #cancelChange = () => {};
  #isGathering = false;

  /** Exchanges board states with the other voters until the signal aborts. Nothing is written to disk. */
  constructor(options: BoardStatesOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    const { boards, voters } = options;
    boards.onArrival((board) => this.#setOwnBoards(new Set(this.#own).add(board)));
    boards.onPresence((board, connected) => {
      if (!connected) this.#removeOwnBoard(board);
    });
    boards.onWill((board) => this.#removeOwnBoard(board));
    boards.onTelemetry((board, payload) => {
      const telemetry = decodeBoardTelemetry(payload);
      if (telemetry === undefined) return;
      this.#storeTelemetry(board, telemetry);
      voters.sendToOthers(encodeVoterMessage({ type: "board", board, telemetry }));
    });
    voters.onMessage((from, payload) => {
      const message = decodeVoterMessage(payload);
      if (message?.type === "board") this.#storeTelemetry(message.board, message.telemetry);
      if (message?.type !== "boards") return;
      this.#recordVoterReport(from, new Set(message.boards));
      if (message.problemAgesMs !== undefined) options.problemAges.hear(message.problemAgesMs);
    });
    voters.onHeard?.((id) => this.#heardMs.set(id, options.clock.monotonicMs()));
    voters.onEnded((id) => {
      const report = this.#view.voters.get(id);
      if (report === undefined) return;
      for (const board of report.boards) this.#seenMs.set(board, this.#findSeenMs(board));
      this.#view = withoutVoter(this.#view, id);
      this.#refreshPresence(undefined);
    });
    signal.addEventListener(
      "abort",
      () => {
        this.#cancelBeat();
        this.#cancelChange();
      },
      { once: true },
    );
    this.#setOwnBoards(new Set(boards.connected));
  }

  /** Records the current Ready condition of a board's Node. */
  setReady(board: string, condition: NodeCondition | undefined): void {
    const known = this.#known.get(board);
    const ready = condition?.status;
    if (known !== undefined && known.written.ready === ready) return;
    const written = { ready, seenMs: this.#options.clock.monotonicMs() };
    const lostTime = ready === "Unknown" ? condition?.lastTransitionTime : undefined;
    this.#known.set(board, { written, lostTime, presence: known?.presence ?? { state: "offline" } });
    this.#updatePresence(board, known === undefined);
  }

  /** Call it when this voter has a leader again. What it has seen since `lostMs` may have been its own absence. */
  doubtChangesSince(lostMs: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [board, { presence }] of this.#known) {
      const { state, change } = presence;
      if (change === undefined || change.ms < lostMs - repeatEveryMs) continue;
      this.#setPresence(board, state, { ms: state === "offline" ? nowMs : change.ms, mayBeEarlier: true });
    }
  }

  forget(board: string): void {
    this.#known.delete(board);
    this.#seenMs.delete(board);
    this.#telemetry.delete(board);
    this.#copies.delete(board);
  }

  presenceOf(board: string): BoardPresence {
    return this.#known.get(board)?.presence ?? { state: "offline" };
  }

  /** The board's latest measurements that this voter has received. */
  telemetryOf(board: string): HeardTelemetry | undefined {
    return this.#telemetry.get(board);
  }

  /** Returns the ages of the volume copies on a board, including the time since its last report. */
  copyAges(board: string): readonly CopyAge[] {
    const { ages = [], heardMs = 0 } = this.#copies.get(board) ?? {};
    const sinceMs = this.#options.clock.monotonicMs() - heardMs;
    return ages.map((age) => (age.ageMs === undefined ? age : { ...age, ageMs: age.ageMs + sinceMs }));
  }

  #storeTelemetry(board: string, telemetry: BoardTelemetry): void {
    const { metrics, mesh, bridges, uplink, downloads, copies } = telemetry;
    if (copies !== undefined) {
      this.#copies.set(board, { ages: copies, heardMs: this.#options.clock.monotonicMs() });
      this.#options.onCopies?.(copies);
      return;
    }
    const before = this.#telemetry.get(board);
    const heardMs = epochMs(this.#options.clock.now());
    const { connection = before?.metrics?.connection, volumes = before?.volumes, ports = before?.ports } = telemetry;
    this.#telemetry.set(board, {
      ...before,
      ...(metrics && { metrics: { ...metrics, ...(connection && { connection }) }, volumes, bridges, ports }),
      ...(mesh && { mesh }),
      ...(uplink && { uplink }),
      ...(downloads && { downloads }),
      // `heardMs` is the time of the measurements, so a message about downloads does not change it.
      heardMs: downloads === undefined ? heardMs : (before?.heardMs ?? heardMs),
    });
    if (downloads === undefined) this.#options.onTelemetry(board, telemetry);
    else this.#options.onDownloads([...(before?.downloads ?? []), ...downloads]);
  }

  #removeOwnBoard(board: string): void {
    if (!this.#own.has(board)) return;
    const rest = new Set(this.#own);
    rest.delete(board);
    this.#setOwnBoards(rest);
  }

  #setOwnBoards(own: ReadonlySet<string>): void {
    // Ignore boards that disconnect because this voter is stopping.
    if (this.#signal.aborted) return;
    this.#own = own;
    this.#recordVoterReport(this.#options.self, own);
    if (this.#isGathering) return;
    this.#isGathering = true;
    this.#scheduleReport(gatherMs);
  }

  #scheduleReport(delayMs: number): void {
    const { clock, self, voters, problemAges } = this.#options;
    this.#cancelBeat();
    this.#cancelBeat = clock.after(delayMs, () => {
      this.#isGathering = false;
      voters.sendToOthers(
        encodeVoterMessage({ type: "boards", boards: [...this.#own], problemAgesMs: problemAges.tell() }),
      );
      this.#followClockStep();
      // Renews the time at which these boards were last seen.
      this.#recordVoterReport(self, this.#own);
      this.#scheduleReport(repeatEveryMs);
    });
  }

  #recordVoterReport(voter: string, boards: ReadonlySet<string>): void {
    const before = this.#view.voters.get(voter)?.boards;
    for (const board of before?.difference(boards) ?? []) this.#seenMs.set(board, this.#findSeenMs(board, voter));
    this.#view = withVoter(this.#view, voter, { boards, heardMs: this.#options.clock.monotonicMs() });
    const touched = before === undefined ? boards : before.symmetricDifference(boards);
    for (const board of touched) this.#updatePresence(board);
    // Even an unchanged report can bring back online a board whose Ready condition marks it as lost.
    for (const board of boards) if (this.presenceOf(board).state === "offline") this.#updatePresence(board);
    this.#scheduleExpiryCheck();
  }

  #refreshPresence(board: string | undefined): void {
    if (board !== undefined) this.#updatePresence(board);
    else for (const name of this.#known.keys()) this.#updatePresence(name);
    this.#scheduleExpiryCheck();
  }

  /** Recomputes a board's presence. For a new board (`isNew`), the start time of its state is unknown. */
  #updatePresence(board: string, isNew = false): void {
    const known = this.#known.get(board);
    if (known === undefined) return;
    const { clock, leaders } = this.#options;
    const nowMs = clock.monotonicMs();
    const state = availabilityOf(this.#view, board, known.written, nowMs);
    if (isNew) this.#setPresence(board, state, undefined);
    else if (state === known.presence.state) return;
    else if (state === "online")
      this.#setPresence(board, state, { ms: nowMs, mayBeEarlier: nowMs < leaders.caughtUpMs });
    else {
      // A loss is noticed late, above all that of a leader. It is dated by the board's last sign of life.
      const seenMs = this.#findSeenMs(board);
      const mayBeEarlier = seenMs <= leaders.resumedMs || seenMs < (known.presence.change?.ms ?? seenMs);
      this.#setPresence(board, state, { ms: mayBeEarlier ? nowMs : seenMs, mayBeEarlier });
    }
  }

  #setPresence(board: string, state: BoardPresence["state"], change: Sighting | undefined): void {
    const known = this.#known.get(board);
    if (known === undefined) return;
    const { clock, onPresence } = this.#options;
    const seen = change && formatTime(epochMs(clock.now()) - clock.monotonicMs() + change.ms);
    const since = state === "offline" && change?.mayBeEarlier !== false ? (known.lostTime ?? seen) : seen;
    this.#known.set(board, { ...known, presence: { state, ...(since && { since }), ...(change && { change }) } });
    onPresence(board);
  }

  /** Returns until when the board is known to have been connected. `speaker` is a voter that is heard just now. */
  #findSeenMs(board: string, speaker = this.#options.self): number {
    const nowMs = this.#options.clock.monotonicMs();
    let seenMs = this.#seenMs.get(board) ?? Number.NEGATIVE_INFINITY;
    for (const [voter, { boards, heardMs: reportedMs }] of this.#view.voters) {
      if (!boards.has(board)) continue;
      const aliveMs = voter === speaker ? nowMs : (this.#heardMs.get(voter) ?? reportedMs) + outlivesMs;
      // A voter that is heard after it has missed a report may have restarted, without its boards.
      seenMs = Math.max(seenMs, Math.min(aliveMs, reportedMs + repeatEveryMs, nowMs));
    }
    return seenMs;
  }

  /** Dates the presences anew, so that they keep their ages when this voter's clock is set. */
  #followClockStep(): void {
    const { clock } = this.#options;
    const offsetMs = epochMs(clock.now()) - clock.monotonicMs();
    if (Math.abs(offsetMs - this.#dateOffsetMs) < stepMsMin) return;
    this.#dateOffsetMs = offsetMs;
    for (const [board, { presence }] of this.#known) this.#setPresence(board, presence.state, presence.change);
  }

  #scheduleExpiryCheck(): void {
    this.#cancelChange();
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const nextMs = nextChangeMs(this.#view, nowMs);
    if (nextMs !== undefined) this.#cancelChange = clock.after(nextMs - nowMs, () => this.#refreshPresence(undefined));
  }
}
