import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import type { PlainObject } from "../plain-object.ts";

/** Returns a sentence that warns of changing an object which a ManifestSource applies; undefined for other objects. */
export function findSourceWarning({ metadata }: PlainObject): string | undefined {
  const source = metadata.annotations?.[sourceAnnotation];
  if (source === undefined) return undefined;
  return `the ManifestSource ${source} applies ${metadata.name}, and takes changes back: change the file there, or suspend the source`;
}
