/** Renders an answer in the requested form: the object itself, a Table, or metadata alone. */
import type { ApiWatchEvent } from "#api/exchange.ts";
import type { ApiList } from "#api/meta/list-meta.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import type { Table, TableRow } from "#api/meta/table.ts";
import type { AnyResource } from "#api/resource.ts";
import type { ResponseForm } from "../http/accept.ts";

/** How much of the object each Table row includes. kubectl asks for `Object` when it sorts. */
export type IncludedObject = "None" | "Metadata" | "Object";

export interface Rendering {
  readonly form: ResponseForm;
  readonly included: IncludedObject;
  /** A Table has the columns for programs. */
  readonly asValues?: boolean;
}

/** Renders an object or list of `resource` in the requested form. A `Status` is returned unchanged. */
export function renderBody(
  resource: AnyResource | undefined,
  body: unknown,
  rendering: Rendering,
  nowMs: number,
): unknown {
  const { form } = rendering;
  if (form.form === "plain" || resource === undefined) return body;
  const whole = asListOrObject(body, resource);
  if (whole === undefined) return body;
  if (form.form === "table") return tableOf(resource, whole, form.version, rendering, nowMs);
  if (whole.type === "object") return partialMetadata(whole.object, form.version);
  const { list } = whole;
  return {
    kind: "PartialObjectMetadataList",
    apiVersion: `meta.k8s.io/${form.version}`,
    metadata: list.metadata,
    items: list.items.map((object) => partialMetadata(object, form.version)),
  };
}

/** Renders the object of each watch event in the requested form. */
export function renderEvents(
  resource: AnyResource | undefined,
  events: AsyncIterable<ApiWatchEvent>,
  rendering: Rendering,
  nowMs: () => number,
): AsyncIterable<ApiWatchEvent> {
  return rendering.form.form === "plain" ? events : renderEachEvent(resource, events, rendering, nowMs);
}

async function* renderEachEvent(
  resource: AnyResource | undefined,
  events: AsyncIterable<ApiWatchEvent>,
  rendering: Rendering,
  nowMs: () => number,
): AsyncGenerator<ApiWatchEvent, void, undefined> {
  for await (const { type, object } of events) {
    yield { type, object: renderBody(resource, object, rendering, nowMs()) };
  }
}

type ListOrObject =
  | { readonly type: "list"; readonly list: ApiList<ApiObject> }
  | { readonly type: "object"; readonly object: ApiObject };

/** Classifies a reply by its `kind`. The casts are safe because the server made the reply itself. */
function asListOrObject(body: unknown, { kind }: AnyResource): ListOrObject | undefined {
  if (!isPlainObject(body)) return undefined;
  if (body["kind"] === kind) return { type: "object", object: body as unknown as ApiObject };
  if (body["kind"] === `${kind}List`) return { type: "list", list: body as unknown as ApiList<ApiObject> };
  return undefined;
}

function tableOf(
  resource: AnyResource,
  whole: ListOrObject,
  version: string,
  { included, asValues }: Rendering,
  nowMs: number,
): Table {
  const objects = whole.type === "list" ? whole.list.items : [whole.object];
  const { resourceVersion } = whole.type === "list" ? whole.list.metadata : whole.object.metadata;
  const columns = asValues ? resource.valueColumns() : resource.columns;
  return {
    kind: "Table",
    apiVersion: `meta.k8s.io/${version}`,
    metadata: whole.type === "list" ? whole.list.metadata : { resourceVersion },
    columnDefinitions: columns,
    rows: objects.map((object): TableRow => {
      const cells = isBookmark(object) ? columns.map(() => null) : resource.row(object, nowMs, asValues);
      if (included === "None") return { cells };
      return { cells, object: included === "Object" ? object : rowMetadata(object, version) };
    }),
  };
}

/** Whether the object is a watch bookmark, which has only a resourceVersion and so no values for columns. */
function isBookmark({ metadata }: ApiObject): boolean {
  return metadata.name === undefined;
}

/** Returns a row's metadata without managed fields, which are half of its size and are never shown. */
function rowMetadata(object: ApiObject, version: string) {
  const { managedFields: _, ...metadata } = object.metadata;
  return partialMetadata({ ...object, metadata }, version);
}

function partialMetadata({ metadata }: ApiObject, version: string) {
  return { kind: "PartialObjectMetadata", apiVersion: `meta.k8s.io/${version}`, metadata } as const;
}
