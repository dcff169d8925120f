/** A board's report on its volume directories. As a Node annotation, it holds only facts that rarely change. */

import { z } from "zod";
import { positionSchema } from "#api/kinds/data-position.ts";
import { type AnnotatedObject, defineBoardReport } from "#api/meta/json-annotation.ts";
import { memoize } from "#lib/memoize.ts";
import { volumeReportAnnotation } from "./volume-names.ts";
import { volumeOriginSchema } from "./volume-origin.ts";

/** A directory with user data that is not a volume. */
const looseDirectorySchema = z.object({
  /** The ID by which commands name the directory. */
  id: z.string(),
  /** The directory's name while it belonged to a volume. */
  name: z.string(),
  /** The volumes directory that a StorageClass names, if that is not on the board's own disk. */
  disk: z.string().optional(),
  /** The directory is a copy, and may be older than the volume was. */
  isCopy: z.boolean().optional(),
  origin: volumeOriginSchema.optional(),
  position: positionSchema.optional().catch(undefined),
  /** Absent until the board has measured the size. */
  bytes: z.number().optional(),
  /** A pod of the board uses this stray directory, so the board neither discards it nor gives it to another volume. */
  isUsed: z.boolean().optional(),
});
export type LooseDirectory = z.infer<typeof looseDirectorySchema>;

/** The reasons for which a directory goes to the trash, as users see them. */
const trashReasons = {
  deleted: "its volume was deleted",
  replaced: "other data replaced it",
  discarded: "it was discarded",
  reassigned: "another board got its volume",
  moved: "its volume moved away",
  dropped: "the copy was no longer needed",
  updated: "it was kept before an update",
  recycled: "its volume was recycled",
  bridgeDeleted: "its MqttBridge was deleted",
} as const;
export type TrashReason = keyof typeof trashReasons;

export const trashedSchema = looseDirectorySchema.extend({
  /** A `TrashReason`, or one of a later release. */
  reason: z.string(),
  /** When the directory was trashed. Only for display, because the board's clock may be wrong. */
  timeMs: z.number().optional(),
  keepMs: z.number(),
  /** The ID of the update before which the data was kept. The entries of one update belong together. */
  update: z.string().optional(),
  /** All claims that were kept before that update, on any board, if they are of several services. */
  keptClaims: z.array(z.string()).readonly().optional(),
});
export type Trashed = z.infer<typeof trashedSchema>;

/** How a volume's directory relates to data that it may not replace. */
const behindSchema = z.enum(["older", "diverged", "unknown"]);
export type Behind = z.infer<typeof behindSchema>;

const volumePositionSchema = z.object({
  volume: z.string(),
  /** The ID by which a person chooses to go on with the directory as it is. */
  id: z.string(),
  position: positionSchema.optional().catch(undefined),
  behind: behindSchema.optional(),
});

/** The state of a volume's data for an update (`docs/design/updates.md`). */
const keptReportSchema = z.object({
  volume: z.string(),
  update: z.string(),
  /**
   * `prepared`, `failed`, `paused`, `kept` or `lost` answer an order. `returned`, `offered` or `stayed` follow an undo. With `lost`
   * and `stayed`, the trash no longer has the data from before the update.
   */
  state: z.string(),
  /** The round of the order, if that has one. */
  round: z.int().optional(),
  problem: z.string().optional(),
  /** The ID in the trash of the data that is offered. */
  entry: z.string().optional(),
});
export type KeptReport = z.infer<typeof keptReportSchema>;

const volumeReportSchema = z.object({
  /** The directories in the trash, newest first. */
  trash: z.array(trashedSchema).default([]),
  /** Directories that belong to no volume of the board. */
  strays: z.array(looseDirectorySchema).default([]),
  /** The data that is kept for updates. */
  kept: z.array(keptReportSchema).optional(),
  /** The number of trashed and stray directories that do not fit into the report. */
  unlisted: z.int().default(0),
  /** The latest directories that left the trash before their time, because their disk needed the space. */
  removedEarly: z.array(looseDirectorySchema).optional(),
  /** The disks on which the trash may lack space: about how many bytes can still be written before it makes way. */
  room: z.array(z.object({ disk: z.string().optional(), bytes: z.number() })).optional(),
  /** Volumes whose directories exist, but that are not yet marked with `createdAnnotation`. */
  created: z.array(z.string()).default([]),
  /** Volumes whose directories have disappeared. If `cause` is set, the directory could not be checked. */
  missing: z.array(z.object({ volume: z.string(), cause: z.string().optional() })).default([]),
  /** Volumes that are behind, or further than their `status.position`. */
  positions: z.array(volumePositionSchema).default([]),
  /** The results of requests to fill a volume from another directory. `problem` is set if that failed. */
  begun: z.array(z.object({ volume: z.string(), id: z.string(), problem: z.string().optional() })).default([]),
  /** The ID of the search for data that this report answers: it has every directory that the board found then. */
  search: z.string().optional(),
});
export type VolumeReport = Readonly<z.infer<typeof volumeReportSchema>>;

const volumeReport = defineBoardReport(volumeReportAnnotation, volumeReportSchema);

/** Returns the board's report, or undefined if it is unreadable. A board without volumes has an empty one. */
export const volumeReportOf = memoize((node: AnnotatedObject): VolumeReport | undefined => {
  const { state, value } = volumeReport.read(node);
  return state === "absent" ? volumeReportSchema.parse({}) : value;
});

/** Limits the lists of directories: each change of the Node writes the whole report to the voters' disks. */
const listLengthMax = 48_000;

/** Serializes the report for the Node's annotation. Returns an empty string if there is nothing to report. */
export function serializeVolumeReport(report: Omit<VolumeReport, "unlisted">): string {
  let length = 0;
  const fits = (directory: LooseDirectory) => {
    length += JSON.stringify(directory).length;
    return length <= listLengthMax;
  };
  const unique = [...report.trash.filter((each) => !isRedundantData(each)), ...report.strays];
  const listed = new Set(
    [...interleaveByNamespace(unique), ...interleaveByNamespace(report.trash.filter(isRedundantData))].filter(fits),
  );
  const lists = Object.entries({
    ...report,
    trash: report.trash.filter((each) => listed.has(each)),
    strays: report.strays.filter((each) => listed.has(each)),
  }).filter(([, list = []]) => list.length > 0);
  const unlisted = report.trash.length + report.strays.length - listed.size;
  return lists.length === 0
    ? ""
    : volumeReport.text({ ...Object.fromEntries(lists), ...(unlisted > 0 && { unlisted }) });
}

/** Orders round-robin by namespace, so that no namespace pushes the others out of the report. */
function interleaveByNamespace(directories: readonly LooseDirectory[]): LooseDirectory[] {
  return Array.from(Map.groupBy(directories, ({ origin }) => origin?.namespace).values())
    .flatMap((own) => own.map((directory, turn) => ({ directory, turn })))
    .sort((one, other) => one.turn - other.turn)
    .map(({ directory }) => directory);
}

/** Whether the fleet had the same data elsewhere when the directory went to the trash. */
export function isRedundantData({ reason }: Pick<Trashed, "reason">): boolean {
  return reason === "moved" || reason === "dropped";
}

export function trashReasonText({ reason }: Pick<Trashed, "reason">): string {
  return Object.entries(trashReasons).find(([known]) => known === reason)?.[1] ?? "unknown";
}

/** Names a directory for messages: its claim, as in `shop/data`, or its own name if the claim is unknown. */
export function directoryTitle({ name, origin }: LooseDirectory): string {
  return origin === undefined ? name : `${origin.namespace}/${origin.claim}`;
}
