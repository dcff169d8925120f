/** Takes back the last update of one container, and keeps all other changes of its workload. Pure. */
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { WorkloadRevision } from "#api/rules/workload-revisions.ts";
import { getTemplate, type Workload, withTemplate } from "#api/rules/workload-template.ts";
import { UsageError } from "#lib/errors.ts";
import { listImages, withImages, withTakenRecords } from "./workload-images.ts";

type Revision = Pick<WorkloadRevision, "revision" | "earlierNumbers" | "template">;

/**
 * Returns the workload with the image that the container had before its update. If no revision has that image any more,
 * it gets the image that the user wrote. `revisions` are sorted from the oldest. Throws `UsageError`.
 */
export function withoutUpdate(workload: Workload, container: string, revisions: readonly Revision[]): Workload {
  const findImage = (object: Workload) => listImages(object).find((each) => each.container === container);
  const { taken } = findImage(workload) ?? {};
  if (taken === undefined) throw new UsageError(`The image of ${container} does not come from an update.`);
  const history = revisions.flatMap(({ revision, earlierNumbers, template }) => {
    const found = findImage(withTemplate(workload, template as PodTemplateSpec));
    return found === undefined ? [] : [{ ...found, firstNumber: Math.min(revision, ...earlierNumbers) }];
  });
  // Images that came later than the current one were undone already.
  const since = Math.min(...history.filter(({ image }) => image === taken.image).map(({ firstNumber }) => firstNumber));
  const earlier = history.findLast(({ firstNumber }) => firstNumber < since);
  const record = earlier?.taken?.written === taken.written ? earlier.taken : undefined;
  const others = listImages(workload).flatMap((each) => (each.container === container ? record : each.taken) ?? []);
  const template = withImages(getTemplate(workload), new Map([[container, record?.image ?? taken.written]]));
  return withTemplate(workload, withTakenRecords(template, others));
}
