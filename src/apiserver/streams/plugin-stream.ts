/** Upgraded connections that a plugin serves, at paths that consist of a prefix and a name. */
import type { RequestAttributes, Rights } from "../authorization/request-attributes.ts";
import type { RequestTarget } from "../http/request-target.ts";
import type { StreamSources, Upgrade } from "./upgrade.ts";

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
