/** The plain discovery documents: one for all groups, and one for each group and each of its versions. */

import type { GroupVersion } from "#api/kind-table.ts";
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import { type Subresource, subresourceEntry } from "#api/subresources.ts";
import type { Route } from "./route.ts";
import { listedVerbs, type ServedGroup, servedGroups } from "./served-groups.ts";

/** Builds the discovery document for `route`; undefined if there is none. */
export function buildDiscovery(
  route: Exclude<Route, { type: "resource" }>,
  resources: readonly AnyResource[],
  aggregated: readonly GroupVersion[] = [],
): unknown {
  const groups = servedGroups(resources);
  const named = () => groups.filter(({ name }) => name !== "").map(groupOf);
  switch (route.type) {
    case "coreVersions": {
      const versions = groups.find(({ name }) => name === "")?.versions.map(({ version }) => version);
      return { kind: "APIVersions", versions, serverAddressByClientCIDRs: [] };
    }
    case "groups":
      return { kind: "APIGroupList", apiVersion: "v1", groups: withAggregated(named(), aggregated) };
    case "group": {
      const group = withAggregated(named(), aggregated).find(({ name }) => name === route.group);
      return group && { kind: "APIGroup", apiVersion: "v1", ...group };
    }
    case "groupVersion": {
      const group = groups.find(({ name }) => name === route.group);
      const found = group?.versions.find(({ version }) => version === route.version);
      return found && resourceList(found.resources);
    }
  }
}

interface ListedVersion {
  readonly groupVersion: string;
  readonly version: string;
}

interface ListedGroup {
  readonly name: string;
  readonly versions: readonly ListedVersion[];
  readonly preferredVersion: ListedVersion | undefined;
}

/** Adds the versions of aggregated APIs to the groups, after the server's own versions. */
function withAggregated(groups: readonly ListedGroup[], aggregated: readonly GroupVersion[]): readonly ListedGroup[] {
  const all = new Map(groups.map((group) => [group.name, group]));
  for (const { group: name, version } of aggregated) {
    const listed = { groupVersion: `${name}/${version}`, version };
    const known = all.get(name) ?? { name, versions: [], preferredVersion: listed };
    const others = known.versions.filter((other) => other.version !== version);
    all.set(name, { ...known, versions: [...others, listed] });
  }
  return [...all.values()];
}

function groupOf({ name, versions: served }: ServedGroup): ListedGroup {
  const versions = served.map(({ version }) => ({ groupVersion: `${name}/${version}`, version }));
  return { name, versions, preferredVersion: versions[0] };
}

function resourceList(served: readonly AnyResource[]) {
  return {
    kind: "APIResourceList",
    apiVersion: "v1",
    groupVersion: served[0] && apiVersionOfResource(served[0]),
    resources: served.flatMap((resource) => [
      resourceEntry(resource),
      ...resource.subresources.map(toSubresourceEntry(resource)),
    ]),
  };
}

function resourceEntry(resource: AnyResource) {
  const { plural, singular, namespaced, kind, shortNames, categories } = resource;
  return {
    name: plural,
    singularName: singular,
    namespaced,
    kind,
    verbs: listedVerbs(resource),
    ...(shortNames.length > 0 && { shortNames }),
    ...(categories.length > 0 && { categories }),
  };
}

function toSubresourceEntry({ plural, namespaced, kind: ownKind }: AnyResource) {
  return (subresource: Subresource) => {
    const { verbs, kind, group, version } = subresourceEntry(subresource, ownKind);
    return {
      name: `${plural}/${subresource}`,
      singularName: "",
      namespaced,
      ...(group && { group, version }),
      kind,
      verbs,
    };
  };
}
