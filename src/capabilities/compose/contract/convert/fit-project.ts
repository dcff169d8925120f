/** Adapts a converted project to the current objects of its namespace, for the command line and the dashboard. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { keepMovedVariables } from "#migrations/contract/moved-variables.ts";
import { findAbandonedData } from "../left-data.ts";
import { chooseServiceNames } from "../name-services.ts";
import { ComposeError, NameTakenError, type Note } from "../notes.ts";
import { describeNamesake } from "../same-name.ts";
import { findProjectConflict, type ProjectObjects, separateProject, withClaimNames } from "../separate-project.ts";
import { findTwinService } from "../twin-service.ts";
import { parseWorkloads } from "../workload-data.ts";
import type { ServiceNames } from "./conversion.ts";
import type { Converted } from "./convert-project.ts";
import { explainDataMove } from "./data-place.ts";
import { keepLiveSelector } from "./live-selector.ts";

export interface FitOptions {
  /** The claims and workloads of the project's namespace, and other objects with the names of its objects. */
  readonly live: readonly PlainObject[];
  /** The objects that the same command applies first. */
  readonly earlier: readonly PlainObject[];
  /** Whether the user accepts that services move to another project, or that their data location changes. */
  readonly isForced: boolean;
  /** The flag that sets `isForced`, such as `--force-conflicts`; undefined if there is none. */
  readonly force: string | undefined;
  /** Whether this machine has a file at the path. */
  isFile(path: string): boolean;
}

/** Returns the names to convert the project with again; undefined if its services can have their own names. */
export function findServiceNames(
  converted: Converted,
  { live, earlier, isForced }: Pick<FitOptions, "live" | "earlier" | "isForced">,
): ServiceNames | undefined {
  const reserved = parseWorkloads(earlier)
    .filter(({ object, project }) => object.metadata.namespace === converted.namespace && project !== converted.key)
    .map(({ service }) => service);
  const names = chooseServiceNames(converted, { live, reserved, mayTakeOver: () => isForced });
  return Object.keys(names).length > 0 ? names : undefined;
}

/** Throws `ComposeError` if the project would replace another project's services, or detach its own from data. */
export function adaptProjectToNamespace(converted: Converted, options: FitOptions): Converted {
  const { live, earlier, isForced, force } = options;
  const { namespace, key, shared, inactive } = converted;
  const project: ProjectObjects = { namespace, key, shared, objects: converted.objects.map(({ object }) => object) };
  const sourceLocation = (object: PlainObject | undefined) =>
    converted.objects.find((each) => each.object === object)?.at ?? converted.at;
  const own = earlier.filter(({ metadata }) => metadata.namespace === namespace);
  const neighbours = { live, earlier: own, mayTakeOver: () => isForced };
  const clash = findProjectConflict(project, neighbours);
  if (clash !== undefined) {
    const isLive =
      force !== undefined && findProjectConflict(project, { ...neighbours, mayTakeOver: () => true }) === undefined;
    throw new NameTakenError(
      sourceLocation(clash.object),
      clash.text + (isLive ? `. If this is that project under a new name, use ${force}` : ""),
    );
  }
  if (!isForced) refuseNamesake(converted, options);
  for (const { object, at } of isForced ? [] : converted.objects.filter((each) => each.object.kind === "Deployment")) {
    const before = live.find(({ kind, metadata }) => kind === object.kind && metadata.name === object.metadata.name);
    const why = before && explainDataMove(before, object);
    if (why !== undefined)
      throw new ComposeError(at, force === undefined ? why : `${why}, or accept the new place with ${force}`);
  }
  const separated = separateProject(project, neighbours);
  const external = [...shared].flatMap(([name, { isExternal }]) => (isExternal ? name : []));
  const twin = isForced ? undefined : findTwinService([...separated.objects.values()], live, external);
  if (twin !== undefined) {
    const given = project.objects.find((object) => separated.objects.get(object) === twin.object);
    const takeOver = force === undefined ? "" : `. If this is that project under a new name, use ${force}`;
    throw new ComposeError(sourceLocation(given), twin.text + takeOver);
  }
  const workloads = parseWorkloads(project.objects);
  const notes: Note[] = [
    ...converted.notes.map((note) => ({ ...note, text: withClaimNames(note.text, separated.renamed) })),
    ...separated.findings.map(({ object, text }) => ({ ...sourceLocation(object), text })),
    ...findAbandonedData({ key, objects: [...separated.objects.values()], inactive, live }).map(
      ({ service, text }) => ({
        ...sourceLocation(workloads.find((each) => each.service === service)?.object),
        text,
      }),
    ),
  ];
  const objects = converted.objects.flatMap(({ object: given, at }) => {
    const renamed = separated.objects.get(given);
    if (renamed === undefined) return [];
    const object = keepLiveSelector(renamed, live);
    const kept = keepMovedVariables(object, { project: project.objects, live }, ({ key, configMap, isNew }) => {
      const text = `the dashboard has moved ${key} to the ConfigMap ${configMap}, which the role view can read: to keep it secret, remove the variable there, and apply again`;
      if (isNew && !isForced)
        throw new ComposeError(at, force === undefined ? text : `${text}. If its new value is no secret, use ${force}`);
      notes.push({ ...at, text });
    });
    return kept.map((each) => ({ object: each, at }));
  });
  return { ...converted, objects, notes };
}

function refuseNamesake({ key, file, at, objects, inactive }: Converted, { live, force, isFile }: FitOptions): void {
  const active = parseWorkloads(objects.map(({ object }) => object)).map(({ service }) => service);
  const why = describeNamesake({ key, file, services: [...active, ...inactive] }, live, isFile);
  if (why === undefined) return;
  const replace = force === undefined ? "remove that project first with `bramble compose down`" : `use ${force}`;
  throw new ComposeError(at, `${why}: give this file a \`name:\` of its own. To replace that project, ${replace}`);
}
