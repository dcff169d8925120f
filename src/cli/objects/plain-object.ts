/**
 * Objects of any kind as the command line sees them: it reads the fields that all kinds have, and keeps the rest
 * unchanged.
 */
import { z } from "zod";
import { type PlainObject, plainObjectSchema } from "../../api/rules/manifests/manifest-object.ts";

export type { PlainObject };

const plainListSchema = z.object({
  apiVersion: z.string().optional(),
  kind: z.string().optional(),
  metadata: z.looseObject({ resourceVersion: z.string().optional(), continue: z.string().optional() }),
  items: z.array(z.unknown()),
});

export interface PlainList {
  readonly metadata: { readonly resourceVersion?: string | undefined; readonly continue?: string | undefined };
  readonly items: readonly PlainObject[];
}

/** Parses an answer that is an object. */
export function plainObject(body: unknown): PlainObject {
  return plainObjectSchema.parse(body);
}

/** Parses an answer that is a list, and adds kind and version to its items. */
export function plainList(body: unknown): PlainList {
  const list = plainListSchema.parse(body);
  const itemKind = list.kind?.replace(/List$/, "");
  const items = list.items.map((item) =>
    plainObject({ apiVersion: list.apiVersion, kind: itemKind, ...(item as object) }),
  );
  return { metadata: list.metadata, items };
}
