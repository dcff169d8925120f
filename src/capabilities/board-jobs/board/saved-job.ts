/** The form in which a board stores a BoardJob's record beside its slice. */
import { z } from "zod";
import { podSchema } from "#api/kinds/pod.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { emptyRecord, recordSchema } from "./record.ts";

const savedKind = "BoardJobRecord";

const currentRunSchema = z.object({
  /** The pod stays the same while the run lasts, also if the template changes. */
  pod: podSchema,
  bootId: z.string(),
  limitMs: z.number(),
  /** Whether the agent has stopped its containers, which may then exit with 0. */
  wasStopped: z.boolean().optional(),
});
export type CurrentRun = z.infer<typeof currentRunSchema>;

const savedJobSchema = z.object({ record: recordSchema, current: currentRunSchema.optional() });
export type SavedJob = z.infer<typeof savedJobSchema>;

export function toSavedObject(uid: string, saved?: SavedJob): SliceObject {
  return { apiVersion: "bramble.io/v1", kind: savedKind, metadata: { name: uid, resourceVersion: "0" }, spec: saved };
}

const lost: SavedJob = { record: { ...emptyRecord, isLost: true } };

/** Returns the records by the uids of their jobs. */
export function readSavedJobs(objects: readonly SliceObject[]): ReadonlyMap<string, SavedJob> {
  const own = objects.filter(({ kind }) => kind === savedKind);
  return new Map(own.map(({ metadata, spec }) => [metadata.name, savedJobSchema.safeParse(spec).data ?? lost]));
}
