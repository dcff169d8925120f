/** Finds the services that an earlier release has converted. The same file may behave otherwise under today's rules. */
import type { PlainObject } from "../../../api/rules/manifests/manifest-object.ts";
import { type DataWorkload, parseWorkloads } from "./workload-data.ts";

/** On a project's workloads and claims: the version of the rules by which its file was converted. 0.6.0 wrote none. */
export const rulesAnnotation = "bramble.io/compose-rules";
/** Raise this number in a release that converts the same file to other pods, or to other behaviour. */
export const currentRules = "2";

export function hasCurrentRules({ metadata }: PlainObject): boolean {
  return metadata.annotations?.[rulesAnnotation] === currentRules;
}

/** Lists the live workloads that `objects` would replace, of services that have never been applied by today's rules. */
export function listOutdatedWorkloads(
  objects: readonly PlainObject[],
  live: readonly PlainObject[],
): readonly DataWorkload[] {
  const running = Map.groupBy(parseWorkloads(live), ({ service }) => service);
  return parseWorkloads(objects).flatMap(({ service }) => {
    const workloads = running.get(service) ?? [];
    return workloads.some(({ object }) => hasCurrentRules(object)) ? [] : workloads;
  });
}
