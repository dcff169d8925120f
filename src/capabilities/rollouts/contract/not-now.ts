/**
 * "Not now": a running container delays its own stop, and that of its Project's pods on its board. Pure.
 *
 * 1. A pod's annotations give its *question*.
 * 2. Instead of stopping the pod, the leader writes a *request* (`leader/not-now.ts`), and the board *answers* (`board/not-now.ts`).
 * 3. After a yes the leader adds a *turn*, and deletes the pod. The yes may be old, so the board asks once more.
 *
 * A reboot, an upgrade and a change of settings need no request: the board asks by itself (`HeldRestart`).
 */

import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { type AnnotatedObject, defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { commandAdvice, parseAnnotatedCommand } from "#api/rules/annotated-command.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { isStoppedForValues } from "#api/rules/changed-values.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { addTurnToMessage, takeTurnFromMessage } from "#previous-release/contract/passed-turn.ts";
import {
  evenIfBusyAnnotation,
  hasStopQuestion,
  mayStopCommandAnnotation,
  mayStopCondition,
  mayStopContainerAnnotation,
  mayStopHttpAnnotation,
  mayStopLimitAnnotation,
  type OpenRestartQuestion,
  passedTurnCondition,
  questionAnnotations,
  type RestartQuestion,
  stopRequestAnnotation,
} from "./not-now-names.ts";

export interface StopQuestion {
  readonly container: string;
  readonly action: { readonly command: readonly string[] } | { readonly port: number; readonly path: string };
  readonly limitMs: number;
}

export interface QuestionMistake {
  readonly key: string;
  readonly advice: string;
}

/** A pod or a pod template. */
export interface QuestionedPod extends AnnotatedObject {
  readonly spec: { readonly containers: readonly QuestionedContainer[] };
}

interface QuestionedContainer {
  readonly name: string;
  readonly ports?: readonly { readonly name?: string | undefined; readonly containerPort: number }[] | undefined;
}

const { defaultMs, longestMs } = lifetimes.notNow;
const lengthMax = 4_096;

/** Returns the pod's question, or the first mistake in its annotations; undefined if it has none of them. */
export function readStopQuestion(pod: QuestionedPod): StopQuestion | QuestionMistake | undefined {
  const { annotations = {} } = pod.metadata;
  const given = questionAnnotations.filter((key) => key in annotations);
  const [first] = given;
  if (first === undefined) return undefined;
  if (!hasStopQuestion(pod))
    return { key: first, advice: `needs ${mayStopCommandAnnotation} or ${mayStopHttpAnnotation}` };
  const long = given.find((key) => (annotations[key]?.length ?? 0) > lengthMax);
  if (long !== undefined) return { key: long, advice: `must have at most ${lengthMax} characters` };
  const read = (key: string) => annotations[key]?.trim();
  const { containers } = pod.spec;
  const named = read(mayStopContainerAnnotation);
  const container = named === undefined ? containers[0] : containers.find(({ name }) => name === named);
  if (container === undefined) {
    const names = containers.map(({ name }) => name).join(", ");
    return { key: mayStopContainerAnnotation, advice: `must be one of the pod's containers: ${names}` };
  }
  const limit = read(mayStopLimitAnnotation);
  const limitMs = limit === undefined ? defaultMs : (parseDurationMs(limit) ?? 0);
  if (limitMs === 0 || limitMs > longestMs)
    return { key: mayStopLimitAnnotation, advice: "must be a time from 1s to 24h, such as 15m" };
  const command = read(mayStopCommandAnnotation);
  const http = read(mayStopHttpAnnotation);
  if (command !== undefined && http !== undefined)
    return { key: mayStopHttpAnnotation, advice: `cannot be combined with ${mayStopCommandAnnotation}: remove one` };
  const action = command === undefined ? parseHttp(http ?? "", container) : parseCommand(command);
  return "advice" in action ? action : { container: container.name, action, limitMs };
}

function parseCommand(text: string): StopQuestion["action"] | QuestionMistake {
  const command = text === "" ? undefined : parseAnnotatedCommand(text);
  return command === undefined ? { key: mayStopCommandAnnotation, advice: commandAdvice } : { command };
}

/** The text has no place for a host, so the request goes to the pod's own address. */
function parseHttp(text: string, { ports = [] }: QuestionedContainer): StopQuestion["action"] | QuestionMistake {
  const [, word = "", path = ""] = /^:?([a-z0-9-]+)(\/[!-~]*)$/.exec(text) ?? [];
  const port = /^\d+$/.test(word) ? Number(word) : (ports.find(({ name }) => name === word)?.containerPort ?? 0);
  if (port >= 1 && port <= 65_535) return { port, path };
  const advice = "must be the number or name of the container's port and a path, such as 8080/may-stop";
  return { key: mayStopHttpAnnotation, advice };
}

const requestSchema = z.object({
  /** What has changed, or `restart` for `compose restart`. Each has its own controller, which withdraws only its own requests. */
  cause: z.enum(["template", "values", "restart"]),
  /** Counts the leader's attempts to stop the pod. Absent before the first, so that other deletions are not delayed. */
  turn: z.number().optional(),
  /** Whether a "not now" ends the turn, so that the pod must wait for another. */
  passesTurn: z.boolean().optional(),
});
export type StopRequest = z.infer<typeof requestSchema>;

export const stopRequest = defineJsonAnnotation(stopRequestAnnotation, requestSchema);

/** `Unanswered`: the question hangs, crashes or cannot be asked, which counts as "not now". */
const refusals = ["Busy", "Unanswered"] as const;
const consents = ["Free", "NotRunning", "LimitReached"] as const;

export interface StopAnswer {
  readonly reason: (typeof refusals)[number] | (typeof consents)[number];
  /** Never has any output of the container. */
  readonly message: string;
  /** The last turn that a "not now" has ended. */
  readonly passedTurn?: number | undefined;
}

export function isRefusal(answer: Pick<StopAnswer, "reason"> | undefined): boolean {
  return refusals.some((reason) => reason === answer?.reason);
}

export function buildMayStopCondition(answer: StopAnswer) {
  const { reason, message, passedTurn } = answer;
  return {
    type: mayStopCondition,
    status: isRefusal(answer) ? ("False" as const) : ("True" as const),
    reason,
    message: addTurnToMessage(message, passedTurn),
  };
}

export function buildPassedTurnCondition({ passedTurn }: StopAnswer) {
  if (passedTurn === undefined) return undefined;
  return { type: passedTurnCondition, status: "True" as const, message: String(passedTurn) };
}

/** Undefined unless the pod has a request, and its board has answered. */
export function readStopAnswer(pod: Pod): StopAnswer | undefined {
  if (pod.metadata.annotations?.[stopRequestAnnotation] === undefined) return undefined;
  const condition = findCondition(pod.status.conditions, mayStopCondition);
  const reason = [...refusals, ...consents].find((known) => known === condition?.reason);
  const { message, turn: told } = takeTurnFromMessage(condition?.message ?? "");
  const turn = findCondition(pod.status.conditions, passedTurnCondition)?.message ?? told;
  return reason && { reason, message, passedTurn: turn === undefined ? undefined : Number(turn) };
}

/** Why the pod's container delays an update; undefined if it does not. */
export function explainBusyPod(pod: Pod): string | undefined {
  const answer = readStopAnswer(pod);
  return isRefusal(answer) ? answer?.message : undefined;
}

/** Whether the pod is deleted, or has the deadline that restarts it with new values. */
export function isBeingStopped(pod: Pod): boolean {
  return isTerminating(pod) || (isStoppedForValues(pod) && pod.spec.activeDeadlineSeconds !== undefined);
}

/** Whether the board keeps this deleted pod running until the leader gives it another turn. */
export function hasPassedTurn(pod: Pod): boolean {
  const passedTurn = readStopAnswer(pod)?.passedTurn;
  return passedTurn !== undefined && passedTurn === stopRequest.read(pod).value?.turn && isTerminating(pod);
}

/** Returns the pod as it was before an update began to stop it. */
export function withoutStop(pod: Pod): Pod {
  const { deletionTimestamp: _, deletionGracePeriodSeconds: __, resourceVersion, ...metadata } = pod.metadata;
  const { activeDeadlineSeconds: ___, ...unlimited } = pod.spec;
  const spec = isStoppedForValues(pod) ? unlimited : pod.spec;
  return { ...pod, metadata: { ...metadata, resourceVersion: `${resourceVersion}-kept` }, spec };
}

function listCopyKeys({ metadata: { namespace, labels }, spec }: Pod): string[] {
  const project = labels?.[podProjectLabel];
  return project === undefined ? [] : [`${namespace}/${project} ${spec.nodeName}`];
}

const indexByAskingCopy = (pod: Pod) => (hasStopQuestion(pod) && isPodActive(pod) ? listCopyKeys(pod) : []);

interface Generational {
  readonly metadata: { readonly generation?: number | undefined };
}

export interface SayChecks {
  /** Whether the pod has a question, or another service of its Project on its board has one. */
  hasQuestion(pod: Pod): boolean;
  /** Whether `--even-if-busy` has overridden it for the present change of the pod's Project, or else of its workload. */
  isOverridden(pod: Pod, workload: Generational): boolean;
}

/** Takes the leader's caches. */
export function createSayChecks(
  pods: { indexBy(listKeys: (pod: Pod) => string[]): { get(key: string): readonly Pod[] } },
  projects: { get(key: string): Generational | undefined },
): SayChecks {
  const asking = pods.indexBy(indexByAskingCopy);
  return {
    hasQuestion: (pod) => hasStopQuestion(pod) || listCopyKeys(pod).some((key) => asking.get(key).length > 0),
    isOverridden({ metadata: { namespace, labels, annotations } }, workload) {
      const project = labels?.[podProjectLabel];
      const { metadata } = (project && projects.get(`${namespace}/${project}`)) || workload;
      return annotations?.[evenIfBusyAnnotation] === `${metadata.generation}`;
    },
  };
}

export interface RestartState {
  /** Names the restart for which the containers are asked; undefined if they are not. */
  readonly round: string | undefined;
  /** `due`: the board has its turn, and would restart now. */
  readonly turn: "none" | "given" | "due";
}

/** Holds a reboot, an upgrade's restart or a change of settings while a container says "not now". */
export class HeldRestart {
  readonly #open: (round: string) => ReturnType<OpenRestartQuestion>;
  #asked: { readonly round: string; readonly question: RestartQuestion } | undefined;
  #why: string | undefined;
  #hasPassedTurn = false;

  constructor(open: OpenRestartQuestion, purpose: Parameters<OpenRestartQuestion>[0]) {
    this.#open = (round) => open(purpose, round);
  }

  /** Returns why the board must not restart. It asks at its turn, and from then on until the containers agree. */
  async check({ round, turn }: RestartState): Promise<string | undefined> {
    // The leader gives the turn to another board, so this one must not use it, even if it is free by now.
    if (this.#hasPassedTurn && turn !== "none") return this.#why;
    if (round === undefined) {
      this.#asked?.question.pause();
      this.#why = undefined;
    } else if (turn === "due" || this.#why !== undefined) {
      if (this.#asked?.round !== round) this.#asked = { round, question: await this.#open(round) };
      this.#why = await this.#asked.question.ask();
    }
    this.#hasPassedTurn = turn !== "none" && this.#why !== undefined;
    return this.#why;
  }
}
