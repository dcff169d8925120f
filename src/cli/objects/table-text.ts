/** Tables of the API as text, and as facts. */

import { JsonFields } from "#lib/json-fields.ts";
import type { Fact, FactTable } from "../answer.ts";
import { textTable } from "../output.ts";
import type { ServedKind } from "./served-kinds.ts";

export interface ShownTable {
  readonly metadata: { readonly resourceVersion: string | undefined; readonly continue: string | undefined };
  readonly columnDefinitions: readonly { readonly name: string; readonly priority: number }[];
  readonly rows: readonly { readonly cells: readonly unknown[]; readonly metadata: RowMetadata }[];
}

/** Of the object that a row shows. */
interface RowMetadata {
  readonly name: string | undefined;
  readonly namespace: string | undefined;
  readonly resourceVersion: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
}

export function parseTable(body: unknown): ShownTable {
  // A server that makes no tables sends a list instead, which must not look like an empty table.
  if (typeof body !== "object" || body === null || !("rows" in body))
    throw new Error("expected a table, but the server returned something else");
  const table = new JsonFields(body, "table");
  const metadata = table.object("metadata");
  return {
    metadata: {
      resourceVersion: metadata.optionalText("resourceVersion"),
      continue: metadata.optionalText("continue"),
    },
    columnDefinitions: table
      .objects("columnDefinitions")
      .map((column) => ({ name: column.text("name"), priority: column.optionalNumber("priority") ?? 0 })),
    rows: table
      .objects("rows")
      .map((row) => ({ cells: row.list("cells"), metadata: readRowMetadata(row.object("object").object("metadata")) })),
  };
}

function readRowMetadata(metadata: JsonFields): RowMetadata {
  return {
    name: metadata.optionalText("name"),
    namespace: metadata.optionalText("namespace"),
    resourceVersion: metadata.optionalText("resourceVersion"),
    labels: metadata.object("labels").allTexts(),
  };
}

export interface TableView {
  /** Shows all columns, not only those of priority 0. */
  readonly wide: boolean;
  /** Shows the namespace as the first column. */
  readonly showNamespace: boolean;
  readonly showLabels: boolean;
  readonly headers: boolean;
  /** A prefix for each name, such as `pod/`. */
  readonly namePrefix: string;
}

export function tableText({ columnDefinitions, rows }: ShownTable, view: TableView): string {
  const shown = columnDefinitions.flatMap(({ priority }, place) => (view.wide || priority === 0 ? place : []));
  const header = [
    ...(view.showNamespace ? ["NAMESPACE"] : []),
    ...shown.map((place) => columnDefinitions[place]?.name.toUpperCase() ?? ""),
    ...(view.showLabels ? ["LABELS"] : []),
  ];
  const lines = rows.map(({ cells, metadata }) => [
    ...(view.showNamespace ? [metadata.namespace ?? ""] : []),
    ...shown.map((place) => `${place === 0 ? view.namePrefix : ""}${String(cells[place] ?? "<none>")}`),
    ...(view.showLabels ? [listLabels(metadata.labels).join(",") || "<none>"] : []),
  ]);
  if (!view.headers && lines.length === 0) return "";
  return textTable(view.headers ? [header, ...lines] : lines);
}

/** Makes one table with all columns of these tables. */
export function listTableFacts(
  tables: readonly { readonly kind: ServedKind; readonly table: ShownTable }[],
  showsKind: boolean,
): FactTable {
  const namesOf = ({ columnDefinitions }: ShownTable) => columnDefinitions.map(({ name }) => toCamelCase(name));
  const columns = new Set([
    ...(showsKind ? ["kind"] : []),
    ...(tables.some(({ kind }) => kind.namespaced) ? ["namespace"] : []),
    ...tables.flatMap(({ table }) => namesOf(table)),
    "labels",
  ]);
  const rows = tables.flatMap(({ kind, table }) => {
    const names = namesOf(table);
    return table.rows.map(({ cells, metadata }) => ({
      kind: showsKind ? kind.kind : undefined,
      namespace: metadata.namespace,
      ...Object.fromEntries(names.map((name, place) => [name, toFact(cells[place])])),
      labels: listLabels(metadata.labels),
    }));
  });
  return { columns: [...columns], rows };
}

/** `Up-to-date` becomes `upToDate`, and `Port(s)` becomes `ports`. */
function toCamelCase(heading: string): string {
  return heading
    .toLowerCase()
    .replace("(s)", "s")
    .replace(/[ _-]+(.)/g, (_, letter: string) => letter.toUpperCase());
}

/** Leaves out the words with which Kubernetes fills an empty cell. */
function toFact(cell: unknown): Fact {
  if (typeof cell === "number" || typeof cell === "boolean") return cell;
  return typeof cell === "string" && !/^<(none|unknown|unset)>$/.test(cell) ? cell : undefined;
}

export function listLabels(labels: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(labels).map(([key, value]) => (value === "" ? key : `${key}=${value}`));
}
