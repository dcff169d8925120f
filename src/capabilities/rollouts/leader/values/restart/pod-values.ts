/** The digest of the values that a pod reads on its board: only the keys that it names, in variables and volumes. */

import { hash } from "node:crypto";
import type { Pod } from "#api/kinds/pod.ts";
import { listPodUses } from "../../../contract/values/added-variables.ts";
import type { Family } from "../../../contract/values/family.ts";
import { type Resolved, resolveValues } from "../../../contract/values/resolve.ts";
import { isEntryUsed, type Use } from "../../../contract/values/value-uses.ts";
import type { Values } from "../../../contract/values/variant.ts";
import { digestEntry } from "../digest-entry.ts";
import type { FleetValues } from "../fleet-values.ts";
import type { PodValues } from "./plan.ts";

/**
 * Returns a function that computes a bound pod's values, cached until one of its objects changes. Pods store these
 * digests, so a release that computed them differently would restart all pods.
 */
export function createPodValuesReader(values: FleetValues): (pod: Pod) => PodValues {
  const known = new WeakMap<Pod, { readonly inputs: readonly (Values | undefined)[]; readonly result: PodValues }>();
  return (pod) => {
    const board = pod.spec.nodeName ?? "";
    const families = listPodUses(pod).map((use) => ({
      use,
      stamped: values.findStampedFamily(pod, use),
      ...values.findFamilyOfPod(pod, use),
    }));
    const inputs = families.flatMap(({ base, variants, stamped }) => [base, ...variants, ...stamped.variants]);
    const before = known.get(pod);
    if (before?.inputs.length === inputs.length && inputs.every((input, place) => input === before.inputs[place]))
      return before.result;
    const readFamily = (use: Use, { base, variants }: Family) =>
      readValues(use, base && resolveValues(base, variants, values.board(board)), board);
    // The board itself restarts a container for its own values, so the digest has those that never change: the stamped ones.
    const contents = families.flatMap(({ use, stamped }) => {
      const { content } = readFamily(use, stamped);
      // Adding a variable must restart nothing. The first item is the salt.
      return use.isAdded && content.length === 1 ? [] : [content];
    });
    const result = {
      digest: hash("sha256", JSON.stringify(contents)).slice(0, 32),
      fault: families.map((family) => readFamily(family.use, family).fault).find((fault) => fault !== undefined),
    };
    known.set(pod, { inputs, result });
    return result;
  };
}

function readValues(use: Use, resolved: Resolved | undefined, board: string) {
  const { kind, name, isOptional } = use;
  const entries = Array.from(resolved?.entries ?? [])
    .filter(([key, entry]) => isEntryUsed(use, key, entry))
    .sort(([one], [other]) => (one < other ? -1 : 1));
  // The salt stops a user who may read pods, but not Secrets, from guessing passwords with the digest.
  const salt = kind === "Secret" && entries.length > 0 ? resolved?.base.metadata.uid : "";
  const content = [salt, ...entries.map(([key, entry]) => `${key} ${digestEntry(entry)}`)];
  const lacking = use.keys?.find((key) => !entries.some(([each]) => each === key));
  const findFault = () => {
    if (resolved === undefined) return isOptional ? undefined : `${kind} ${name} does not exist: create it`;
    if (resolved.ties.length + resolved.oversized.length > 0)
      return `the variants of ${kind} ${name} conflict on ${board}: \`bramble values show --board ${board}\` has the remedy`;
    return lacking === undefined || isOptional
      ? undefined
      : `${kind} ${name} has no key ${lacking} on ${board}: set it`;
  };
  return { content, fault: findFault() };
}
