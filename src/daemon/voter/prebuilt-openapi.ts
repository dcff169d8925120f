import type { PrebuiltOpenApi } from "#apiserver/openapi/openapi-documents.ts";

/** The bundler fills this in (`scripts/prebuilt-openapi.ts`). A program that runs from source builds each document. */
export const prebuiltOpenApi: PrebuiltOpenApi = new Map();
