/** Ticks all boards that the filters show, and offers the actions for the ticked ones. */
import type { Signal } from "@preact/signals";
import { Sections } from "../../extension.tsx";
import type { BoardRow } from "../../state/board-rows.ts";
import { LabelBoards } from "./label-boards.tsx";

interface TickedBarProps {
  readonly all: readonly BoardRow[];
  readonly shown: readonly BoardRow[];
  readonly ticked: Signal<ReadonlySet<string>>;
}

export function TickedBar({ all, shown, ticked }: TickedBarProps) {
  const boards = all.map(({ node }) => node).filter((node) => ticked.value.has(node));
  const inSight = new Set(shown.map(({ node }) => node));
  const unseen = boards.filter((node) => !inSight.has(node)).length;
  const hasAll = inSight.size > 0 && inSight.isSubsetOf(ticked.value);
  return (
    <div class={boards.length > 0 ? "ticked-bar has-ticks" : "ticked-bar"}>
      <label class="check">
        <input
          type="checkbox"
          checked={hasAll}
          indeterminate={!hasAll && boards.length > unseen}
          disabled={inSight.size === 0}
          onChange={() => (ticked.value = hasAll ? ticked.value.difference(inSight) : ticked.value.union(inSight))}
        />
        Tick {shown.length === all.length ? "all" : shown.length === 1 ? "this one" : `these ${shown.length}`}
      </label>
      <p role="status">
        {boards.length > 0 && `${boards.length} ticked`}
        {unseen > 0 && `, ${unseen} of them not shown`}
      </p>
      {boards.length > 0 && (
        <button type="button" class="button small" onClick={() => (ticked.value = new Set())}>
          Clear
        </button>
      )}
      <div class="actions">
        <LabelBoards boards={boards} />
        <Sections at="boardGroupActions" props={{ boards }} />
      </div>
    </div>
  );
}
