/** PriorityClasses: sets a pod's priority from its class, or from the default class. */
import { ApiError } from "#api/api-error.ts";
import { isPriorityClass } from "#api/kinds/kind-guards.ts";
import { type PriorityClass, priorityClassResource } from "#api/kinds/scheduling/priority-class.ts";
import { objectKey } from "../storage/object-key.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { forKind, forNewPods, type MutatingStep } from "./admission.ts";

/** The priority of pods without a class. */
const unclassed = { value: 0, preemptionPolicy: "PreemptLowerPriority" } as const;

export const setPriority: MutatingStep = forNewPods(async ({ defaultPriority, fleet }, { resource, name }, object) => {
  const { priorityClassName: asked = "", priority, preemptionPolicy } = object.spec;
  // If the pod sets its own priority, read the default class afresh: a mismatch with it refuses the pod.
  const hasOwn = priority !== undefined || preemptionPolicy !== undefined;
  const byDefault = () => (hasOwn ? defaultPriority.readFromStore() : defaultPriority.current());
  const found = await (asked === "" ? byDefault() : readPriorityClass(fleet, asked));
  if (asked !== "" && found === undefined) {
    throw ApiError.forbidden(resource, name, `no PriorityClass with name ${asked} was found`);
  }
  const { value, preemptionPolicy: policy } = found ?? unclassed;
  if (priority !== undefined && priority !== value) {
    const why = `the integer value of priority (${priority}) must not be provided in pod spec; priority admission controller computed ${value} from the given PriorityClass name`;
    throw ApiError.forbidden(resource, name, why);
  }
  if (preemptionPolicy !== undefined && preemptionPolicy !== policy) {
    const why = `the string value of PreemptionPolicy (${preemptionPolicy}) must not be provided in pod spec; priority admission controller computed ${policy} from the given PriorityClass name`;
    throw ApiError.forbidden(resource, name, why);
  }
  const className = found?.metadata.name;
  return {
    ...object,
    spec: {
      ...object.spec,
      ...(className !== undefined && { priorityClassName: className }),
      priority: value,
      preemptionPolicy: policy,
    },
  };
});

export const checkOneDefault = forKind(isPriorityClass, async ({ defaultPriority }, { resource, name }, object) => {
  if (object.globalDefault !== true) return undefined;
  const current = await defaultPriority.readFromStore();
  if (current === undefined || current.metadata.name === name) return undefined;
  const why = `PriorityClass ${current.metadata.name} is already marked as default. Only one default can exist`;
  throw ApiError.forbidden(resource, name, why);
});

async function readPriorityClass(fleet: ObjectStore, name: string): Promise<PriorityClass | undefined> {
  const found = await fleet.get(objectKey(priorityClassResource, { name }));
  return found !== undefined && isPriorityClass(found.object) ? found.object : undefined;
}
