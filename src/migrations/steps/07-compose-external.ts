/** Brings `bramble.io/compose-external` of Compose projects to the form that their readers expect. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { externalAnnotation } from "#capabilities/compose/contract/separate-project.ts";
import type { ObjectStep } from "../step.ts";

export const composeExternal: ObjectStep = {
  format: 7,
  kinds: ["PersistentVolumeClaim", "DaemonSet"],
  migrateObject(object) {
    const { annotations } = object.metadata;
    const external =
      object.kind === "DaemonSet" ? addVolumeNames(annotations?.[externalAnnotation]) : readClaimMark(object);
    if (external === undefined || external === annotations?.[externalAnnotation]) return object;
    return {
      ...object,
      metadata: { ...object.metadata, annotations: { ...annotations, [externalAnnotation]: external } },
    };
  },
};

/** Releases 0.7.0 to 0.9.0 marked only external claims, and wrote their rules on all. A claim of 0.6.0 stays unknown. */
function readClaimMark({ metadata: { annotations } }: ApiObject): string | undefined {
  return (
    annotations?.[externalAnnotation] ?? (annotations?.["bramble.io/compose-rules"] === undefined ? undefined : "")
  );
}

/** Release 0.9.0 named a global service's volume by the path of its folder. The path stays, because 0.9.0 compares it. */
function addVolumeNames(text: string | undefined): string | undefined {
  const items = text?.split(",");
  return items && [...new Set([...items, ...items.map((item) => item.slice(item.lastIndexOf("/") + 1))])].join(",");
}
