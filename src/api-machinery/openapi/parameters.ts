/** The query parameters of requests, as OpenAPI v2 parameters. */
import { definitionRef, type OpenApiSchema } from "./definitions.ts";

export interface OpenApiParameter {
  readonly name: string;
  readonly in: "body" | "path" | "query";
  readonly description: string;
  readonly required?: boolean;
  readonly type?: "string" | "integer" | "boolean";
  readonly uniqueItems?: boolean;
  readonly schema?: OpenApiSchema;
}

/** The values of `x-kubernetes-action`. */
export type Action = "list" | "get" | "post" | "put" | "patch" | "delete" | "deletecollection" | "connect";

type QueryType = NonNullable<OpenApiParameter["type"]>;

function queryParameter(name: string, type: QueryType, description: string): OpenApiParameter {
  return { name, in: "query", description, type, uniqueItems: true };
}

export function pathParameter(name: string, description: string): OpenApiParameter {
  return { name, in: "path", description, required: true, type: "string", uniqueItems: true };
}

export function bodyParameter(definition: string, description: string, required = true): OpenApiParameter {
  return { name: "body", in: "body", description, required, schema: definitionRef(definition) };
}

export const patchParameter: OpenApiParameter = {
  name: "body",
  in: "body",
  description: "The patch.",
  required: true,
  schema: { type: "object" },
};

const dryRun = queryParameter("dryRun", "string", "All runs every check and changes nothing.");
const writeParameters = [
  dryRun,
  queryParameter("fieldManager", "string", "Who makes the change."),
  queryParameter("fieldValidation", "string", "What becomes of unknown and repeated fields: Ignore, Warn or Strict."),
];
const listParameters = [
  queryParameter("labelSelector", "string", "Selects by labels."),
  queryParameter("fieldSelector", "string", "Selects by fields."),
  queryParameter("limit", "integer", "The maximum number of objects to return."),
  queryParameter("continue", "string", "Continues a list where its last part ended."),
  queryParameter("resourceVersion", "string", "How new the answer must be."),
  queryParameter("resourceVersionMatch", "string", "How the answer's version may differ: NotOlderThan or Exact."),
  queryParameter("sendInitialEvents", "boolean", "Whether a watch begins with the existing objects."),
  queryParameter("allowWatchBookmarks", "boolean", "Whether a watch sends bookmark events."),
  queryParameter("timeoutSeconds", "integer", "How long the request may take."),
  queryParameter("watch", "boolean", "Streams every change as it happens."),
];
const deleteParameters = [
  dryRun,
  queryParameter("gracePeriodSeconds", "integer", "The time that the object has to terminate."),
  queryParameter("propagationPolicy", "string", "Orphan, Background or Foreground."),
];

export const queryParameters: Readonly<Record<Action, readonly OpenApiParameter[]>> = {
  list: listParameters,
  get: [],
  post: writeParameters,
  put: writeParameters,
  patch: [...writeParameters, queryParameter("force", "boolean", "Takes fields over from other managers.")],
  delete: deleteParameters,
  deletecollection: [...listParameters, ...deleteParameters],
  connect: [],
};
