/** A table of values, with buttons to change and remove each. A secret value appears only on request. */
import { useSignal } from "@preact/signals";
import { Filter } from "#dashboard/parts/page.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { ValueRow } from "../../contract/variables/value-rows.ts";

export interface ValueTableProps {
  readonly label: string;
  readonly rows: readonly ValueRow[];
  /** Whether each row names its container. */
  readonly hasContainers: boolean;
  readonly mayChange: (row: ValueRow) => boolean;
  readonly onOpen: (mode: "change" | "remove", row: ValueRow) => void;
}

/** Longer tables show this many rows at first, and get a filter. */
const shownMax = 25;

export function ValueTable(props: ValueTableProps) {
  const { label, rows } = props;
  const filter = useSignal("");
  const isUnfolded = useSignal(false);
  const wanted = filter.value.trim().toLowerCase();
  const matching = rows.filter(({ name, boards }) => `${name} ${boards}`.toLowerCase().includes(wanted));
  const shown = isUnfolded.value ? matching : matching.slice(0, shownMax);
  return (
    <>
      {(rows.length > shownMax || wanted !== "") && (
        <Filter label="Filter by name or board" value={filter.value} onChange={(text) => (filter.value = text)} />
      )}
      <table class="rows listed values" aria-label={label}>
        <thead>
          <tr>
            <th scope="col">Name</th>
            <th scope="col">For</th>
            <th scope="col">Value</th>
            <th scope="col">Stored in</th>
            <th scope="col">
              <span class="unseen">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {shown.map((row) => (
            <Row key={JSON.stringify([row.container, row.name, row.selector, row.from])} {...props} row={row} />
          ))}
        </tbody>
      </table>
      {shown.length < matching.length && (
        <button type="button" class="button small values-more" onClick={() => (isUnfolded.value = true)}>
          Show all {matching.length}
        </button>
      )}
    </>
  );
}

function Row({ row, hasContainers, mayChange, onOpen }: ValueTableProps & { readonly row: ValueRow }) {
  const { name, container, boards, from } = row;
  const subject = `${name}${hasContainers ? ` in ${container}` : ""} for ${boards}`;
  return (
    <tr>
      <td class="cell-name">
        <strong>{name}</strong>
        {hasContainers && <div class="quiet">in {container}</div>}
      </td>
      <td class="cell-state">{boards}</td>
      <td class="cell-value">
        <Value row={row} subject={subject} />
      </td>
      <td class="cell-stored">
        {from === undefined ? (
          <span class="quiet">application</span>
        ) : (
          <a href={hrefOf({ view: "config", ...from })}>{from.name}</a>
        )}
      </td>
      <td class="cell-value-actions">
        {mayChange(row) && (
          <>
            <button
              type="button"
              class="button small"
              aria-label={`Change ${subject}`}
              onClick={() => onOpen("change", row)}
            >
              Change
            </button>{" "}
            <button
              type="button"
              class="button small"
              aria-label={`Remove ${subject}`}
              onClick={() => onOpen("remove", row)}
            >
              Remove
            </button>
          </>
        )}
      </td>
    </tr>
  );
}

function Value({ row: { text, note, isSecret }, subject }: { readonly row: ValueRow; readonly subject: string }) {
  const isWhole = useSignal(false);
  if (text === undefined) return <span class="quiet">{note}</span>;
  if (text === "" && !isSecret) return <span class="quiet">empty</span>;
  const start = text.slice(0, 200).split("\n", 4).join("\n");
  const verb = `${isWhole.value ? "Hide" : "Show"}${isSecret ? "" : " the rest"}`;
  return (
    <div class="value">
      <pre>{isWhole.value ? text : isSecret ? "••••••••" : start}</pre>
      {(isSecret || start !== text) && (
        <button
          type="button"
          class="button small"
          aria-label={`${verb}: ${subject}`}
          onClick={() => (isWhole.value = !isWhole.value)}
        >
          {verb}
        </button>
      )}
    </div>
  );
}
