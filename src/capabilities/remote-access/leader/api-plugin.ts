/** The additions of this capability to the API server. */
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, rule } from "#apiserver/authorization/bootstrap/rules.ts";
import { nameAfterPrefix, type PluginStream } from "#apiserver/streams/plugin-stream.ts";
import { type AccessTarget, accessPaths } from "../contract/access-request.ts";

export const remoteAccessApiPlugin: ApiPlugin = {
  // These roles reach beyond every namespace, so `view`, `edit` and `admin` do not include them.
  clusterRoles: [
    clusterRole("bramble:ssh", [rule(["create"], "", "nodes/ssh")]),
    clusterRole("bramble:tunnel", [rule(["create"], "", "nodes/tunnel")]),
  ],
  streams: [defineStream("ssh"), defineStream("tunnel")],
};

function defineStream(type: AccessTarget["type"]): PluginStream {
  const prefix = accessPaths[type];
  return {
    prefix,
    // A WebSocket begins with GET, but the right to read must never open a connection.
    rights(asked, { path }) {
      const name = nameAfterPrefix(prefix, path);
      if (name === undefined) return [asked];
      const place = { group: "", version: "v1", resource: "nodes", subresource: type, namespace: "" };
      return [{ type: "resource", verb: "create", ...place, name, fields: new Map() }];
    },
    open: async (sources, board, upgrade) =>
      (await import("./relay-route.ts")).openRelay(sources, { board, type }, upgrade),
  };
}
