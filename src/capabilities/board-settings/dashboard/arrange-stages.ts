/** Sorts the boards of a BoardSettings into sections: those in trouble, each begun stage, and the rest. Pure. */
import type { TileSection } from "#dashboard/parts/tile-groups.tsx";
import { compareNames } from "#lib/by-name.ts";
import {
  type BoardSettingsStatus,
  type BoardState,
  listBoardsIn,
  stateWords,
  troubledStates,
} from "../contract/board-settings-status.ts";
import { tones } from "./settings-badges.tsx";
import { withoutBackticks } from "./settings-facts.ts";

type Section = TileSection<{ readonly node: string }>;

export function arrangeStages(status: BoardSettingsStatus): readonly Section[] {
  const { boards = [], stages = [], approval } = status;
  const section = (heading: string, isMember: (node: string, state: BoardState) => boolean): Section => ({
    heading,
    groups: boards.flatMap(({ state, message, names }) => {
      const own = names.filter((node) => isMember(node, state)).sort(compareNames);
      const why = message && withoutBackticks(message);
      return own.length === 0
        ? []
        : { state: stateWords[state], why, tone: tones[state], tiles: own.map((node) => ({ node })) };
    }),
  });
  const isTroubled = (state: BoardState) => troubledStates.includes(state);
  const done = new Set(listBoardsIn(status, "Applied", "Prepared"));
  const begun = stages.map(({ name, boards: members, hasPassed }) => ({
    ...section(`Stage ${name}`, (node, state) => !isTroubled(state) && members.includes(node)),
    note: `${hasPassed ? "passed, " : ""}${members.filter((node) => done.has(node)).length} of ${members.length} changed`,
  }));
  const staged = new Set(stages.flatMap((stage) => stage.boards));
  const isWaiting = (node: string, state: BoardState) => !isTroubled(state) && !staged.has(node) && !done.has(node);
  const later = {
    ...section("Still to come", isWaiting),
    ...(approval !== undefined && { note: "after your approval" }),
  };
  const unchanged = section(
    stages.length === 0 ? "" : "Needed no change",
    (node) => !staged.has(node) && done.has(node),
  );
  const hasBoards = ({ groups }: Section) => groups.length > 0;
  const trouble = section("In trouble", (_, state) => isTroubled(state));
  return [...[trouble].filter(hasBoards), ...begun, ...[later, unchanged].filter(hasBoards)];
}
