/**
 * Warns of fields that have no effect: all such fields of a new object, or those that an update adds. This step runs
 * early, so that it does not warn of fields that the server adds.
 */
import { effectWarnings } from "#api/effects/effect-warnings.ts";
import type { ContainerWarnings } from "#api/effects/pod-warnings.ts";
import type { MutatingStep } from "./admission.ts";

export function warnOfIgnoredFields(added: readonly ContainerWarnings[]): MutatingStep {
  const ofContainer: ContainerWarnings = (spec, container) => added.flatMap((warnings) => warnings(spec, container));
  return (_, { subresource, resource, object, oldObject, warn }) => {
    if (subresource !== undefined && subresource !== "ephemeralcontainers") return object;
    const warnings = effectWarnings(resource, object, ofContainer);
    if (warnings.length === 0) return object;
    const before = oldObject === undefined ? [] : effectWarnings(resource, oldObject, ofContainer);
    for (const text of warnings) if (!before.includes(text)) warn(text);
    return object;
  };
}
