/** Prints each step of a drain or a move once. */
import type { DrainStatus } from "#api/kinds/node-drain.ts";
import type { MoveStatus } from "#api/kinds/volume-move.ts";
import type { RequestSession } from "#api/typed-requests.ts";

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
