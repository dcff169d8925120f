/** The versions that run, in the words that pages and commands share. Pure. */

import { formatAge } from "#api/printing.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { PodVersion, RevisionTelemetry, RunningVersion } from "./workload-telemetry.ts";

export interface VersionedWorkload {
  /** The images of the pod template. */
  readonly images?: readonly string[] | undefined;
  readonly versions?: readonly RunningVersion[] | undefined;
  readonly revision?: RevisionTelemetry | undefined;
}

/** Lists what an application's figures come from: its Project stands for the global services. */
export function listCounted<T extends { readonly project?: string | undefined }>(application: {
  readonly project?: T | undefined;
  readonly workloads: readonly T[];
}): readonly T[] {
  const { project, workloads } = application;
  return project === undefined ? workloads : [project, ...workloads.filter((each) => each.project === undefined)];
}

/** Returns a text such as `revision 3 changed db, till`, or an empty one. A first revision changes nothing. */
export function describeChanged(revision: RevisionTelemetry | undefined): string {
  return revision?.changed.length ? `revision ${revision.number} changed ${revision.changed.join(", ")}` : "";
}

/**
 * Returns a text such as `kiosk:2 on 40 (3 last known), kiosk:3 on 8`; only the name if there is nothing to count. Pins
 * have their age, or without `nowMs` their date.
 */
export function describeVersions(workloads: readonly VersionedWorkload[], nowMs?: number): string {
  // The short texts of uniform workloads come last, where a narrow column cuts them off.
  const sorted = workloads.toSorted((one, other) => Number(isUniform(one)) - Number(isUniform(other)));
  return [...new Set(sorted.map((each) => describeWorkload(each, nowMs)))].filter((text) => text !== "").join("; ");
}

/**
 * Like `describeVersions`, for a narrow column: the notes of all versions are added up, and follow the counts.
 * They have no parentheses, which would tie them to the last version.
 */
export function summarizeVersions(workloads: readonly VersionedWorkload[], nowMs: number): string {
  const all = workloads.flatMap(({ versions = [] }) => versions);
  const sum = (count: "boards" | "offline" | "pinned") => all.reduce((total, each) => total + (each[count] ?? 0), 0);
  const [pinnedSince] = all.flatMap((each) => each.pinnedSince ?? []).sort();
  const notes = joinNotes(
    { boards: sum("boards"), offline: sum("offline"), pinned: sum("pinned"), pinnedSince },
    nowMs,
  );
  const counts = workloads.map(({ images, versions, revision }) => ({
    images,
    revision,
    versions: versions?.map((each) => ({ ...each, offline: 0, pinned: undefined })),
  }));
  return `${describeVersions(counts)}${notes && ` · ${notes}`}`;
}

function describeWorkload(workload: VersionedWorkload, nowMs: number | undefined): string {
  const { images = [], versions, revision } = workload;
  const wished = revision?.name ?? nameImages(images);
  if (versions === undefined) return wished;
  if (versions.length === 0) return wished && `${wished} on no board`;
  if (isUniform(workload)) return versions[0]?.name ?? "";
  return versions.map((version) => describeCount(version, nowMs)).join(", ");
}

/** Returns a text such as `kiosk:2 on 40 (3 last known)`. */
export function describeCount(version: RunningVersion, nowMs: number | undefined): string {
  const notes = joinNotes(version, nowMs);
  return `${version.name} on ${version.boards}${notes && ` (${notes})`}`;
}

/** Returns a text such as `3 last known`, or an empty one. */
function joinNotes(
  { boards, offline, pinned = 0, pinnedSince }: Pick<RunningVersion, "boards" | "offline" | "pinned" | "pinnedSince">,
  nowMs: number | undefined,
): string {
  const note = (count: number, words: string) => (count === 0 ? [] : [count < boards ? `${count} ${words}` : words]);
  const age = nowMs === undefined ? `since ${pinnedSince?.slice(0, 10)}` : `for ${formatAge(pinnedSince, nowMs)}`;
  return [...note(pinned, `pinned ${age}`), ...note(offline, "last known")].join(", ");
}

/** Whether all pods that run have the current version, on boards that are online and not pinned. */
export function isUniform({ versions = [] }: VersionedWorkload): boolean {
  return versions.length < 2 && versions.every(({ current, offline, pinned }) => current && offline === 0 && !pinned);
}

/** Whether a pod belongs to a version. A build that the pod does not report matches any. */
export function isOfVersion(own: PodVersion, { hash, images, builds }: PodVersion): boolean {
  return (
    own.hash === hash &&
    own.images.join() === images.join() &&
    own.builds.every((build, index) => build === "" || build === builds[index])
  );
}

const descriptionLengthMax = 60;
const namingImagesMax = 2;

/** Names a Project's revision by its description, or else by its new images: `revision 3 (kiosk:3)`. */
export function nameRevision(number: number, description: string | undefined, images: readonly string[]): string {
  if (description) return `revision ${number} "${toOneLine(description, descriptionLengthMax)}"`;
  const isShort = images.length > 0 && images.length <= namingImagesMax;
  return `revision ${number}${isShort ? ` (${nameImages(images)})` : ""}`;
}

export function nameImages(images: readonly string[]): string {
  return [...new Set(images.map(shortenImage))].join(" + ");
}

/** Leaves out an image's registry and path, and its digest if it has a tag: `kiosk:3`. */
function shortenImage(image: string): string {
  const [name = "", digest = ""] = image.slice(image.lastIndexOf("/") + 1).split("@sha256:");
  return name.includes(":") || digest === "" ? name : `${name}@${digest.slice(0, 12)}`;
}
