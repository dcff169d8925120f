/** What a board has that a thief could use, and how a capability adds to that. `daemon/lists/holdings.ts` lists them. */
import { z } from "zod";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { referencesOf } from "#api/pod-references.ts";
import type { Resource } from "#api/resource.ts";
import { rootCaName } from "#api/root-ca-name.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import type { Values } from "#capabilities/rollouts/contract/values/variant.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";
import { digestPlainValues, namePlainValue } from "./plain-values.ts";

/** The name of a workload includes its resource, as in `deployments/web`. */
const placeSchema = z.object({
  kind: z.enum(["Secret", "ConfigMap", "Workload"]),
  namespace: z.string(),
  name: z.string(),
});
export type ValuesPlace = z.infer<typeof placeSchema>;

const digestsSchema = z.record(z.string(), z.string());
export type Digests = z.infer<typeof digestsSchema>;

const plainAdvice = "Replace each password among them where it is accepted, then here. Dismiss the item afterwards.";

export const holdingSchema = z.object({
  /** The kind and the name, such as `secret/shop/db`. Of two holdings with the same id, the later one counts. */
  id: z.string(),
  /** What it is, such as `a Secret of its pods`. */
  what: z.string(),
  /** Advice for the administrator; absent if removing the board is enough. */
  advice: z.string().optional(),
  /** The exposed Secret. The risk ends when all its secret values have changed, or only those in `keys` if given. */
  secret: z.object({ namespace: z.string(), name: z.string(), keys: z.array(z.string()).optional() }).optional(),
  /** Exposed values of which only a person knows whether they are secret. The risk ends when the item is dismissed. */
  values: placeSchema.optional(),
  /** Digests of the exposed values, by key. Those of an object are added when the theft is recorded. */
  digests: digestsSchema.optional(),
  /** The repository whose password is in `secret`. Resolved once the schedule has a new location and a new password. */
  repository: z.object({ schedule: z.string(), place: z.string() }).optional(),
});
export type Holding = z.infer<typeof holdingSchema>;

export interface StolenBoard {
  readonly name: string;
  /** Undefined for a voter-only machine, and if the Node has been deleted. */
  readonly node: Node | undefined;
  /** The items exposed by the board's pods, and those that earlier finders have added. */
  readonly holdings: readonly Holding[];
  list<T extends ApiObject>(resource: Resource<T>): Promise<readonly T[]>;
}

export interface HoldingFinder {
  /** What it looks for, such as `backup passwords`. A failed search is reported under this name. */
  readonly subject: string;
  find(board: StolenBoard): Promise<readonly Holding[]>;
}

export function secretHolding(namespace: string, name: string, what: string, advice?: string): Holding {
  return {
    id: `secret/${namespace}/${name}`,
    what,
    advice: advice ?? "Replace each of its values where it is accepted, then in the Secret.",
    secret: { namespace, name },
  };
}

export function configMapHolding(namespace: string, name: string, what: string): Holding {
  const values = { kind: "ConfigMap", namespace, name } as const;
  return { id: `configmap/${namespace}/${name}`, what, advice: plainAdvice, values };
}

export const digestValues = memoize(({ data, binaryData }: Values): Digests => {
  const entries = Object.entries({ ...data, ...binaryData }).filter(([, value]) => value !== "");
  return Object.fromEntries(entries.map(([key, value]) => [key, contentVersion(value)]));
});

export function findWorkloadPlace(pod: Pod): ValuesPlace {
  const { resource, name } = podOwner(pod) ?? { resource: "pods", name: pod.metadata.name };
  return { kind: "Workload", namespace: pod.metadata.namespace ?? "", name: `${resource}/${name}` };
}

export function dataHolding(kind: "claim" | "copy", namespace: string, name: string): Holding {
  return {
    id: `${kind}/${namespace}/${name}`,
    what: kind === "claim" ? "the data of a claim" : "a copy of a claim's data",
    advice: "The thief can read these files: replace the passwords and keys in them.",
  };
}

/** The Secrets, ConfigMaps, plain values, claims and tokens of these pods. */
export function holdingsOfPods(pods: readonly Pod[]): readonly Holding[] {
  return uniqueHoldings(
    pods.flatMap((pod) => [...referencedHoldings(pod), ...plainHoldings(pod), ...tokenHoldings(pod)]),
  );
}

export function uniqueHoldings<T extends Holding>(holdings: readonly T[]): readonly T[] {
  return Array.from(new Map(holdings.map((holding) => [holding.id, holding])).values());
}

function referencedHoldings(pod: Pod): readonly Holding[] {
  const { namespace = "" } = pod.metadata;
  return referencesOf(pod).flatMap(({ kind, name }) => {
    if (kind === "PersistentVolumeClaim") return dataHolding("claim", namespace, name);
    if (kind === "ConfigMap") return name === rootCaName ? [] : configMapHolding(namespace, name, "files or variables");
    const isForImages = pod.spec.imagePullSecrets?.some((each) => each.name === name);
    return secretHolding(namespace, name, isForImages ? "a registry's password" : "a Secret of its pods");
  });
}

function plainHoldings(pod: Pod): readonly Holding[] {
  const digests = digestPlainValues(pod);
  const names = [...new Set(Object.keys(digests).map(namePlainValue))];
  if (names.length === 0) return [];
  const values = findWorkloadPlace(pod);
  const id = values.name.replace("s/", `/${values.namespace}/`);
  return [
    { id, what: "texts in its manifest", advice: `${plainAdvice} Look at: ${names.join(", ")}.`, values, digests },
  ];
}

function tokenHoldings({ metadata, spec }: Pod): readonly Holding[] {
  const sources = (spec.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  if (!sources.some(({ serviceAccountToken }) => serviceAccountToken !== undefined)) return [];
  const id = `token/${metadata.namespace}/${spec.serviceAccountName ?? "default"}`;
  return [{ id, what: "a ServiceAccount's tokens, which end with the board's pods" }];
}
