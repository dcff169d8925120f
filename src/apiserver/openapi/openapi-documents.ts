/**
 * The OpenAPI documents for one list of kinds. Those of the built-in kinds come with the program. A document to which
 * custom kinds or aggregated APIs add something is made at its first request, in pieces, and then kept compressed.
 */
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import { buildOpenApiDocument, type OpenApiDocument, writeOpenApiV2 } from "#api-machinery/openapi/build-document.ts";
import { groupVersionPath, writeOpenApiV3 } from "#api-machinery/openapi/build-v3.ts";
import { memoize } from "#lib/memoize.ts";
import { mergeOpenApi } from "../aggregation/merge-openapi.ts";
import {
  compressDocument,
  compressPieces,
  documentBytes,
  documentText,
  type KeptDocument,
} from "../http/kept-document.ts";
import { nextTurn } from "../next-turn.ts";
import { encodeInPieces, openApiContentType } from "./encode-document.ts";

/** The result of `buildAll` for the built-in kinds. A document's content is loaded when it is first requested. */
export type PrebuiltOpenApi = ReadonlyMap<string, { readonly hash: string; load(): Promise<KeptDocument> }>;

/** What a document describes. */
interface Sources {
  readonly resources: readonly AnyResource[];
  /** The documents of aggregated APIs. */
  readonly further: readonly KeptDocument[];
}

interface Made extends Sources {
  readonly document: Promise<KeptDocument>;
}

export const v3Root = "/openapi/v3";
const json = "application/json";
/** The names of the v2 documents. A v3 document has the name of its group version. */
const names = { v2: "v2", protobuf: "v2 protobuf" };

export class OpenApiDocuments implements Sources {
  readonly resources: readonly AnyResource[];
  readonly further: readonly KeptDocument[];
  readonly #prebuilt: PrebuiltOpenApi;
  readonly #made: Map<string, Made>;
  /** Held weakly, because it takes several megabytes and is needed only while documents are built. */
  #builtIn: WeakRef<OpenApiDocument> | undefined;
  #groupVersions: Promise<ReadonlyMap<string, Sources>> | undefined;
  #index: Promise<KeptDocument> | undefined;

  /** Takes over the documents of `former` whose sources all still exist. */
  constructor(
    resources: readonly AnyResource[],
    further: readonly KeptDocument[],
    prebuilt: PrebuiltOpenApi,
    former?: OpenApiDocuments,
  ) {
    this.resources = resources;
    this.further = further;
    this.#prebuilt = prebuilt;
    const existing = new Set(listOf(this));
    const made = former === undefined ? [] : [...former.#made];
    this.#made = new Map(made.filter(([, sources]) => listOf(sources).every((source) => existing.has(source))));
  }

  v2(): Promise<KeptDocument> {
    if (!hasAdditions(this)) return this.#builtInV2();
    return this.#get(`${names.v2} with additions`, this, async () =>
      compressPieces(json, writeOpenApiV2(await this.#addToBuiltIn(this))),
    );
  }

  protobuf(): Promise<KeptDocument> {
    if (!hasAdditions(this)) return this.#builtInProtobuf();
    return this.#get(`${names.protobuf} with additions`, this, async () => {
      const additions = await buildAdditions(this, await this.#describeBuiltIn());
      const builtIn = await documentBytes(await this.#builtInProtobuf());
      function* pieces(): Generator<Uint8Array> {
        yield builtIn;
        yield* encodeInPieces(additions);
      }
      return compressPieces(openApiContentType, pieces());
    });
  }

  /** The document of a group version such as `apis/apps/v1`; undefined if that is not served. */
  async v3(groupVersion: string): Promise<KeptDocument | undefined> {
    const sources = (await this.#listGroupVersions()).get(groupVersion);
    return sources && this.#v3(groupVersion, sources);
  }

  v3Index(): Promise<KeptDocument> {
    this.#index ??= this.#buildIndex();
    return this.#index;
  }

  /** Builds every document, for the bundler. */
  async buildAll(): Promise<ReadonlyMap<string, KeptDocument>> {
    const all = new Map([
      [names.v2, await this.v2()],
      [names.protobuf, await this.protobuf()],
    ]);
    for (const [name, sources] of await this.#listGroupVersions()) all.set(name, await this.#v3(name, sources));
    return all;
  }

  #builtInV2(): Promise<KeptDocument> {
    return this.#get(names.v2, builtInOf(this), async () =>
      compressPieces(json, writeOpenApiV2(await this.#describeBuiltIn())),
    );
  }

  #builtInProtobuf(): Promise<KeptDocument> {
    return this.#get(names.protobuf, builtInOf(this), async () =>
      compressPieces(openApiContentType, encodeInPieces(await this.#describeBuiltIn())),
    );
  }

  async #describeBuiltIn(): Promise<OpenApiDocument> {
    const known = this.#builtIn?.deref();
    if (known !== undefined) return known;
    const document: OpenApiDocument = this.#prebuilt.has(names.v2)
      ? JSON.parse(await documentText(await this.#builtInV2()))
      : await build(builtInOf(this));
    this.#builtIn = new WeakRef(document);
    return document;
  }

  #v3(groupVersion: string, sources: Sources): Promise<KeptDocument> {
    return this.#get(groupVersion, sources, async () => {
      const hasBuiltIn = builtInOf(sources).resources.length > 0;
      const document = await (hasBuiltIn ? this.#addToBuiltIn(sources) : build(sources));
      return compressPieces(json, writeOpenApiV3(document, groupVersion));
    });
  }

  async #addToBuiltIn(sources: Sources): Promise<OpenApiDocument> {
    const builtIn = await this.#describeBuiltIn();
    const { paths, definitions } = await buildAdditions(sources, builtIn);
    return {
      ...builtIn,
      paths: { ...builtIn.paths, ...paths },
      definitions: { ...builtIn.definitions, ...definitions },
    };
  }

  async #buildIndex(): Promise<KeptDocument> {
    const paths: Record<string, object> = {};
    for (const [name, sources] of await this.#listGroupVersions()) {
      const { hash } = this.#findPrebuilt(name, sources) ?? (await this.#v3(name, sources));
      paths[name] = { serverRelativeURL: v3Url(name, hash) };
    }
    return compressDocument(json, JSON.stringify({ paths }));
  }

  #listGroupVersions(): Promise<ReadonlyMap<string, Sources>> {
    this.#groupVersions ??= splitByGroupVersion(this);
    return this.#groupVersions;
  }

  #findPrebuilt(name: string, sources: Sources) {
    return hasAdditions(sources) ? undefined : this.#prebuilt.get(name);
  }

  #get(name: string, sources: Sources, make: () => Promise<KeptDocument>): Promise<KeptDocument> {
    const known = this.#made.get(name);
    // All sources of a known document exist, so it is out of date only if there are more now.
    if (known !== undefined && listOf(known).length === listOf(sources).length) return known.document;
    const document = this.#findPrebuilt(name, sources)?.load() ?? make();
    this.#made.set(name, { resources: sources.resources, further: sources.further, document });
    return document;
  }
}

export function v3Url(groupVersion: string, hash: string): string {
  return `${v3Root}/${groupVersion}?hash=${hash}`;
}

function listOf({ resources, further }: Sources): readonly object[] {
  return [...resources, ...further];
}

function hasAdditions({ resources, further }: Sources): boolean {
  return further.length > 0 || resources.some(({ isCustom }) => isCustom);
}

function builtInOf({ resources }: Sources): Sources {
  return { resources: resources.filter(({ isCustom }) => !isCustom), further: [] };
}

async function build({ resources, further }: Sources): Promise<OpenApiDocument> {
  let document = buildOpenApiDocument(resources.filter(({ isHidden }) => !isHidden));
  for (const each of further) document = mergeOpenApi(document, [JSON.parse(await documentText(each))]);
  return document;
}

/** Builds the paths and definitions of custom kinds and aggregated APIs that `builtIn` does not have. */
async function buildAdditions(
  { resources, further }: Sources,
  builtIn: OpenApiDocument,
): Promise<Pick<OpenApiDocument, "paths" | "definitions">> {
  const custom = Map.groupBy(
    resources.filter(({ isCustom }) => isCustom),
    groupVersionOf,
  );
  const parts: Sources[] = Array.from(custom.values(), (kinds) => ({ resources: kinds, further: [] }));
  const paths = {};
  const definitions = {};
  for (const part of [...parts, ...further.map((document) => ({ resources: [], further: [document] }))]) {
    await nextTurn();
    const document = await build(part);
    addMissing(paths, document.paths, builtIn.paths);
    addMissing(definitions, document.definitions, builtIn.definitions);
  }
  return { paths, definitions };
}

function addMissing(added: object, entries: object, builtIn: object): void {
  const isMissing = (name: string) => !Object.hasOwn(builtIn, name) && !Object.hasOwn(added, name);
  Object.assign(added, Object.fromEntries(Object.entries(entries).filter(([name]) => isMissing(name))));
}

function groupVersionOf(resource: AnyResource): string {
  return `${resource.group === "" ? "api" : "apis"}/${apiVersionOfResource(resource)}`;
}

const groupVersionsIn = memoize(async (document: KeptDocument): Promise<ReadonlySet<string>> => {
  const { paths } = await build({ resources: [], further: [document] });
  return new Set(Object.keys(paths).map(groupVersionPath));
});

async function splitByGroupVersion({ resources, further }: Sources): Promise<ReadonlyMap<string, Sources>> {
  const served = Map.groupBy(
    resources.filter(({ isHidden }) => !isHidden),
    groupVersionOf,
  );
  const split = new Map<string, Sources>();
  for (const [name, kinds] of served) split.set(name, { resources: kinds, further: [] });
  for (const document of further) {
    for (const name of await groupVersionsIn(document)) {
      const known = split.get(name) ?? { resources: [], further: [] };
      split.set(name, { resources: known.resources, further: [...known.further, document] });
    }
  }
  return split;
}
