/** Formats the stages and boards for `bramble rollout status`. Pure. */

import { parseTime } from "#api/meta/time.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { textTable } from "#cli/output.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { NodeStep } from "../contract/board-steps.ts";
import type { RolloutStatus } from "../contract/rollout-state.ts";
import type { PodProgress, UnreadyPod } from "./rollout-objects.ts";

/** Limits a cause, because it may quote the output of a probe. */
const causeLengthMax = 500;
/** A pod that is not ready after this time has a problem, even if nothing has failed. */
const startMsMax = 120_000;

const owedWords = "it is updated when it returns";

export interface ShownStep extends NodeStep {
  /** In an application's steps: the revision that the board runs; a dash if it runs none. */
  readonly revision?: string;
  /** Whether a board that is owed the update is online, but not ready. */
  readonly isConnected?: boolean;
}

/** Formats the boards' progress: a table on the first call (unless all are done), then a line per changed board. */
export function formatBoardSteps(steps: readonly ShownStep[], before: readonly ShownStep[] | undefined): string {
  const cells = ({ step, why, isConnected }: ShownStep) =>
    step === "owed" && !isConnected
      ? ["offline", why ?? owedWords]
      : [step === "owed" ? "not ready" : step, toOneLine(why ?? "", causeLengthMax)];
  const row = (step: ShownStep) => [step.node, ...(step.revision === undefined ? [] : [step.revision]), ...cells(step)];
  if (before === undefined) {
    const heads = steps[0]?.revision === undefined ? ["NODE"] : ["BOARD", "REVISION"];
    return steps.every(({ step }) => step === "done") ? "" : textTable([[...heads, "STEP", "WHY"], ...steps.map(row)]);
  }
  const known = new Set(before.map((step) => `${row(step)}`));
  const formatLine = (each: ShownStep) => {
    const [step, why] = cells(each);
    const revision = each.revision === undefined || each.revision === "-" ? "" : `revision ${each.revision}, `;
    return `${each.node}: ${revision}${step}${why && ` (${why})`}\n`;
  };
  return steps
    .filter((step) => !known.has(`${row(step)}`))
    .map(formatLine)
    .join("");
}

/** Returns one line for each cause that keeps pods from being ready, apart from those in the boards' steps. */
export function formatUnreadyPods({ steps, unready }: Pick<PodProgress, "steps" | "unready">): readonly string[] {
  const others = unready.filter(({ pod }) => !steps.some(({ node }) => node === boardOfPod(pod)));
  return Array.from(Map.groupBy(others, ({ words }) => words).values(), (pods) => `Pod ${describeUnreadyPods(pods)}`);
}

/** Leaves out the pods that may still be starting. */
export function listTroubledPods(unready: readonly UnreadyPod[], nowMs: number): readonly UnreadyPod[] {
  const isOld = ({ pod }: UnreadyPod) =>
    nowMs - (parseTime(pod.metadata.creationTimestamp ?? "") ?? nowMs) > startMsMax;
  return unready.filter((each) => each.isFailure || isOld(each));
}

/** Describes the first of these pods, together with those that have the same cause. */
export function describeTroubledPods(troubled: readonly UnreadyPod[]): string {
  const alike = troubled.filter(({ words }) => words === troubled[0]?.words);
  return `pod ${describeUnreadyPods(alike)}`;
}

/** Describes pods that have the same cause. */
function describeUnreadyPods([first, ...others]: readonly UnreadyPod[]): string {
  const board = first?.pod.spec.nodeName;
  const name = `${first?.pod.metadata.name}${board === undefined ? "" : ` on ${board}`}`;
  const subject = others.length === 0 ? `${name} is` : `${name} and ${others.length} more are`;
  return `${subject} not ready: ${toOneLine(first?.words ?? "", causeLengthMax)}`;
}

export function formatWaitReason({ phase, message }: RolloutStatus): string | undefined {
  return phase === "Progressing" && message
    ? `${message.charAt(0).toUpperCase()}${toOneLine(message.slice(1))}.`
    : undefined;
}

/** Describes a stopped or undone rollout. Returns undefined in the other phases. */
export function formatRolloutFailure(status: RolloutStatus): string | undefined {
  const { phase, good, message = "" } = status;
  if (phase !== "Stopped" && phase !== "Undone") return undefined;
  const what =
    phase === "Undone"
      ? "the update was undone"
      : good === undefined
        ? "there is no good version to return to"
        : "the rollout was stopped";
  return `${what}: ${toOneLine(message)}`;
}

export function indentLog(log: string): string {
  return log
    .split("\n")
    .map((line) => `  ${toOneLine(line)}\n`)
    .join("");
}
