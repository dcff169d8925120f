/** LIST: the objects of a collection at one revision, whole or in parts. */
import { ApiError } from "#api/api-error.ts";
import type { ApiList } from "#api/meta/list-meta.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import {
  type KeyValue,
  type RangeRequest,
  type RangeResult,
  type Revision,
  RevisionUnavailableError,
  type StoreKey,
  revision as toRevision,
} from "#store/types.ts";
import { type Piece, WrittenJson } from "../rendering/written-json.ts";
import { encodeContinueToken, type ListPosition } from "../routing/continue-token.ts";
import { limitOption } from "../routing/query-options.ts";
import { collectionPrefix } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { parseListState, type WantedState } from "./list-options.ts";
import { parseSelection, type Selection } from "./selection.ts";
import type { ServerContext, VerbRequest } from "./verb-context.ts";

/** The number of objects in the first read of a list. Later reads take more or fewer, depending on object size. */
const firstPageItems = 4;
const pageItemsMax = 100;
/** The target size of a page. Larger ones would need several socket writes and their own memory from the system. */
const pageLength = 48 * 1024;

interface ListEnd {
  readonly resourceVersion: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
}
export interface ObjectList extends ApiList<ApiObject> {
  readonly metadata: ListEnd;
}

/** Lists the selected objects. Throws `ApiError`: 410 if the requested revision has been compacted. */
export async function listObjects(context: ServerContext, request: VerbRequest): Promise<ObjectList> {
  const { items, end } = await collectPages(await openList(context, request, asObject(context.objects)));
  return { ...listTypeMeta(request.resource), metadata: listMetadata(end), items };
}

/** Like `listObjects`, but returns JSON text. Store errors are thrown while the text is read. */
export async function listObjectsText(context: ServerContext, request: VerbRequest): Promise<WrittenJson> {
  const { objects } = context;
  const pages = await openList(context, request, asJson(objects));
  return new WrittenJson(listPieces(`${JSON.stringify(listTypeMeta(request.resource)).slice(0, -1)},"items":[`, pages));
}

/** Streams a list as JSON after `before`, page by page. The metadata comes last, as it is known only then. */
async function* listPieces(before: string, pages: AsyncIterable<Page<Buffer>>): AsyncGenerator<Piece, void, undefined> {
  let opening = before;
  let isFirstItem = true;
  for await (const { items, end } of pages) {
    const closing = end === undefined ? "" : `],"metadata":${JSON.stringify(listMetadata(end))}}\n`;
    yield { bytes: joinItems(opening, isFirstItem, items, closing), isLast: end !== undefined };
    opening = "";
    isFirstItem &&= items.length === 0;
  }
}

const comma = 0x2c;

/** Joins JSON lines with commas, between `before` and `after`. The list's very first item gets no comma. */
function joinItems(before: string, isFirstItem: boolean, items: readonly Buffer[], after: string): Buffer {
  // Each item ends with a line break, which is overwritten by its comma.
  const itemBytes = items.reduce((sum, { length }) => sum + length, 0);
  const joined = Buffer.allocUnsafeSlow(Buffer.byteLength(before) + itemBytes + Buffer.byteLength(after));
  let at = joined.write(before);
  for (const [index, item] of items.entries()) {
    if (index > 0 || !isFirstItem) joined[at++] = comma;
    at += item.copy(joined, at, 0, item.length - 1);
  }
  return joined.subarray(0, at + joined.write(after, at));
}

function listTypeMeta(resource: AnyResource) {
  return { kind: `${resource.kind}List`, apiVersion: apiVersionOfResource(resource) };
}

function listMetadata({ revision, next, remaining = 0 }: PageEnd): ListEnd {
  return {
    resourceVersion: String(revision),
    ...(next !== undefined && { continue: encodeContinueToken(next) }),
    ...(remaining > 0 && { remainingItemCount: remaining }),
  };
}

/** The representation of a list's items. */
interface Form<Item> {
  take(found: KeyValue): Item;
  /** Returns a cached item without reading the stored value. */
  readonly kept?: ((key: StoreKey, revision: Revision) => (Item & { readonly length: number }) | undefined) | undefined;
}

function asObject({ shared }: ObjectStore): Form<ApiObject> {
  return { take: ({ key, modRevision, value }) => shared.objectAt(key, modRevision, value) };
}

function asJson({ json, keptJson }: ObjectStore): Form<Buffer> {
  return { take: ({ key, modRevision, value }) => json(key, modRevision, value), kept: keptJson };
}

/** Waits until this voter has the requested revision, then returns the list's pages. Throws `ApiError`. */
async function openList<Item>(
  { objects }: ServerContext,
  { resource, namespace, query, signal }: VerbRequest,
  form: Form<Item>,
): Promise<AsyncIterable<Page<Item>>> {
  const selection = parseSelection(resource, query);
  const prefix = selectedPrefix(resource, namespace, selection);
  const limit = limitOption(query);
  const wanted = parseListState(query, prefix);
  await waitForState(objects, wanted, signal);
  const reading = { objects, prefix, selection, form, limit };
  if (wanted.type === "exact") return readPages(reading, { revision: wanted.revision });
  return wanted.type === "rest" ? readRemainingPages(reading, wanted.position) : readPages(reading, {});
}

/**
 * The key range of the selected objects, as narrow as possible, so that one object is found without reading the others.
 */
export function selectedPrefix(resource: AnyResource, namespace: string | undefined, selection: Selection): StoreKey {
  const isOnePlace = !resource.namespaced || namespace !== undefined;
  return `${collectionPrefix(resource, namespace)}${isOnePlace ? (selection.name ?? "") : ""}`;
}

/** Waits until this voter has the requested revision. Throws `ApiError` (410) if the fleet does not have it. */
export async function waitForState(
  objects: ObjectStore,
  wanted: WantedState,
  signal: AbortSignal | undefined,
): Promise<void> {
  switch (wanted.type) {
    case "latest":
      return objects.barrier(signal);
    case "any":
      return;
    case "rest":
      return waitForRevision(objects, wanted.position.revision, signal);
    case "exact":
    case "notOlderThan":
      return waitForRevision(objects, wanted.revision, signal);
  }
}

/** Waits for a revision: undefined means the latest, 0 any. Throws `ApiError` (410) if the fleet does not have it. */
export async function waitForRevision(
  objects: ObjectStore,
  asked: Revision | undefined,
  signal: AbortSignal | undefined,
): Promise<void> {
  if (asked === undefined || asked > objects.reader.revision) await objects.barrier(signal);
  if (asked !== undefined && asked > objects.reader.revision) {
    throw ApiError.expired(`resource version ${asked} is unknown to this fleet: list again without it`);
  }
}

/** The parameters of a list: which objects to read, in which form, and how many at most. */
interface Reading<Item> {
  readonly objects: ObjectStore;
  readonly prefix: StoreKey;
  readonly selection: Selection;
  readonly form: Form<Item>;
  readonly limit: number | undefined;
}

interface ListStart {
  readonly revision?: Revision;
  readonly after?: StoreKey;
}

interface Page<Item> {
  readonly items: readonly Item[];
  /** The list's metadata; set only on the last page. */
  readonly end?: PageEnd;
}

interface PageEnd {
  readonly revision: Revision;
  /** Where the list continues, if the limit cut it short. */
  readonly next?: ListPosition;
  /** The number of remaining objects, if all are selected and the store counts them. */
  readonly remaining?: number | undefined;
}

/** In a continue token, this revision means: read the rest of the list at the latest revision. */
const latestRevision = toRevision(0);

async function* readRemainingPages<Item>(
  reading: Reading<Item>,
  { revision, after }: ListPosition,
): AsyncGenerator<Page<Item>, void, undefined> {
  try {
    yield* readPages(reading, revision === 0 ? { after } : { revision, after });
  } catch (thrown) {
    if (!(thrown instanceof RevisionUnavailableError)) throw thrown;
    // Offer a token that continues at the latest revision, so that the client need not start over.
    throw ApiError.continueExpired(encodeContinueToken({ revision: latestRevision, after }));
  }
}

/** Reads the selected objects at this voter's current revision. */
export async function readSelected(
  objects: ObjectStore,
  prefix: StoreKey,
  selection: Selection,
): Promise<{ readonly items: readonly ApiObject[]; readonly revision: Revision }> {
  const reading = { objects, prefix, selection, form: asObject(objects), limit: undefined };
  const { items, end } = await collectPages(readPages(reading, {}));
  return { items, revision: end.revision };
}

async function collectPages<Item>(
  pages: AsyncIterable<Page<Item>>,
): Promise<{ readonly items: readonly Item[]; readonly end: PageEnd }> {
  const items: Item[] = [];
  for await (const page of pages) {
    items.push(...page.items);
    if (page.end !== undefined) return { items, end: page.end };
  }
  throw new Error("a list ends with its last page");
}

/** Yields pages at one revision, until the limit is reached or no object is left. */
async function* readPages<Item>(reading: Reading<Item>, start: ListStart): AsyncGenerator<Page<Item>, void, undefined> {
  const { prefix, selection, limit = Number.POSITIVE_INFINITY } = reading;
  const { isEverything } = selection;
  let { revision, after } = start;
  let pageItems = firstPageItems;
  for (let left = limit; ;) {
    const request = {
      prefix,
      limit: isEverything ? Math.min(pageItems, left) : pageItems,
      ...(after !== undefined && { after }),
      ...(revision !== undefined && { revision }),
      ...(isEverything && left <= pageItems && { counts: true }),
    };
    const { page, items, length, passed } =
      (await cachedPage(reading, request)) ?? (await readPage(reading, request, left));
    const isCut = passed < page.items.length;
    revision = page.revision;
    after = page.items[passed - 1]?.key ?? after;
    pageItems = Math.min(pageItemsMax, Math.max(1, Math.floor((pageLength * page.items.length) / (length + 1))));
    left -= items.length;
    const isOver = isCut || left === 0;
    if (isOver && (isCut || page.more)) {
      const next = { revision, after: after ?? prefix };
      yield { items, end: { revision, next, remaining: isCut ? undefined : page.remaining } };
      return;
    }
    if (!page.more) {
      yield { items, end: { revision } };
      return;
    }
    yield { items };
  }
}

interface TakenPage<Item> {
  readonly page: RangeResult;
  readonly items: readonly Item[];
  /** The total size of the page's objects. */
  readonly length: number;
  /** How many of the page's objects were examined. */
  readonly passed: number;
}

/** Reads one page from the store, and returns at most `itemsMax` objects that match the selection. */
async function readPage<Item>(
  { objects, selection, form }: Reading<Item>,
  request: RangeRequest,
  itemsMax: number,
): Promise<TakenPage<Item>> {
  const page = await objects.reader.range(request);
  const items: Item[] = [];
  let passed = 0;
  for (const found of page.items) {
    if (items.length === itemsMax) break;
    const { key, modRevision, value } = found;
    if (selection.isEverything || selection.matches(objects.shared.objectAt(key, modRevision, value)))
      items.push(form.take(found));
    passed += 1;
  }
  return { page, items, length: page.items.reduce((sum, { value }) => sum + value.length, 0), passed };
}

/** Builds a page if all its items are cached. Reading their values from disk would double a repeated list's cost. */
async function cachedPage<Item>(
  { objects, selection, form: { kept } }: Reading<Item>,
  request: RangeRequest,
): Promise<TakenPage<Item> | undefined> {
  if (kept === undefined || !selection.isEverything) return undefined;
  const page = await objects.reader.range({ ...request, keysOnly: true });
  const items: Item[] = [];
  let length = 0;
  for (const { key, modRevision } of page.items) {
    const item = kept(key, modRevision);
    if (item === undefined) return undefined;
    items.push(item);
    length += item.length;
  }
  return { page, items, length, passed: items.length };
}
