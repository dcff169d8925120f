/** Lets a service take the place of an application from the earlier form, so that its addresses and history stay. */
import { z } from "zod";
import { buildEarlierFormLabels, readEarlierFormName } from "#api/rules/applications/earlier-form.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { networkAnnotation } from "../annotations.ts";
import { readProjectLabel } from "../workload-data.ts";

const texts = z.record(z.string(), z.string());
const workloadSchema = z.looseObject({
  template: z.looseObject({ metadata: z.object({ labels: texts, annotations: texts.optional() }) }),
});
const serviceSchema = z.looseObject({});

/** Whether `live` is from the earlier form, and `project` has a service of its name on the fleet's network. */
export function mayReplaceEarlierObject(live: PlainObject, project: readonly PlainObject[]): boolean {
  const name = readProjectLabel(live) === undefined ? readEarlierFormName(live) : undefined;
  return project.some(({ metadata, spec }) => {
    const annotations = workloadSchema.safeParse(spec).data?.template.metadata.annotations;
    return metadata.name === name && annotations?.[networkAnnotation] !== undefined;
  });
}

/** A workload's selector cannot be changed. Its Service keeps that selector too, so that it also finds earlier revisions. */
export function keepEarlierSelector(object: PlainObject, live: readonly PlainObject[]): PlainObject {
  const { name = "" } = object.metadata;
  const earlier = live.find((each) => each.apiVersion === "apps/v1" && readEarlierFormName(each) === name);
  if (earlier === undefined) return object;
  const labels = buildEarlierFormLabels(name);
  if (object.kind === "Service")
    return { ...object, spec: { ...serviceSchema.parse(object["spec"]), selector: labels } };
  if (object.kind !== earlier.kind) return object;
  const { template, ...spec } = workloadSchema.parse(object["spec"]);
  const metadata = { ...template.metadata, labels: { ...template.metadata.labels, ...labels } };
  return { ...object, spec: { ...spec, selector: { matchLabels: labels }, template: { ...template, metadata } } };
}
