import { definitionPrefix } from "#api/meta/schema.ts";

/**
 * Up to 0.4.0, every pod template was stored with `enableServiceLinks: true`. No step may remove that, and no update that omits
 * it: the template would change, and start a rollout.
 */
export function findStoredDefault(definition: string, field: string): unknown {
  return definition === `${definitionPrefix.core}.PodSpec` && field === "enableServiceLinks" ? true : undefined;
}
