/** Negotiates the form of an answer (RFC 9110 §12.5.1, without weights). */
import { memoizeByText } from "#lib/memoize-by-text.ts";

export type ResponseForm =
  | { readonly form: "plain" }
  /** `application/json;as=Table;g=meta.k8s.io;v=v1`; likewise for `PartialObjectMetadata` and its list. */
  | { readonly form: "table" | "partial"; readonly version: "v1" | "v1beta1" };

export const yamlType = "application/yaml";
const plain: ResponseForm = { form: "plain" };
const jsonTypes = new Set(["application/json", "application/*", "*/*"]);

/**
 * Picks the first supported response form from an Accept header; undefined if there is none. Only stored objects have
 * the table and metadata forms.
 */
export function negotiateForm(accept: string | undefined, isStored = true): ResponseForm | undefined {
  if (accept === undefined || accept.trim() === "") return plain;
  for (const { type, parameters } of mediaTypes(accept)) {
    if (!jsonTypes.has(type)) continue;
    const as = parameters.get("as");
    if (as === undefined) return plain;
    if (!isStored) continue;
    const version = parameters.get("v");
    if (parameters.get("g") !== "meta.k8s.io" || (version !== "v1" && version !== "v1beta1")) continue;
    if (as === "Table") return { form: "table", version };
    if (as === "PartialObjectMetadata" || as === "PartialObjectMetadataList") return { form: "partial", version };
  }
  return undefined;
}

/** Whether the Accept header lists YAML before any JSON type. */
export function prefersYaml(accept = ""): boolean {
  return mediaTypes(accept).find(({ type }) => type === yamlType || jsonTypes.has(type))?.type === yamlType;
}

/** Whether the Accept header lists exactly `type`; wildcards do not count. */
export function acceptsType(accept: string | undefined, type: string): boolean {
  return accept !== undefined && mediaTypes(accept).some((clause) => clause.type === type);
}

/** Whether `gzip` is among the content codings that the client takes (RFC 9110 §12.5.3). */
export function acceptsGzip(acceptEncoding = ""): boolean {
  return mediaTypes(acceptEncoding).some(
    ({ type, parameters }) => (type === "gzip" || type === "*") && Number(parameters.get("q") ?? "1") > 0,
  );
}

interface MediaType {
  /** The media type, in lower case. */
  readonly type: string;
  readonly parameters: ReadonlyMap<string, string>;
}

/** Parses an Accept header. The result is cached, because a client sends the same header with every request. */
const mediaTypes = memoizeByText((list): readonly MediaType[] =>
  list.split(",").map((clause) => parseMediaType(clause)),
);

export const parseMediaType = memoizeByText((text): MediaType => {
  const [type = "", ...rest] = text.split(";");
  const parameters = rest.map((parameter): [string, string] => {
    const [name = "", value = ""] = parameter.split("=");
    return [name.trim().toLowerCase(), value.trim()];
  });
  return { type: type.trim().toLowerCase(), parameters: new Map(parameters) };
});
