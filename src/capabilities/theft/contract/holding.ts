/** What a board has that a thief could use, and how a capability adds to that. `daemon/lists/holdings.ts` lists them. */
import { z } from "zod";
import type { Node } from "../../../api/kinds/node.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { referencesOf } from "../../../api/pod-references.ts";
import type { Resource } from "../../../api/resource.ts";

export const holdingSchema = z.object({
  /** The kind and the name, such as `secret/shop/db`. Of two holdings with the same id, the later one counts. */
  id: z.string(),
  /** What it is, such as `a Secret of its pods`. */
  what: z.string(),
  /** Advice for the administrator; absent if removing the board is enough. */
  advice: z.string().optional(),
  /** The exposed Secret. The risk ends when all its secret values have changed, or only those in `keys` if given. */
  secret: z.object({ namespace: z.string(), name: z.string(), keys: z.array(z.string()).optional() }).optional(),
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

export function dataHolding(kind: "claim" | "copy", namespace: string, name: string): Holding {
  return {
    id: `${kind}/${namespace}/${name}`,
    what: kind === "claim" ? "the data of a claim" : "a copy of a claim's data",
    advice: "The thief can read these files: replace the passwords and keys in them.",
  };
}

/** The Secrets, claims and tokens of these pods. */
export function holdingsOfPods(pods: readonly Pod[]): readonly Holding[] {
  return uniqueHoldings(pods.flatMap((pod) => [...referencedHoldings(pod), ...tokenHoldings(pod)]));
}

export function uniqueHoldings<T extends Holding>(holdings: readonly T[]): readonly T[] {
  return Array.from(new Map(holdings.map((holding) => [holding.id, holding])).values());
}

function referencedHoldings(pod: Pod): readonly Holding[] {
  const { namespace = "" } = pod.metadata;
  return referencesOf(pod).flatMap(({ kind, name }) => {
    if (kind === "PersistentVolumeClaim") return dataHolding("claim", namespace, name);
    if (kind !== "Secret") return [];
    const isForImages = pod.spec.imagePullSecrets?.some((each) => each.name === name);
    return secretHolding(namespace, name, isForImages ? "a registry's password" : "a Secret of its pods");
  });
}

function tokenHoldings({ metadata, spec }: Pod): readonly Holding[] {
  const sources = (spec.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  if (!sources.some(({ serviceAccountToken }) => serviceAccountToken !== undefined)) return [];
  const id = `token/${metadata.namespace}/${spec.serviceAccountName ?? "default"}`;
  return [{ id, what: "a ServiceAccount's tokens, which end with the board's pods" }];
}
