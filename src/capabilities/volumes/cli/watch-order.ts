/** Follows the status of a drain or a move, and prints each of its steps once. */
import type { DrainStatus } from "#api/kinds/node-drain.ts";
import type { MoveStatus } from "#api/kinds/volume-move.ts";
import { askEveryMs, type RequestSession, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";

export interface WatchedOrder<Status> {
  /** `drain` or `move`, for messages. */
  readonly noun: string;
  /** The command that calls the order off. */
  readonly callOff: string;
  /** Reads whether the object still has this order, and the status of this order. */
  read(): Promise<{ readonly isOrdered: boolean; readonly status: Status | undefined }>;
  show(status: Status): void;
  hasEnded(status: Status): boolean;
}

/** The time for an election, and for the leader's first step. */
const startMsMax = 90_000;

/** Resolves with the last status. The leader goes on whatever happens to this command. */
export function watchOrder<Status>(session: RequestSession, watched: WatchedOrder<Status>): Promise<Status> {
  const { io } = session;
  const { noun, callOff } = watched;
  const goesOn = `The leader goes on with the ${noun}. Run this again to watch it, or call it off: \`${callOff}\`\n`;
  return io.interruptible((signal) =>
    poll(io, { everyMs: askEveryMs, timeoutMs: startMsMax, signal }, async (isLate) => {
      const { isOrdered, status } = await retryUntilVoterAnswers(session, watched.read).catch((thrown: unknown) => {
        io.err(goesOn);
        throw thrown;
      });
      if (status !== undefined) {
        watched.show(status);
        return watched.hasEnded(status) && status;
      }
      if (!isOrdered) throw new UsageError(`the ${noun} was called off, or another one has replaced it`);
      if (isLate())
        throw new UsageError(`the leader has not begun the ${noun}: see \`bramble status\`, or run \`${callOff}\``);
      return false;
    }).finally(() => {
      if (signal.aborted) io.err(goesOn);
    }),
  );
}

export class ProgressPrinter {
  readonly #io: RequestSession["io"];
  readonly #printed = new Set<string>();

  constructor(io: RequestSession["io"]) {
    this.#io = io;
  }

  showMove({ from, to, phase, namespace, volumes, pods, byArchive, note }: MoveStatus): void {
    const hasBegun = !byArchive && !["Preparing", "Cancelling", "Failed"].includes(phase);
    for (const { name, claim } of hasBegun ? volumes : [])
      this.#print(
        "err",
        name,
        `copying ${claim ?? name} to ${to} and verifying it${claim ? ", while its pods run" : ""}`,
      );
    if (note !== undefined) this.#print("err", namespace, note);
    for (const { name, uid } of pods.filter(({ stopped }) => stopped)) this.#print("err", uid, `pod/${name} stopped`);
    for (const { name, claim } of phase === "Moved" ? volumes : []) {
      const subject = claim === undefined ? `The retained volume ${name}` : `The volume of ${claim}`;
      this.#print("out", name, `${subject} has moved from ${from} to ${to}.`);
    }
  }

  showDrain({ pods, moves, left }: DrainStatus): void {
    for (const move of moves) this.showMove(move);
    for (const { namespace, name, uid, state, message } of pods.filter((pod) => pod.state !== "Waiting")) {
      this.#print("out", uid, `evicting pod ${namespace}/${name}`);
      if (state === "Blocked") this.#print("err", uid, `Waiting to evict pod ${namespace}/${name}: ${message}`);
      if (state === "Evicted") this.#print("out", uid, `pod/${name} evicted`);
    }
    for (const { message } of left) this.#print("err", "", `Warning: ${message}`);
  }

  /** `subject` tells objects of the same name apart. */
  #print(stream: "out" | "err", subject: string, line: string): void {
    const key = `${subject} ${line}`;
    if (!this.#printed.has(key)) this.#io[stream](`${line}\n`);
    this.#printed.add(key);
  }
}
