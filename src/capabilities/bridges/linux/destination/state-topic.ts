/**
 * Keeps `online` on a bridge's state topic while it is connected, with the will `offline`. A destination may refuse the
 * will, the topic or the retain flag. The bridge then sends its messages without a state, and tries again later.
 */
import type { Clock } from "#lib/clock.ts";
import { Deadline } from "../../board/deadline.ts";
import type { ErrorRecord } from "../../board/error-record.ts";
import { FailedRequests } from "../../board/failed-requests.ts";
import { firstErrorCode } from "../../board/failure-codes.ts";
import { ConnectionEnd } from "./connection-end.ts";
import type { DestinationConnection, Will } from "./destination-connection.ts";

const retryLimits = { delayMsMin: 10_000, delayMsMax: 15 * 60_000 };
/** A will can only be tried with a new connection, which interrupts the backlog. */
const willRetryMsMin = 60_000;
const remedy = "allow retained messages and wills on that topic there, or remove `stateTopic`";

/** Makes an accepted connection. Rejects with a `ConnectionEnd` if the destination does not accept it. */
type Connect = (will: Will | undefined) => Promise<DestinationConnection>;

export class StateTopic {
  readonly #topic: string;
  readonly #clock: Clock;
  readonly #failures: FailedRequests;
  readonly #pingMs: number;
  #hasWill = false;
  /** False once the destination has announced that it keeps no retained messages. */
  #mayRetain = true;

  constructor(topic: string, clock: Clock, errors: ErrorRecord, pingMs: number) {
    this.#topic = topic;
    this.#clock = clock;
    this.#pingMs = pingMs;
    this.#failures = new FailedRequests(clock, retryLimits, (problem) => errors.setCurrent("state", problem));
  }

  /** A bad link can look like a refusal. So the will is left out only if it fails again right after a connection without it. */
  async connect(connect: Connect): Promise<DestinationConnection> {
    if (this.#failures.measureWaitMs("will") > 0) return connect(undefined);
    const first = await this.#tryWithWill(connect);
    if (first !== undefined) return first;
    const plain = await connect(undefined);
    this.#mayRetain = plain.limits.mayRetain;
    plain.end(new ConnectionEnd("stopped", "the will is tried again"));
    const second = await this.#tryWithWill(connect);
    if (second !== undefined) return second;
    const connection = await connect(undefined);
    this.#failures.noteFailure(
      "will",
      `the destination refuses connections with a will on "${this.#topic}": ${remedy}`,
    );
    return connection;
  }

  /** Resolves when the destination has answered, or the attempt is put off. */
  async announce(connection: DestinationConnection): Promise<void> {
    const retry = new Deadline(this.#clock, () => {
      if (this.#hasWill) void this.#publishOnline(connection, retry);
      else connection.end(new ConnectionEnd("stopped", "the bridge connects again, to try its will"));
    });
    void connection.ended.then(() => retry.stop());
    // Without the will, `online` would stay for ever.
    if (this.#hasWill) await this.#publishOnline(connection, retry);
    else retry.runWithin(Math.max(willRetryMsMin, this.#failures.measureWaitMs("will")));
  }

  async #tryWithWill(connect: Connect): Promise<DestinationConnection | undefined> {
    this.#hasWill = false;
    try {
      const connection = await connect({
        topic: this.#topic,
        payload: Buffer.from("offline"),
        retain: this.#mayRetain,
      });
      this.#hasWill = true;
      this.#failures.noteSuccess("will");
      return connection;
    } catch (error) {
      if (error instanceof ConnectionEnd && error.kind !== "stopped") return undefined;
      throw error;
    }
  }

  async #publishOnline(connection: DestinationConnection, retry: Deadline): Promise<void> {
    const failures = this.#failures;
    if (failures.measureWaitMs("online") === 0) {
      const code = await connection.publish({
        topic: this.#topic,
        payload: Buffer.from("online"),
        retain: this.#mayRetain,
      });
      if (code !== undefined && code < firstErrorCode) return failures.noteSuccess("online");
      if (code === undefined && !(await connection.ended).mayBeRefusal) return;
      const cause = code === undefined ? "the connection has ended at" : "the destination refuses";
      // Readers take the board for offline until this succeeds, and a plain refusal costs about as much as a ping.
      const delayMsMax = code === undefined ? retryLimits.delayMsMax : this.#pingMs;
      failures.noteFailure("online", `${cause} the state on "${this.#topic}": ${remedy}`, delayMsMax);
    }
    retry.runWithin(failures.measureWaitMs("online"));
  }
}
