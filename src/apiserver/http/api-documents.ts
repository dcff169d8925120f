/** Serves aggregated discovery and OpenAPI documents. */
import type { IncomingHttpHeaders } from "node:http";
import type { AnyResource } from "#api/resource.ts";
import type { DiscoveredApi, DiscoveredApis } from "../aggregation/discovered-apis.ts";
import { OpenApiDocuments, type PrebuiltOpenApi } from "../openapi/openapi-documents.ts";
import { openApiReply } from "../openapi/openapi-reply.ts";
import { type AggregatedVersion, aggregatedDiscovery } from "../routing/aggregated-discovery.ts";
import { parseMediaType } from "./accept.ts";
import { compressDocument, documentReply, type KeptDocument } from "./kept-document.ts";
import type { RequestTarget } from "./request-target.ts";
import type { HttpReply } from "./send-reply.ts";

export interface ApiDocuments {
  /** Serves a discovery or OpenAPI document; undefined if the request is for neither. Throws `ApiError` (406). */
  reply(target: RequestTarget, headers: IncomingHttpHeaders): Promise<HttpReply | undefined>;
}

const aggregatedVersions: ReadonlyMap<string | undefined, AggregatedVersion> = new Map([
  ["v2", "v2"],
  ["v2beta1", "v2beta1"],
]);

/** Builds documents of the served kinds and those of extensions, and builds them again when either list changes. */
export function createApiDocuments(
  served: () => Promise<readonly AnyResource[]>,
  discovered: Pick<DiscoveredApis, "current" | "readOpenApi">,
  prebuilt: PrebuiltOpenApi = new Map(),
): ApiDocuments {
  let resources: readonly AnyResource[] | undefined;
  let extensions: readonly DiscoveredApi[] = [];
  let openApi: OpenApiDocuments | undefined;
  const discovery = new Map<string, Promise<KeptDocument>>();

  function aggregatedDocument(root: "/api" | "/apis", version: AggregatedVersion, all: readonly AnyResource[]) {
    const contentType = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`;
    const kept = discovery.get(`${root} ${version}`);
    const document =
      kept ?? compressDocument(contentType, JSON.stringify(aggregatedDiscovery(all, extensions, root, version)));
    discovery.set(`${root} ${version}`, document);
    return document;
  }

  return {
    async reply({ path, query }, headers) {
      const isDiscovery = path === "/api" || path === "/apis";
      if (!isDiscovery && !path.startsWith("/openapi/")) return undefined;
      const [all, further] = await Promise.all([served(), discovered.current()]);
      if (all !== resources || further !== extensions) {
        resources = all;
        extensions = further;
        discovery.clear();
      }
      if (isDiscovery) {
        const version = wantedDiscovery(headers.accept);
        return version && documentReply(await aggregatedDocument(path, version, all), headers);
      }
      const documents = await discovered.readOpenApi();
      if (openApi?.resources !== all || openApi.further !== documents)
        openApi = new OpenApiDocuments(all, documents, prebuilt, openApi);
      return openApiReply(openApi, path, query["hash"], headers);
    },
  };
}

/** The aggregated discovery version that the client prefers; undefined if it prefers plain JSON. */
function wantedDiscovery(accept: string | undefined): AggregatedVersion | undefined {
  for (const clause of accept?.split(",") ?? []) {
    const { type, parameters } = parseMediaType(clause);
    if (type !== "application/json" && type !== "*/*") continue;
    const version = aggregatedVersions.get(parameters.get("v"));
    const isAggregated =
      parameters.get("g") === "apidiscovery.k8s.io" && parameters.get("as") === "APIGroupDiscoveryList";
    if (isAggregated && version !== undefined) return version;
    if (!parameters.has("as")) return undefined;
  }
  return undefined;
}
