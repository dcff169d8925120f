/** Decides what the start of a pod means for the data that was kept before an update. Pure. */
import { z } from "zod";
import { workloadOf } from "#agent/pod/observed-pod.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { listTemplateImages } from "#api/rules/images/template-images.ts";

/** The data of one pod's claims, as of one moment before an update. */
export const keptRecordSchema = z.object({
  update: z.string(),
  /** The pod's workload, such as `deployments/db`. */
  workload: z.string().optional(),
  /** The images that the update has replaced, by container. */
  from: z.record(z.string(), z.string()),
  /** The uids of other pods that used the volumes at that moment. */
  beside: z.array(z.string()),
  /** `trial`: only the new version has had the volumes since, and it is not known to have worked. */
  state: z.enum(["trial", "kept", "returning", "returned", "offered"]),
  /** Each writer of the trial was seen to end by itself soon after its start. False while one runs; absent if unknown. */
  hasOnlyCrashed: z.boolean().optional(),
  /** Set for the claims of several services: the round of the leader's order. No pod's start changes their data. */
  round: z.int().optional(),
  /** The trash had lost the data when the undo began. */
  wasLost: z.boolean().optional(),
  /** `entry` is the ID in the trash. `inode` is that of the volume's directory, which a restore or a move changes. */
  volumes: z.array(z.object({ name: z.string(), entry: z.string(), inode: z.string() })),
});
export type KeptRecord = z.infer<typeof keptRecordSchema>;

/** Returns the images that this update has replaced in the pod, by container; empty if the pod does not run it. */
export function readReplacedImages(pod: Pod, update: string): Record<string, string> {
  const replaced = listTemplateImages(pod).flatMap(({ container, taken }) =>
    taken?.kept?.update === update ? [[container, taken.kept.from] as const] : [],
  );
  return Object.fromEntries(replaced);
}

export function runsUpdate(pod: Pod, update: string): boolean {
  return Object.keys(readReplacedImages(pod, update)).length > 0;
}

/** Whether the record answers an order for the update. After an undo, the volumes need a new copy. */
export function answersOrder(record: KeptRecord | undefined, update: string): record is KeptRecord {
  return record?.update === update && record.state !== "returned" && record.state !== "offered";
}

/** What must happen before the pod gets one of the record's volumes. */
export function planStart(record: KeptRecord, pod: Pod): "return" | "offer" | "endTrial" | "forget" | undefined {
  const { update, state, beside } = record;
  if (record.round !== undefined) return undefined;
  if (state === "returning") return "return";
  if (state === "returned" && runsUpdate(pod, update)) return "forget";
  if (runsUpdate(pod, update) || beside.includes(pod.metadata.uid ?? "")) return undefined;
  if (!isUndoOf(record, pod)) return state === "trial" ? "endTrial" : undefined;
  if (state === "trial") return record.hasOnlyCrashed === true ? "return" : "offer";
  return state === "kept" ? "offer" : undefined;
}

/** A pod with any third image is no undo: it may be the correction that needs the migrated data. */
function isUndoOf({ workload, from }: KeptRecord, pod: Pod): boolean {
  const images = new Map(listTemplateImages(pod).map(({ container, image }) => [container, image]));
  return workloadOf(pod) === workload && Object.entries(from).every(([name, image]) => images.get(name) === image);
}

/** A container that runs for this long may have acknowledged writes. */
export const shortRunMs = 10_000;

/** How long the pod must be Ready to end a trial. Without a probe, a pod that crashes is Ready after each start. */
export function computeSteadyMs({ spec }: Pod): number {
  return spec.containers.every(({ readinessProbe, startupProbe }) => readinessProbe ?? startupProbe) ? 0 : shortRunMs;
}
