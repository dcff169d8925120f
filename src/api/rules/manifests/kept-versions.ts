/** Reads which versions of a workload may have to run again without a person's undo. */
import { z } from "zod";
import { readBoardPins } from "../daemon-set/board-pins.ts";
import type { PlainObject } from "./manifest-object.ts";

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
  const pinned = Array.from(readBoardPins(workload).values(), ({ version }) => version);
  return new Set([...versions, ...pinned].filter((version) => version !== undefined));
}
