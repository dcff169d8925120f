/** Finds where the values that a stolen board had are still in use, or in use again. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { listPodUses } from "#capabilities/rollouts/contract/values/added-variables.ts";
import {
  type FindValues,
  findCopyId,
  podStampAnnotation,
  readStampedFamily,
} from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import type { Use } from "#capabilities/rollouts/contract/values/value-uses.ts";
import {
  type Board,
  namesBoards,
  selectsBoard,
  type Values,
  type ValuesKind,
  variantBaseName,
} from "#capabilities/rollouts/contract/values/variant.ts";
import { ownValue } from "#lib/own-value.ts";
import { type Digests, digestValues, findWorkloadPlace, type Holding, type ValuesPlace } from "./holding.ts";
import { digestPlainValues } from "./plain-values.ts";
import { type Exposure, type FleetSecrets, isExposureOpen } from "./theft-record.ts";

export interface FleetPods {
  readonly pods: readonly Pod[];
  findValues(kind: ValuesKind, namespace: string, name: string): Values | undefined;
  board(name: string): Board;
}

/** Lists the open items, each with what a person must still do. */
export function listOpenExposures(
  exposures: readonly Exposure[],
  fleet: FleetSecrets & FleetPods,
): readonly Exposure[] {
  return exposures.flatMap((exposure) => {
    const advice = findOpenAdvice(exposure, fleet);
    return advice === undefined ? [] : { ...exposure, advice };
  });
}

/** Returns what a person must still do; undefined if the item is settled. */
export function findOpenAdvice(exposure: Exposure, fleet: FleetSecrets & FleetPods): string | undefined {
  if (isExposureOpen(exposure, fleet)) return exposure.advice;
  const [first, ...others] = findPodsWithStolenValues(exposure, fleet).map(({ metadata }) => metadata);
  if (first === undefined) return undefined;
  const pods =
    others.length === 0 ? `The pod ${first.name} runs` : `The pods ${first.name} and ${others.length} more run`;
  return `${pods} with stolen values that you have replaced. Apply the present manifest again, and restart the workload in the namespace ${first.namespace}.`;
}

export function findPodsWithStolenValues(exposure: Exposure, fleet: FleetPods): readonly Pod[] {
  const { digests = {}, readers } = exposure;
  const hasStartedWith = ({ metadata: { uid = "" } }: Pod) =>
    ownValue(readers, uid)?.some((key) => Object.hasOwn(digests, key)) === true;
  return listRunningPods(exposure, fleet).filter(
    (pod) => hasStartedWith(pod) || findStolenKeys(exposure, pod, fleet).length > 0,
  );
}

/**
 * Notes the pods that read a stolen value now, because a pod keeps its variables when their Secret changes. Returns the
 * same item if there is no new such pod. Jobs end by themselves, and would cause a write for each run.
 */
export function noteReaders(exposure: Exposure, fleet: FleetPods): Exposure {
  if (findValuesPlace(exposure)?.kind === "Workload") return exposure;
  const readers: Record<string, string[]> = {};
  let isNew = false;
  for (const pod of listRunningPods(exposure, fleet)) {
    const { uid = "" } = pod.metadata;
    if (pod.spec.restartPolicy !== "Always") continue;
    const noted = ownValue(exposure.readers, uid) ?? [];
    const keys = [...new Set([...noted, ...findStolenKeys(exposure, pod, fleet)])];
    if (keys.length > 0) readers[uid] = keys;
    isNew ||= keys.length > noted.length;
  }
  return isNew ? { ...exposure, readers } : exposure;
}

/** Whether a revision's stamped copies have a stolen value of the item's Secret that has been replaced since. */
export function keepsReplacedSecret(
  exposure: Exposure,
  uses: readonly Use[],
  stamp: string,
  find: FindValues,
): boolean {
  const place = findValuesPlace(exposure);
  const present = place?.kind === "Secret" ? find("Secret", place.name) : undefined;
  if (place === undefined || present === undefined) return false;
  const replaced = selectReplacedDigests(exposure, digestValues(present));
  return uses.some(
    (use) => use.kind === "Secret" && matchKeys(replaced, findKeptLayer(stamp, use, place, find), use).length > 0,
  );
}

/** Selects the stolen values that are not among the present ones. */
export function selectReplacedDigests({ digests = {} }: Pick<Exposure, "digests">, present: Digests): Digests {
  return Object.fromEntries(Object.entries(digests).filter(([key, digest]) => ownValue(present, key) !== digest));
}

/** Returns the object that has the item's values; undefined if pods do not read them. */
export function findValuesPlace({ values, secret, repository }: Holding): ValuesPlace | undefined {
  if (secret === undefined || repository !== undefined) return values;
  return { kind: "Secret", namespace: secret.namespace, name: secret.name };
}

function listRunningPods(exposure: Exposure, { pods }: FleetPods): readonly Pod[] {
  const place = findValuesPlace(exposure);
  if (place === undefined) return [];
  return pods.filter(({ metadata, status }) => metadata.namespace === place.namespace && status.phase === "Running");
}

/** Lists the keys whose stolen values the pod would get if it started now. */
function findStolenKeys(exposure: Exposure, pod: Pod, fleet: FleetPods): readonly string[] {
  const { digests = {} } = exposure;
  const place = findValuesPlace(exposure);
  if (place === undefined) return [];
  if (place.kind === "Workload")
    return findWorkloadPlace(pod).name === place.name ? listEqualKeys(digests, digestPlainValues(pod)) : [];
  const find: FindValues = (kind, name) => fleet.findValues(kind, place.namespace, name);
  const stamp = pod.metadata.annotations?.[podStampAnnotation] ?? "";
  return listPodUses(pod).flatMap((use) => {
    if (use.kind !== place.kind) return [];
    const layer =
      findCopyId(stamp, use) === undefined ? find(use.kind, place.name) : findKeptLayer(stamp, use, place, find);
    if (layer === undefined) return [];
    const isOwnVariant =
      variantBaseName(layer) === use.name && selectsBoard(layer, fleet.board(pod.spec.nodeName ?? ""));
    return place.name === use.name || isOwnVariant ? matchKeys(digests, layer, use) : [];
  });
}

/** Returns the object at `place` as a stamp has kept it, be it the base or a variant of what `use` names. */
function findKeptLayer(stamp: string, use: Use, place: ValuesPlace, find: FindValues): Values | undefined {
  // A board's own values lie over every stamp.
  const present = find(use.kind, place.name);
  if (present !== undefined && namesBoards(present)) return variantBaseName(present) === use.name ? present : undefined;
  const { base, variants = [] } = readStampedFamily(stamp, use, find) ?? {};
  return [base, ...variants].find((layer) => layer?.metadata.name === place.name && !namesBoards(layer));
}

function matchKeys(digests: Digests, layer: Values | undefined, { keys }: Use): readonly string[] {
  if (layer === undefined) return [];
  return listEqualKeys(digests, digestValues(layer)).filter((key) => keys?.includes(key) ?? true);
}

export function listEqualKeys(one: Digests, other: Digests): readonly string[] {
  return Object.keys(one).filter((key) => one[key] === ownValue(other, key));
}
