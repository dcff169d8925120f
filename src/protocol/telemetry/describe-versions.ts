/** The versions that run, in the words that pages and commands share. Pure. */
import { formatAge } from "#api/printing.ts";
import type { PodVersion, RunningVersion } from "./workload-telemetry.ts";

export interface VersionedWorkload {
  /** The images of the pod template. */
  readonly images?: readonly string[] | undefined;
  readonly versions?: readonly RunningVersion[] | undefined;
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
  const counts = workloads.map(({ images, versions }) => ({
    images,
    versions: versions?.map((each) => ({ ...each, offline: 0, pinned: undefined })),
  }));
  return `${describeVersions(counts)}${notes && ` · ${notes}`}`;
}

function describeWorkload(workload: VersionedWorkload, nowMs: number | undefined): string {
  const { images = [], versions } = workload;
  const wished = nameImages(images);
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

export function nameImages(images: readonly string[]): string {
  return [...new Set(images.map(shortenImage))].join(" + ");
}

/** Leaves out an image's registry and path, and its digest if it has a tag: `kiosk:3`. */
function shortenImage(image: string): string {
  const [name = "", digest = ""] = image.slice(image.lastIndexOf("/") + 1).split("@sha256:");
  return name.includes(":") || digest === "" ? name : `${name}@${digest.slice(0, 12)}`;
}
