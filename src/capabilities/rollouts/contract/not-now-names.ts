/** The annotations, conditions and service of "not now" (`not-now.ts`). They lie apart, because every board loads them. */

import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import { defineService } from "#lib/parts/part-service.ts";

/** In a pod's template: a command that is run before an update, reboot or upgrade. Any exit code but 0 means "not now". */
export const mayStopCommandAnnotation = "bramble.io/may-stop-command";
/** In a pod's template: a port and path, such as `8080/may-stop`, to ask instead. Any status but 2xx means "not now". */
export const mayStopHttpAnnotation = "bramble.io/may-stop-http";
/** In a pod's template: the container that is asked whether it may stop; by default the first. */
export const mayStopContainerAnnotation = "bramble.io/may-stop-container";
/** In a pod's template: how long "not now" may delay one update, reboot or upgrade; `1h` by default, at most `24h`. */
export const mayStopLimitAnnotation = "bramble.io/may-stop-limit";

/** Set by the fleet on a pod that an update is about to stop, so that its board asks the container. */
export const stopRequestAnnotation = "bramble.io/stop-request";
/** Set on a pod by `--even-if-busy`: the generation of its workload for which the pod is stopped without being asked. */
export const evenIfBusyAnnotation = "bramble.io/even-if-busy";

/** A pod's condition: the board's answer to a stop request. */
export const mayStopCondition = "bramble.io/MayStop";
/** A pod's condition, whose message is a number: the last turn of a stop request that a "not now" has ended. */
export const passedTurnCondition = "bramble.io/PassedTurn";

export const questionAnnotations: readonly string[] = [
  mayStopCommandAnnotation,
  mayStopHttpAnnotation,
  mayStopContainerAnnotation,
  mayStopLimitAnnotation,
];

/** Whether a pod, or the pods of a template, are asked before they are stopped. */
export function hasStopQuestion({ metadata: { annotations = {} } }: AnnotatedObject): boolean {
  return mayStopCommandAnnotation in annotations || mayStopHttpAnnotation in annotations;
}

/** With this, a board asks its containers before it reboots, or restarts for an upgrade. */
export interface RestartQuestion {
  /** Names a container that says "not now" within its limit; undefined if the board may restart. Never rejects. */
  ask(): Promise<string | undefined>;
  /** Stops counting the time until the next question. */
  pause(): void;
}

export type RestartPurpose = "reboot" | "upgrade" | "settings";

/** The limits begin again only with another `round`. */
export type OpenRestartQuestion = (purpose: RestartPurpose, round: string) => Promise<RestartQuestion>;

export const restartQuestionService = defineService<OpenRestartQuestion>("questions before a restart");
