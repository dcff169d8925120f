/** Draws the conclusions from a destination's answers: slow down, repeat or park. It outlasts the connections. */
import { doublingMs } from "#lib/backoff.ts";
import type { ErrorRecord } from "../../board/error-record.ts";
import { describeFailure, type Failure, isLimit, isPlainRefusal } from "../../board/failure-codes.ts";
import type { ForwarderSettings } from "../../board/forwarder.ts";
import { toRemoteTopic } from "../../board/routes.ts";
import { SendPace } from "../../board/send-pace.ts";
import { Setbacks } from "../../board/setbacks.ts";
import type { StoredMessage } from "../../board/stored-group.ts";
import type { Lane } from "./lane.ts";
import { LaneSchedule, type ScheduleOptions } from "./lane-schedule.ts";

const pauses = { delayMsMin: 50, delayMsMax: 30_000 };

export interface PolicyOptions extends ScheduleOptions {
  readonly settings: () => ForwarderSettings;
  readonly errors: ErrorRecord;
}

export interface Reaction {
  /** Otherwise the message is repeated, and all that were sent after it. */
  readonly isParked: boolean;
  readonly needsPause: boolean;
}

export class SendPolicy {
  readonly lanes: LaneSchedule;
  readonly pace: SendPace;
  readonly setbacks: Setbacks;
  readonly #options: PolicyOptions;
  #pausesInARow = 0;

  constructor(options: PolicyOptions) {
    this.#options = options;
    this.lanes = new LaneSchedule(options);
    this.pace = new SendPace(options.clock);
    this.setbacks = new Setbacks(options.clock);
  }

  /** The pause after a failure that has not ended the connection. */
  get pauseMs(): number {
    return doublingMs(pauses, this.#pausesInARow - 1);
  }

  mustTravelAlone(lane: Lane, message: StoredMessage): boolean {
    return this.setbacks.mustTravelAlone(message) || this.lanes.mustTravelAlone(lane, message);
  }

  noteAccepted(lane: Lane, message: StoredMessage, sentMs: number): void {
    this.#pausesInARow = 0;
    this.pace.noteAccepted(sentMs);
    this.setbacks.forget(message);
    this.lanes.noteAccepted(lane, message);
    this.#options.errors.setCurrent("sending", undefined);
  }

  /** Notes a connection that has ended with several messages unanswered. */
  noteBreak(messages: readonly StoredMessage[]): void {
    for (const message of messages) this.setbacks.suspect(message);
    this.pace.slowDown({ mayOvertake: false });
  }

  noteFailure(lane: Lane, message: StoredMessage, failure: Failure): Reaction {
    const { errors, settings } = this.#options;
    const wasExpected = this.lanes.expectsFailure(lane, message);
    const isParked = this.setbacks.noteFailure(message, failure) || wasExpected;
    const needsPause = !isParked || !this.lanes.noteFailed(lane, message, failure);
    if (needsPause) this.#pausesInARow += 1;
    if (isParked) this.setbacks.forget(message);
    if (!isParked) this.pace.slowDown({ mayOvertake: !failure.endsConnection });
    // The message explains the failures, so the rate was not too high.
    else if (lane === this.lanes.backlog && !isLimit(failure.code) && !isPlainRefusal(failure)) this.pace.endSlowdown();
    const text = describeFailure(toRemoteTopic(settings().send, message), failure.code);
    // The end of a connection has an error of its own.
    const isLasting = needsPause && this.#pausesInARow > 1 && !failure.endsConnection;
    errors.setCurrent("sending", isLasting ? text : undefined);
    if (isParked || !failure.endsConnection) errors.note(text);
    return { isParked, needsPause };
  }
}
