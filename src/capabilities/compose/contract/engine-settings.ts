/** Settings of a container that Docker and Podman have, and Kubernetes lacks. */
import { z } from "zod";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { engineSettingsKey } from "./annotations.ts";

/** Engines keep these limits low, because higher ones take memory or CPU time from the whole board. */
const privilegedUlimits = ["memlock", "msgqueue", "nice", "rtprio", "sigpending"];
const plainUlimits = ["as", "core", "cpu", "data", "fsize", "locks", "nofile", "nproc", "rss", "rttime", "stack"];
export const ulimitNames = [...plainUlimits, ...privilegedUlimits].sort();

/** A rule of the device cgroup, such as `c 189:* rwm`: type, major and minor number, and permissions. */
export const deviceRulePattern = /^[abc] (\d{1,9}|\*):(\d{1,9}|\*) [rwm]{1,3}$/;

/** A number, or -1 for no limit. */
const limit = z.int().min(-1);

/** Strict, so that a board refuses a setting of a later release instead of ignoring it. */
export const engineSettingsSchema = z
  .strictObject({
    ulimits: z.array(z.strictObject({ name: z.enum(ulimitNames), soft: limit, hard: limit })),
    pidsMax: z.int().min(1),
    cpuset: z.string().regex(/^\d+(-\d+)?(,\d+(-\d+)?)*$/),
    /** The size of all log files of the container together. */
    logBytesMax: z.int().min(2),
    /** Names of groups in the image's /etc/group. */
    groups: z.array(z.string().regex(/^[\w.-]+$/)),
    /** Names of the image's variables that the container does not get. */
    unsetVariables: z.array(z.string().regex(/^[^=]+$/)),
    noNewPrivileges: z.literal(true),
    deviceRules: z.array(z.string().regex(deviceRulePattern)),
    /** The limit of memory and swap together. */
    memoryAndSwapBytes: limit,
    cpuShares: z.int().min(2).max(262_144),
    oomScoreAdjust: z.int().min(-1_000).max(1_000),
    hostNamespaces: z.array(z.enum(["uts", "cgroup"])),
    runtime: z.string().regex(/^\w[\w.-]*$/),
  })
  .partial();

export type EngineSettings = z.infer<typeof engineSettingsSchema>;

export function engineSettingsAnnotation(container: string) {
  return defineJsonAnnotation(engineSettingsKey(container), engineSettingsSchema);
}

/**
 * Privileged settings apply only to a pod that has a `hostPath` volume of this path. Pod Security checks volumes, and
 * nobody can add one to an existing pod. Annotations have neither protection.
 */
export const privilegePath = "/dev";

const plainSettings = ["ulimits", "pidsMax", "cpuset", "logBytesMax", "groups", "unsetVariables", "noNewPrivileges"];

/** Lists the settings that give access to the board, or more of its resources than the pod has requested. */
export function listPrivilegedSettings(settings: EngineSettings): string[] {
  return [
    ...(settings.ulimits ?? []).map(({ name }) => name).filter((name) => privilegedUlimits.includes(name)),
    ...Object.entries(settings).flatMap(([key, value]) =>
      value === undefined || plainSettings.includes(key) ? [] : key,
    ),
  ];
}
