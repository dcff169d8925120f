/** A workload's selector cannot be changed, so a service keeps one that the converter has not written. */
import { z } from "zod";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { appNameLabel } from "../annotations.ts";
import { readProjectLabel } from "../workload-data.ts";

const texts = z.record(z.string(), z.string());
const liveSchema = z.object({ selector: z.object({ matchLabels: texts }) });
const workloadSchema = z.looseObject({ template: z.looseObject({ metadata: z.looseObject({ labels: texts }) }) });
const serviceSchema = z.looseObject({});

/** The Service of the workload's name keeps that selector too, so that it also finds the pods of earlier revisions. */
export function keepLiveSelector(object: PlainObject, live: readonly PlainObject[]): PlainObject {
  const before = live.find(
    (each) =>
      each.apiVersion === "apps/v1" &&
      each.metadata.name === object.metadata.name &&
      readProjectLabel(each) !== undefined,
  );
  const labels = liveSchema.safeParse(before?.["spec"]).data?.selector.matchLabels;
  if (labels === undefined || appNameLabel in labels) return object;
  if (object.kind === "Service")
    return { ...object, spec: { ...serviceSchema.parse(object["spec"]), selector: labels } };
  if (object.kind !== before?.kind) return object;
  const { template, ...spec } = workloadSchema.parse(object["spec"]);
  const metadata = { ...template.metadata, labels: { ...template.metadata.labels, ...labels } };
  return { ...object, spec: { ...spec, selector: { matchLabels: labels }, template: { ...template, metadata } } };
}
