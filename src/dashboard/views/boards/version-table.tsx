/** A table of boards with their sites, labels and versions. Each row can be ticked. */
import type { Signal } from "@preact/signals";
import { findSite, listOwnLabels } from "#protocol/telemetry/board-list.ts";
import { sortNotableFirst } from "#protocol/telemetry/board-versions.ts";
import { Age, BoardBadge, Meter } from "../../parts/figures.tsx";
import { LongTable } from "../../parts/long-table.tsx";
import { memo } from "../../parts/memo.tsx";
import type { Column } from "../../parts/ordered-table.tsx";
import type { BoardRow } from "../../state/board-rows.ts";
import { usedFraction } from "../../state/metric-history.ts";
import { NameCell, Temperature } from "./board-cells.tsx";
import { VersionNote } from "./board-versions.tsx";

const cardHeight = 142;
/** A row has two lines. With more versions, the second line ends with their number. */
const versionsShown = 2;

type Ticked = Signal<ReadonlySet<string>>;

const nameVersions = ({ versions }: BoardRow) => sortNotableFirst(versions).map(({ name }) => name);

const columns: readonly Column<BoardRow>[] = [
  { key: "tick", words: "Ticked", isHeadUnseen: true },
  { key: "name", words: "Board", sortBy: ({ node }) => node },
  { key: "state", words: "Status", sortBy: ({ state }) => state },
  { key: "site", words: "Site", sortBy: findSite },
  { key: "labels", words: "Labels", sortBy: (row) => listOwnLabels(row).join() || undefined },
  { key: "versions", words: "Versions", sortBy: (row) => nameVersions(row).join() || undefined },
  { key: "temperature", words: "Temp.", sortBy: ({ metrics }) => metrics?.temperatureCelsius, isLargestFirst: true },
  { key: "disk", words: "Disk", sortBy: ({ metrics }) => metrics && usedFraction(metrics.disk), isLargestFirst: true },
  { key: "age", words: "Last seen", sortBy: ({ seenMs = 0 }) => -seenMs, isLargestFirst: true },
];

export function VersionTable({ rows, ticked }: { readonly rows: readonly BoardRow[]; readonly ticked: Ticked }) {
  const names = ticked.value;
  return (
    <LongTable
      name="board-list"
      label="Boards"
      columns={columns}
      items={rows}
      cardHeight={cardHeight}
      row={(row, index) => (
        <Row key={row.node} row={row} index={index} isTicked={names.has(row.node)} ticked={ticked} />
      )}
    />
  );
}

interface RowProps {
  readonly row: BoardRow;
  readonly index: number;
  readonly isTicked: boolean;
  readonly ticked: Ticked;
}

const Row = memo(({ row, index, isTicked, ticked }: RowProps) => {
  const { node, metrics, state, isCurrent, seenMs } = row;
  const site = findSite(row);
  const labels = listOwnLabels(row).join(" ");
  const toggle = () => (ticked.value = ticked.value.symmetricDifference(new Set([node])));
  return (
    <tr aria-rowindex={index + 2} class={isCurrent ? "" : "is-stale"}>
      <td class="cell-tick">
        <label class="check">
          <input type="checkbox" aria-label={`Tick ${node}`} checked={isTicked} onChange={toggle} />
        </label>
      </td>
      <NameCell row={row} />
      <td class="cell-state">
        <BoardBadge boardStatus={state} />
      </td>
      <td class="cell-site">{site}</td>
      <td class="cell-labels">
        <span class="two-lines">{labels}</span>
      </td>
      <td class="cell-versions">
        <Versions row={row} />
      </td>
      <td class="cell-number cell-temperature" data-label="Temp.">
        <Temperature row={row} />
      </td>
      <td class="cell-meter" data-label="Disk">
        <Meter what="Disk" share={metrics && usedFraction(metrics.disk)} />
      </td>
      <td class="cell-number cell-age" data-label="Seen">
        <Age atMs={seenMs} />
      </td>
    </tr>
  );
});

function Versions({ row: { versions, isCurrent } }: { readonly row: BoardRow }) {
  if (versions.length === 0) return <span class="nothing">–</span>;
  const more = versions.length - versionsShown;
  return (
    <>
      {sortNotableFirst(versions)
        .slice(0, versionsShown)
        .map((version, index) => (
          <span key={index} class="version">
            <span class="version-name">{version.name}</span> <VersionNote version={version} />
            {!isCurrent && index === 0 && <span class="last-known"> last known</span>}
            {more > 0 && index === versionsShown - 1 && <span class="quiet"> +{more}</span>}
          </span>
        ))}
    </>
  );
}
