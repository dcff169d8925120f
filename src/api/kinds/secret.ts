import { z } from "zod";
import { ownValue } from "#lib/own-value.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { decodeLeniently } from "#lib/text-of-bytes.ts";
import { defineResource } from "../define-resource.ts";
import { base64OfText, isBase64, textOfBase64 } from "../meta/base64.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { bytesMap, define, definitionPrefix, flag, isPlainObject, stringMap } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { type Cause, invalid, required } from "../validation/cause.ts";
import { keyCount, validateBase64, validateImmutable, validateSize } from "../validation/keyed-data.ts";
import { validateUnchanged } from "../validation/object-meta.ts";

export const secretSchema = define(
  `${definitionPrefix.core}.Secret`,
  "Secrets by key, for pods to read as files or variables.",
  {
    ...typeMeta("v1", "Secret"),
    metadata: objectMetaSchema,
    immutable: flag,
    data: bytesMap,
    stringData: stringMap,
    type: z.string().default("Opaque"),
  },
  {
    data: "Bytes in base64 by key.",
    stringData: "Text by key. Write-only: the server moves it into data.",
    type: "What the secret is for; Opaque says nothing about it.",
    immutable: "Keeps the content from ever being changed.",
  },
);
export type Secret = z.infer<typeof secretSchema>;

export const secretResource: Resource<Secret> = defineResource<Secret>({
  group: "",
  version: "v1",
  kind: "Secret",
  plural: "secrets",
  namespaced: true,
  schema: secretSchema,
  columns: [
    nameColumn,
    { name: "Type", description: "What the secret is for.", cell: ({ type }) => type },
    { name: "Data", description: "How many keys there are.", cell: ({ data }) => keyCount(data) },
    ageColumn,
  ],
  fields: { type: ({ type }) => type },
  complete: (secret) => ({ ...secret, type: secret.type || "Opaque" }),
  derive: withStringData,
  validate: validateSecret,
  validateSubmitted: validateContent,
  warnings: pemWarnings,
  validateUpdate: (next, current) => [
    ...validateUnchanged("type", next.type, current.type),
    ...validateImmutable(next, current, ["data"]),
  ],
});

/** Encodes `stringData` in base64 and merges it into `data`. */
function withStringData(secret: Secret): Secret {
  const { stringData, ...rest } = secret;
  if (stringData === undefined) return secret;
  const encoded = Object.entries(stringData).map(([key, value]) => [key, base64OfText(value)] as const);
  return { ...rest, data: Object.fromEntries([...Object.entries(secret.data ?? {}), ...encoded]) };
}

/** Keys that secrets of a type must have. */
const keysOfTypes: ReadonlyMap<string, readonly string[]> = new Map([
  ["kubernetes.io/tls", ["tls.crt", "tls.key"]],
  ["kubernetes.io/dockerconfigjson", [".dockerconfigjson"]],
  ["kubernetes.io/dockercfg", [".dockercfg"]],
  ["kubernetes.io/ssh-auth", ["ssh-privatekey"]],
]);

function validateSecret({ data, type }: Secret): Cause[] {
  const missing = (keysOfTypes.get(type) ?? []).filter((key) => !Object.hasOwn(data ?? {}, key));
  return [
    ...validateBase64(data, "data"),
    ...validateSize(undefined, data, "data"),
    ...missing.map((key) => required(`data[${key}]`)),
  ];
}

/** Validates basic-auth and Docker registry Secrets. Error messages never include their content. */
function validateContent({ data, type }: Secret): Cause[] {
  if (type === "kubernetes.io/basic-auth") {
    const keys = ["username", "password"];
    return keys.some((key) => ownValue(data, key) !== undefined) ? [] : keys.map((key) => required(`data[${key}]`));
  }
  const [key = ""] = type.startsWith("kubernetes.io/docker") ? (keysOfTypes.get(type) ?? []) : [];
  const content = ownValue(data, key);
  if (content === undefined || isJsonObject(content)) return [];
  return [
    invalid(
      `data[${key}]`,
      "<secret contents redacted>",
      "must be a JSON object, as `bramble create secret docker-registry` makes it",
    ),
  ];
}

/** Whether the value is a file with a JSON object, decoded as boards decode it. */
function isJsonObject(base64: string): boolean {
  return isBase64(base64) && isPlainObject(parseJsonOrUndefined(decodeLeniently(Uint8Array.fromBase64(base64))));
}

function pemWarnings(secret: Secret): string[] {
  if (secret.type !== "kubernetes.io/tls") return [];
  const { data } = withStringData(secret);
  return ["tls.crt", "tls.key"].flatMap((key) => {
    const content = ownValue(data, key) ?? "";
    return content === "" || textOfBase64(content).includes("-----BEGIN ")
      ? []
      : `data[${key}]: failed to find any PEM data`;
  });
}
