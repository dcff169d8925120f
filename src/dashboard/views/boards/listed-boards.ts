/** The boards with their versions, computed once for all views that show them. */
import { computed, signal } from "@preact/signals";
import { listBoardVersions } from "#protocol/telemetry/board-versions.ts";
import type { BoardsQuery } from "../../routes.ts";
import { type BoardRow, buildBoardRows } from "../../state/board-rows.ts";
import { boardsByName, currentMoment, pods, workloadsAndProjects } from "../../store.ts";

const versionsByBoard = computed(() =>
  listBoardVersions([...workloadsAndProjects.value.values()], pods.value.values()),
);

let lastRows: readonly BoardRow[] = [];

export const listedBoards = computed(() => {
  lastRows = buildBoardRows(boardsByName.value, versionsByBoard.value, currentMoment(), lastRows);
  return lastRows;
});

/** The filters that the list last had. The link back from a board's page returns to them. */
export const lastQuery = signal<BoardsQuery>({});
