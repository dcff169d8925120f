/** Parses a proxy target of the form `[scheme:]name[:port]`, such as `web:8080` or `https:web:admin`. */
import { ApiError } from "#api/api-error.ts";

export interface ProxyName {
  readonly scheme: "http" | "https";
  readonly name: string;
  /** A port number or name; empty if the client names none. */
  readonly port: string;
}

/** Parses `[scheme:]name[:port]`. Throws `ApiError` (400) if it is malformed. */
export function parseProxyName(text: string): ProxyName {
  const parts = text.split(":");
  const [scheme, name, port] = parts.length === 3 ? parts : ["http", ...parts];
  const isKnown = scheme === "http" || scheme === "https" || scheme === "";
  if (parts.length > 3 || !isKnown || name === undefined || name === "") {
    throw ApiError.badRequest(
      `invalid proxy request "${text}": name it [scheme:]name[:port], with scheme http or https`,
    );
  }
  return { scheme: scheme === "https" ? "https" : "http", name, port: port ?? "" };
}
