/** `bramble scale` sets a workload's number of pods; `bramble autoscale` lets the fleet choose it. */

import { UsageError } from "#lib/errors.ts";
import { findTarget, findWorkloadTargets, requireOneEach, type WorkloadNeed } from "./application-targets.ts";
import type { PlaceFlags } from "./object-options.ts";
import { formatObjectName, type ObjectSession } from "./object-session.ts";
import { parseTargets } from "./targets.ts";

const scalable: WorkloadNeed = {
  what: "Deployment or StatefulSet, whose number of pods could be set",
  suits: ({ isScalable }) => isScalable,
};

export interface ScaleFlags extends PlaceFlags {
  readonly replicas: number;
}

export async function scaleWorkloads(session: ObjectSession, words: readonly string[], flags: ScaleFlags) {
  const { replicas } = flags;
  const workloads = await findWorkloadTargets(session, words, flags, scalable);
  requireOneEach(workloads ?? []);
  const targets = (workloads ?? parseTargets(session.kinds, words)).map((target) => {
    const { kind, name } = target;
    if (name === undefined) throw new UsageError(`name the ${kind.singular} to scale, as in \`${kind.singular}/web\``);
    if (!kind.isScalable)
      throw new UsageError(`a ${kind.singular} cannot be scaled: use a deployment, replicaset or statefulset`);
    return { ...target, name };
  });
  for (const target of targets) {
    await session.request({
      method: "PATCH",
      path: `${session.pathOf(target)}/scale`,
      contentType: "application/merge-patch+json",
      body: { spec: { replicas } },
    });
    session.io.out(`${formatObjectName(target.kind, target.name)} scaled\n`);
  }
}

export interface AutoscaleFlags extends PlaceFlags {
  readonly min?: number;
  readonly max: number;
  readonly cpuPercent?: number;
  readonly name?: string;
}

export async function autoscaleWorkload(
  session: ObjectSession,
  words: readonly string[],
  flags: AutoscaleFlags,
): Promise<void> {
  const { min, max, cpuPercent, name } = flags;
  const { kind, name: target, namespace } = await findTarget(session, words, flags, scalable);
  if (!kind.isScalable)
    throw new UsageError(`a ${kind.singular} cannot be autoscaled: use a deployment, replicaset or statefulset`);
  const autoscaler = session.kinds.kindOfObject("autoscaling/v2", "HorizontalPodAutoscaler");
  const resource = { name: "cpu", target: { type: "Utilization", averageUtilization: cpuPercent } };
  const body = {
    metadata: { name: name ?? target },
    spec: {
      scaleTargetRef: { apiVersion: `${kind.group}/${kind.version}`, kind: kind.kind, name: target },
      ...(min !== undefined && { minReplicas: min }),
      maxReplicas: max,
      ...(cpuPercent !== undefined && { metrics: [{ type: "Resource", resource }] }),
    },
  };
  await session.request({
    method: "POST",
    path: session.pathOf({ kind: autoscaler, name: undefined }, namespace),
    body,
  });
  session.io.out(`${formatObjectName(autoscaler, name ?? target)} autoscaled\n`);
}
