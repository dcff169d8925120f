/** Containers outlive upgrades, and their labels cannot be changed. These functions stand in for labels that some lack. */
import type { Container } from "#api/kinds/container.ts";
import { unknownOwner } from "#protocol/log-runs.ts";

/**
 * The resource of a container's owner if no label names a workload. The release that gave containers a readable log file
 * began to write that label, so only with such a file does its absence mean a pod without an owner.
 */
export function resourceWithoutLabel(logFile: string | undefined): string {
  return logFile === undefined ? unknownOwner : "pods";
}

/** Up to 0.9.0, a container has no hash of its settings. Says why it must not run again; undefined if it may. */
export function findObstacleWithoutHash(
  { env = [], envFrom = [] }: Container,
  hasDevices: boolean,
): string | undefined {
  const hasValues =
    envFrom.length > 0 || env.some(({ valueFrom }) => valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef);
  if (!hasDevices && !hasValues) return undefined;
  return "an earlier release had created the former one with devices, or with variables that may have changed";
}
