/** Serves aggregated discovery and OpenAPI documents. */
import type { IncomingHttpHeaders } from "node:http";
import type { AnyResource } from "#api/resource.ts";
import type { DiscoveredApi, DiscoveredApis } from "../aggregation/discovered-apis.ts";
import { OpenApiDocuments, type PrebuiltOpenApi } from "../openapi/openapi-documents.ts";
import { openApiReply } from "../openapi/openapi-reply.ts";
import { aggregatedDiscovery } from "../routing/aggregated-discovery.ts";
import { parseMediaType } from "./accept.ts";
import { compressDocument, documentReply, type KeptDocument } from "./kept-document.ts";
import type { RequestTarget } from "./request-target.ts";
import type { HttpReply } from "./send-reply.ts";

export interface ApiDocuments {
  /** Serves a discovery or OpenAPI document; undefined if the request is for neither. Throws `ApiError` (406). */
  reply(target: RequestTarget, headers: IncomingHttpHeaders): Promise<HttpReply | undefined>;
}

const aggregatedType = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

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

  function aggregatedDocument(root: "/api" | "/apis", all: readonly AnyResource[]) {
    return discovery.getOrInsertComputed(root, () =>
      compressDocument(aggregatedType, JSON.stringify(aggregatedDiscovery(all, extensions, root))),
    );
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
      if (isDiscovery)
        return prefersAggregated(headers.accept)
          ? documentReply(await aggregatedDocument(path, all), headers)
          : undefined;
      const documents = await discovered.readOpenApi();
      if (openApi?.resources !== all || openApi.further !== documents)
        openApi = new OpenApiDocuments(all, documents, prebuilt, openApi);
      return openApiReply(openApi, path, query["hash"], headers);
    },
  };
}

/** Whether the Accept header lists aggregated discovery before plain JSON. */
function prefersAggregated(accept = ""): boolean {
  for (const clause of accept.split(",")) {
    const { type, parameters } = parseMediaType(clause);
    if (type !== "application/json" && type !== "*/*") continue;
    if (!parameters.has("as")) return false;
    const asked = `${parameters.get("g")}/${parameters.get("v")} ${parameters.get("as")}`;
    if (asked === "apidiscovery.k8s.io/v2 APIGroupDiscoveryList") return true;
  }
  return false;
}
