/** Formats the stages and boards for `bramble rollout status`. Pure. */

import { textTable } from "../../../cli/output.ts";
import { toOneLine } from "../../../lib/one-line.ts";
import type { NodeStep } from "../contract/board-steps.ts";
import type { RolloutStatus } from "../contract/rollout-state.ts";

/** Formats the boards' progress: a table on the first call (unless all are done), then a line per changed board. */
export function formatBoardSteps(steps: readonly NodeStep[], before: readonly NodeStep[] | undefined): string {
  const cells = ({ node, step, why = "" }: NodeStep) => [node, step, toOneLine(why)];
  if (before === undefined)
    return steps.every(({ step }) => step === "done") ? "" : textTable([["NODE", "STEP", "WHY"], ...steps.map(cells)]);
  const known = new Set(before.map((step) => `${cells(step)}`));
  const changed = steps.map(cells).filter((row) => !known.has(`${row}`));
  return changed.map(([node, step, why]) => `${node}: ${step}${why && ` (${why})`}\n`).join("");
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
