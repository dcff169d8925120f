/** Recognizes the paths of logs, exec, attach, port forwarding and proxies. */
import { ApiError } from "#api/api-error.ts";
import type { RequestAttributes } from "../authorization/request-attributes.ts";

const podStreams = ["log", "exec", "attach", "portforward"] as const;
const proxied = ["pods", "services", "nodes"] as const;

export type StreamPlace =
  | { readonly type: (typeof podStreams)[number]; readonly namespace: string; readonly pod: string }
  | {
      readonly type: "proxy";
      readonly to: (typeof proxied)[number];
      /** Empty for nodes. */
      readonly namespace: string;
      /** The target's name, with scheme and port if given: `https:web:8443`. */
      readonly name: string;
      /** The part of the path before the backend's path, as the client wrote it: `/api/v1/nodes/b1/proxy`. */
      readonly prefix: string;
      /** The path for the backend, still encoded and without the query; empty if nothing follows `proxy`. */
      readonly rest: string;
    };

/** The number of segments in `…/pods/web/proxy` and `…/nodes/b1/proxy`. */
const proxySegments = { pods: 7, services: 7, nodes: 5 };

/** Identifies a stream request; undefined for others. It uses the authorized attributes, so the two cannot differ. */
export function parseStreamPlace(attributes: RequestAttributes, url: string): StreamPlace | undefined {
  if (attributes.type !== "resource" || attributes.group !== "" || attributes.version !== "v1") return undefined;
  const { resource, subresource, namespace, name } = attributes;
  const [path = ""] = url.split("?");
  if (name === "") return undefined;
  if (subresource === "proxy") {
    const to = proxied.find((each) => each === resource);
    if (to === undefined || (to === "nodes") !== (namespace === "")) return undefined;
    const prefix = path.split("/", proxySegments[to] + 1).join("/");
    return { type: "proxy", to, namespace, name, prefix, rest: path.slice(prefix.length) };
  }
  const type = podStreams.find((each) => each === subresource);
  if (resource !== "pods" || type === undefined || namespace === "") return undefined;
  if (path.replace(/\/$/u, "").split("/").length !== proxySegments.pods + 1) throw ApiError.noSuchPath();
  return { type, namespace, pod: name };
}
