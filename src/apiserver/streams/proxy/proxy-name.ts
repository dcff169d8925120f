/** `web`, `web:8080`, `https:web:` and `https:web:admin`: a proxy's target, its scheme and its port. */
import { ApiError } from "../../../api/api-error.ts";

export interface ProxyName {
  readonly scheme: "http" | "https";
  readonly name: string;
  /** A port number or name; empty if the client names none. */
  readonly port: string;
}

/** Throws `ApiError` (400). */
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
