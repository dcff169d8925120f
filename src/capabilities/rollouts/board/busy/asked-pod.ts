/** Asks one pod's container again and again while an update waits for it, and decides when its turn may stop it. */

import { join } from "node:path";
import pLimit from "p-limit";
import type { ExtensionHost } from "#agent/extension.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { sameJson } from "#lib/same-json.ts";
import { isBeingStopped, isRefusal, type StopAnswer, stopRequest } from "../../contract/busy/stop-request.ts";
import { askContainer, askEveryMs, limitOf } from "./ask-container.ts";
import { WaitRecord } from "./wait-record.ts";

export class AskedPod {
  readonly #host: ExtensionHost;
  readonly #uid: string;
  /** The pod as the fleet has it; undefined while it has no request. */
  #pod: Pod | undefined;
  #answer: StopAnswer | undefined;
  /** Whether the pod's stop has begun. It is never taken back. */
  #isReleased = false;
  #record: WaitRecord | undefined;
  /** Questions and writes run one after another. */
  readonly #inTurn = pLimit(1);
  #cancelTimer = () => {};

  constructor(host: ExtensionHost, uid: string) {
    this.#host = host;
    this.#uid = uid;
  }

  get answer(): StopAnswer | undefined {
    return this.#answer;
  }

  /** Whether the pod keeps running although an update has deleted it. */
  get isKept(): boolean {
    return !this.#isReleased && openTurn(this.#pod) !== undefined;
  }

  update(pod: Pod): void {
    const before = this.#pod;
    if (isBeingStopped(pod) && openTurn(pod) === undefined) this.#isReleased = true;
    this.#pod = this.#isReleased || stopRequest.read(pod).value === undefined ? undefined : pod;
    if (this.#pod === undefined) {
      if (before !== undefined) this.#withdraw(readOrder(before) !== readOrder(pod));
    } else if (before === undefined || openTurn(before) !== openTurn(pod)) this.#enqueue(() => this.#ask());
  }

  end(): void {
    this.#isReleased = true;
    this.#pod = undefined;
    this.#cancelTimer();
  }

  async #ask(): Promise<void> {
    const { context, wake, readSliceAgain } = this.#host;
    this.#record ??= await WaitRecord.open(join(context.podsDirectory, this.#uid, "not-now.json"), context);
    const record = this.#record;
    // Only a question that began after the deletion has arrived may release the pod.
    const pod = this.#pod;
    if (pod === undefined) return;
    this.#cancelTimer();
    const answer = await askContainer(pod, record.waitedMs, context);
    if (this.#pod === undefined) return;
    const turn = openTurn(pod) === record.passedTurn ? undefined : openTurn(pod);
    const isRefused = isRefusal(answer);
    const passesTurn = isRefused && turn !== undefined && stopRequest.read(pod).value?.passesTurn === true;
    await record.count(isRefused, limitOf(pod), passesTurn ? turn : record.passedTurn);
    if (this.#pod === undefined) return;
    const reported = { ...answer, passedTurn: record.passedTurn };
    const isNews = !sameJson(reported, this.#answer);
    this.#answer = reported;
    if (turn !== undefined && !isRefused) {
      this.end();
      readSliceAgain();
      return;
    }
    if (isNews) wake(this.#uid);
    const leftMs = isRefused ? Math.max(0, limitOf(pod) - record.waitedMs) : askEveryMs;
    this.#later(Math.min(askEveryMs, leftMs), () => this.#ask());
  }

  /**
   * The wait of a container that is still busy counts on, because a newer version withdraws the request for a moment.
   * `hasOrder`: the container is stopped within its pod, so the next wait has the whole limit.
   */
  #withdraw(hasOrder: boolean): void {
    const wasBusy = isRefusal(this.#answer) || this.#answer?.reason === "LimitReached";
    this.#answer = undefined;
    this.#cancelTimer();
    if (this.#isReleased) return;
    const reset = async () => this.#record?.reset();
    this.#enqueue(async () => {
      this.#record?.pause();
      if (!wasBusy || hasOrder) await reset();
      else if (!this.#isReleased) this.#later(lifetimes.notNow.rememberedMs, reset);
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

/** The turn in which an update has begun to stop the pod; undefined if the pod stays, or is stopped by something else. */
function openTurn(pod: Pod | undefined): number | undefined {
  return pod !== undefined && isBeingStopped(pod) ? stopRequest.read(pod).value?.turn : undefined;
}
