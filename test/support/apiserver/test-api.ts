/** The API server in one process over a real state machine, with time that stands still. */
import { randomUUID } from "node:crypto";
import type { ApiReply, ApiRequest, ApiWatchEvent } from "#api/exchange.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { type ApiServer, type ApiServerOptions, createApiServer } from "#apiserver/api-server.ts";
import type { AuditOptions } from "#apiserver/audit/audit-log.ts";
import { ensureServiceAccountKey } from "#apiserver/authentication/service-account-key.ts";
import { ensureBootstrapObjects } from "#apiserver/bootstrap-objects.ts";
import { EventStore } from "#apiserver/events/event-store.ts";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { SingleVoterStore } from "#test/support/single-voter-store.ts";

export const administrator = { user: "admin", groups: ["system:masters"] };

/** Any answer, read loosely: tests say what they expect of it. */
// biome-ignore lint/suspicious/noExplicitAny: the assertions are the types
export type Loose = any;

export interface LooseReply {
  readonly status: number;
  readonly body: Loose;
  readonly warnings?: readonly string[];
}

/** How the server reaches webhooks and aggregated APIs, and the plugins that need its store. */
export interface ExtensionOptions extends Pick<ApiServerOptions, "extensionTransport" | "signFrontProxy"> {
  readonly addPlugins?: (store: SingleVoterStore, clock: VirtualClock) => readonly ApiPlugin[];
}

export class TestApi {
  readonly api: ApiServer;
  readonly store: SingleVoterStore;
  readonly clock: VirtualClock;

  private constructor(api: ApiServer, store: SingleVoterStore, clock: VirtualClock) {
    this.api = api;
    this.store = store;
    this.clock = clock;
  }

  /** With the objects that every fleet has. */
  static async open(
    seed = 1,
    audit?: AuditOptions,
    boards?: BoardStreams,
    { addPlugins, ...extensions }: ExtensionOptions = {},
  ): Promise<TestApi> {
    const store = await SingleVoterStore.open();
    const clock = new VirtualClock();
    const prepareShared = frozen;
    const random = seededRandom(seed);
    const events = new EventStore(clock, random);
    const log = silentLogger;
    const options = { ...(audit && { audit }), ...(boards && { boards }), ...extensions };
    const api = createApiServer({
      kinds: builtInKinds,
      plugins: [...apiPlugins, ...(addPlugins?.(store, clock) ?? [])],
      store,
      events,
      clock,
      random,
      log,
      newUid: randomUUID,
      prepareShared,
      ...options,
    });
    await ensureServiceAccountKey(store);
    await ensureBootstrapObjects(api.asTransport(administrator), apiPlugins);
    return new TestApi(api, store, clock);
  }

  /** `target` is a path with its query. */
  send(method: ApiRequest["method"], target: string, body?: unknown, contentType?: string): Promise<LooseReply> {
    return this.#request(method, target, body, contentType);
  }

  get(target: string): Promise<LooseReply> {
    return this.send("GET", target);
  }

  /** Events as `TYPE name`, with what else `show` says. */
  watch(target: string): { next(): Promise<ApiWatchEvent & { readonly object: Loose }>; end(): void } {
    const ending = new AbortController();
    const [path = "", query = ""] = target.split("?");
    const request = { method: "GET", path, query: Object.fromEntries(new URLSearchParams(query)) } as const;
    const events = this.api.watch(request, administrator, ending.signal)[Symbol.asyncIterator]();
    return {
      async next() {
        const { value, done } = await events.next();
        if (done === true) throw new Error("the watch has ended");
        return value;
      },
      end: () => ending.abort(),
    };
  }

  #request(method: ApiRequest["method"], target: string, body: unknown, contentType?: string): Promise<ApiReply> {
    const [path = "", query = ""] = target.split("?");
    return this.api.request(
      {
        method,
        path,
        query: Object.fromEntries(new URLSearchParams(query)),
        ...(contentType !== undefined && { contentType }),
        ...(body !== undefined && { body }),
      },
      administrator,
    );
  }
}

/** What is shared is never changed: whoever tries fails the test. */
function frozen<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  for (const member of Object.values(value)) frozen(member);
  return Object.freeze(value);
}
