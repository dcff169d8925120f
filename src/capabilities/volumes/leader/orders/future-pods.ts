/** Finds the pods that workloads will start on a claim, as a CronJob does tonight. Pure. */
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import type { FleetState } from "./fleet-state.ts";

export interface FuturePod extends Pick<PodTemplateSpec, "spec"> {
  readonly namespace: string;
  /** The names of all its claims. */
  readonly claims: readonly string[];
}

export function listFuturePods({ workloads }: FleetState, { metadata }: PersistentVolumeClaim): readonly FuturePod[] {
  const { namespace = "", name } = metadata;
  return workloads
    .filter((workload) => workload.metadata.namespace === namespace)
    .map((workload) => ({ namespace, spec: getTemplate(workload).spec, claims: listClaimNames(workload, name) }))
    .filter(({ claims }) => claims.includes(name));
}

/** Of a StatefulSet, lists the claims of the pod with the ordinal in which `claim` ends. */
function listClaimNames(workload: Workload, claim: string): readonly string[] {
  const { volumes = [] } = getTemplate(workload).spec;
  const named = volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
  if (workload.kind !== "StatefulSet") return named;
  const ordinal = /-(\d+)$/.exec(claim)?.[1] ?? "0";
  const templates = workload.spec.volumeClaimTemplates ?? [];
  return [...named, ...templates.map(({ metadata }) => `${metadata.name}-${workload.metadata.name}-${ordinal}`)];
}
