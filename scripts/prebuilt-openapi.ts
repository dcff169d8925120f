/** Builds the OpenAPI documents of the built-in kinds into the program, each as a part that is loaded on request. */
import { posix } from "node:path";
import type { KeptDocument } from "#apiserver/http/kept-document.ts";

export const prebuiltOpenApiFile = "src/daemon/voter/prebuilt-openapi.ts";

/** Returns the source that replaces that file, and those that it imports, by their paths. */
export async function generateOpenApiSources(): Promise<ReadonlyMap<string, string>> {
  const documents = [...(await buildDocuments())];
  const entries = documents.map(([name, { hash, contentType }], index) => {
    const head = JSON.stringify({ hash, contentType });
    return `entry(${JSON.stringify(name)}, ${head}, () => import("./openapi-${index}.ts"))`;
  });
  const list = `
    const entry = (name, head, read) => {
      const load = async () => ({ ...head, packed: Buffer.from((await read()).base64, "base64") });
      return [name, { hash: head.hash, load }];
    };
    export const prebuiltOpenApi = new Map([${entries.join(",")}]);`;
  const sources = new Map([[prebuiltOpenApiFile, list]]);
  for (const [index, [, { packed }]] of documents.entries()) {
    const path = posix.join(posix.dirname(prebuiltOpenApiFile), `openapi-${index}.ts`);
    sources.set(path, `export const base64 = "${Buffer.from(packed).toString("base64")}";`);
  }
  return sources;
}

/** Imports late, because most programs that are bundled have no API. */
async function buildDocuments(): Promise<ReadonlyMap<string, KeptDocument>> {
  const { OpenApiDocuments } = await import("#apiserver/openapi/openapi-documents.ts");
  const { builtInKinds } = await import("#daemon/lists/kinds.ts");
  return new OpenApiDocuments(builtInKinds.resources, [], new Map()).buildAll();
}
