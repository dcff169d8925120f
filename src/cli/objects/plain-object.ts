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

/** Parses a response that is one object. */
export function parsePlainObject(body: unknown): PlainObject {
  return plainObjectSchema.parse(body);
}

/** Parses a response that is a list, and adds kind and version to its items. */
export function parsePlainList(body: unknown): PlainList {
  const list = plainListSchema.parse(body);
  const itemKind = list.kind?.replace(/List$/, "");
  const items = list.items.map((item) =>
    parsePlainObject({ apiVersion: list.apiVersion, kind: itemKind, ...(item as object) }),
  );
  return { metadata: list.metadata, items };
}
