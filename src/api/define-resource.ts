/** Builds the `Resource` of a kind from a definition that lists only the kind's specific behavior. */

import { sameJson } from "#lib/same-json.ts";
import type { ApiObject } from "./meta/object-meta.ts";
import type { Cell, ColumnDefinition } from "./meta/table.ts";
import type { Backing, Resource, ScaleAccess } from "./resource.ts";
import type { Subresource, Verb } from "./subresources.ts";
import type { Cause } from "./validation/cause.ts";
import { dnsSubdomain, type TextRule } from "./validation/names.ts";
import { validateObjectMeta, validateObjectMetaUpdate, validateSubmittedMeta } from "./validation/object-meta.ts";

export interface Column<T> {
  readonly name: string;
  readonly type?: ColumnDefinition["type"];
  readonly description: string;
  /** Shown with `-o wide` only. */
  readonly wide?: boolean;
  cell(object: T, nowMs: number): Cell;
  /** For a cell that only people can read, such as `5m` or `2/3`: the columns that programs get instead, by name. */
  readonly values?: Readonly<Record<string, (object: T) => Cell | undefined>>;
}

/** Objects whose status is a subresource. */
type WithStatus = ApiObject & { readonly status: unknown };

interface Common<T extends ApiObject> {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  /** For Bramble's own kinds: the part of Bramble that acts on their objects, for `docs/kinds.md`. */
  readonly usedBy?: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly namespaced: boolean;
  readonly schema: Resource<T>["schema"];
  /** Where the objects are kept. Defaults to `store`. */
  readonly backing?: Backing;
  /** Subresources other than `status` and `scale`. */
  readonly subresources?: readonly Subresource[];
  readonly columns: readonly Column<T>[];
  readonly nameRule?: TextRule;
  /** Validation beyond types and metadata. It may skip the parts that the object shares with `current`. */
  validate?(object: T, current?: T): readonly Cause[];
  /** Validates objects from clients against rules that stored objects may break. */
  validateSubmitted?(object: T): readonly Cause[];
  readonly answersWithDeleted?: true;
  /** Warnings about valid fields without effect. */
  warnings?(object: T): readonly string[];
  /** Warnings sent to clients that read the object by its name. */
  readWarnings?(object: T): readonly string[];
  readonly reservedPods?: NonNullable<Resource<T>["reservedPods"]>;
  /** Refuses changes of immutable fields. */
  validateUpdate?(next: T, current: T): readonly Cause[];
  /** Keeps server-assigned values when an update omits them. */
  restore?(next: T, current: T): T;
  /** Sets further fields at creation. */
  complete?(object: T): T;
  /** Computes derived fields whenever the object is written. */
  derive?(object: T): T;
  /** Returns the part of the object whose changes increment `metadata.generation`. */
  desired?(object: T): unknown;
  readonly scale?: ScaleAccess<T>;
  /** The fields for field selectors, besides `metadata.name` and `metadata.namespace`. */
  readonly fields?: Readonly<Record<string, (object: T) => string | undefined>>;
}

export type ResourceDefinition<T extends ApiObject> = Common<T> & {
  /** The status of a new object, for kinds whose status is a subresource. */
  initialStatus?(object: T): T extends WithStatus ? T["status"] : never;
};

const allVerbs: readonly Verb[] = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"];
const verbsOf: Readonly<Record<Backing, readonly Verb[]>> = {
  store: allVerbs,
  events: allVerbs,
  measured: ["get", "list"],
  binding: ["create"],
  review: ["create"],
};

export function defineResource<T extends ApiObject>(definition: ResourceDefinition<T>): Resource<T> {
  const {
    group,
    version,
    kind,
    plural,
    namespaced,
    schema,
    columns,
    nameRule = dnsSubdomain,
    backing = "store",
    initialStatus,
  } = definition;
  const derive = (object: T): T => definition.derive?.(object) ?? object;
  const withStatusOf = (object: T, source: T): T =>
    initialStatus === undefined ? object : { ...object, status: "status" in source ? source.status : undefined };
  const fields: (readonly [string, (object: T) => string | undefined])[] = [
    ["metadata.name", (object) => object.metadata.name],
    ...(namespaced ? [["metadata.namespace", (object: T) => object.metadata.namespace] as const] : []),
    ...Object.entries(definition.fields ?? {}),
  ];
  return {
    group,
    version,
    kind,
    plural,
    singular: kind.toLowerCase(),
    usedBy: definition.usedBy,
    shortNames: definition.shortNames ?? [],
    categories: definition.categories ?? [],
    namespaced,
    schema,
    backing,
    verbs: verbsOf[backing],
    ...(definition.scale === undefined ? {} : { scale: definition.scale }),
    subresources: [
      ...(definition.scale === undefined ? [] : (["scale"] as const)),
      ...(initialStatus === undefined ? [] : (["status"] as const)),
      ...(definition.subresources ?? []),
    ],
    columns: columns.map(columnDefinition),
    valueColumns: () => columns.flatMap(toValueColumns).map(columnDefinition),
    row: (object, nowMs, asValues) =>
      (asValues ? columns.flatMap(toValueColumns) : columns).map((column) => column.cell(object, nowMs)),
    validate: (object, current) => [
      ...validateObjectMeta(object.metadata, namespaced, nameRule),
      ...(definition.validate?.(object, current) ?? []),
    ],
    validateSubmitted: (object) => [
      ...validateSubmittedMeta(object.metadata),
      ...(definition.validateSubmitted?.(object) ?? []),
    ],
    ...(definition.answersWithDeleted && { answersWithDeleted: true }),
    ...(definition.warnings !== undefined && { warnings: definition.warnings }),
    ...(definition.readWarnings !== undefined && { readWarnings: definition.readWarnings }),
    ...(definition.reservedPods !== undefined && { reservedPods: definition.reservedPods }),
    validateUpdate: (next, current) => [
      ...validateObjectMetaUpdate(next.metadata, current.metadata),
      ...(definition.validateUpdate?.(next, current) ?? []),
    ],
    derive,
    prepareForCreate(object) {
      const { generation: _, deletionTimestamp: __, deletionGracePeriodSeconds: ___, ...metadata } = object.metadata;
      const born = {
        ...object,
        metadata: definition.desired === undefined ? metadata : { ...metadata, generation: 1 },
      };
      const completed = derive(definition.complete?.(born) ?? born);
      return initialStatus === undefined ? completed : { ...completed, status: initialStatus(completed) };
    },
    prepareForUpdate(next, current) {
      const derived = withStatusOf(derive(definition.restore?.(next, current) ?? next), current);
      const restored = { ...derived, metadata: mergeServerMetadata(next, current) };
      if (definition.desired === undefined || sameJson(definition.desired(restored), definition.desired(current)))
        return restored;
      return { ...restored, metadata: { ...restored.metadata, generation: (current.metadata.generation ?? 0) + 1 } };
    },
    prepareForStatusUpdate(next, current) {
      const { resourceVersion = current.metadata.resourceVersion, managedFields } = next.metadata;
      const metadata = {
        ...current.metadata,
        resourceVersion,
        ...(managedFields === undefined ? {} : { managedFields }),
      };
      return withStatusOf({ ...current, metadata }, next);
    },
    selectableFieldNames: fields.map(([path]) => path),
    selectableFields: (object) => new Map(fields.map(([path, read]) => [path, read(object) ?? ""])),
  };
}

/** Keeps the server-managed metadata on update, and also name, namespace and uid if the client omitted them. */
function mergeServerMetadata(next: ApiObject, current: ApiObject): ApiObject["metadata"] {
  const { creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds, generation, uid, namespace } =
    current.metadata;
  return {
    ...next.metadata,
    name: next.metadata.name === "" ? current.metadata.name : next.metadata.name,
    namespace: next.metadata.namespace ?? namespace,
    uid: next.metadata.uid ?? uid,
    creationTimestamp,
    deletionTimestamp,
    deletionGracePeriodSeconds,
    generation,
  };
}

function columnDefinition<T>({ name, type = "string", description, wide = false }: Column<T>): ColumnDefinition {
  return { name, type, format: name === "Name" ? "name" : "", description, priority: wide ? 1 : 0 };
}

function toValueColumns<T>(column: Column<T>): readonly Column<T>[] {
  if (column.values === undefined) return [column];
  return Object.entries(column.values).map(([name, read]) => ({
    ...column,
    name,
    cell: (object) => read(object) ?? null,
  }));
}
