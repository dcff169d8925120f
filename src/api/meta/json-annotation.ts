/** Reads annotations whose value is JSON. */
import type { z } from "zod";
import { jsonOf } from "../../lib/json-of.ts";
import type { ApiObject } from "./object-meta.ts";

/** Undefined if the annotation is absent or cannot be read. */
export function jsonAnnotation<T>(
  { metadata }: Pick<ApiObject, "metadata">,
  key: string,
  schema: z.ZodType<T>,
): T | undefined {
  const text = metadata.annotations?.[key];
  return text === undefined ? undefined : parseJson(text, schema);
}

/** Undefined if the text cannot be read. */
export function parseJson<T>(text: string, schema: z.ZodType<T>): T | undefined {
  const value = jsonOf(text);
  return value === undefined ? undefined : schema.safeParse(value).data;
}
