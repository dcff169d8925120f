/** Tells a second project with the same name from a new version of the project that is applied. */
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { baseName, parentFolder } from "./project-files.ts";
import { parseWorkloads, readProjectLabel } from "./workload-data.ts";

/** On a project's workloads and claims: the path of its Compose file, on the machine where it was applied. */
export const fileAnnotation = "bramble.io/compose-file";
/** The value of `fileAnnotation` for a file that was pasted into the dashboard. */
export const pastedFile = "the dashboard";

/** The file from which the project was applied last. Its claims remember it after `bramble compose down`. */
export function findAppliedFile(key: string, live: readonly PlainObject[]): string | undefined {
  const own = live.filter((object) => readProjectLabel(object) === key);
  const workloads = parseWorkloads(own).map(({ object }) => object);
  return [...workloads, ...own].map(({ metadata }) => metadata.annotations?.[fileAnnotation]).find(Boolean);
}

/** Whether both files are on this machine, in different folders of the same name. */
export function areInTwinFolders(applied: string, file: string, isFile: (path: string) => boolean): boolean {
  const one = parentFolder(applied);
  const other = parentFolder(file);
  return one !== other && baseName(one) === baseName(other) && isFile(applied) && isFile(file);
}

interface Candidate {
  readonly key: string;
  readonly file: string | undefined;
  /** The services of all profiles. */
  readonly services: readonly string[];
}

/**
 * Describes the live project if it has this project's name, but is another one. A file that was moved, or is applied from
 * another machine, counts as the same project if it has one of the live services.
 */
export function describeNamesake(
  { key, file, services }: Candidate,
  live: readonly PlainObject[],
  isFile: (path: string) => boolean,
): string | undefined {
  const applied = findAppliedFile(key, live);
  if (applied !== undefined && applied === file) return undefined;
  const running = parseWorkloads(live).flatMap(({ project, service }) => (project === key ? service : []));
  const origin = applied === undefined ? "" : ` was applied from ${applied}, and`;
  if (running.length > 0 && !running.some((service) => services.includes(service)))
    return `another project of this name${origin} has other services (${running.slice(0, 3).join(", ")})`;
  if (applied !== undefined && file !== undefined && areInTwinFolders(applied, file, isFile))
    return `another project of this name${origin} would lose its services and data to this one`;
  return undefined;
}
