/** A table of boards with their load. */
import { Age, Badge, BoardBadge, Meter, Spark } from "../../parts/figures.tsx";
import { LongTable } from "../../parts/long-table.tsx";
import { memo } from "../../parts/memo.tsx";
import type { Column } from "../../parts/ordered-table.tsx";
import type { BoardRow } from "../../state/board-rows.ts";
import { usedFraction } from "../../state/metric-history.ts";
import { NameCell, Temperature } from "./board-cells.tsx";

const cardHeight = 150;

const columns: readonly Column<BoardRow>[] = [
  { key: "name", words: "Board", sortBy: ({ node }) => node },
  { key: "state", words: "Status" },
  { key: "cpu", words: "CPU", sortBy: ({ metrics }) => metrics?.cpuShare, isLargestFirst: true },
  { key: "spark", words: "CPU history" },
  {
    key: "memory",
    words: "Memory",
    sortBy: ({ metrics }) => metrics && usedFraction(metrics.memory),
    isLargestFirst: true,
  },
  { key: "disk", words: "Disk", sortBy: ({ metrics }) => metrics && usedFraction(metrics.disk), isLargestFirst: true },
  { key: "temperature", words: "Temp.", sortBy: ({ metrics }) => metrics?.temperatureCelsius, isLargestFirst: true },
  { key: "pods", words: "Pods", sortBy: ({ metrics }) => metrics?.pods, isLargestFirst: true },
  { key: "age", words: "Last seen", sortBy: ({ seenMs = 0 }) => -seenMs },
];

export function LoadTable({ rows }: { readonly rows: readonly BoardRow[] }) {
  return (
    <LongTable
      name="boards"
      label="Boards"
      columns={columns}
      items={rows}
      cardHeight={cardHeight}
      row={(row) => <Row key={row.node} row={row} />}
    />
  );
}

const Row = memo(({ row }: { readonly row: BoardRow }) => {
  const { board, metrics, state, isCurrent, seenMs } = row;
  return (
    <tr class={isCurrent ? "" : "is-stale"}>
      <NameCell row={row} />
      <td class="cell-state">
        <BoardBadge boardStatus={state} />
      </td>
      <td class="cell-meter" data-label="CPU">
        <Meter what="CPU" share={metrics?.cpuShare} />
      </td>
      <td class="cell-spark">
        <Spark history={board.history} />
      </td>
      <td class="cell-meter" data-label="Memory">
        <Meter what="Memory" share={metrics && usedFraction(metrics.memory)} />
      </td>
      <td class="cell-meter" data-label="Disk">
        <Meter what="Disk" share={metrics && usedFraction(metrics.disk)} />
      </td>
      <td class="cell-number cell-temperature" data-label="Temp.">
        <Temperature row={row} />{" "}
        {metrics?.underVoltage ? (
          <Badge tone="bad">low voltage</Badge>
        ) : (
          metrics?.throttled && <Badge tone="warning">throttled</Badge>
        )}
      </td>
      <td class="cell-number cell-pods" data-label="Pods">
        {metrics?.pods ?? <span class="nothing">–</span>}
      </td>
      <td class="cell-number cell-age" data-label="Last seen">
        <Age atMs={seenMs} />
      </td>
    </tr>
  );
});
