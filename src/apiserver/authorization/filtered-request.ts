/** Lets a plugin's route ask for the rights of its reader. */
import type { Identity } from "#api/exchange.ts";
import type { FilteredRequest, ListedResource } from "../api-plugin.ts";
import type { Authorizer } from "./authorizer.ts";
import { forbiddenError } from "./forbidden.ts";
import type { ResourceAttributes } from "./request-attributes.ts";

export function listAttributes({ group, resource }: ListedResource, namespace: string): ResourceAttributes {
  const place = { group, version: "v1", resource, subresource: "", namespace, name: "" };
  return { type: "resource", verb: "list", ...place, fields: new Map() };
}

export function toFilteredRequest(
  query: FilteredRequest["query"],
  identity: Identity,
  authorizer: Authorizer,
): FilteredRequest {
  const answers = new Map<string, boolean>();
  return {
    query,
    async mayList(listed, namespace) {
      const key = `${listed.group}/${listed.resource}/${namespace}`;
      const isAllowed =
        answers.get(key) ??
        (await authorizer.authorize(identity, listAttributes(listed, namespace))).type === "allowed";
      answers.set(key, isAllowed);
      return isAllowed;
    },
    async requireList(listed, namespace) {
      const attributes = listAttributes(listed, namespace);
      const { type, reason } = await authorizer.authorize(identity, attributes);
      if (type !== "allowed") throw forbiddenError(identity, attributes, reason);
    },
  };
}
