/** The annotation with which a workload asks for standbys. */
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";

/** On a Deployment or StatefulSet: with `"1"`, a second board of the site takes each pod over if its board dies. */
export const standbyAnnotation = "bramble.io/standby";

/** Returns the annotation's value, trimmed. An empty value counts as absent. */
export function readStandbyCount({ metadata }: AnnotatedObject): string | undefined {
  return metadata.annotations?.[standbyAnnotation]?.trim() || undefined;
}

export function wantsStandby(workload: AnnotatedObject): boolean {
  return readStandbyCount(workload) === "1";
}
