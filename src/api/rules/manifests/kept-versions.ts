/** Reads which versions of a workload may have to run again without a person's undo. */

import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { composeProjectLabel } from "../applications/application-ref.ts";
import { readBoardPins } from "../daemon-set/board-pins.ts";
import { hashLabel } from "../daemon-set/template-hash.ts";
import type { PlainObject } from "./manifest-object.ts";

const rolloutStateSchema = z.object({
  status: z.object({
    good: z.string().optional(),
    failures: z.array(z.object({ returnsTo: z.string().optional() })).default([]),
  }),
});

/** Set by the fleet in the template of a Project's revision: the versions of its global services. */
export const globalServicesAnnotation = "bramble.io/global-services";

const projectRevisionSchema = z.object({
  data: z.object({
    spec: z.object({
      template: z.object({ metadata: z.object({ annotations: z.object({ [globalServicesAnnotation]: z.string() }) }) }),
    }),
  }),
});

const servicesSchema = z.array(z.object({ name: z.string(), version: z.string() }));

interface RolloutObjects {
  readonly rolloutstates: readonly PlainObject[];
  readonly controllerrevisions: readonly PlainObject[];
}

/** Returns the versions of its pins, its last good one, and those to which members have returned. */
export function listKeptVersions(workload: PlainObject, objects: RolloutObjects): ReadonlySet<string | undefined> {
  const own = objects.rolloutstates.filter((state) => findController(state)?.uid === workload.metadata.uid);
  const pinned = Array.from(readBoardPins(workload).values(), ({ version }) => version);
  return new Set([...own.flatMap(listWaysBack), ...listVersionsInProject(workload, objects), ...pinned]);
}

function listWaysBack(state: PlainObject): string[] {
  const { good, failures } = rolloutStateSchema.parse(state).status;
  return [good, ...failures.map(({ returnsTo }) => returnsTo)].filter((version) => version !== undefined);
}

/** The state of a Project names its own versions, whose revisions list those of the services. */
function listVersionsInProject({ kind, metadata }: PlainObject, objects: RolloutObjects): string[] {
  const isOfProject = (object: PlainObject) =>
    findController(object)?.kind === "Project" &&
    findController(object)?.name === metadata.labels?.[composeProjectLabel];
  const versions = kind === "DaemonSet" ? objects.rolloutstates.filter(isOfProject).flatMap(listWaysBack) : [];
  return objects.controllerrevisions
    .filter((revision) => isOfProject(revision) && versions.includes(revision.metadata.labels?.[hashLabel] ?? ""))
    .flatMap((revision) => {
      const { annotations } = projectRevisionSchema.parse(revision).data.spec.template.metadata;
      return jsonAs(servicesSchema, annotations[globalServicesAnnotation]) ?? [];
    })
    .flatMap(({ name, version }) => (name === metadata.name ? version : []));
}

function findController({ metadata }: PlainObject) {
  return metadata.ownerReferences?.find(({ controller }) => controller);
}
