/** Objects of any kind in manifests and responses. Only the common fields are parsed; the rest is kept unchanged. */
import { z } from "zod";
import { UsageError } from "#lib/errors.ts";
import { isPlainObject } from "../../meta/schema.ts";

const managerSchema = z.looseObject({
  manager: z.string().optional(),
  operation: z.string().optional(),
  subresource: z.string().optional(),
});

export const plainObjectSchema = z.looseObject({
  apiVersion: z.string().min(1),
  kind: z.string().min(1),
  metadata: z.looseObject({
    name: z.string().optional(),
    generateName: z.string().optional(),
    namespace: z.string().optional(),
    uid: z.string().optional(),
    resourceVersion: z.string().optional(),
    generation: z.number().optional(),
    creationTimestamp: z.string().optional(),
    deletionTimestamp: z.string().optional(),
    labels: z.record(z.string(), z.string()).optional(),
    annotations: z.record(z.string(), z.string()).optional(),
    ownerReferences: z
      .array(z.looseObject({ kind: z.string(), name: z.string(), uid: z.string(), controller: z.boolean().optional() }))
      .optional(),
    managedFields: z.array(managerSchema).optional(),
  }),
});
export type PlainObject = z.infer<typeof plainObjectSchema>;

/** Whether a file in a folder of manifests counts as a manifest. */
export function isManifestName(name: string): boolean {
  return /\.(ya?ml|json)$/i.test(name);
}

/** The objects of one document, which may be a list of them. Throws `UsageError` that begins with `where`. */
export function manifestObjects(document: unknown, where: string): PlainObject[] {
  if (document === null) return [];
  const object = parseManifestObject(isList(document) ? { ...document, metadata: {} } : document, where);
  return isList(object)
    ? object.items.map((item, place) => parseManifestObject(item, `${where}, item ${place + 1}`))
    : [object];
}

/**
 * Parses one object of a manifest. Null metadata fields, such as `creationTimestamp` in kubectl's output, count as
 * absent. Throws `UsageError` with the location and the missing field.
 */
function parseManifestObject(document: unknown, where: string): PlainObject {
  if (!isPlainObject(document))
    throw new UsageError(`${where} is no Kubernetes object: write apiVersion, kind and metadata, each on its own line`);
  const fields = withoutNullFields(document);
  const parsed = plainObjectSchema.safeParse(
    isPlainObject(fields["metadata"]) ? { ...fields, metadata: withoutNullFields(fields["metadata"]) } : fields,
  );
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const field = issue?.path.join(".") ?? "";
  if (issue?.message.endsWith("received undefined"))
    throw new UsageError(`${where} is no Kubernetes object: ${field} is missing`);
  const hint = issue?.message.includes("expected string") ? "must be text: put it in quotes" : issue?.message;
  throw new UsageError(`${where} is no Kubernetes object: ${field}: ${hint}`);
}

function withoutNullFields(value: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(value).filter(([, field]) => field !== null));
}

function isList<T>(value: T): value is T & { readonly items: readonly unknown[] } {
  return (
    typeof value === "object" &&
    value !== null &&
    "kind" in value &&
    typeof value.kind === "string" &&
    value.kind.endsWith("List") &&
    "items" in value &&
    Array.isArray(value.items)
  );
}

type Named = Pick<PlainObject, "kind"> & { readonly metadata: { readonly name?: string | undefined } };

/** Whether two objects of one namespace have the same kind and name. */
export function isNamesake(one: Named, other: Named): boolean {
  return one.kind === other.kind && one.metadata.name === other.metadata.name;
}
