/** Types and message helpers for the checks of the Pod Security Standards. */
import type { Container } from "../../kinds/container.ts";
import type { PodSpec } from "../../kinds/pod-spec.ts";

/** The checked object: a pod, or a pod template. */
export interface CheckedPod {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> | undefined } | undefined;
  readonly spec: PodSpec;
}

export interface Violation {
  /** A short summary, such as `host namespaces`. */
  readonly reason: string;
  /** The offending settings, such as `hostPID=true`. */
  readonly detail: string;
}

export interface Check {
  readonly id: string;
  /** The Kubernetes minor version that introduced the check. */
  readonly since: number;
  /** The ids of weaker checks that this check replaces. */
  readonly overrides?: readonly string[];
  find(pod: CheckedPod): Violation | undefined;
}

type AnyContainer = Pick<
  Container,
  "name" | "securityContext" | "ports" | "livenessProbe" | "readinessProbe" | "startupProbe" | "lifecycle"
>;

/** Returns init, regular and ephemeral containers, because the checks apply to all of them. */
export function allContainers({ spec }: CheckedPod): readonly AnyContainer[] {
  return [...(spec.initContainers ?? []), ...spec.containers, ...(spec.ephemeralContainers ?? [])];
}

export function matchingContainerNames(
  pod: CheckedPod,
  isMeant: (container: AnyContainer) => boolean | undefined,
): readonly string[] {
  return allContainers(pod)
    .filter(isMeant)
    .map(({ name }) => name);
}

/** Formats container names as `container "a"` or `containers "a", "b"`. */
export function containersText(names: readonly string[]): string {
  return `${names.length === 1 ? "container" : "containers"} ${formatQuotedList(names)}`;
}

export function formatQuotedList(texts: readonly string[]): string {
  return texts.map((text) => JSON.stringify(text)).join(", ");
}

/** Builds a violation, joining the details with "and". Returns undefined if there are no details. */
export function buildViolation(reason: string, found: readonly (string | undefined)[]): Violation | undefined {
  const details = found.filter((detail) => detail !== undefined);
  return details.length === 0 ? undefined : { reason, detail: details.join(" and ") };
}

export function formatMustNotSet(names: readonly string[], what: string): string | undefined {
  return names.length === 0 ? undefined : `${containersText(names)} must not set ${what}`;
}
