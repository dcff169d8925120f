/** Combines a service's health settings with its image's `HEALTHCHECK`. */

import type { ImageHealthCheck } from "#agent/ports/runtime.ts";
import type { HealthCheck } from "#agent/probes/pod-probes.ts";
import type { Container } from "#api/kinds/container.ts";
import type { ContainerLifecycle } from "../../contract/lifecycle.ts";

const dockerDefaults = {
  intervalSeconds: 30,
  timeoutSeconds: 30,
  retries: 3,
  startPeriodSeconds: 0,
  startIntervalSeconds: 5,
};

/** Returns undefined if the container has no check. As in Docker, each setting comes from the service, or else the image. */
export function combineHealthCheck(
  { readinessProbe }: Container,
  { health }: ContainerLifecycle,
  ofImage: ImageHealthCheck | undefined,
): HealthCheck | undefined {
  if (health?.isDisabled) return undefined;
  const choose = (key: keyof typeof dockerDefaults) => health?.[key] || ofImage?.[key] || dockerDefaults[key];
  const startPeriod = { seconds: choose("startPeriodSeconds"), intervalSeconds: choose("startIntervalSeconds") };
  if (readinessProbe !== undefined) return { probe: readinessProbe, startPeriod };
  if (ofImage === undefined) return undefined;
  const probe = {
    exec: { command: [...ofImage.command] },
    periodSeconds: choose("intervalSeconds"),
    timeoutSeconds: choose("timeoutSeconds"),
    failureThreshold: choose("retries"),
    successThreshold: 1,
  };
  return { probe, startPeriod };
}
