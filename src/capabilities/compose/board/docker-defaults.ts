/** Gives the containers of Compose services Docker's defaults, where those of Kubernetes differ. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { AgentContext } from "#agent/agent-context.ts";
import type { ContainerAdditions } from "#agent/pod/container-spec.ts";
import { podDirectory } from "#agent/pod/pod-mounts.ts";
import { serviceVariables } from "#agent/pod/service-environment.ts";
import type { RuntimeContainerSpec, RuntimeMount } from "#agent/ports/runtime.ts";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";

export function addDockerDefaults(pod: Pod, container: Container, additions: ContainerAdditions): ContainerAdditions {
  if (pod.metadata.annotations?.[lifecycleAnnotation.key] === undefined) return additions;
  return {
    ...additions,
    changeSpec(spec) {
      const protectedSpec = protectNameFiles(hideApiVariables(spec, pod, container), container);
      const changed = separateProcesses(protectedSpec, pod, container);
      return additions.changeSpec?.(changed) ?? changed;
    },
  };
}

/** Programs take the file `/.dockerenv` as the sign of a container. Podman does not create it. */
export async function mountDockerSign(pod: Pod, container: Container, context: AgentContext): Promise<RuntimeMount[]> {
  const { uid = "", annotations } = pod.metadata;
  const target = "/.dockerenv";
  if (context.runtime.engine === "docker" || annotations?.[lifecycleAnnotation.key] === undefined) return [];
  if (container.volumeMounts?.some(({ mountPath }) => mountPath === target)) return [];
  const source = join(podDirectory(uid, context), "dockerenv");
  await writeFile(source, "", { flag: "a", mode: 0o644 });
  return [{ source, target, readOnly: true }];
}

/**
 * Removes the variables `KUBERNETES_*`, which programs such as Portainer take as a sign to use that API. A pod with a
 * token for the API keeps them, and so does a container that sets them itself.
 */
function hideApiVariables(spec: RuntimeContainerSpec, pod: Pod, container: Container): RuntimeContainerSpec {
  if (pod.spec.automountServiceAccountToken !== false) return spec;
  const hidden = serviceVariables(pod, [])
    .map(([name]) => name)
    .filter((name) => !container.env?.some((own) => own.name === name));
  return { ...spec, env: spec.env.filter((entry) => !hidden.some((name) => entry.startsWith(`${name}=`))) };
}

/** `init` and `pid: host` of one service leave the others of its pod alone. s6-overlay runs only as process 1. */
function separateProcesses(spec: RuntimeContainerSpec, pod: Pod, { name }: Container): RuntimeContainerSpec {
  return lifecycleAnnotation.read(pod).value?.ownProcesses?.includes(name) ? { ...spec, pid: "own" } : spec;
}

/** `read_only` includes the generated files `/etc/hosts` and `/etc/resolv.conf`, but not a volume in their place. */
function protectNameFiles(spec: RuntimeContainerSpec, container: Container): RuntimeContainerSpec {
  if (!spec.security.readOnlyRootFilesystem) return spec;
  const generated = ["/etc/hosts", "/etc/resolv.conf"].filter(
    (path) => !container.volumeMounts?.some(({ mountPath }) => mountPath === path),
  );
  const mounts = spec.mounts.map((mount) => (generated.includes(mount.target) ? { ...mount, readOnly: true } : mount));
  return { ...spec, mounts };
}
