/** How a workload and its pods show that they belong to a Project. Boards and pages read this without the kind's schema. */

import { z } from "zod";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";

interface Marked {
  readonly kind?: string | undefined;
  readonly metadata: {
    readonly namespace?: string | undefined;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
  };
}

/** On a workload of a Project: the digest of its last apply, which the Project lists too. */
export const appliedAnnotation = "bramble.io/applied";

/** A workload from before its Project has no digest, and is listed with this function's word until it is applied. */
export function readAppliedDigest({ metadata }: Marked): string {
  return metadata.annotations?.[appliedAnnotation] ?? "none";
}

/** Returns the name of the Project whose revisions this DaemonSet follows. Any other workload has a rollout of its own. */
export function projectOfSet({ kind, metadata: { labels, annotations } }: Marked): string | undefined {
  return kind === "DaemonSet" && annotations?.[appliedAnnotation] !== undefined
    ? labels?.[composeProjectLabel]
    : undefined;
}

/** Set by the fleet on a pod of a global service: the version of the Project that its board runs. */
export const projectVersionLabel = "bramble.io/project-version";

/** Set by the fleet on a pod of a global service: the services of its board's revision, and when it joined that one. */
const copyMarkAnnotation = "bramble.io/board-copy";

export const copyMark = defineJsonAnnotation(
  copyMarkAnnotation,
  z.object({
    /** The names of the DaemonSets that have a pod on this board in this version. */
    services: z.array(z.string()),
    /** Present if the pod was made for an earlier version. `crashes` are those that it had by then. */
    joined: z.object({ at: z.string(), crashes: z.number() }).optional(),
  }),
);

/** Set by the fleet on one pod of a Project while its board has its turn: the pods that the turn ends. */
const turnAnnotation = "bramble.io/turn";

/** `ends` are uids. It is written before any of them is deleted. */
export const turnOrder = defineJsonAnnotation(turnAnnotation, z.object({ ends: z.array(z.string()) }));

/**
 * Set by the fleet on a revision of a service: the keys of values that differ from each version that it has followed.
 * `bramble.io/changed-values` has only the last of these, which is the failed version after an undo.
 */
export const valuesSince = defineJsonAnnotation("bramble.io/values-since", z.record(z.string(), z.string()));

/** Returns the key of the Project that an applied object's label names. */
export function listProjectKeys({ metadata }: Marked): string[] {
  const name = metadata.labels?.[composeProjectLabel];
  return name === undefined ? [] : [`${metadata.namespace}/${name}`];
}
