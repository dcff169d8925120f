/** A table of plugged devices, with their names or a link that gives them one. */
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { formatUsbIdentity, isWorthListing, matchingDeviceNames, type NamedDevice } from "../contract/board-devices.ts";
import type { Sighting } from "../contract/plan-naming.ts";
import { deviceRights } from "./read-devices.ts";

export interface PluggedRow extends Sighting {
  /** Undefined if the user may not list Devices. */
  readonly names: readonly string[] | undefined;
}

export function listPluggedRows(all: readonly Sighting[], named: readonly NamedDevice[] | undefined): PluggedRow[] {
  const byBoard = Map.groupBy(all, ({ board }) => board);
  return all
    .map((one) => ({ ...one, names: named && matchingDeviceNames(one, one.board, named) }))
    .filter((one) => one.names?.length || isWorthListing(one, byBoard.get(one.board) ?? []));
}

interface PluggedTableProps {
  readonly label: string;
  readonly rows: readonly PluggedRow[];
  readonly showsBoards?: boolean;
}

export function PluggedTable({ label, rows, showsBoards = false }: PluggedTableProps) {
  const mayName = useIsAllowed({ verb: "create", ...deviceRights }) === true;
  return (
    <table class="rows listed devices" aria-label={label}>
      <ColumnHeads columns={["Device", ...(showsBoards ? ["Board"] : []), "Path", "Type", "Name"]} />
      <tbody>
        {rows.map((row) => (
          <tr key={`${row.board} ${row.path}`}>
            <td class="cell-name">
              <strong>{row.description || row.path}</strong>
              <div class="quiet">{formatUsbIdentity(row)}</div>
            </td>
            {showsBoards && (
              <td data-label="Board">
                <a href={hrefOf({ view: "board", node: row.board })}>{row.board}</a>
              </td>
            )}
            <td data-label="Path">{row.path}</td>
            <td data-label="Type">{row.type}</td>
            <td data-label="Name">
              <Names row={row} mayName={mayName} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Names({ row: { board, path, names }, mayName }: { readonly row: PluggedRow; readonly mayName: boolean }) {
  if (names === undefined) return <span class="nothing">unknown</span>;
  if (names.length > 0) return <>{names.join(", ")}</>;
  if (!mayName) return <span class="nothing">–</span>;
  return (
    <a
      class="button small"
      aria-label={`Name it: ${path} on ${board}`}
      href={hrefOf({ view: "added", name: "hardware", path: [board, path] })}
    >
      Name it
    </a>
  );
}
