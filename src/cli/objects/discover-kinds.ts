/** Asks the fleet's API discovery for the kinds that it serves. */
import type { ApiTransport } from "#api/exchange.ts";
import { apiVersionOf } from "#api/meta/type-meta.ts";
import { listVersionKinds } from "#api/requests/kind-finder.ts";
import { createSender, successBody } from "#client/reply.ts";
import { JsonFields } from "#lib/json-fields.ts";
import { hasName, type ServedKind } from "./served-kinds.ts";

/** A version of an API group. Its kinds are undefined if they must be asked for. */
interface GroupVersion {
  readonly group: string;
  readonly version: string;
  readonly kinds?: readonly ServedKind[];
}

type Api = Pick<ApiTransport, "request">;

const aggregatedAccept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json";

/**
 * Returns all kinds in the server's order, those of the core group first. Throws `ApiError`, also if an aggregated API
 * does not answer: `apply --prune` must not take its objects for absent. If the core group has all of `onlyKinds`, the
 * other groups are left out.
 */
export async function discoverKinds(api: Api, onlyKinds?: readonly string[]): Promise<readonly ServedKind[]> {
  // One after the other: a second connection costs more than a round trip.
  const core = await listKinds(api, "/api");
  if (onlyKinds?.every((word) => core.some((kind) => hasName(kind, word)))) return core;
  return [...core, ...(await listKinds(api, "/apis"))];
}

async function listKinds(api: Api, path: "/api" | "/apis"): Promise<readonly ServedKind[]> {
  const versions = await listVersions(api, path);
  const lists = await Promise.all(
    versions.map(
      ({ group, version, kinds }) => kinds ?? listVersionKinds(createSender(api), apiVersionOf(group, version)),
    ),
  );
  return lists.flat();
}

async function listVersions(api: Api, path: "/api" | "/apis"): Promise<readonly GroupVersion[]> {
  const body = successBody(await api.request({ method: "GET", path, accept: aggregatedAccept }));
  const isAggregated = typeof body === "object" && body !== null && "items" in body;
  if (!isAggregated) return path === "/api" ? [{ group: "", version: "v1" }] : parseGroupList(body);
  return new JsonFields(body, path).objects("items").flatMap((item) => {
    const group = item.object("metadata").optionalText("name") ?? "";
    return item.objects("versions").map((listed) => parseVersion(group, listed));
  });
}

function parseVersion(group: string, listed: JsonFields): GroupVersion {
  const version = listed.text("version");
  if (listed.text("freshness") !== "Current") return { group, version };
  const kinds = listed.objects("resources").map((resource) => parseKind({ group, version }, resource));
  // An API that has only subresources lists their parents without a kind.
  return { group, version, kinds: kinds.filter(({ kind }) => kind !== "") };
}

function parseKind({ group, version }: GroupVersion, listed: JsonFields): ServedKind {
  const kind = listed.object("responseKind").text("kind");
  return {
    group,
    version,
    kind,
    plural: listed.text("resource"),
    singular: listed.text("singularResource") || kind.toLowerCase(),
    shortNames: listed.texts("shortNames"),
    categories: listed.texts("categories"),
    namespaced: listed.text("scope") === "Namespaced",
    verbs: listed.texts("verbs"),
    isScalable: listed.objects("subresources").some((each) => each.text("subresource") === "scale"),
  };
}

function parseGroupList(body: unknown): readonly GroupVersion[] {
  return new JsonFields(body, "/apis")
    .objects("groups")
    .flatMap((group) =>
      group.objects("versions").map((each) => ({ group: group.text("name"), version: each.text("version") })),
    );
}
