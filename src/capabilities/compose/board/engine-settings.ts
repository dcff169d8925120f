/** Applies the engine settings that a pod's annotation has for one of its containers. */
import type { ContainerAdditions } from "#agent/pod/container-spec.ts";
import { configError } from "#agent/pod/step-error.ts";
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import type { Pod } from "#api/kinds/pod.ts";
import {
  type EngineSettings,
  engineSettingsAnnotation,
  listPrivilegedSettings,
  privilegePath,
} from "../contract/engine-settings.ts";
import { readValidAnnotation } from "./valid-annotation.ts";

/** Throws `StepError` if the annotation is invalid, or asks for more than the pod may have. */
export function readEngineAdditions(pod: Pod, containerName: string): ContainerAdditions {
  const annotation = engineSettingsAnnotation(containerName);
  const settings = readValidAnnotation(pod, annotation);
  if (settings === undefined) return {};
  const privileged = listPrivilegedSettings(settings);
  if (privileged.length > 0 && !pod.spec.volumes?.some(({ hostPath }) => hostPath?.path === privilegePath))
    throw configError(
      `${annotation.key} has privileged settings (${privileged.join(", ")}): remove them, or give the pod a hostPath volume of ${privilegePath}, which Pod Security must allow`,
    );
  return { groups: settings.groups ?? [], changeSpec: (spec) => withSettings(spec, settings) };
}

function withSettings(spec: RuntimeContainerSpec, settings: EngineSettings): RuntimeContainerSpec {
  const { ulimits, deviceRules, hostNamespaces, runtime, logBytesMax, noNewPrivileges, unsetVariables } = settings;
  const { pidsMax, cpuset, memoryAndSwapBytes, cpuShares, oomScoreAdjust } = settings;
  return {
    // First, so that the pod's RuntimeClass takes precedence.
    ...(runtime !== undefined && { runtime }),
    ...spec,
    unsetVariables,
    ulimits,
    deviceRules,
    hostNamespaces,
    // The engine keeps two files.
    ...(logBytesMax !== undefined && { logFileBytesMax: Math.floor(logBytesMax / 2) }),
    resources: {
      ...spec.resources,
      pidsMax,
      cpuset,
      memoryAndSwapBytes,
      ...(cpuShares !== undefined && { cpuShares }),
      ...(oomScoreAdjust !== undefined && { oomScoreAdjust }),
    },
    security: { ...spec.security, noNewPrivileges: noNewPrivileges ?? spec.security.noNewPrivileges },
  };
}
