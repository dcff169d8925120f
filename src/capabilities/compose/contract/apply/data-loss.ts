/** Warns during an apply about volumes that begin empty, and about image `VOLUME`s whose data no claim keeps. */

import { pathOfObject } from "#api/api-path.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import { sameJson } from "#lib/same-json.ts";
import { appNameLabel, projectLabel } from "../annotations.ts";
import type { Converted } from "../convert/convert-project.ts";
import type { FitOptions } from "../convert/fit-project.ts";
import { imageVolumesKeptCondition, startedWithoutClaims } from "../image-volumes.ts";
import { ComposeError } from "../notes.ts";
import { sharedNameAnnotation } from "../separate-project.ts";
import { type DataWorkload, isClaimObject, parseWorkloads } from "../workload-data.ts";
import { ignoreForbidden, listKind, listVisiblePods } from "./live-objects.ts";

/**
 * Docker gives a volume with a fixed `name:` to every project. Here the project's name chooses the namespace, so after a
 * renaming the data is in another one. A namespace takes no data from another, which may have other owners.
 */
export async function warnOfVolumesElsewhere(
  session: RequestSession,
  { namespace, objects }: Converted,
  live: readonly PlainObject[],
): Promise<void> {
  const fixedNameOf = ({ metadata }: PlainObject) => metadata.annotations?.[sharedNameAnnotation];
  const fresh = objects
    .map(({ object }) => object)
    .filter((object) => isClaimObject(object) && fixedNameOf(object) !== undefined)
    .filter(({ metadata }) => !live.some((each) => isClaimObject(each) && each.metadata.name === metadata.name));
  if (fresh.length === 0) return;
  const all = (await ignoreForbidden(listKind(session, "PersistentVolumeClaim", undefined, projectLabel))) ?? [];
  for (const claim of fresh) {
    const isNamesake = (each: PlainObject) =>
      fixedNameOf(each) === fixedNameOf(claim) && each.metadata.namespace !== namespace;
    for (const { metadata } of all.filter(isNamesake)) {
      const former = projectNameFromKey(metadata.labels?.[projectLabel] ?? "");
      const place = metadata.namespace === former ? "" : ` and -n ${metadata.namespace}`;
      warn(
        session.io,
        `the volume ${fixedNameOf(claim)} begins empty in the namespace ${namespace}, but the claim ${metadata.namespace}/${metadata.name} has data of that name. If you have renamed the project or its folder, take this one down, and apply it with \`name: ${former}\` in its file${place}, which goes on with that data`,
      );
    }
  }
}

/** Warns about `VOLUME` data outside claims. Throws `ComposeError` if the apply would lose it unexpectedly. */
export async function refuseDataLoss(
  session: RequestSession,
  { namespace, objects }: Converted,
  { fieldManager, isForced, force }: Pick<FitOptions, "isForced" | "force"> & { readonly fieldManager: string },
): Promise<void> {
  const pods = await listVisiblePods(session, namespace, appNameLabel);
  for (const { object, at } of objects) {
    const [workload] = parseWorkloads([object]);
    const [unkept] = pods
      .filter((pod) => workload !== undefined && pod.metadata.labels?.[appNameLabel] === workload.service)
      .filter((pod) => !isPodFinished(pod) && !isTerminating(pod))
      .flatMap(({ status }) => findCondition(status.conditions, imageVolumesKeptCondition) ?? []);
    if (workload === undefined || unkept === undefined) continue;
    const isAsked = unkept.reason === startedWithoutClaims && !isForced;
    if (isAsked && (await wouldReplacePods(session, workload, fieldManager)))
      throw new ComposeError(
        at,
        `${workload.service} would be restarted, but ${unkept.message}. To discard that data, ${force === undefined ? "delete its pod first" : `use ${force}`}`,
      );
    warn(session.io, `${workload.service}: ${unkept.message}`);
  }
}

async function wouldReplacePods(
  session: RequestSession,
  { object }: DataWorkload,
  fieldManager: string,
): Promise<boolean> {
  const path = pathOfObject(object);
  const before = await findObject(session.request, path);
  const after = await applyObject(session.request, path, object, { fieldManager, isDryRun: true, isForced: true });
  const templateOf = (spec: unknown) => (spec instanceof Object && "template" in spec ? spec.template : undefined);
  return !sameJson(templateOf(before?.["spec"]), templateOf(after["spec"]));
}
