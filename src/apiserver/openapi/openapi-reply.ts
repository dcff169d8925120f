/** Answers requests for OpenAPI documents. */
import type { IncomingHttpHeaders } from "node:http";
import { ApiError } from "#api/api-error.ts";
import { acceptsType, negotiateForm } from "../http/accept.ts";
import { documentReply } from "../http/kept-document.ts";
import { type HttpReply, textReply } from "../http/send-reply.ts";
import { openApiAcceptedType, openApiContentType } from "./encode-document.ts";
import { type OpenApiDocuments, v3Root, v3Url } from "./openapi-documents.ts";

const forGood = "public, immutable, max-age=31536000";

/** Serves the document at `path`, if any. `hash` comes from the URL in the index. Throws `ApiError` (406). */
export async function openApiReply(
  documents: OpenApiDocuments,
  path: string,
  hash: string | undefined,
  headers: Pick<IncomingHttpHeaders, "accept" | "accept-encoding" | "if-none-match">,
): Promise<HttpReply | undefined> {
  const isProtobuf = [openApiAcceptedType, openApiContentType].some((type) => acceptsType(headers.accept, type));
  if (path === "/openapi/v2" && isProtobuf) return documentReply(await documents.protobuf(), headers);
  if (negotiateForm(headers.accept) === undefined) {
    const also = path === "/openapi/v2" ? ` and as ${openApiContentType}` : "";
    throw ApiError.notAcceptable(`OpenAPI is served as application/json${also}`);
  }
  if (path === "/openapi/v2") return documentReply(await documents.v2(), headers);
  if (path === v3Root) return documentReply(await documents.v3Index(), headers);
  const groupVersion = path.slice(v3Root.length + 1);
  const document = await documents.v3(groupVersion);
  if (document === undefined || hash === undefined) return document && documentReply(document, headers);
  // A document requested by its hash may be cached forever; an old hash redirects to the new one.
  if (hash === document.hash) return documentReply(document, headers, forGood);
  return { ...textReply(301, ""), headers: { location: v3Url(groupVersion, document.hash) } };
}
