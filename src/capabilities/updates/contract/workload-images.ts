/** The images of a workload's pod template, and the change of the template that takes an update. */

import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import {
  type ContainerImage,
  listTemplateImages,
  type TakenUpdate,
  takenAnnotation,
} from "#api/rules/images/template-images.ts";
import { getTemplate, type Workload, withTemplate } from "#api/rules/workload-template.ts";
import { UsageError } from "#lib/errors.ts";

export function listImages(workload: Workload): readonly ContainerImage[] {
  return listTemplateImages(getTemplate(workload));
}

/** Replaces the images of some containers, by container name. */
export function withImages(template: PodTemplateSpec, images: ReadonlyMap<string, string>): PodTemplateSpec {
  const { containers, initContainers } = template.spec;
  const replace = (list: typeof containers) =>
    list.map((each) => (images.has(each.name) ? { ...each, image: images.get(each.name) } : each));
  const init = initContainers && { initContainers: replace(initContainers) };
  return { ...template, spec: { ...template.spec, containers: replace(containers), ...init } };
}

export interface ChosenUpdate {
  readonly container: string;
  /** The container's image when the update was found. */
  readonly image: string;
  readonly tag: string;
  readonly digest: string;
  readonly build: string;
}

/**
 * Returns the workload with the updates. Each image names its digest, so boards run exactly the build that was found.
 * `keptAs` is the ID under which boards keep the data. Throws `UsageError`.
 */
export function withUpdates(workload: Workload, updates: readonly ChosenUpdate[], keptAs?: string): Workload {
  const records = listImages(workload).flatMap(({ container, image, taken }) => {
    const update = updates.find((each) => each.container === container);
    if (update === undefined) return taken ?? [];
    if (update.image !== image) throw new UsageError(`the image of ${container} has just changed: try again`);
    const repository = image.replace(/@.*/, "").replace(/:[^:/]+$/, "");
    const updated = `${repository}:${update.tag}@${update.digest}`;
    const kept = keptAs === undefined ? undefined : { update: keptAs, from: image };
    return { container, written: taken?.written ?? image, image: updated, build: update.build, kept };
  });
  const template = withImages(getTemplate(workload), new Map(records.map((each) => [each.container, each.image])));
  return withTemplate(workload, withTakenRecords(template, records));
}

/** Without records, the annotation is removed, so that the template equals the one from before the updates. */
export function withTakenRecords(template: PodTemplateSpec, records: TakenUpdate[]): PodTemplateSpec {
  const { annotations: { [takenAnnotation.key]: _, ...others } = {}, ...metadata } = template.metadata ?? {};
  const annotations = { ...others, ...(records.length > 0 && takenAnnotation.entry(records)) };
  return { ...template, metadata: { ...metadata, ...(Object.keys(annotations).length > 0 && { annotations }) } };
}

/**
 * Builds the merge patch that gives the changed fields back to the managers that had them in `before`. Without it, the
 * user's next server-side apply of another image would be refused as a conflict.
 */
export function buildOwnersPatch({ metadata: { managedFields } }: ApiObject): object {
  return { metadata: { managedFields } };
}
