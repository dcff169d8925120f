/**
 * Defaults that Kubernetes applies to pods but never to templates. Stored in a template, a default would keep the old
 * value of a limit or port after the author changes it.
 */
import { type Container, containerSchema } from "./container.ts";
import type { PodSpec } from "./pod-spec.ts";
import type { Probe } from "./probe.ts";
import type { ResourceRequirements } from "./resource-requirements.ts";

/** Applies the pod defaults to a spec. Applying them twice changes nothing. */
export function withPodDefaults(spec: PodSpec): PodSpec {
  const complete = (container: Container): Container => {
    const requested = { ...container, resources: withDefaultRequests(container.resources) };
    return spec.hostNetwork === true ? withDefaultHostPorts(requested) : requested;
  };
  const { initContainers, resources } = spec;
  return {
    ...spec,
    enableServiceLinks: spec.enableServiceLinks ?? true,
    terminationGracePeriodSeconds: spec.terminationGracePeriodSeconds < 0 ? 1 : spec.terminationGracePeriodSeconds,
    containers: spec.containers.map(complete),
    ...(initContainers === undefined ? {} : { initContainers: initContainers.map(complete) }),
    ...(resources === undefined ? {} : { resources: withDefaultRequests(resources) }),
  };
}

/**
 * Replaces `""` and 0 with the default where they have no meaning of their own. Stored templates keep
 * these values, so that their hashes do not change.
 */
export function withFilledDefaults(spec: PodSpec): PodSpec {
  const fill = (container: Container): Container => {
    const { terminationMessagePath, livenessProbe, readinessProbe, startupProbe, ...rest } = container;
    const isFilled = terminationMessagePath !== "" && ![livenessProbe, readinessProbe, startupProbe].some(hasZeros);
    if (isFilled) return container;
    return containerSchema.parse({
      ...rest,
      terminationMessagePath: terminationMessagePath || undefined,
      ...(livenessProbe && { livenessProbe: withoutZeros(livenessProbe) }),
      ...(readinessProbe && { readinessProbe: withoutZeros(readinessProbe) }),
      ...(startupProbe && { startupProbe: withoutZeros(startupProbe) }),
    });
  };
  const { initContainers } = spec;
  return {
    ...spec,
    containers: spec.containers.map(fill),
    ...(initContainers === undefined ? {} : { initContainers: initContainers.map(fill) }),
  };
}

function hasZeros(probe: Probe | undefined): boolean {
  if (probe === undefined) return false;
  const { timeoutSeconds, periodSeconds, successThreshold, failureThreshold, httpGet } = probe;
  return [timeoutSeconds, periodSeconds, successThreshold, failureThreshold].includes(0) || httpGet?.path === "";
}

function withoutZeros({ timeoutSeconds, periodSeconds, successThreshold, failureThreshold, httpGet, ...rest }: Probe) {
  return {
    ...rest,
    timeoutSeconds: timeoutSeconds || undefined,
    periodSeconds: periodSeconds || undefined,
    successThreshold: successThreshold || undefined,
    failureThreshold: failureThreshold || undefined,
    ...(httpGet && { httpGet: { ...httpGet, path: httpGet.path || undefined } }),
  };
}

/** Defaults each missing request to the resource's limit. */
function withDefaultRequests(resources: ResourceRequirements): ResourceRequirements {
  if (resources.limits === undefined) return resources;
  return { ...resources, requests: { ...resources.limits, ...resources.requests } };
}

/** Defaults each `hostPort` to the `containerPort`, for pods with `hostNetwork`. */
function withDefaultHostPorts(container: Container): Container {
  if (container.ports === undefined) return container;
  const ports = container.ports.map((port) => ({ ...port, hostPort: port.hostPort || port.containerPort }));
  return { ...container, ports };
}
