/** WATCH: streams the changes of the objects in a collection that match the client's selectors. */
import { ApiError } from "#api/api-error.ts";
import type { ApiWatchEvent } from "#api/exchange.ts";
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import { type Revision, revision, type StoreEvent, type StoreKey } from "#store/types.ts";
import { booleanOption, countOption, resourceVersionOption } from "../routing/query-options.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { readSelected, selectedPrefix, waitForState } from "./list-objects.ts";
import { parseWatchState } from "./list-options.ts";
import { parseSelection, type Selection } from "./selection.ts";
import type { ServerContext, VerbRequest } from "./verb-context.ts";

/** A client without events gets a bookmark after this many revisions, or after `silentMsMax`. */
const silentRevisionsMax = 100;
const silentMsMax = 60_000;

interface WatchPlan {
  readonly resource: AnyResource;
  readonly prefix: StoreKey;
  readonly selection: Selection;
  /** The revision after which events are sent; 0 if the client gave none. */
  readonly after: Revision;
  /** Whether the watch begins with an ADDED event for each existing object. */
  readonly startsWithState: boolean;
  readonly wantsBookmarks: boolean;
  /** Whether the client asked for a bookmark between the initial state and the changes. */
  readonly marksInitialEvents: boolean;
  readonly timeoutMs: number | undefined;
}

/**
 * Opens a watch; throws `ApiError` for an invalid request. The events end when `signal` aborts or `timeoutSeconds` have
 * passed. Iterating throws on any other end, such as `RevisionUnavailableError`.
 */
export async function openWatch(
  context: ServerContext,
  request: VerbRequest,
  signal: AbortSignal,
): Promise<AsyncIterable<ApiWatchEvent>> {
  const plan = planWatch(request);
  const { objects } = context;
  await waitForState(objects, parseWatchState(request.query), signal);
  return watchEvents(context, plan, signal);
}

/** Parses the options of a watch. Throws `ApiError` if they are invalid. */
function planWatch(request: VerbRequest): WatchPlan {
  const { resource, namespace, query } = request;
  if (!resource.verbs.includes("watch")) throw ApiError.methodNotAllowed(resource, "watch");
  const selection = parseSelection(resource, query);
  const after = resourceVersionOption(query) ?? revision(0);
  const timeoutSeconds = countOption(query, "timeoutSeconds") ?? 0;
  return {
    resource,
    prefix: selectedPrefix(resource, namespace, selection),
    selection,
    after,
    startsWithState: query["sendInitialEvents"] === undefined ? after === 0 : booleanOption(query, "sendInitialEvents"),
    wantsBookmarks: booleanOption(query, "allowWatchBookmarks"),
    marksInitialEvents: booleanOption(query, "allowWatchBookmarks") && booleanOption(query, "sendInitialEvents"),
    timeoutMs: timeoutSeconds > 0 ? timeoutSeconds * 1000 : undefined,
  };
}

async function* watchEvents(
  { objects, clock }: ServerContext,
  plan: WatchPlan,
  signal: AbortSignal,
): AsyncGenerator<ApiWatchEvent, void, undefined> {
  const ending = new AbortController();
  const end = () => ending.abort();
  const cancelTimeout = plan.timeoutMs === undefined ? undefined : clock.after(plan.timeoutMs, end);
  signal.addEventListener("abort", end, { once: true });
  if (signal.aborted) end();
  try {
    let told = plan.after === 0 ? objects.reader.revision : plan.after;
    if (plan.startsWithState) {
      const { items, revision: at } = await readSelected(objects, plan.prefix, plan.selection);
      for (const object of items) yield { type: "ADDED", object };
      if (plan.marksInitialEvents) yield bookmarkEvent(plan.resource, at, { "k8s.io/initial-events-end": "true" });
      told = at;
    }
    const progress = plan.wantsBookmarks ? { progress: { clock, everyMs: silentMsMax } } : {};
    const request = { prefix: plan.prefix, after: told, signal: ending.signal, ...progress };
    for await (const batch of objects.reader.watch(request)) {
      // Wait until all pending promises have run, so that the writers of these changes get their responses first.
      await new Promise((resolve) => process.nextTick(resolve));
      if (ending.signal.aborted) return;
      for (const event of batch.events) {
        const seen = toSelectedEvent(objects, plan.selection, event);
        if (seen === undefined) continue;
        yield seen;
        told = event.revision;
      }
      const isDue = batch.events.length === 0 || batch.revision - told >= silentRevisionsMax;
      if (!plan.wantsBookmarks || !isDue) continue;
      yield bookmarkEvent(plan.resource, batch.revision);
      told = batch.revision;
    }
  } finally {
    cancelTimeout?.();
    signal.removeEventListener("abort", end);
  }
}

/** Maps a store event through the selector: ADDED if the object starts to match, DELETED if it stops matching. */
function toSelectedEvent(objects: ObjectStore, selection: Selection, event: StoreEvent): ApiWatchEvent | undefined {
  const { key, revision: at, value, previous } = event;
  if (event.type === "delete") {
    const last = objects.shared.objectAt(key, at, value);
    return selection.matches(last) ? { type: "DELETED", object: last } : undefined;
  }
  const object = objects.shared.objectAt(key, at, value);
  if (selection.isEverything) return { type: previous === undefined ? "ADDED" : "MODIFIED", object };
  // The old state gets the event's revision, because it may be sent as DELETED.
  const before = previous === undefined ? undefined : objects.decode(previous, at);
  const wasSeen = before !== undefined && selection.matches(before);
  if (selection.matches(object)) return { type: wasSeen ? "MODIFIED" : "ADDED", object };
  return wasSeen ? { type: "DELETED", object: before } : undefined;
}

function bookmarkEvent(
  resource: AnyResource,
  at: Revision,
  annotations?: Readonly<Record<string, string>>,
): ApiWatchEvent {
  const metadata = {
    resourceVersion: String(at),
    creationTimestamp: null,
    ...(annotations !== undefined && { annotations }),
  };
  return { type: "BOOKMARK", object: { kind: resource.kind, apiVersion: apiVersionOfResource(resource), metadata } };
}
