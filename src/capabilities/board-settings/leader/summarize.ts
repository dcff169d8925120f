/** Sums up the boards of a BoardSettings in groups, a phase and conditions. Pure. */
import { withCondition } from "#api/meta/condition.ts";
import type { StagesPlan } from "#capabilities/rollouts/contract/stages/plan-board-stages.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { BoardSettings } from "../contract/board-settings.ts";
import {
  type BoardGroup,
  type BoardSettingsPhase,
  type BoardSettingsStatus,
  type BoardState,
  boardStates,
  stateWords,
} from "../contract/board-settings-status.ts";
import type { Standing } from "./judge-board.ts";

/** Boards may each have a message of their own, and the status must stay small. */
const messagesMax = 20;
const messageLengthMax = 500;

export interface Progress {
  readonly phase: BoardSettingsPhase;
  readonly message?: string | undefined;
}

export function groupBoards(boards: readonly { readonly name: string; readonly standing: Standing }[]): BoardGroup[] {
  const groups = new Map<string, BoardGroup>();
  const rank = ({ standing }: (typeof boards)[number]) => boardStates.indexOf(standing.state);
  const sorted = boards.toSorted((one, other) => rank(one) - rank(other) || (one.name < other.name ? -1 : 1));
  for (const { name, standing } of sorted) {
    const { state, reason } = standing;
    const keyOf = (message: string | undefined) => `${state} ${reason} ${message}`;
    const own = standing.message && toOneLine(standing.message, messageLengthMax);
    const message = groups.size < messagesMax || groups.has(keyOf(own)) ? own : undefined;
    const group = groups.getOrInsertComputed(keyOf(message), () => ({ state, reason, message, names: [] }));
    group.names.push(name);
  }
  return Array.from(groups.values());
}

export function describeProgress(name: string, groups: readonly BoardGroup[], staging: StagesPlan): Progress {
  const findGroup = (...states: readonly BoardState[]) => groups.find(({ state }) => states.includes(state));
  const worst = groups[0];
  if (worst === undefined) return { phase: "Incomplete", message: "no board is selected" };
  if (worst.state === "Applied") return { phase: "Applied" };
  if (worst.state === "Prepared") return { phase: "Prepared", message: describeGroup(worst) };
  if (staging.approval !== undefined)
    return { phase: "Halted", message: `the next stage waits for \`bramble rollout approve boardsettings/${name}\`` };
  if (staging.isHalted) return { phase: "Halted", message: staging.message };
  const moving = findGroup("OnTrial", "AwaitingReboot", "Pending");
  if (moving === undefined) return { phase: "Incomplete", message: describeGroup(worst) };
  const conflict = findGroup("Conflict");
  const messages = [staging.message ?? describeGroup(moving), conflict && describeGroup(conflict)];
  return { phase: "Running", message: messages.filter((text) => text !== undefined).join("; ") };
}

function describeGroup({ state, names, message }: BoardGroup): string {
  return `${stateWords[state]} on ${formatBoardNames(names)}${message === undefined ? "" : `: ${message}`}`;
}

export function buildConditions(
  { metadata, status }: BoardSettings,
  { phase }: Progress,
  now: string,
): BoardSettingsStatus["conditions"] {
  const facts = {
    Applied: phase === "Applied",
    Delivered: phase === "Applied" || phase === "Prepared",
    Halted: phase === "Halted" || phase === "Blocked",
  };
  let { conditions } = status;
  for (const [type, isTrue] of Object.entries(facts)) {
    const common = { type, reason: phase, observedGeneration: metadata.generation };
    conditions = withCondition(conditions, { ...common, status: isTrue ? "True" : "False" }, now);
  }
  return conditions;
}
