/** Builds the OpenAPI v2 document, which `kubectl` uses for validation, `explain` and dry runs. */
import { bodyKinds } from "#api/body-kinds.ts";
import { deleteOptionsSchema } from "#api/meta/delete-options.ts";
import { listMetaSchema } from "#api/meta/list-meta.ts";
import { apiStatusSchema } from "#api/meta/status.ts";
import type { AnyResource } from "#api/resource.ts";
import {
  addDefinition,
  type Definitions,
  definitionRef,
  type GroupVersionKind,
  type OpenApiSchema,
} from "./definitions.ts";
import type { ResourceDefinitions } from "./operation.ts";
import { buildResourcePaths, type OpenApiPath } from "./paths.ts";
import { writeMembers } from "./write-members.ts";

export interface OpenApiDocument {
  readonly swagger: "2.0";
  readonly info: { readonly title: string; readonly version: string };
  readonly paths: Readonly<Record<string, OpenApiPath>>;
  readonly definitions: Readonly<Record<string, OpenApiSchema>>;
}

/** Builds the document of 1 to 2 MB. It is not cached: the caller encodes it once and drops it. */
export function buildOpenApiDocument(resources: readonly AnyResource[]): OpenApiDocument {
  const definitions: Definitions = new Map();
  const status = addDefinition(definitions, apiStatusSchema);
  declareKind(definitions, status, { group: "", version: "v1", kind: "Status" });
  const deleteOptions = addDefinition(definitions, deleteOptionsSchema);
  for (const kind of deleteOptionsKinds(resources)) declareKind(definitions, deleteOptions, kind);
  const objects = new Map<string, string>();
  for (const sent of [...resources, ...bodyKinds]) {
    const name = addDefinition(definitions, sent.schema);
    declareKind(definitions, name, kindOf(sent));
    objects.set(keyOf(sent), name);
  }
  const ofKind = (kind: GroupVersionKind) => objects.get(keyOf(kind));
  const paths = resources.flatMap((resource) => {
    const object = addDefinition(definitions, resource.schema);
    const list = resource.verbs.includes("list") ? addListDefinition(definitions, object, kindOf(resource)) : object;
    const named: ResourceDefinitions = { object, list, status, deleteOptions, ofKind };
    return buildResourcePaths(resource, named);
  });
  return {
    swagger: "2.0",
    info: { title: "Bramble", version: "v1" },
    paths: Object.fromEntries(paths),
    definitions: Object.fromEntries([...definitions].sort(([a], [b]) => (a < b ? -1 : 1))),
  };
}

/** Writes the document as JSON, one path or one definition at a time. */
export function* writeOpenApiV2({ swagger, info, paths, definitions }: OpenApiDocument): Generator<string> {
  yield `{"swagger":"${swagger}","info":${JSON.stringify(info)},"paths":`;
  yield* writeMembers(Object.keys(paths), (path) => JSON.stringify(paths[path]));
  yield ',"definitions":';
  yield* writeMembers(Object.keys(definitions), (name) => JSON.stringify(definitions[name]));
  yield "}";
}

function kindOf({ group, version, kind }: GroupVersionKind): GroupVersionKind {
  return { group, version, kind };
}

function keyOf({ group, version, kind }: GroupVersionKind): string {
  return `${group}/${version}/${kind}`;
}

/** Adds a kind to a definition. A definition can have several: every API version shares `DeleteOptions`. */
function declareKind(definitions: Definitions, name: string, kind: GroupVersionKind): void {
  const known = definitions.get(name);
  const kinds = known?.["x-kubernetes-group-version-kind"] ?? [];
  definitions.set(name, { ...known, "x-kubernetes-group-version-kind": [...kinds, kind] });
}

/** Returns one DeleteOptions kind for each group and version. */
function deleteOptionsKinds(resources: readonly AnyResource[]): GroupVersionKind[] {
  const kinds = resources.map(({ group, version }) => ({ group, version, kind: "DeleteOptions" }));
  return [...new Map(kinds.map((kind) => [keyOf(kind), kind])).values()];
}

function addListDefinition(definitions: Definitions, object: string, kind: GroupVersionKind): string {
  const name = `${object}List`;
  definitions.set(name, {
    description: `A list of ${kind.kind} objects.`,
    type: "object",
    required: ["items"],
    properties: {
      apiVersion: { description: "The version of the API that the list is written for.", type: "string" },
      items: { description: "The objects.", type: "array", items: definitionRef(object) },
      kind: { description: "What the list is.", type: "string" },
      metadata: definitionRef(addDefinition(definitions, listMetaSchema)),
    },
    "x-kubernetes-group-version-kind": [{ ...kind, kind: `${kind.kind}List` }],
  });
  return name;
}
