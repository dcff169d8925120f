/** Builds the options of a connection, such as `PodExecOptions`, for admission webhooks. */

import { kubernetesKinds } from "#api/resources.ts";
import type { Connection } from "../api-server.ts";
import type { StreamPlace } from "./stream-place.ts";

/** Describes a connection for admission webhooks; undefined for logs, which are plain reads. */
export function describeConnection(place: StreamPlace, query: URLSearchParams): Connection | undefined {
  switch (place.type) {
    case "log":
      return undefined;
    case "proxy": {
      const { to, namespace, name, rest } = place;
      const options = { kind: proxyOptions[to], path: rest };
      return buildConnection(to, "proxy", { namespace, name }, options);
    }
    case "portforward": {
      const ports = query.getAll("ports").flatMap((list) => list.split(",").map(Number));
      const options = { kind: "PodPortForwardOptions", ...(ports.length > 0 && { ports }) };
      return buildConnection("pods", place.type, { namespace: place.namespace, name: place.pod }, options);
    }
    case "exec":
    case "attach": {
      const streams = ["stdin", "stdout", "stderr", "tty"].filter((name) => isTrueParameter(query.get(name)));
      const container = query.get("container");
      const options = {
        kind: place.type === "exec" ? "PodExecOptions" : "PodAttachOptions",
        ...Object.fromEntries(streams.map((name) => [name, true])),
        ...(container !== null && { container }),
        ...(place.type === "exec" && { command: query.getAll("command") }),
      };
      return buildConnection("pods", place.type, { namespace: place.namespace, name: place.pod }, options);
    }
  }
}

const proxyOptions = { pods: "PodProxyOptions", services: "ServiceProxyOptions", nodes: "NodeProxyOptions" };

function isTrueParameter(value: string | null): boolean {
  return value === "true" || value === "1";
}

function buildConnection(
  plural: string,
  subresource: Connection["subresource"],
  { namespace, name }: { readonly namespace: string; readonly name: string },
  options: { readonly kind: string },
): Connection | undefined {
  const resource = kubernetesKinds.find("", "v1", plural);
  if (resource === undefined) return undefined;
  const place = { resource, subresource, name, namespace: namespace === "" ? undefined : namespace };
  return { ...place, options: { apiVersion: "v1", ...options } };
}
