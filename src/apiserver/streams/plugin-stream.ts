/** The streams that a plugin serves: upgraded connections, and subresources with endless answers. */

import type { AnyResource } from "#api/resource.ts";
import type { RequestAttributes, Rights } from "../authorization/request-attributes.ts";
import type { RequestTarget } from "../http/request-target.ts";
import type { ObjectName } from "./fleet-objects.ts";
import type { LogClient } from "./log/serve-log.ts";
import type { StreamSources, Upgrade } from "./upgrade.ts";

/** A subresource of a namespaced kind that answers a GET with a stream of text. Roles name it like any subresource. */
export interface StreamedSubresource {
  readonly resource: Pick<AnyResource, "group" | "version" | "plural">;
  readonly name: string;
  /** Opens the stream, and returns a function that sends it. `signal` aborts when the client is gone. Throws `ApiError`. */
  open(
    sources: StreamSources,
    target: ObjectName,
    query: URLSearchParams,
    signal: AbortSignal,
  ): Promise<(client: LogClient) => Promise<void>>;
}

/** Upgraded connections at paths that consist of a prefix and a name. */
export interface PluginStream {
  readonly prefix: string;
  /** The rights that a request below `prefix` needs. `asked` is the right for the request's method and path. */
  rights(asked: RequestAttributes, target: RequestTarget): Rights;
  /** Opens the stream, and returns a function that serves the connection until it ends. Throws `ApiError`. */
  open(sources: StreamSources, name: string, upgrade: Upgrade): Promise<() => Promise<void>>;
}

/** Returns the single path segment after `prefix`; undefined for any other path. */
export function nameAfterPrefix(prefix: string, path: string): string | undefined {
  const name = path.startsWith(prefix) ? path.slice(prefix.length) : "";
  return name === "" || name.includes("/") ? undefined : name;
}
