/**
 * The OpenAPI document as Kubernetes' Go client, and so Helm, asks for it: gnostic's `openapi.v2.Document` in Protocol Buffers.
 *
 * Field numbers are those of gnostic's OpenAPIv2.proto, for what a Kubernetes document uses of it.
 */
import type { OpenApiDocument } from "#api-machinery/openapi/build-document.ts";
import {
  any,
  bool,
  double,
  encodeMessage,
  type FieldEncoder,
  integer,
  type MessageFields,
  mapEncoder,
  messageEncoder,
  oneOfEncoder,
  repeatedEncoder,
  string,
} from "./field-encoder.ts";

/** The media type that kubectl requests. The response uses the next one, because `@` is not valid (RFC 6838 §4.2). */
export const openApiAcceptedType = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";
export const openApiContentType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

/** Encodes an OpenAPI 2.0 document, given as JSON, in Protocol Buffers. */
export function encodeOpenApiDocument(document: unknown): Uint8Array {
  return Buffer.from(encodeMessage(documentFields, 16, document), "latin1");
}

/**
 * Encodes a document one path or one definition at a time. A reader merges messages that follow each other, so the
 * pieces may also follow a document that is already encoded.
 */
export function* encodeInPieces({
  paths = {},
  definitions = {},
  ...head
}: Partial<OpenApiDocument>): Generator<Uint8Array> {
  yield encodeOpenApiDocument(head);
  for (const [path, item] of Object.entries(paths)) yield encodeOpenApiDocument({ paths: { [path]: item } });
  for (const [name, definition] of Object.entries(definitions))
    yield encodeOpenApiDocument({ definitions: { [name]: definition } });
}

const schema: FieldEncoder = messageEncoder(() => schemaFields, 31);

const schemaFields: MessageFields = {
  $ref: [1, string],
  format: [2, string],
  title: [3, string],
  description: [4, string],
  default: [5, any],
  maximum: [7, double],
  minimum: [9, double],
  maxLength: [11, integer],
  minLength: [12, integer],
  pattern: [13, string],
  maxItems: [14, integer],
  minItems: [15, integer],
  uniqueItems: [16, bool],
  maxProperties: [17, integer],
  minProperties: [18, integer],
  required: [19, repeatedEncoder(string)],
  enum: [20, repeatedEncoder(any)],
  additionalProperties: [21, oneOfEncoder((value) => (typeof value === "boolean" ? [2, bool] : [1, schema]))],
  type: [22, oneOfEncoder(() => [1, repeatedEncoder(string)])],
  items: [23, oneOfEncoder(() => [1, repeatedEncoder(schema)])],
  allOf: [24, repeatedEncoder(schema)],
  properties: [25, oneOfEncoder(() => [1, mapEncoder(schema)])],
  readOnly: [27, bool],
};

const bodyParameter = messageEncoder(
  () => ({ description: [1, string], name: [2, string], in: [3, string], required: [4, bool], schema: [5, schema] }),
  6,
);

const parameterHead: MessageFields = {
  required: [1, bool],
  in: [2, string],
  description: [3, string],
  name: [4, string],
};

const pathParameter = messageEncoder(() => ({ ...parameterHead, type: [5, string], format: [6, string] }), 22);

const queryParameter = messageEncoder(
  () => ({
    ...parameterHead,
    allowEmptyValue: [5, bool],
    type: [6, string],
    format: [7, string],
    uniqueItems: [20, bool],
  }),
  23,
);

const nonBodyParameter = oneOfEncoder((value) =>
  hasPropertyValue(value, "in", "path") ? [4, pathParameter] : [3, queryParameter],
);
const parameter = oneOfEncoder((value) =>
  hasPropertyValue(value, "in", "body") ? [1, bodyParameter] : [2, nonBodyParameter],
);
const parametersItem = oneOfEncoder(() => [1, parameter]);

const responseFields: MessageFields = { description: [1, string], schema: [2, oneOfEncoder(() => [1, schema])] };
const responseValue = oneOfEncoder(() => [1, messageEncoder(() => responseFields, 5)]);
const responses = oneOfEncoder(() => [1, mapEncoder(responseValue)]);

const operation = messageEncoder(
  () => ({
    tags: [1, repeatedEncoder(string)],
    summary: [2, string],
    description: [3, string],
    operationId: [5, string],
    produces: [6, repeatedEncoder(string)],
    consumes: [7, repeatedEncoder(string)],
    parameters: [8, repeatedEncoder(parametersItem)],
    responses: [9, responses],
    schemes: [10, repeatedEncoder(string)],
    deprecated: [11, bool],
  }),
  13,
);

const pathItem = messageEncoder(
  () => ({
    get: [2, operation],
    put: [3, operation],
    post: [4, operation],
    delete: [5, operation],
    options: [6, operation],
    head: [7, operation],
    patch: [8, operation],
    parameters: [9, repeatedEncoder(parametersItem)],
  }),
  10,
);

const documentFields: MessageFields = {
  swagger: [1, string],
  info: [2, messageEncoder(() => ({ title: [1, string], version: [2, string], description: [3, string] }), 7)],
  host: [3, string],
  basePath: [4, string],
  schemes: [5, repeatedEncoder(string)],
  consumes: [6, repeatedEncoder(string)],
  produces: [7, repeatedEncoder(string)],
  paths: [8, oneOfEncoder(() => [2, mapEncoder(pathItem)])],
  definitions: [9, oneOfEncoder(() => [1, mapEncoder(schema)])],
};

function hasPropertyValue(value: unknown, name: string, expected: string): boolean {
  return (
    typeof value === "object" && value !== null && Object.getOwnPropertyDescriptor(value, name)?.value === expected
  );
}
