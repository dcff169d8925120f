/** `bramble scale` sets a workload's number of pods; `bramble autoscale` lets the fleet choose it. */
import { UsageError } from "../../lib/errors.ts";
import { formatObjectName, type ObjectSession } from "./object-session.ts";
import { parseTarget, parseTargets } from "./targets.ts";

export async function scaleWorkloads(
  session: ObjectSession,
  words: readonly string[],
  replicas: number,
): Promise<void> {
  const targets = parseTargets(session.kinds, words).map(({ kind, name }) => {
    if (name === undefined) throw new UsageError(`name the ${kind.singular} to scale, as in \`${kind.singular}/web\``);
    if (!kind.isScalable)
      throw new UsageError(`a ${kind.singular} cannot be scaled: use a deployment, replicaset or statefulset`);
    return { kind, name };
  });
  for (const { kind, name } of targets) {
    await session.request({
      method: "PATCH",
      path: `${session.pathOf({ kind, name })}/scale`,
      contentType: "application/merge-patch+json",
      body: { spec: { replicas } },
    });
    session.io.out(`${formatObjectName(kind, name)} scaled\n`);
  }
}

export interface AutoscaleFlags {
  readonly min?: number;
  readonly max: number;
  readonly cpuPercent?: number;
  readonly name?: string;
}

export async function autoscaleWorkload(
  session: ObjectSession,
  words: readonly string[],
  { min, max, cpuPercent, name }: AutoscaleFlags,
): Promise<void> {
  const { kind, name: target } = parseTarget(session.kinds, words);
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
  await session.request({ method: "POST", path: session.pathOf({ kind: autoscaler, name: undefined }), body });
  session.io.out(`${formatObjectName(autoscaler, name ?? target)} autoscaled\n`);
}
