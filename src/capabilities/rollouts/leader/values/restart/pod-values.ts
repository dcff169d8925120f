/** The digest of the values that a pod reads on its board: only the keys that it names, in variables and volumes. */
import { hash } from "node:crypto";
import type { Pod } from "../../../../../api/kinds/pod.ts";
import { rootCaName } from "../../../../../controllers/service-account/plan.ts";
import { memoize } from "../../../../../lib/memoize.ts";
import type { Entry, Resolved } from "../../../contract/values/resolve.ts";
import type { Values, ValuesKind } from "../../../contract/values/variant.ts";
import type { FleetValues } from "../fleet-values.ts";
import type { PodValues } from "./plan.ts";

interface Use {
  readonly kind: ValuesKind;
  readonly name: string;
  /** The keys that the pod reads; undefined for all keys. */
  readonly keys: readonly string[] | undefined;
  readonly isOptional: boolean;
  /** Whether the pod reads the values as environment variables, which never come from `binaryData`. */
  readonly isVariable: boolean;
}

interface Source {
  readonly name?: string | undefined;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[] | undefined;
  readonly optional?: boolean | undefined;
}

/** Lists the pod's ConfigMaps and Secrets, except pull secrets, the fleet's CA and those of debug containers. */
export const listValueReferences = memoize(({ spec }: Pod): readonly Use[] => {
  const uses: Use[] = [];
  const add = (isVariable: boolean, configMap: Source | undefined, secret: Source | undefined) => {
    for (const [kind, source] of [
      ["ConfigMap", configMap],
      ["Secret", secret],
    ] as const) {
      if (source?.name === undefined || source.name === rootCaName) continue;
      const { name, key, items = [], optional } = source;
      const keys = key !== undefined ? [key] : items.length > 0 ? items.map((item) => item.key) : undefined;
      uses.push({ kind, name, keys, isOptional: optional === true, isVariable });
    }
  };
  for (const { env = [], envFrom = [] } of [...(spec.initContainers ?? []), ...spec.containers]) {
    for (const { configMapRef, secretRef } of envFrom) add(true, configMapRef, secretRef);
    for (const { valueFrom } of env) add(true, valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef);
  }
  for (const { configMap, secret, projected } of spec.volumes ?? []) {
    add(false, configMap, secret && { ...secret, name: secret.secretName });
    for (const source of projected?.sources ?? []) add(false, source.configMap, source.secret);
  }
  return uses;
});

/**
 * Returns a function that computes a bound pod's values, cached until one of its objects changes. Pods store these
 * digests, so a release that computed them differently would restart all pods.
 */
export function createPodValuesReader(values: FleetValues): (pod: Pod) => PodValues {
  const digestOfEntry = memoize(({ value }: Entry) => hash("sha256", value));
  const known = new WeakMap<Pod, { readonly inputs: readonly (Values | undefined)[]; readonly result: PodValues }>();
  return (pod) => {
    const namespace = pod.metadata.namespace ?? "";
    const board = pod.spec.nodeName ?? "";
    const findBase = ({ kind, name }: Use) => {
      const stored = values.findStored(kind, namespace, name);
      return stored === undefined || values.isWithheld(board, stored) ? undefined : stored;
    };
    const inputs = listValueReferences(pod).flatMap((use) => [
      findBase(use),
      ...values.variantsOn(board, use.kind, namespace, use.name),
    ]);
    const before = known.get(pod);
    if (before?.inputs.length === inputs.length && inputs.every((input, place) => input === before.inputs[place]))
      return before.result;
    const read = listValueReferences(pod).map((use) => {
      const base = findBase(use);
      return readValues(use, base && values.resolve(board, use.kind, base), board, digestOfEntry);
    });
    const result = {
      digest: hash("sha256", JSON.stringify(read.map(({ content }) => content))).slice(0, 32),
      fault: read.find(({ fault }) => fault !== undefined)?.fault,
    };
    known.set(pod, { inputs, result });
    return result;
  };
}

function readValues(use: Use, resolved: Resolved | undefined, board: string, digestOfEntry: (entry: Entry) => string) {
  const { kind, name, isOptional, isVariable } = use;
  const entries = Array.from(resolved?.entries ?? [])
    .filter(([key, { field }]) => (use.keys?.includes(key) ?? true) && !(isVariable && field === "binaryData"))
    .sort(([one], [other]) => (one < other ? -1 : 1));
  // The salt stops a user who may read pods, but not Secrets, from guessing passwords with the digest.
  const salt = kind === "Secret" && entries.length > 0 ? resolved?.base.metadata.uid : "";
  const content = [salt, ...entries.map(([key, entry]) => `${key} ${digestOfEntry(entry)}`)];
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
