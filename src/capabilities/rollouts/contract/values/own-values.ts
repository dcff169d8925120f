/**
 * A board's *own values* are those of the variants that name it. They are in no revision: the voter sends them beside a
 * workload's stamped copies, and the board lays them over these, tries them, and reports the result (`docs/design/values.md`).
 */

import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { addedVariablesAnnotation } from "#api/rules/added-variables.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { contentVersion } from "#lib/content-version.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { podStampAnnotation } from "./stamped-copies.ts";
import type { Values } from "./variant.ts";

/** A value in its stored encoding. */
export const ownValueSchema = z.object({ value: z.string(), field: z.enum(["data", "binaryData"]) });
export type OwnValue = z.infer<typeof ownValueSchema>;

/** By the object and the key, as in `secret/db password`. */
export const ownValuesSchema = z.record(z.string(), ownValueSchema);
export type OwnValues = z.infer<typeof ownValuesSchema>;

export function splitValueId(id: string): { readonly object: string; readonly key: string } {
  const [object = "", key = ""] = id.split(" ");
  return { object, key };
}

/** An object of the slice. Its kind is Secret, so that the board stores it encrypted. */
export const sentValuesSchema = z.object({
  ownValues: z.object({
    /** The objects that the workload's pods on the board read, each with `versionOfVariants`. */
    objects: z.record(z.string(), z.string()),
    wanted: ownValuesSchema,
    /** Those that the stamped copies of the oldest pod contain. */
    stamped: ownValuesSchema,
    /** The `contentVersion` of each earlier value that was stolen with a board, and has been replaced. */
    stolen: z.array(z.object({ id: z.string(), digest: z.string() })).optional(),
  }),
});
export type SentValues = z.infer<typeof sentValuesSchema>["ownValues"];

/** Returns the keys and digests of a Secret's earlier values that were stolen with a board. */
export type ListStolen = (secret: Values) => readonly (readonly [key: string, digest: string])[];

/** Names that object for a pod's workload; undefined if the pod has no stamped values. No Secret can have this name. */
export function nameSentValues(pod: Pod): string | undefined {
  const { annotations = {} } = pod.metadata;
  const owner =
    podStampAnnotation in annotations || addedVariablesAnnotation in annotations ? podOwner(pod) : undefined;
  return owner && `${owner.resource}:${owner.name}`;
}

/** Empty if there are none. */
export function versionOfVariants(variants: readonly Values[]): string {
  const versions = variants.map(({ metadata }) => `${metadata.name} ${metadata.resourceVersion}`);
  return versions.length === 0 ? "" : contentVersion(versions.sort());
}

/** Only in slices, on a stamped copy: the values that the board's own ones hide in it, or null for an added key. */
const hiddenValuesAnnotation = "bramble.io/hidden-values";

export const hiddenValues = defineJsonAnnotation(
  hiddenValuesAnnotation,
  z.record(z.string(), ownValueSchema.nullable()),
);

/** A pod's condition: its board's report on the own values of its workload. The message is JSON. */
export const ownValuesCondition = "bramble.io/OwnValues";

const reportSchema = z.object({
  /** The `objects` that the board has received, without those that have no own values. */
  seen: z.record(z.string(), z.string()),
  /** The objects and keys for which the board gives the pod an own value. */
  inForce: z.array(z.string()),
  /** Why the pod does not run each of these changes. It runs an earlier own value instead, or none. */
  behind: z.record(z.string(), z.string()),
  /** Whether the board is finding out if a value works. A failure of the pod says nothing about its version then. */
  isOnTrial: z.boolean(),
});
export type OwnValuesReport = z.infer<typeof reportSchema>;

export function buildOwnValuesCondition(report: OwnValuesReport) {
  const isApplied = Object.keys(report.behind).length === 0;
  return {
    type: ownValuesCondition,
    status: isApplied ? ("True" as const) : ("False" as const),
    message: JSON.stringify(report),
  };
}

/** Undefined if the board has reported nothing. It then runs the own values that the pod's stamped copies contain. */
export function readOwnValuesReport({ status }: Pick<Pod, "status">): OwnValuesReport | undefined {
  const message = findCondition(status.conditions, ownValuesCondition)?.message;
  return message === undefined ? undefined : jsonAs(reportSchema, message);
}
