/** The API server without its transport. All requests pass here, both HTTPS and in-process ones. */

import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiRequest, ApiTransport, ApiWatchEvent, Identity } from "#api/exchange.ts";
import { withKindRules } from "#api/kind-rules.ts";
import type { KindTable } from "#api/kind-table.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { decodePath } from "#api/resource-path.ts";
import { fieldEquals } from "#api/selectors/field-selector.ts";
import { defaultServiceCidr } from "#api/services/service-range.ts";
import type { Clock } from "#lib/clock.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { admissionSteps } from "./admission/admission-steps.ts";
import { checkPodEntry } from "./admission/author-security.ts";
import { DefaultPriority } from "./admission/default-priority.ts";
import { ServiceHoldings } from "./admission/service-holdings.ts";
import { AdmissionWebhooks } from "./admission/webhooks/admission-webhooks.ts";
import { AggregatedApis } from "./aggregation/aggregated-apis.ts";
import { Aggregator } from "./aggregation/aggregator.ts";
import { cacheFrontProxyCertificate, type FrontProxyPair } from "./aggregation/front-proxy.ts";
import type { ApiPlugin } from "./api-plugin.ts";
import type { AuditOptions } from "./audit/audit-log.ts";
import { type Access, createAccess } from "./authorization/create-access.ts";
import { toFilteredRequest } from "./authorization/filtered-request.ts";
import { convertedObjects } from "./custom-kinds/conversion/converted-objects.ts";
import { VersionConverter } from "./custom-kinds/conversion/version-converter.ts";
import { ServedKinds } from "./custom-kinds/served-kinds.ts";
import { type ContextOf, dispatch, toVerbRequest } from "./dispatch.ts";
import { toErrorStatus } from "./error-reply.ts";
import { EventStore } from "./events/event-store.ts";
import { recordEvent } from "./events/record-event.ts";
import { Extensions } from "./extensions/extensions.ts";
import type { ExtensionTransport } from "./extensions/ports.ts";
import { parseRoute } from "./routing/route.ts";
import type { ObjectStore } from "./storage/object-store.ts";
import { createObjectStore } from "./storage/object-store.ts";
import { jsonLine } from "./storage/shared-json.ts";
import { MeasuredKinds } from "./usage/measured-kinds.ts";
import type { ServerContext, WriteListener } from "./verbs/verb-context.ts";
import { openWatch } from "./verbs/watch-objects.ts";

export interface RequestOptions {
  /** The Raft term of the controller that writes. The write is refused once a later leader has taken over. */
  readonly fence?: number;
  readonly signal?: AbortSignal;
  /** Called before the request waits for another program, such as a webhook. */
  readonly stepAside?: () => void;
  /** Set for clients in this process: their requests pause when a turn of the event loop has lasted long. */
  readonly isInProcess?: boolean;
}

/** An exec, attach, port-forward or proxy connection to a pod, a Service or a board. */
export interface Connection {
  readonly resource: AnyResource;
  readonly subresource: "attach" | "exec" | "portforward" | "proxy";
  readonly namespace: string | undefined;
  readonly name: string;
  /** The connection's options, such as `PodExecOptions`. */
  readonly options: { readonly apiVersion: string; readonly kind: string };
}

/** Handles API requests. Objects in replies are shared, so callers must not change them. */
export interface ApiServer {
  /** Passes requests on to the extensions that serve further APIs. */
  readonly aggregator: Aggregator;
  /** Authentication and authorization for requests over HTTPS; requests of this process need none. */
  readonly access: Access;
  readonly kinds: ServedKinds;
  readonly plugins: readonly ApiPlugin[];
  /** Handles a request with a decoded path. API errors come as replies; rejects only if the signal aborts. */
  request(request: ApiRequest, identity: Identity, options?: RequestOptions): Promise<ApiReply>;
  /** Opens a watch. Opening may throw, but later errors come as a final `ERROR` event. */
  openWatch(request: ApiRequest, identity: Identity, signal: AbortSignal): Promise<AsyncIterable<ApiWatchEvent>>;
  /** Like `openWatch`, but any failure becomes a final `ERROR` event with a `Status`. */
  watch(request: ApiRequest, identity: Identity, signal: AbortSignal): AsyncIterable<ApiWatchEvent>;
  /** Asks the admission webhooks for connections; returns their notes for the audit log. Throws `ApiError`. */
  admitConnection(
    connection: Connection,
    identity: Identity,
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, string>>>;
  /** A transport for an in-process client, with percent-encoded paths. `fence` is the term of its writes. */
  asTransport(identity: Identity, fence?: number): ApiTransport;
}

export interface ApiServerOptions {
  readonly store: ReplicatedStore;
  readonly kinds: KindTable;
  readonly plugins: readonly ApiPlugin[];
  /** The store of events. By default the server has a private one, not shared with other voters. */
  readonly events?: EventStore;
  /** Opens streams to the boards, for their resource usage. */
  readonly boards?: BoardStreams;
  /** Whether a voter is reachable. Used for voters that have no Node object. */
  readonly hearsVoter?: (id: string) => boolean;
  /** Reaches webhooks, aggregated APIs and OpenID Connect providers; without it, none can be reached. */
  readonly extensionTransport?: ExtensionTransport;
  /** Signs this server's client certificate for extensions; without it, no extension is called. */
  readonly signFrontProxy?: () => Promise<FrontProxyPair>;
  /** Enables the audit log of HTTPS requests; off by default. */
  readonly audit?: AuditOptions;
  /** The range of the Services' addresses; `defaultServiceCidr` unless given. */
  readonly serviceCidr?: string | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Returns a new, unique UUID. */
  readonly newUid: () => string;
  /** Called with each stored object before it is shared; tests use this to freeze it. */
  readonly prepareShared?: (object: ApiObject) => ApiObject;
}

export function createApiServer(options: ApiServerOptions): ApiServer {
  const { store, plugins, clock, random, log, newUid, prepareShared } = options;
  const fleet = createObjectStore(store, clock, prepareShared);
  const extensions = new Extensions(fleet, options.extensionTransport);
  const streams = plugins.flatMap((plugin) => plugin.streams ?? []);
  const hiding = plugins.flatMap((plugin) => plugin.isHiddenFromBoard ?? []);
  const kindRules = plugins.flatMap((plugin) => plugin.kindRules ?? []);
  const access = createAccess({ store, objects: fleet, extensions, streams, hiding, audit: options.audit, clock, log });
  const kinds = new ServedKinds(fleet, withKindRules(options.kinds, kindRules));
  const converter = new VersionConverter(extensions, newUid);
  const context: ServerContext = {
    measured: new MeasuredKinds(store, fleet, options),
    objects: fleet,
    fleet,
    steps: admissionSteps(plugins),
    builtInKinds: options.kinds,
    listKinds: () => kinds.all(),
    members: () => store.members,
    access,
    extensions,
    clock,
    random,
    newUid,
    turns: new KeyedMutex(),
    holdings: new ServiceHoldings(fleet, log),
    defaultPriority: new DefaultPriority(fleet, log),
    serviceCidr: options.serviceCidr ?? defaultServiceCidr,
    webhooks: new AdmissionWebhooks({
      objects: fleet,
      kinds,
      extensions,
      newUid,
      log,
      authorizer: access.authorizer,
      convert: (from, to, object) => converter.convertObject(from, to, object),
    }),
  };
  const events = options.events ?? new EventStore(clock, random);
  const eventContext = { ...context, objects: createObjectStore(events, clock, prepareShared) };
  const contextOf: ContextOf = (resource, stepAside = () => {}) => {
    const kept = resource.backing === "events" ? eventContext : context;
    const objects = storeForVersion(resource, convertedObjects(resource, kept.objects, converter, stepAside));
    return objects === kept.objects ? kept : { ...kept, objects };
  };

  const signFrontProxy = options.signFrontProxy ?? (() => Promise.reject(new Error("this server has no certificate")));
  const aggregator = new Aggregator(
    new AggregatedApis(fleet, options.kinds),
    extensions,
    cacheFrontProxyCertificate(signFrontProxy, clock),
  );
  const dispatching = { kinds, apis: aggregator.apis, contextOf };
  const filteredRoutes = new Map(plugins.flatMap((plugin) => Object.entries(plugin.filteredRoutes ?? {})));
  const writeListeners = plugins.filter((plugin) => plugin.onWritten !== undefined);
  const tellPlugins =
    (isInProcess: boolean): WriteListener =>
    (write) => {
      // The write is stored, so its client must not hear of a failure.
      for (const plugin of writeListeners)
        Promise.try(() => plugin.onWritten?.({ ...write, isInProcess })).catch((error: unknown) =>
          log.error("a plugin has failed after a write", { err: error }),
        );
    };
  const server: ApiServer = {
    access,
    aggregator,
    kinds,
    plugins,

    async request(request, identity, { fence, signal, isInProcess, stepAside = () => {} } = {}) {
      const notes = new WarningsAndAuditNotes();
      try {
        const filtered = request.method === "GET" ? filteredRoutes.get(request.path) : undefined;
        if (filtered !== undefined)
          return {
            status: 200,
            body: await filtered(toFilteredRequest(request.query ?? {}, identity, access.authorizer)),
          };
        const aggregated = await aggregator.apis.findByPath(request.path);
        if (aggregated !== undefined) {
          stepAside();
          return await aggregator.request(aggregated, request, identity, signal);
        }
        const { warn, note } = notes;
        const onWritten = tellPlugins(isInProcess === true);
        const caller = { identity, fence, signal, stepAside, warn, note, answers: new Map(), isInProcess, onWritten };
        return notes.addTo(await dispatch(dispatching, request, caller));
      } catch (thrown) {
        if (signal?.aborted) throw signal.reason;
        const { code, status } = toErrorStatus(thrown, log);
        return notes.addTo({ status: code, body: status });
      }
    },

    async openWatch(request, identity, signal) {
      const aggregated = await aggregator.apis.findByPath(request.path);
      if (aggregated !== undefined) return aggregator.watch(aggregated, request, identity, signal);
      const route = parseRoute(request.path);
      if (route?.type !== "resource" || route.path.subresource !== undefined) throw ApiError.noSuchPath();
      const { name } = route.path;
      const verb = await toVerbRequest(kinds, request, route.path, {
        identity,
        fence: undefined,
        signal,
        warn: () => {},
        note: () => {},
        stepAside: () => {},
        answers: new Map(),
      });
      // A watch of one object is a watch of its collection that selects its name.
      const query =
        name === undefined ? verb.query : { ...verb.query, fieldSelector: fieldEquals("metadata.name", name) };
      const events = await openWatch(contextOf(verb.resource), { ...verb, query }, signal);
      return withErrorEvent(events, signal, log);
    },

    async *watch(request, identity, signal) {
      try {
        yield* await server.openWatch(request, identity, signal);
      } catch (thrown) {
        if (!signal.aborted) yield { type: "ERROR", object: toErrorStatus(thrown, log).status };
      }
    },

    async admitConnection({ options, ...place }, identity, signal) {
      const notes = new Map<string, string>();
      const note = (key: string, value: string) => void notes.set(key, value);
      const common = {
        identity,
        signal,
        note,
        stepAside: () => {},
        warn: () => {},
        answers: new Map(),
        query: {},
        dryRun: false,
      };
      const object = { ...options, metadata: { name: place.name } };
      const request = { ...place, ...common, operation: "CONNECT", object } as const;
      await checkPodEntry(context, request);
      await context.webhooks.callAllWebhooks(request);
      return Object.fromEntries(notes);
    },

    asTransport: (identity, fence) => ({
      request: (request, signal) =>
        server.request({ ...request, path: decodePath(request.path) }, identity, {
          isInProcess: true,
          ...(fence !== undefined && { fence }),
          ...(signal !== undefined && { signal }),
        }),
      watch: (request, signal) => server.watch({ ...request, path: decodePath(request.path) }, identity, signal),
      recordEvent: (event, signal) => recordEvent(context, events, event, signal),
    }),
  };
  return server;
}

/** The warnings for a request's client and the notes for its audit log. Most requests have neither. */
class WarningsAndAuditNotes {
  /** A retried verb repeats its warnings; the set removes duplicates. */
  #warnings: Set<string> | undefined;
  #notes: Record<string, string> | undefined;

  readonly warn = (text: string): void => {
    this.#warnings ??= new Set();
    this.#warnings.add(text);
  };

  readonly note = (key: string, value: string): void => {
    this.#notes ??= {};
    this.#notes[key] = value;
  };

  addTo(reply: ApiReply): ApiReply {
    const warned = this.#warnings === undefined ? reply : { ...reply, warnings: [...this.#warnings] };
    return this.#notes === undefined ? warned : { ...warned, notes: this.#notes };
  }
}

/** Passes watch events on, and turns a thrown error into a final `ERROR` event. */
async function* withErrorEvent(
  events: AsyncIterable<ApiWatchEvent>,
  signal: AbortSignal,
  log: Logger,
): AsyncGenerator<ApiWatchEvent, void, undefined> {
  try {
    yield* events;
  } catch (thrown) {
    if (!signal.aborted) yield { type: "ERROR", object: toErrorStatus(thrown, log).status };
  }
}

/** Wraps a store so that reads return objects in the API version of `resource`. Writes need no wrapping. */
function storeForVersion({ conversion }: AnyResource, objects: ObjectStore): ObjectStore {
  if (conversion === undefined) return objects;
  const { fromStored } = conversion;
  return {
    reader: objects.reader,
    shared: { objectAt: (key, revision, value) => fromStored(objects.shared.objectAt(key, revision, value)) },
    json: (key, revision, value) => jsonLine(JSON.stringify(fromStored(objects.shared.objectAt(key, revision, value)))),
    decode: (value, revision) => fromStored(objects.decode(value, revision)),
    async get(key) {
      const found = await objects.get(key);
      return found && { ...found, object: fromStored(found.object) };
    },
    barrier: (signal) => objects.barrier(signal),
    commit: (txn, signal) => objects.commit(txn, signal),
  };
}
