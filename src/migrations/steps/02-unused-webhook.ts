import type { CustomResourceDefinition } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import type { ObjectStep } from "../step.ts";

/** The first releases stored any value as the webhook of the strategy None. Nothing calls it, and it would block every update. */
export const unusedWebhook: ObjectStep = {
  format: 7,
  kinds: ["CustomResourceDefinition"],
  migrateObject(object) {
    // The cast is safe: the step gets only definitions.
    const { spec } = object as CustomResourceDefinition;
    const { strategy, webhook } = spec.conversion;
    return strategy !== "None" || webhook === undefined
      ? object
      : { ...object, spec: { ...spec, conversion: { strategy } } };
  },
};
