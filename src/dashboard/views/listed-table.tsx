/** A filtered, sortable table of objects that the page reads from the API. */
import { useSignal } from "@preact/signals";
import type { ComponentChild } from "preact";
import { sortByName } from "#lib/by-name.ts";
import type { KubeApi } from "../link/kube-api.ts";
import type { ListedObject } from "../link/list-objects.ts";
import { Age } from "../parts/figures.tsx";
import { ObjectActions } from "../parts/object-actions.tsx";
import { applySortOrder, type Column, OrderedHeads } from "../parts/ordered-table.tsx";
import { Filter, Nothing } from "../parts/page.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { seenNamespaces } from "../store.ts";

export interface ListedColumn<T> extends Column<T> {
  readonly cell: (item: T) => ComponentChild;
}

export interface ListedTableProps<T> {
  /** The kind's plural name, such as `Services`. */
  readonly kinds: string;
  readonly resource: string;
  /** Says what follows from deleting one of the objects. */
  readonly consequence: string;
  /** The first text of the filter, such as `default/notes`. */
  readonly filter?: string | undefined;
  /** Shown while there are no objects: what they are for, and how to get one. */
  readonly firstStep: string;
  readonly list: (api: KubeApi, namespaces: readonly string[] | undefined) => Promise<readonly T[]>;
  /** The columns between the namespace and the age. */
  readonly columns: readonly ListedColumn<T>[];
  readonly hrefOf?: (item: T) => string;
  /** Chooses the system's own rows, which the table shows only on request. */
  readonly isSystem?: (item: T) => boolean;
}

const everyMs = 5_000;
/** The most rows to show. Rows differ in height, so all of them are rendered. */
const shownMax = 200;

export function ListedTable<T extends ListedObject>(props: ListedTableProps<T>) {
  const { kinds, resource, consequence, filter = "", firstStep, list, columns, hrefOf, isSystem = () => false } = props;
  const showsSystem = useSignal(filter !== "");
  const text = useSignal(filter);
  const deletions = useSignal(0);
  const namespaces = seenNamespaces.value;
  const answer = useAnswer((api) => list(api, namespaces), `${kinds} ${namespaces} ${deletions.value}`, everyMs);
  const wanted = text.value.trim().toLowerCase();
  const all: readonly ListedColumn<T>[] = [
    {
      key: "name",
      words: "Name",
      sortBy: ({ name }) => name,
      cell: (item) => <Name name={item.name} href={hrefOf?.(item)} />,
    },
    { key: "namespace", words: "Namespace", sortBy: ({ namespace }) => namespace, cell: ({ namespace }) => namespace },
    ...columns,
    {
      key: "age",
      words: "Age",
      sortBy: ({ createdMs }) => -createdMs,
      cell: ({ createdMs }) => <Age atMs={createdMs} />,
    },
    {
      key: "actions",
      words: "Actions",
      cell: ({ namespace, name }) => (
        <ObjectActions
          place={{ namespace, resource, name }}
          consequence={consequence}
          isInRow
          onDeleted={() => (deletions.value += 1)}
        />
      ),
    },
  ];
  const keyOf = ({ namespace, name }: T) => `${namespace}/${name}`;
  const systemCount = answer.value?.filter(isSystem).length ?? 0;
  const table = (listed: readonly T[]) => {
    const items = listed.filter((item) => showsSystem.value || !isSystem(item));
    const own = listed.length > 0 ? " of your own" : "";
    const matching = sortByName(items, keyOf).filter((item) => keyOf(item).includes(wanted));
    if (matching.length === 0)
      return (
        <Nothing>{items.length === 0 ? `There are no ${kinds}${own}. ${firstStep}` : `No ${kinds} match.`}</Nothing>
      );
    return (
      <>
        <table class="rows listed" aria-label={kinds}>
          <OrderedHeads table={kinds} columns={all} />
          <tbody>
            {applySortOrder(kinds, all, matching)
              .slice(0, shownMax)
              .map((item) => (
                <tr key={keyOf(item)}>
                  {all.map(({ key, words, cell }) => (
                    <td
                      key={key}
                      class={`cell-${key}`}
                      data-label={key === "name" || key === "actions" ? undefined : words}
                    >
                      {cell(item)}
                    </td>
                  ))}
                </tr>
              ))}
          </tbody>
        </table>
        {matching.length > shownMax && <p class="quiet">and {matching.length - shownMax} more: use the filter</p>}
      </>
    );
  };
  return (
    <>
      <div class="tools">
        <Filter label={`Filter ${kinds}`} value={text.value} onChange={(value) => (text.value = value)} />
        {systemCount > 0 && (
          <label class="check">
            <input
              type="checkbox"
              checked={showsSystem.value}
              onChange={() => (showsSystem.value = !showsSystem.value)}
            />
            Show the system's own ({systemCount})
          </label>
        )}
      </div>
      <Answered answer={answer}>{table}</Answered>
    </>
  );
}

function Name({ name, href }: { readonly name: string; readonly href: string | undefined }) {
  if (href === undefined) return <strong>{name}</strong>;
  return (
    <a class="stretched" href={href}>
      {name}
    </a>
  );
}
