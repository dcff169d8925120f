/** Asks a pod and its siblings again and again while an update waits for them, and decides when its turn may begin. */

import { join } from "node:path";
import pLimit from "p-limit";
import type { ExtensionHost } from "#agent/extension.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { sameJson } from "#lib/same-json.ts";
import { hasStopQuestion } from "../../contract/busy/annotations.ts";
import { isBeingStopped, isRefusal, type StopAnswer, stopRequest } from "../../contract/busy/stop-request.ts";
import { turnOrder } from "../../contract/projects/membership.ts";
import { projectOfPod } from "../pod-groups.ts";
import { askContainer, askEveryMs, limitOf } from "./ask-container.ts";
import { WaitRecord } from "./wait-record.ts";

interface Request {
  readonly pod: Pod;
  /** The pods that have a say. */
  readonly asked: readonly Pod[];
  /** The uids of the pods that its turn ends. */
  readonly ends: readonly string[];
  /** Those of them that are being stopped, and keep running until all agree. */
  readonly kept: readonly string[];
  /** Undefined while no pod is kept. */
  readonly turn: number | undefined;
}

export class AskedPod {
  readonly #host: ExtensionHost;
  readonly #uid: string;
  /** The uids of the board's pods whose stop has begun. That is never taken back. */
  readonly #released: Set<string>;
  #request: Request | undefined;
  #answer: StopAnswer | undefined;
  /** Whether the request has had its turn. A speaker that the turn does not change may get another request later. */
  #isDone = false;
  #record: WaitRecord | undefined;
  /** Questions and writes run one after another. */
  readonly #inTurn = pLimit(1);
  #cancelTimer = () => {};

  constructor(host: ExtensionHost, uid: string, released: Set<string>) {
    this.#host = host;
    this.#uid = uid;
    this.#released = released;
  }

  get answer(): StopAnswer | undefined {
    return this.#answer;
  }

  get kept(): readonly string[] {
    return this.#request?.kept ?? [];
  }

  /** `group` are the pod and its siblings, as the fleet has them. */
  update(pod: Pod, group: readonly Pod[]): void {
    const before = this.#request;
    const { cause, turn } = stopRequest.read(pod).value ?? {};
    const marked = cause === "template" ? group.flatMap((each) => turnOrder.read(each).value?.ends ?? []) : [];
    // The mark may move to another pod between two turns.
    const ends = [...(marked.length > 0 ? marked : [this.#uid]), ...this.kept];
    const kept = group
      .filter((each) => turn !== undefined && isBeingStopped(each))
      .map(({ metadata }) => metadata.uid ?? "")
      .filter((uid) => ends.includes(uid) && !this.#released.has(uid));
    const isEnding = isBeingStopped(pod) && kept.length === 0;
    const hasSay = (each: Pod) =>
      hasStopQuestion(each) && (isPodActive(each) || kept.includes(each.metadata.uid ?? ""));
    const asked = group.some(hasSay) ? group.filter(hasSay) : [pod];
    const isOver = cause === undefined || isEnding || (this.#isDone && turn !== undefined && kept.length === 0);
    this.#request = isOver ? undefined : { pod, asked, ends, kept, turn: kept.length > 0 ? turn : undefined };
    if (isEnding) this.end();
    else if (this.#request === undefined) {
      if (before !== undefined) this.#withdraw(this.#isDone || readOrder(before.pod) !== readOrder(pod));
    } else if (before === undefined || before.turn !== this.#request.turn) this.#enqueue(() => this.#ask());
    this.#isDone &&= isOver && cause !== undefined;
  }

  end(): void {
    this.#request = undefined;
    this.#cancelTimer();
  }

  async #ask(): Promise<void> {
    const { context, wake, readSliceAgain } = this.#host;
    this.#record ??= await WaitRecord.open(join(context.podsDirectory, this.#uid, "not-now.json"), context);
    const record = this.#record;
    // Only a question that began after the deletion has arrived may release the pods.
    const request = this.#request;
    if (request === undefined) return;
    this.#cancelTimer();
    const { pod, asked, ends, kept } = request;
    const given = stopRequest.read(pod).value;
    // A turn that has begun goes on, also after a restart, or the board would run half of its services.
    const hasBegun = kept.length > 0 && ends.some((uid) => record.released.includes(uid));
    const answers = hasBegun
      ? []
      : await Promise.all(asked.map((each) => askContainer(each, record.waitedMs, context)));
    if (this.#request === undefined) return;
    const answer = answers.find(isRefusal) ?? answers.find(({ reason }) => reason === "LimitReached") ?? answers[0];
    const isRefused = isRefusal(answer);
    const hasTurn = request.turn !== undefined && request.turn !== record.passedTurn;
    const isReleased = hasBegun || (hasTurn && !isRefused);
    const earlier = given?.turn === undefined ? undefined : record.passedTurn;
    const passedTurn = isRefused && hasTurn && given?.passesTurn === true ? request.turn : earlier;
    const limitsMs = asked.map(limitOf);
    const released = isReleased && projectOfPod(pod) !== undefined ? [...kept] : undefined;
    await record.count(isRefused, Math.max(...limitsMs), { passedTurn, released });
    if (this.#request === undefined) return;
    const reported = answer && { ...answer, passedTurn };
    if (!sameJson(reported, this.#answer) && !isReleased) wake(this.#uid);
    this.#answer = reported;
    if (isReleased) {
      for (const uid of kept) this.#released.add(uid);
      this.#isDone = true;
      readSliceAgain();
      return;
    }
    const leftMs = limitsMs
      .filter((_, index) => isRefusal(answers[index]))
      .map((ms) => Math.max(0, ms - record.waitedMs));
    this.#later(Math.min(askEveryMs, ...leftMs), () => this.#ask());
  }

  /**
   * The wait of a container that is still busy counts on, because a newer version withdraws the request for a moment.
   * `isOver`: the stop has taken place and the pod stays, so the next wait has the whole limit.
   */
  #withdraw(isOver: boolean): void {
    const wasBusy = isRefusal(this.#answer) || this.#answer?.reason === "LimitReached";
    this.#answer = undefined;
    this.#cancelTimer();
    this.#host.wake(this.#uid);
    const reset = async () => this.#record?.reset();
    this.#enqueue(async () => {
      this.#record?.pause();
      if (!wasBusy || isOver) await reset();
      else this.#later(lifetimes.notNow.rememberedMs, reset);
    });
  }

  #later(delayMs: number, step: () => Promise<void>): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#host.context.clock.after(delayMs, () => this.#enqueue(step));
  }

  #enqueue(step: () => Promise<void>): void {
    this.#inTurn(step).catch(this.#host.board.onError);
  }
}

function readOrder({ metadata }: Pod): string | undefined {
  return metadata.annotations?.[containerOrderAnnotation.key];
}
