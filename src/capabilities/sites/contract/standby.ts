/** The kind Standby: the leader's order that names the board which takes a pod over, and the boards that decide it. */
import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, flag, int64Value, requiredText, text } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";

const prefix = definitionPrefix.bramble;

export const standbySpecSchema = define(
  `${prefix}.StandbySpec`,
  "The roles of a site's boards for one pod.",
  {
    podUid: requiredText,
    epoch: int64Value,
    holder: requiredText,
    standby: text,
    withdrawn: flag,
    deciders: z.array(z.string()).default([]),
    followers: z.array(z.string()).default([]),
  },
  {
    podUid: "The pod, which has the name of this object. It keeps its name and uid when the standby takes it over.",
    epoch: "Grows, in steps of any size, with each change of the other fields, except for `followers`.",
    holder: "The board that the pod is bound to.",
    standby: "The board that takes the pod over if the holder dies; absent if no board can.",
    withdrawn: "No takeover may begin any more. The roles change once the boards have confirmed this epoch.",
    deciders: "The boards that decide on a takeover, including the holder and the standby. At most seven.",
    followers: "The site's other boards. They only send the pod's traffic to the board that runs it.",
  },
);
export type StandbySpec = z.infer<typeof standbySpecSchema>;

const takeoverSchema = define(
  `${prefix}.StandbyTakeover`,
  "A standby has taken the pod over.",
  { from: requiredText, to: requiredText, time: text, adoptedTime: requiredText },
  { time: "When the standby took over, by its own clock.", adoptedTime: "When the fleet bound the pod to it." },
);
export type Takeover = z.infer<typeof takeoverSchema>;

const statusSchema = define(
  `${prefix}.StandbyStatus`,
  "Whether the standby could take over.",
  { ready: flag, reason: text, message: text, lastTakeover: takeoverSchema.optional() },
  { reason: "The cause in one word, such as `NoBoardFits`.", message: "The cause and its remedy." },
);
export type StandbyStatus = z.infer<typeof statusSchema>;

/** The reason while the pod's board is offline, so that the fleet cannot tell what the site does. */
export const unknownReason = "HolderOffline";

function formatReadiness({ ready, reason }: StandbyStatus): string {
  if (reason === unknownReason) return "unknown";
  return ready ? "yes" : "no";
}

const standbySchema = define(
  `${prefix}.Standby`,
  "The standby of one pod whose workload has the annotation bramble.io/standby. Only the fleet writes these.",
  {
    ...typeMeta("bramble.io/v1", "Standby"),
    metadata: objectMetaSchema,
    spec: standbySpecSchema,
    status: statusSchema.default({}),
  },
  { spec: "The roles of the site's boards.", status: "Whether the standby could take over." },
);
export type Standby = z.infer<typeof standbySchema>;

export const standbyResource: Resource<Standby> = defineResource<Standby>({
  ...brambleGroup,
  kind: "Standby",
  plural: "standbys",
  usedBy: "the leader writes them; the boards of a site follow them when a board dies",
  namespaced: true,
  schema: standbySchema,
  columns: [
    nameColumn,
    { name: "Node", description: "The board that the pod is bound to.", cell: ({ spec }) => spec.holder },
    { name: "Standby", description: "The board that takes over.", cell: ({ spec }) => orNone(spec.standby) },
    { name: "Ready", description: "Whether it could take over.", cell: ({ status }) => formatReadiness(status) },
    ageColumn,
    { name: "Message", description: "Why it is not ready.", cell: ({ status }) => status.message ?? "" },
  ],
});
