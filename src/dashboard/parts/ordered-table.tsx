/** Sortable tables: by the column's heading, or by a list on a phone, where there are no headings. */
import { signal } from "@preact/signals";
import { type SortValue, sortItems } from "../state/sort-items.ts";

export interface Column<T> {
  /** The column's key in its CSS class, `col-<key>`. */
  readonly key: string;
  readonly words: string;
  /** Whether only screen readers get the heading. */
  readonly isHeadUnseen?: boolean;
  /** Absent if the table cannot be sorted by this column. */
  readonly sortBy?: (item: T) => SortValue;
  /** Whether the first click sorts in descending order. */
  readonly isLargestFirst?: boolean;
}

interface Order {
  readonly key: string;
  readonly isDescending: boolean;
}

/** The chosen sort order by table name. It is kept while the user looks at other views. */
const orders = signal<Readonly<Record<string, Order | undefined>>>({});

/** The items in their given order, unless the user has chosen a column. */
export function applySortOrder<T>(table: string, columns: readonly Column<T>[], items: readonly T[]): readonly T[] {
  const order = orders.value[table];
  const sortBy = columns.find(({ key }) => key === order?.key)?.sortBy;
  return order === undefined || sortBy === undefined ? items : sortItems(items, sortBy, order.isDescending);
}

export interface HeadsProps<T> {
  readonly table: string;
  readonly columns: readonly Column<T>[];
}

/** The first click on a heading sorts, the second reverses, and the third restores the default order. */
export function OrderedHeads<T>({ table, columns }: HeadsProps<T>) {
  const order = orders.value[table];
  const press = ({ key, isLargestFirst = false }: Column<T>) => {
    if (order?.key !== key) setSortOrder(table, { key, isDescending: isLargestFirst });
    else if (order.isDescending === isLargestFirst) setSortOrder(table, { key, isDescending: !isLargestFirst });
    else setSortOrder(table, undefined);
  };
  return (
    <thead>
      <tr>
        {columns.map((column) => {
          const { key, words, isHeadUnseen, sortBy } = column;
          const direction = order?.key === key ? (order.isDescending ? "descending" : "ascending") : undefined;
          return (
            <th key={key} scope="col" class={`col-${key}`} aria-sort={direction}>
              {sortBy === undefined ? (
                <span class={isHeadUnseen ? "unseen" : undefined}>{words}</span>
              ) : (
                <button type="button" class="sort" onClick={() => press(column)}>
                  {words}
                  <span class="sort-mark" aria-hidden="true">
                    {direction === undefined ? "" : direction === "ascending" ? "↑" : "↓"}
                  </span>
                </button>
              )}
            </th>
          );
        })}
      </tr>
    </thead>
  );
}

export function OrderPicker<T>({ table, columns }: HeadsProps<T>) {
  return (
    <label class="order-picker">
      Sort by
      <select
        class="field"
        value={orders.value[table]?.key ?? ""}
        onChange={({ currentTarget: { value } }) => {
          const column = columns.find(({ key }) => key === value);
          setSortOrder(table, column && { key: value, isDescending: column.isLargestFirst ?? false });
        }}
      >
        <option value="">Default order</option>
        {columns
          .filter(({ sortBy }) => sortBy !== undefined)
          .map(({ key, words }) => (
            <option key={key} value={key}>
              {words}
            </option>
          ))}
      </select>
    </label>
  );
}

function setSortOrder(table: string, order: Order | undefined): void {
  orders.value = { ...orders.value, [table]: order };
}
