/** Serves the OpenAPI documents: built at the first request, then kept compressed. */
import type { IncomingHttpHeaders } from "node:http";
import { ApiError } from "../../api/api-error.ts";
import type { AnyResource } from "../../api/resource.ts";
import { buildOpenApiDocument } from "../../api-machinery/openapi/build-document.ts";
import { buildOpenApiV3 } from "../../api-machinery/openapi/build-v3.ts";
import { mergeOpenApi } from "../aggregation/merge-openapi.ts";
import { acceptsType, negotiateForm } from "../http/accept.ts";
import { compressDocument, documentReply, documentText, type KeptDocument } from "../http/kept-document.ts";
import { type HttpReply, textReply } from "../http/send-reply.ts";
import { encodeOpenApiDocument, openApiAcceptedType, openApiContentType } from "./encode-document.ts";

type Headers = Pick<IncomingHttpHeaders, "accept" | "accept-encoding" | "if-none-match">;

export interface OpenApiDocuments {
  /** Serves the document at `path`, if any. `hash` comes from the URL in the index. Throws `ApiError` (406). */
  reply(path: string, hash: string | undefined, headers: Headers): Promise<HttpReply | undefined>;
}

const json = "application/json";
const root = "/openapi/v3";
const forGood = "public, immutable, max-age=31536000";

/** Creates the OpenAPI documents for the served kinds, merged with those of aggregated APIs (`further`). */
export function createOpenApiDocuments(
  resources: readonly AnyResource[],
  further: readonly KeptDocument[],
): OpenApiDocuments {
  const build = async () => {
    const parts = await Promise.all(further.map(async (document) => JSON.parse(await documentText(document))));
    return mergeOpenApi(buildOpenApiDocument(resources.filter(({ isHidden }) => !isHidden)), parts);
  };
  // Cache the documents, because kubectl fetches one for every command; old versions use Protocol Buffers.
  const protobuf = memoizeOnce(async () => compressDocument(openApiContentType, encodeOpenApiDocument(await build())));
  const v2 = memoizeOnce(async () => compressDocument(json, JSON.stringify(await build())));
  const v3 = memoizeOnce(async () => {
    const documents = new Map<string, KeptDocument>();
    for (const [place, document] of buildOpenApiV3(await build())) {
      documents.set(place, await compressDocument(json, JSON.stringify(document)));
    }
    return { documents, index: await compressDocument(json, JSON.stringify(indexOf(documents))) };
  });

  return {
    async reply(path, hash, headers) {
      const isProtobuf = [openApiAcceptedType, openApiContentType].some((type) => acceptsType(headers.accept, type));
      if (path === "/openapi/v2" && isProtobuf) return documentReply(await protobuf(), headers);
      if (negotiateForm(headers.accept) === undefined) {
        const also = path === "/openapi/v2" ? ` and as ${openApiContentType}` : "";
        throw ApiError.notAcceptable(`OpenAPI is served as ${json}${also}`);
      }
      if (path === "/openapi/v2") return documentReply(await v2(), headers);
      const { documents, index } = await v3();
      if (path === root) return documentReply(index, headers);
      const document = documents.get(path.slice(root.length + 1));
      if (document === undefined || hash === undefined) return document && documentReply(document, headers);
      // A document requested by its hash may be cached forever; an old hash redirects to the new one.
      if (hash === document.hash) return documentReply(document, headers, forGood);
      return { ...textReply(301, ""), headers: { location: urlOf(path.slice(root.length + 1), document) } };
    },
  };
}

function indexOf(documents: ReadonlyMap<string, KeptDocument>) {
  const paths = Array.from(documents, ([place, document]) => [place, { serverRelativeURL: urlOf(place, document) }]);
  return { paths: Object.fromEntries(paths) };
}

function urlOf(place: string, { hash }: KeptDocument): string {
  return `${root}/${place}?hash=${hash}`;
}

function memoizeOnce<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => {
    made ??= make();
    return made;
  };
}
