/** Prepares a Project and its services for a restore, which brings no revisions and no stamped copies back. Pure. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { valuesRecord } from "../values/stamped-copies.ts";
import { projectOfSet } from "./membership.ts";
import type { Project } from "./project.ts";

/** The leader then makes a first revision of the restored services. Other objects stay as they are. */
export function withoutRevisions(object: ApiObject): ApiObject {
  if (object.kind === "Project" && object.apiVersion === "bramble.io/v1") {
    const { current: _, ...spec } = (object as Project).spec;
    return { ...object, spec } as ApiObject;
  }
  if (projectOfSet(object) === undefined) return object;
  const { [valuesRecord.key]: _, ...annotations } = object.metadata.annotations ?? {};
  return { ...object, metadata: { ...object.metadata, annotations } };
}
