/** Spares the API server the requests whose answers are known. They would take a good part of each story's time. */
import type { ApiReply, ApiTransport } from "#api/exchange.ts";
import { untilAborted } from "#lib/until-aborted.ts";

/** Each command asks which kinds there are, and the answers never change. */
const discovered = new Map<string, ApiReply>();

const mayBeKind = (word: string) => !/[-.]/.test(word);

/** Wraps the transports of a new, empty store. Most kinds never get an object, so their watches begin only with the first one. */
export function thriftyApi(): (api: ApiTransport) => ApiTransport {
  const uses = new Map<string, PromiseWithResolvers<void>>();
  const useOf = (kind: string) => {
    const use = uses.get(kind) ?? Promise.withResolvers();
    uses.set(kind, use);
    return use;
  };
  // Events are recorded without a request.
  useOf("events").resolve();
  return (api) => ({
    ...api,
    async request(request, signal) {
      const { method, path } = request;
      if (method !== "GET") for (const word of path.split("/").filter(mayBeKind)) useOf(word).resolve();
      const reply = discovered.get(path) ?? (await api.request(request, signal));
      if (/^\/(api\/v1|apis|apis\/[^/]+\/[^/]+)$/.test(path)) discovered.set(path, reply);
      return reply;
    },
    async *watch(request, signal) {
      const kind = request.path.slice(request.path.lastIndexOf("/") + 1);
      await untilAborted(useOf(kind).promise, signal).catch(() => {});
      if (!signal.aborted) yield* api.watch(request, signal);
    },
  });
}
