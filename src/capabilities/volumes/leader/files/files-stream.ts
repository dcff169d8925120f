/** The stream for a claim's files. Its code is loaded with the first request. */
import type { ResourceAttributes } from "#apiserver/authorization/request-attributes.ts";
import type { PluginStream } from "#apiserver/streams/plugin-stream.ts";
import { filesPath } from "../../contract/files/file-messages.ts";

export const filesStream: PluginStream = {
  prefix: filesPath,
  /** The rights of `exec`, for all pods of the claim's namespace: a role that names single pods is not enough. */
  rights(_, { query: { namespace = "" } }) {
    const exec = { group: "", version: "v1", resource: "pods", subresource: "exec", namespace, name: "" };
    const create: ResourceAttributes = { type: "resource", verb: "create", ...exec, fields: new Map() };
    return [create, { ...create, verb: "get" }];
  },
  open: async (sources, name, upgrade) => (await import("./relay-files.ts")).openFilesRelay(sources, name, upgrade),
};
