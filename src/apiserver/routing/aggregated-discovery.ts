/** Aggregated discovery: all groups and kinds in one document. */
import type { ListedResource } from "#api/meta/api-resource-list.ts";
import type { AnyResource } from "#api/resource.ts";
import { subresourceEntry } from "#api/subresources.ts";
import type { DiscoveredApi } from "../aggregation/discovered-apis.ts";
import { listedVerbs, type ServedVersion, servedGroups } from "./served-groups.ts";

/** Builds the aggregated discovery document: the core group for `/api`, all other groups for `/apis`. */
export function aggregatedDiscovery(
  resources: readonly AnyResource[],
  extensions: readonly DiscoveredApi[],
  root: "/api" | "/apis",
) {
  const groups = new Map(
    servedGroups(resources)
      .filter(({ name }) => (name === "") === (root === "/api"))
      .map(({ name, versions }): [string, { readonly version: string }[]] => [name, versions.map(versionEntry)]),
  );
  for (const api of root === "/api" ? [] : extensions) {
    // An aggregated API replaces a CRD version with the same group and name.
    const others = (groups.get(api.group) ?? []).filter(({ version }) => version !== api.version);
    groups.set(api.group, [...others, extensionEntry(api)]);
  }
  return {
    kind: "APIGroupDiscoveryList",
    apiVersion: "apidiscovery.k8s.io/v2",
    metadata: {},
    items: Array.from(groups, ([name, versions]) => ({ metadata: { name, creationTimestamp: null }, versions })),
  };
}

/** The discovery entry of an aggregated API. If its kinds are unknown it is marked Stale, which clients report. */
function extensionEntry({ group, version, resources }: DiscoveredApi) {
  if (resources === undefined) return { version, freshness: "Stale", resources: [] };
  const kindOf = (resource: ListedResource) => ({
    group: resource.group ?? group,
    version: resource.version ?? version,
    kind: resource.kind,
  });
  const entries = Map.groupBy(resources, ({ name }) => name.split("/", 1)[0] ?? name);
  return {
    version,
    freshness: "Current",
    resources: Array.from(entries, ([resource, all]) => {
      const own = all.find(({ name }) => name === resource);
      const below = all.filter((entry) => entry !== own);
      return {
        resource,
        // Metrics APIs list only subresources, without their parent resource.
        responseKind: own === undefined ? { group: "", version: "", kind: "" } : kindOf(own),
        scope: (own ?? all[0])?.namespaced === true ? "Namespaced" : "Cluster",
        singularResource: own?.singularName ?? "",
        verbs: own?.verbs ?? [],
        ...(own?.shortNames && { shortNames: own.shortNames }),
        ...(own?.categories && { categories: own.categories }),
        ...(below.length > 0 && {
          subresources: below.map((entry) => ({
            subresource: entry.name.slice(resource.length + 1),
            responseKind: kindOf(entry),
            verbs: entry.verbs,
          })),
        }),
      };
    }),
  };
}

function versionEntry({ version, resources }: ServedVersion) {
  return { version, freshness: "Current", resources: resources.map(resourceEntry) };
}

function resourceEntry(resource: AnyResource) {
  const { plural, singular, kind, group, version, namespaced, shortNames, categories, subresources } = resource;
  return {
    resource: plural,
    responseKind: { group, version, kind },
    scope: namespaced ? "Namespaced" : "Cluster",
    singularResource: singular,
    verbs: listedVerbs(resource),
    ...(shortNames.length > 0 && { shortNames }),
    ...(categories.length > 0 && { categories }),
    ...(subresources.length > 0 && {
      subresources: subresources.map((subresource) => {
        const entry = subresourceEntry(subresource, kind);
        const responseKind = { group: entry.group ?? group, version: entry.version ?? version, kind: entry.kind };
        return { subresource, responseKind, verbs: entry.verbs };
      }),
    }),
  };
}
