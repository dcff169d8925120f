/** Reads which versions of a workload may have to run again without a person's undo. */
import { z } from "zod";
import { defineJsonAnnotation } from "../../meta/json-annotation.ts";
import type { PlainObject } from "./manifest-object.ts";

/** On a DaemonSet: the boards that stay on a revision, as `bramble rollout pin` writes them. */
export const pinnedBoardsAnnotation = "bramble.io/pinned-boards";

const pinnedVersions = defineJsonAnnotation(pinnedBoardsAnnotation, z.array(z.object({ version: z.string() })));
const rolloutStateSchema = z.object({
  status: z.object({
    good: z.string().optional(),
    failures: z.array(z.object({ returnsTo: z.string().optional() })).default([]),
  }),
});

/** Returns the versions of its pins, its last good one, and those to which members have returned. */
export function listKeptVersions(
  workload: PlainObject,
  rolloutStates: readonly PlainObject[],
): ReadonlySet<string | undefined> {
  const versions = rolloutStates
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === workload.metadata.uid))
    .map((state) => rolloutStateSchema.parse(state).status)
    .flatMap(({ good, failures }) => [good, ...failures.map(({ returnsTo }) => returnsTo)]);
  const pinned = (pinnedVersions.read(workload).value ?? []).map(({ version }) => version);
  return new Set([...versions, ...pinned].filter((version) => version !== undefined));
}
