/**
 * A voter-only machine, such as a NAS, runs no pods and so has no Node. It describes itself in a ConfigMap instead.
 */
import type { HealthRow } from "#lib/parts/fault.ts";
import type { ConfigMap } from "../kinds/config-map.ts";
import { healthAnnotation, healthOf, healthText } from "./board-health.ts";

/** On the Node of a machine that votes and runs no pods. */
const label = "bramble.io/voter-only";

export interface VoterOnly {
  readonly node: string;
  /** The voter's id. The record is valid only while this voter is a member, because a board may reuse the name. */
  readonly voterId: string;
  /** The machine's version of Bramble. */
  readonly version: string;
  /** The names of its features. */
  readonly features?: readonly string[] | undefined;
  readonly health: readonly HealthRow[];
}

export function voterOnlyRecordName(node: string): { readonly namespace: string; readonly name: string } {
  return { namespace: "kube-system", name: `voter-${node}` };
}

export function voterOnlyRecord({ node, voterId, version, features, health }: VoterOnly): ConfigMap {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      ...voterOnlyRecordName(node),
      labels: { [label]: node },
      annotations: { [healthAnnotation]: healthText(health) },
    },
    data: { voterId, version, ...(features && { features: features.join(",") }) },
  };
}

/** Parses the ConfigMap of a voter-only machine. Returns undefined for any other ConfigMap. */
export function parseVoterOnlyRecord({ metadata, data }: Pick<ConfigMap, "metadata" | "data">): VoterOnly | undefined {
  const node = metadata.labels?.[label];
  const { voterId, version, features } = data ?? {};
  if (node === undefined || voterId === undefined || version === undefined) return undefined;
  const { namespace, name } = voterOnlyRecordName(node);
  if (metadata.namespace !== namespace || metadata.name !== name) return undefined;
  return { node, voterId, version, features: features?.split(","), health: healthOf({ metadata }) };
}
