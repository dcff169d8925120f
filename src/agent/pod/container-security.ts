/** Computes the user and the privileges of a container. Pure. */

import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { dottedSysctl } from "#api/kinds/pod-sysctls.ts";
import { appArmorAnnotation } from "#api/kinds/security-context.ts";
import { ownValue } from "#lib/own-value.ts";
import type { RuntimeContainerSpec } from "../ports/runtime.ts";
import { configError } from "./step-error.ts";

/**
 * Returns the user that the container runs as; `named` replaces the image's `USER`. Throws `StepError` if that is root
 * although `runAsNonRoot` is set.
 */
export function userOf(pod: Pod, container: Container, ofImage: string, named?: string): string | undefined {
  const imageUser = named ?? ofImage;
  const own = container.securityContext;
  const ofPod = pod.spec.securityContext;
  const user = own?.runAsUser ?? ofPod.runAsUser;
  const group = own?.runAsGroup ?? ofPod.runAsGroup;
  if ((own?.runAsNonRoot ?? ofPod.runAsNonRoot) === true && isRoot(user ?? imageUser)) {
    throw configError(
      `container has runAsNonRoot, but ${user === undefined ? "its image runs as root" : "runAsUser is 0"}: set another runAsUser`,
    );
  }
  if (group === undefined) return user === undefined ? named : `${user}`;
  return `${user ?? (imageUser.split(":")[0] || "0")}:${group}`;
}

function isRoot(user: string | number): boolean {
  const [name] = `${user}`.split(":");
  return /^([+-]?0*|root)$/.test(name ?? "");
}

/** Returns a container's security settings. `seccompProfile` is the content of its local seccomp profile. */
export function containerSecurity(
  pod: Pod,
  container: Container,
  seccompProfile: string | undefined,
): RuntimeContainerSpec["security"] {
  const own = container.securityContext;
  const ofPod = pod.spec.securityContext;
  const groups = [...(ofPod.supplementalGroups ?? []), ...(ofPod.fsGroup === undefined ? [] : [ofPod.fsGroup])];
  const seccomp = seccompOf(pod, container)?.type === "Unconfined" ? "unconfined" : seccompProfile;
  const appArmor = appArmorOf(pod, container);
  return {
    privileged: own?.privileged === true,
    readOnlyRootFilesystem: own?.readOnlyRootFilesystem === true,
    noNewPrivileges: own?.allowPrivilegeEscalation === false,
    capabilitiesAdd: own?.capabilities?.add ?? [],
    capabilitiesDrop: own?.capabilities?.drop ?? [],
    groups: groups.map(String),
    ...(seccomp !== undefined && { seccomp }),
    ...(appArmor !== undefined && { appArmor }),
    ...(own?.procMount === "Unmasked" && { unmaskedProc: true }),
  };
}

/** The name of the container's AppArmor profile, or `unconfined`; undefined for the engine's own. */
export function appArmorOf({ metadata, spec }: Pod, { name, securityContext }: Container): string | undefined {
  // Before Kubernetes 1.30, manifests set the AppArmor profile in an annotation: `localhost/<name>`.
  const annotation = ownValue(metadata.annotations, `${appArmorAnnotation}${name}`);
  if (securityContext?.appArmorProfile === undefined && annotation !== undefined)
    return annotation === "runtime/default" ? undefined : annotation.replace(/^localhost\//, "");
  const profile = securityContext?.appArmorProfile ?? spec.securityContext.appArmorProfile;
  return profile?.type === "Unconfined" ? "unconfined" : profile?.localhostProfile;
}

/** The path of the container's profile below the board's `seccomp` directory. */
export function localSeccompProfile(pod: Pod, container: Container): string | undefined {
  const profile = seccompOf(pod, container);
  return profile?.type === "Localhost" ? profile.localhostProfile : undefined;
}

function seccompOf(pod: Pod, container: Container) {
  return container.securityContext?.seccompProfile ?? pod.spec.securityContext.seccompProfile;
}

/** The pod's kernel parameters with dots in their names. */
export function podSysctls({ spec }: Pod): Readonly<Record<string, string>> {
  const { sysctls = [] } = spec.securityContext;
  return Object.fromEntries(sysctls.map(({ name, value }) => [dottedSysctl(name), value]));
}
