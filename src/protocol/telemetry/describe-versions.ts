/** The versions that run, in the words that pages and commands share. Pure. */
import type { RunningVersion } from "./workload-telemetry.ts";

export interface VersionedWorkload {
  /** The images of the pod template. */
  readonly images?: readonly string[] | undefined;
  readonly versions?: readonly RunningVersion[] | undefined;
}

/** Returns a text such as `kiosk:2 on 40 (3 last known), kiosk:3 on 8`; only the name if there is nothing to count. */
export function describeVersions(workloads: readonly VersionedWorkload[]): string {
  // The short texts of uniform workloads come last, where a narrow column cuts them off.
  const sorted = workloads.toSorted((one, other) => Number(isUniform(one)) - Number(isUniform(other)));
  return [...new Set(sorted.map(describeWorkload))].filter((text) => text !== "").join("; ");
}

function describeWorkload(workload: VersionedWorkload): string {
  const { images = [], versions } = workload;
  const wished = images.map(shortenImage).join(" + ");
  if (versions === undefined) return wished;
  if (versions.length === 0) return wished && `${wished} on no board`;
  if (isUniform(workload)) return versions[0]?.name ?? "";
  return versions.map((version) => `${version.name} on ${describeCount(version)}`).join(", ");
}

function describeCount({ boards, offline }: RunningVersion): string {
  if (offline === 0) return String(boards);
  return `${boards} (${offline < boards ? `${offline} ` : ""}last known)`;
}

/** Whether all pods that run have the current version, on boards that are online. */
export function isUniform({ versions = [] }: VersionedWorkload): boolean {
  return versions.length < 2 && versions.every(({ current, offline }) => current && offline === 0);
}

/** Leaves out an image's registry and path, and its digest if it has a tag: `kiosk:3`. */
export function shortenImage(image: string): string {
  const [name = "", digest = ""] = image.slice(image.lastIndexOf("/") + 1).split("@sha256:");
  return name.includes(":") || digest === "" ? name : `${name}@${digest.slice(0, 12)}`;
}
