/** Converts between the stages of a policy and the rows of their form. Pure. */
import type { LabelSelector } from "#api/meta/label-selector.ts";
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { FieldError } from "#lib/errors.ts";
import type { RolloutStage } from "../../contract/rollout-policy.ts";

export interface StageRow {
  readonly name: string;
  readonly labels: string;
  readonly count: string;
  readonly wait: string;
  readonly approval: boolean;
  /** The stage as it is stored. It keeps the settings that the form does not have. */
  readonly stored?: RolloutStage;
}

export const emptyStageRow: StageRow = { name: "", labels: "", count: "", wait: "", approval: false };

export function toStageRow(stored: RolloutStage): StageRow {
  const { name, nodeSelector, count = "", waitSeconds = "", approval = false } = stored;
  const labels = nodeSelector === undefined ? "" : labelSelectorText(nodeSelector);
  return { name, labels, count: String(count), wait: String(waitSeconds), approval, stored };
}

/** Throws `FieldError`. The server checks the rest. */
export function toStage(row: StageRow, index: number): RolloutStage {
  const refuse = (field: keyof StageRow, message: string) => new FieldError(`stages.${index}.${field}`, message);
  const name = row.name.trim();
  const count = row.count.replaceAll(" ", "");
  const wait = row.wait.trim();
  if (name === "") throw refuse("name", "Name the stage, such as canary.");
  const nodeSelector = readSelector(row);
  if (nodeSelector === "invalid") throw refuse("labels", "Write labels as ring=canary, with commas between them.");
  if (!/^([1-9]\d{0,5}%?)?$/.test(count)) throw refuse("count", "Enter a number such as 2, or a share such as 10%.");
  if (!/^\d{0,8}$/.test(wait)) throw refuse("wait", "Enter a number of seconds, such as 600.");
  const { nodeSelector: _labels, count: _count, waitSeconds: _wait, approval: _approval, ...kept } = row.stored ?? {};
  return {
    ...kept,
    name,
    ...(nodeSelector !== undefined && { nodeSelector }),
    ...(count !== "" && { count: count.endsWith("%") ? count : Number(count) }),
    ...(wait !== "" && { waitSeconds: Number(wait) }),
    ...(row.approval && { approval: true }),
  };
}

export function readSelector({ labels, stored }: StageRow): LabelSelector | "invalid" | undefined {
  if (stored !== undefined && labels === toStageRow(stored).labels) return stored.nodeSelector;
  if (labels.trim() === "") return undefined;
  const pairs = labels.split(",").map((pair) => /^\s*([^\s=!]+)\s*=\s*([^\s=]*)\s*$/.exec(pair)?.slice(1));
  return pairs.every((pair) => pair !== undefined) ? { matchLabels: Object.fromEntries(pairs) } : "invalid";
}

/** Returns a text such as `canary (ring=canary), then shops (after approval)`. */
export function describeStages(stages: readonly RolloutStage[]): string {
  const describe = (stage: RolloutStage) => {
    const { name, labels, count, approval } = toStageRow(stage);
    const notes = [labels, count && `at most ${count}`, approval && "after approval"].filter(Boolean);
    return notes.length === 0 ? name : `${name} (${notes.join(", ")})`;
  };
  return stages.map(describe).join(", then ");
}
