/** Objects of manifests with their files and lines, for messages. */
import { ownValue } from "#lib/own-value.ts";
import type { PlainObject } from "./manifest-object.ts";

/** An object of a manifest, with its location for messages. */
export interface PlacedObject {
  readonly object: PlainObject;
  readonly name: string;
  readonly file: string;
  /** Returns the location (`web.yaml:12`) of `field`, such as `spec.ports[0].port`, or else of the object. */
  placeOf(field?: string): string;
}

/** The line of a value, and the lines of its fields or items by their names or indexes. */
export type FieldLines = readonly [line: number, inner?: Readonly<Record<string, FieldLines>>];

/** An object of a manifest with its file and lines, as plain data that can be sent between processes. */
export interface ObjectInFile {
  readonly object: PlainObject;
  readonly file: string;
  /** `FieldLines` as JSON, which takes far less memory and is seldom read. */
  readonly lines: string;
}

export function placeObject({ object, file, lines }: ObjectInFile): PlacedObject {
  const placeOf = (field = "") => `${file}:${lineOfField(lines, field)}`;
  return { object, name: object.metadata.name ?? "", file, placeOf };
}

/** Returns the line of the deepest part of `path` that exists. */
function lineOfField(lines: string, path: string): number {
  let found = JSON.parse(lines) as FieldLines;
  for (const [, index, name = index] of path.matchAll(/\[([^\]]*)\]|([^.[]+)/g)) {
    const inner = ownValue(found[1], name ?? "");
    if (inner === undefined) break;
    found = inner;
  }
  return found[0];
}
