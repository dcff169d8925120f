/** The Table format that `kubectl get` prints. */
import type { ListMeta } from "./list-meta.ts";
import type { ApiObject, ObjectMeta } from "./object-meta.ts";

export type Cell = string | number | boolean | null;

export interface ColumnDefinition {
  readonly name: string;
  readonly type: "string" | "integer" | "boolean" | "date";
  /** `name` marks the column that names the object. */
  readonly format: string;
  readonly description: string;
  /** Columns with priority 0 are always shown, those with 1 only with `-o wide`. */
  readonly priority: number;
}

export interface PartialObjectMetadata {
  readonly kind: "PartialObjectMetadata";
  readonly apiVersion: string;
  readonly metadata: ObjectMeta;
}

export interface TableRow {
  readonly cells: readonly Cell[];
  readonly object?: PartialObjectMetadata | ApiObject;
}

export interface Table {
  readonly kind: "Table";
  readonly apiVersion: string;
  readonly metadata: ListMeta;
  readonly columnDefinitions: readonly ColumnDefinition[];
  readonly rows: readonly TableRow[];
}
