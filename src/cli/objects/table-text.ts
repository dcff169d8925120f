/** Tables of the API as text. */
import { JsonFields } from "#lib/json-fields.ts";
import { textTable } from "../output.ts";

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
    ...(view.showLabels ? [labelsText(metadata.labels)] : []),
  ]);
  if (!view.headers && lines.length === 0) return "";
  return textTable(view.headers ? [header, ...lines] : lines);
}

function labelsText(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([key, value]) => (value === "" ? key : `${key}=${value}`));
  return pairs.length === 0 ? "<none>" : pairs.join(",");
}
