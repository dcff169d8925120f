/** Finds the services that an earlier release has converted. The same file may behave otherwise under today's rules. */
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { type DataWorkload, parseWorkloads } from "./workload-data.ts";

/** On a project's workloads and claims: the version of the rules by which its file was converted. 0.6.0 wrote none. */
export const rulesAnnotation = "bramble.io/compose-rules";
/** Raise this number in a release that converts the same file to other pods, or to other behaviour. 0.9.0 has 4. */
export const currentRules = 5;
/** The first version that obeys Swarm's templates, balena's labels and `create_host_path`. */
export const fleetFilesRules = 4;
/** The first version that gives a global service a claim on each board. */
export const perBoardClaimsRules = 5;
/** The first version that keeps all variables and commands in Secrets. */
export const secretValuesRules = 5;

/** A difference from earlier releases. */
export interface RuleChange {
  /** The first version of the rules that has it. */
  readonly rules: number;
  readonly text: string;
}

/** Returns the version of the rules by which the object was converted; 1 for 0.6.0. */
export function readRules({ metadata }: Pick<PlainObject, "metadata">): number {
  return Number(metadata.annotations?.[rulesAnnotation]) || 1;
}

/** Lists the live workloads that `objects` would replace, of services that have never been applied by today's rules. */
export function listOutdatedWorkloads(
  objects: readonly PlainObject[],
  live: readonly PlainObject[],
): readonly DataWorkload[] {
  const running = Map.groupBy(parseWorkloads(live), ({ service }) => service);
  return parseWorkloads(objects).flatMap(({ service }) => {
    const workloads = running.get(service) ?? [];
    return workloads.some(({ object }) => readRules(object) >= currentRules) ? [] : workloads;
  });
}

/** Keeps the changes that are new to one of the `outdated` workloads. */
export function listNewChanges<Change extends RuleChange>(
  changes: readonly Change[],
  outdated: readonly DataWorkload[],
): readonly Change[] {
  return changes.filter(({ rules }) => outdated.some(({ object }) => readRules(object) < rules));
}
