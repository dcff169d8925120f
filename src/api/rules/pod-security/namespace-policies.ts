/** The Pod Security levels that a namespace's labels set. */
import { ownValue } from "#lib/own-value.ts";
import { type Cause, invalid, notSupported } from "../../validation/cause.ts";
import { type PodSecurityPolicy, podSecurityLevels } from "./evaluate.ts";

const podSecurityModes = ["enforce", "audit", "warn"] as const;
export type PodSecurityMode = (typeof podSecurityModes)[number];

const prefix = "pod-security.kubernetes.io/";
const versionShape = /^v1\.(0|[1-9]\d{0,3})$/;

type Labels = Readonly<Record<string, string>> | undefined;

/**
 * Reads the policy from namespace labels. An unknown level means `restricted`, so a typo cannot remove protection.
 * Without a level of its own, `warn` follows `enforce`, so that a workload is told that its pods will be refused.
 */
export function readPodSecurityPolicy(labels: Labels, mode: PodSecurityMode): PodSecurityPolicy {
  const text = ownValue(labels, `${prefix}${mode}`);
  const version = ownValue(labels, `${prefix}${mode}-version`);
  if (text === undefined && mode === "warn") {
    const enforced = readPodSecurityPolicy(labels, "enforce");
    return version === undefined ? enforced : { level: enforced.level, version: parseVersion(version) ?? "latest" };
  }
  if (text === undefined) return { level: "privileged", version: "latest" };
  const level = podSecurityLevels.find((known) => known === text) ?? "restricted";
  return { level, version: parseVersion(version) ?? "latest" };
}

export function validatePodSecurityLabels(labels: Labels): Cause[] {
  return podSecurityModes.flatMap((mode) => {
    const level = ownValue(labels, `${prefix}${mode}`);
    const version = ownValue(labels, `${prefix}${mode}-version`);
    const path = (key: string) => `metadata.labels[${prefix}${key}]`;
    return [
      ...(level !== undefined && !podSecurityLevels.some((known) => known === level)
        ? [notSupported(path(mode), level, podSecurityLevels)]
        : []),
      ...(version !== undefined && parseVersion(version) === undefined
        ? [invalid(path(`${mode}-version`), version, 'must be "latest" or "v1.x"')]
        : []),
    ];
  });
}

function parseVersion(text: string | undefined): PodSecurityPolicy["version"] | undefined {
  if (text === undefined || text === "latest") return "latest";
  const match = versionShape.exec(text);
  return match === null ? undefined : Number(match[1]);
}

/** Whether the namespace sets a level. Without one, each pod is judged by its author's rights. */
export function hasPodSecurityLevel(labels: Labels): boolean {
  return ownValue(labels, `${prefix}enforce`) !== undefined;
}

/** Whether a namespace may have users who cannot reach the boards. Without a level, only a RoleBinding gives it any. */
export function mayHaveLimitedUsers(labels: Labels, hasRoleBindings: boolean): boolean {
  return hasPodSecurityLevel(labels)
    ? readPodSecurityPolicy(labels, "enforce").level !== "privileged"
    : hasRoleBindings;
}
