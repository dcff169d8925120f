/** Finds the values that pods really run, for a restore, which brings no revisions back. Pure. */

import { isConfigMap, isSecret } from "#api/kinds/kind-guards.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { isNamesake } from "#api/rules/manifests/manifest-object.ts";
import { valuesDifferAnnotation } from "../annotations.ts";
import { type FindValues, listStampedUses, readStampedFamily, resolveStamp, valuesRecord } from "./stamped-copies.ts";
import { namesBoards, variantBaseName } from "./variant.ts";

/** Returns one namespace's objects, in which each ConfigMap or Secret that a workload has undone has its earlier content. */
export function withRunningValues(objects: readonly ApiObject[]): readonly ApiObject[] {
  const values = objects.filter((each) => isSecret(each) || isConfigMap(each));
  const find: FindValues = (kind, name) => values.find((each) => isNamesake(each, { kind, metadata: { name } }));
  let result = objects;
  for (const workload of objects.filter(({ metadata }) => metadata.annotations?.[valuesDifferAnnotation])) {
    const state = objects.find(
      (each) => each.kind === "RolloutState" && controllerOf(each)?.uid === workload.metadata.uid,
    );
    const record = valuesRecord.read(workload).value ?? (state && valuesRecord.read(state).value);
    if (record === undefined) continue;
    const { template } = (workload as ApiObject & { readonly spec: { readonly template: PodTemplateSpec } }).spec;
    for (const use of listStampedUses(template, record)) {
      const { base, variants = [] } = readStampedFamily(resolveStamp(template, record), use, find) ?? {};
      if (base === undefined) continue;
      const isReplaced = (each: ApiObject) =>
        each.kind === use.kind &&
        (each.metadata.name === use.name || (variantBaseName(each) === use.name && !namesBoards(each)));
      // A board's own values are in no revision, so no undo has taken them along.
      const earlier = [base, ...variants.filter((variant) => !namesBoards(variant))].map((copy) => {
        const { name, namespace, labels, annotations } = copy.metadata;
        const present = find(use.kind, name)?.metadata;
        const metadata = {
          name,
          namespace,
          labels,
          ...present,
          annotations: { ...present?.annotations, ...annotations },
        };
        return { ...copy, apiVersion: "v1", immutable: undefined, metadata };
      });
      result = [...result.filter((each) => !isReplaced(each)), ...earlier];
    }
  }
  return result;
}
