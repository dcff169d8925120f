/** Declares an annotation whose value is JSON, such as an order of the leader or a board's report on it. */
import type { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

export interface AnnotatedObject {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

/** The result of reading an annotation. `unreadable` means that it is damaged or from a later release. */
export type Reading<T> =
  | { readonly state: "absent" | "unreadable"; readonly value?: undefined }
  | { readonly state: "value"; readonly value: T };

export interface JsonAnnotation<T, Written> {
  readonly key: string;
  /** Parses the annotation. `value` is undefined both if it is absent and if it is unreadable. */
  readonly read: (object: AnnotatedObject) => Reading<T>;
  readonly text: (value: Written) => string;
  /** The annotation with this value, to be merged into an object's annotations. */
  readonly entry: (value: Written) => Record<string, string>;
}

export function defineJsonAnnotation<T, Written>(
  key: string,
  schema: z.ZodType<T, Written>,
): JsonAnnotation<T, Written> {
  return {
    key,
    read({ metadata }) {
      const text = metadata.annotations?.[key];
      if (text === undefined) return { state: "absent" };
      const value = jsonAs(schema, text);
      return value === undefined ? { state: "unreadable" } : { state: "value", value };
    },
    text: (value) => JSON.stringify(value),
    entry: (value) => ({ [key]: JSON.stringify(value) }),
  };
}

/** Defines a JSON annotation that a board writes on its Node. Empty means absent: a board cannot remove annotations. */
export function defineBoardReport<T, Written>(key: string, schema: z.ZodType<T, Written>): JsonAnnotation<T, Written> {
  const annotation = defineJsonAnnotation(key, schema);
  return {
    ...annotation,
    read: (node) => (node.metadata.annotations?.[key] === "" ? { state: "absent" } : annotation.read(node)),
  };
}
