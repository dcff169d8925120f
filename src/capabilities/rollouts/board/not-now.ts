/** The board's side of "not now" (`contract/not-now.ts`): it answers the requests, and keeps a turn's pods running until all agree. */

import { join } from "node:path";
import pLimit from "p-limit";
import type { ExtensionHost } from "#agent/extension.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  buildMayStopCondition,
  buildPassedTurnCondition,
  isBeingStopped,
  isRefusal,
  type StopAnswer,
  stopRequest,
  withoutStop,
} from "../contract/not-now.ts";
import { hasStopQuestion, stopRequestAnnotation } from "../contract/not-now-names.ts";
import { turnOrder } from "../contract/projects/membership.ts";
import { askContainer, askEveryMs, limitOf, WaitRecord } from "./ask-container.ts";
import { projectOfPod, withSiblings } from "./pod-groups.ts";

export class StopRequests {
  readonly #host: ExtensionHost;
  readonly #asked = new Map<string, AskedPod>();
  /** The uids of the pods whose stop has begun. */
  readonly #released = new Set<string>();

  constructor(host: ExtensionHost) {
    this.#host = host;
  }

  /** Follows the pods' requests. Returns the view without the deletions that wait for a container's yes. */
  withKeptPods(view: SliceView): SliceView {
    for (const [uid, asked] of this.#asked) {
      if (view.pods.has(uid)) continue;
      asked.end();
      this.#asked.delete(uid);
    }
    for (const [uid, pod] of view.pods) {
      const isNew = pod.metadata.annotations?.[stopRequestAnnotation] !== undefined && !this.#asked.has(uid);
      if (isNew) this.#asked.set(uid, new AskedPod(this.#host, uid, this.#released));
      this.#asked.get(uid)?.update(pod, withSiblings(pod, view.pods));
    }
    const uids = new Set(this.#asked.values().flatMap(({ kept }) => kept));
    for (const uid of this.#released) if (!view.pods.has(uid)) this.#released.delete(uid);
    for (const [uid, pod] of view.pods) if (isBeingStopped(pod) && !uids.has(uid)) this.#released.add(uid);
    const kept = Array.from(view.pods).filter(([uid]) => uids.has(uid));
    if (kept.length === 0) return view;
    return { ...view, pods: new Map([...view.pods, ...kept.map(([uid, pod]) => [uid, withoutStop(pod)] as const)]) };
  }

  conditionFor(uid: string): ReturnType<typeof buildMayStopCondition> | undefined {
    const answer = this.#asked.get(uid)?.answer;
    return answer && buildMayStopCondition(answer);
  }

  passedTurnFor(uid: string): ReturnType<typeof buildPassedTurnCondition> {
    const answer = this.#asked.get(uid)?.answer;
    return answer && buildPassedTurnCondition(answer);
  }

  end(): void {
    for (const asked of this.#asked.values()) asked.end();
  }
}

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

/** Asks a pod and its siblings again and again while an update waits for them, and decides when its turn may begin. */
class AskedPod {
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
