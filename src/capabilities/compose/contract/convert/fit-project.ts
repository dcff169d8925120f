/** Fits a converted project into its namespace as that is now, for the command and the dashboard. */

import type { PlainObject } from "../../../../api/rules/manifests/manifest-object.ts";
import { leftData } from "../left-data.ts";
import { ComposeError, type Note } from "../notes.ts";
import { clashOf, type ProjectObjects, separateProject, withClaimNames } from "../separate-project.ts";
import { workloadsAmong } from "../workload-data.ts";
import type { Converted } from "./convert-project.ts";
import { whyDataWouldMove } from "./data-place.ts";

export interface FitOptions {
  /** The claims and workloads of the project's namespace. */
  readonly live: readonly PlainObject[];
  /** What the same command applies before. */
  readonly earlier: readonly PlainObject[];
  /** The user accepts that services change their project, or the place of their data. */
  readonly isForced: boolean;
  /** How the user says so: `--force-conflicts`. Undefined if that is not possible. */
  readonly force: string | undefined;
}

/** Throws `ComposeError` if the project would replace another one's services, or take its own away from their data. */
export function fitProject(converted: Converted, { live, earlier, isForced, force }: FitOptions): Converted {
  const { namespace, key, shared, inactive } = converted;
  const project: ProjectObjects = { namespace, key, shared, objects: converted.objects.map(({ object }) => object) };
  const placeOf = (object: PlainObject | undefined) =>
    converted.objects.find((each) => each.object === object)?.at ?? converted.at;
  const own = earlier.filter(({ metadata }) => metadata.namespace === namespace);
  const neighbours = { live, earlier: own, mayTakeOver: () => isForced };
  const clash = clashOf(project, neighbours);
  if (clash !== undefined) {
    const isLive = force !== undefined && clashOf(project, { ...neighbours, mayTakeOver: () => true }) === undefined;
    throw new ComposeError(
      placeOf(clash.object),
      clash.text + (isLive ? `. If this is that project under a new name, use ${force}` : ""),
    );
  }
  for (const { object, at } of isForced ? [] : converted.objects.filter((each) => each.object.kind === "Deployment")) {
    const before = live.find(({ kind, metadata }) => kind === object.kind && metadata.name === object.metadata.name);
    const why = before && whyDataWouldMove(before, object);
    if (why !== undefined)
      throw new ComposeError(at, force === undefined ? why : `${why}, or accept the new place with ${force}`);
  }
  const separated = separateProject(project, neighbours);
  const workloads = workloadsAmong(project.objects);
  const notes: Note[] = [
    ...converted.notes.map((note) => ({ ...note, text: withClaimNames(note.text, separated.renamed) })),
    ...separated.findings.map(({ object, text }) => ({ ...placeOf(object), text })),
    ...leftData({ key, objects: [...separated.objects.values()], inactive, live }).map(({ service, text }) => ({
      ...placeOf(workloads.find((each) => each.service === service)?.object),
      text,
    })),
  ];
  const objects = converted.objects.flatMap(({ object: given, at }) => {
    const object = separated.objects.get(given);
    return object === undefined ? [] : { object, at };
  });
  return { ...converted, objects, notes };
}
