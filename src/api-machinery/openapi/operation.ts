/** One request that a resource answers, as an OpenAPI v2 operation. */
import type { AnyResource } from "#api/resource.ts";
import { definitionRef, type GroupVersionKind, type OpenApiSchema } from "./definitions.ts";
import { type Action, bodyParameter, type OpenApiParameter, patchParameter, queryParameters } from "./parameters.ts";

export interface OpenApiOperation {
  readonly description: string;
  readonly operationId: string;
  readonly tags: readonly string[];
  readonly consumes: readonly string[];
  readonly produces: readonly string[];
  readonly schemes: readonly string[];
  readonly parameters: readonly OpenApiParameter[];
  readonly responses: Readonly<Record<string, { readonly description: string; readonly schema?: OpenApiSchema }>>;
  readonly "x-kubernetes-action": string;
  readonly "x-kubernetes-group-version-kind": GroupVersionKind;
}

export type Method = "get" | "put" | "post" | "delete" | "patch";

/** The names of the definitions that operations use. */
export interface ResourceDefinitions {
  readonly object: string;
  readonly list: string;
  readonly status: string;
  readonly deleteOptions: string;
  /** Returns the definition of a subresource's request body; undefined for streams, which have none. */
  readonly ofKind: (kind: GroupVersionKind) => string | undefined;
}

/** The resource or subresource that an OpenAPI operation acts on. */
export interface Subject {
  readonly resource: AnyResource;
  readonly kind: GroupVersionKind;
  /** The definition of the request and response body; undefined for streams. */
  readonly object: string | undefined;
  /** The end of the `operationId`, such as `Status` or `ForAllNamespaces`. */
  readonly suffix: string;
}

/** The actions that have one HTTP method; `connect` accepts any. */
export type MethodAction = Exclude<Action, "connect">;

export const methods: Readonly<Record<MethodAction, Method>> = {
  list: "get",
  get: "get",
  post: "post",
  put: "put",
  patch: "patch",
  delete: "delete",
  deletecollection: "delete",
};
const names: Readonly<Record<Action, string>> = {
  list: "List",
  get: "Read",
  post: "Create",
  put: "Replace",
  patch: "Patch",
  delete: "Delete",
  deletecollection: "DeleteCollection",
  connect: "Connect",
};
const mediaTypes = ["application/json", "application/yaml"];
const strategicType = "application/strategic-merge-patch+json";
const patchTypes = [
  "application/json-patch+json",
  "application/merge-patch+json",
  strategicType,
  "application/apply-patch+yaml",
];
/** Custom kinds omit the strategic merge patch, because clients choose a patch type from this list. */
const customPatchTypes = patchTypes.filter((type) => type !== strategicType);

export function buildOperation(
  { resource, kind, object, suffix }: Subject,
  definitions: ResourceDefinitions,
  served: MethodAction,
): OpenApiOperation {
  const { group, version, namespaced } = resource;
  const action = object === undefined && suffix !== "Log" ? "connect" : served;
  const groupName = group === "" ? "Core" : groupTag(group);
  const scope = namespaced && suffix !== "ForAllNamespaces" ? "Namespaced" : "";
  const name = names[action];
  const method = action === "connect" ? upperFirst(methods[served]) : "";
  const id = [lowerFirst(name), method, groupName, upperFirst(version), scope, resource.kind, suffix].join("");
  return {
    description: `${name} ${resource.kind}${suffix === "" ? "" : ` ${suffix}`}.`,
    operationId: id,
    tags: [`${lowerFirst(groupName)}_${version}`],
    consumes: action === "patch" ? (resource.isCustom ? customPatchTypes : patchTypes) : mediaTypes,
    produces: object === undefined ? ["*/*"] : mediaTypes,
    schemes: ["https"],
    parameters: [...bodyParameters(action, object, definitions), ...queryParameters[action]],
    responses: buildResponses(action, object, definitions),
    "x-kubernetes-action": action,
    "x-kubernetes-group-version-kind": kind,
  };
}

function groupTag(group: string): string {
  return group
    .split(".")
    .slice(0, group.endsWith(".k8s.io") ? 1 : undefined)
    .map(upperFirst)
    .join("");
}

export function upperFirst(name: string): string {
  return `${name.charAt(0).toUpperCase()}${name.slice(1)}`;
}

function lowerFirst(name: string): string {
  return `${name.charAt(0).toLowerCase()}${name.slice(1)}`;
}

function bodyParameters(
  action: Action,
  object: string | undefined,
  { deleteOptions }: ResourceDefinitions,
): readonly OpenApiParameter[] {
  switch (action) {
    case "post":
    case "put":
      return object === undefined ? [] : [bodyParameter(object, "The object.")];
    case "patch":
      return [patchParameter];
    case "delete":
    case "deletecollection":
      return [bodyParameter(deleteOptions, "How to delete.", false)];
    default:
      return [];
  }
}

function buildResponses(
  action: Action,
  object: string | undefined,
  { list, status }: ResourceDefinitions,
): OpenApiOperation["responses"] {
  const unauthorized = { "401": { description: "Unauthorized" } };
  const definition = action === "list" ? list : action.startsWith("delete") ? status : object;
  const schema = definition === undefined ? { type: "string" } : definitionRef(definition);
  const answer = { description: "OK", schema };
  if (action === "post" || action === "put" || action === "patch")
    return { "200": answer, "201": { ...answer, description: "Created" }, ...unauthorized };
  return { "200": answer, ...unauthorized };
}
