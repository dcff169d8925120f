import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { type ApiObject, objectMetaSchema } from "#api/meta/object-meta.ts";
import { count, define, definitionPrefix, flag, requiredText, text, textList } from "#api/meta/schema.ts";
import { time } from "#api/meta/time.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import { updateLevels } from "./tag-versions.ts";

const prefix = definitionPrefix.bramble;

const newerImageSchema = define(
  `${prefix}.NewerImage`,
  "A build that is newer than the one that runs.",
  {
    tag: requiredText,
    level: z.enum(updateLevels),
    digest: requiredText,
    build: requiredText,
    lacks: textList,
    firstSeen: time,
    state: z.enum(["Available", "Waiting", "Reported", "Undone", "NoBuild"]),
    message: text,
    advisesWithoutData: z.boolean().optional(),
  },
  {
    level: "`digest`: the same tag has another build. Otherwise the first number that is higher.",
    build: "A hash of the manifests for the workload's boards. Builds for other architectures do not change it.",
    lacks: "The architectures of the workload's boards for which the tag has no build.",
    firstSeen: "When the leader first saw this build; absent while its clock may be wrong.",
    state:
      "`Available`: a person can take it. `Waiting`: the fleet will take it. `Reported`: the tag must be changed in the ManifestSource. `Undone` and `NoBuild` are never taken.",
    message: "Why the fleet does not take it now.",
    advisesWithoutData: "It waits because the data cannot be kept, and can be taken without keeping it.",
  },
);
export type NewerImage = z.infer<typeof newerImageSchema>;

const containerSchema = define(
  `${prefix}.ContainerUpdates`,
  "The newer images for one container.",
  {
    name: requiredText,
    image: text,
    running: text,
    newer: z.array(newerImageSchema).optional(),
    tried: textList,
    note: text,
    problem: text,
    problemSince: time,
  },
  {
    running: "The digest of the build that runs, if it is known.",
    newer: "The highest comes first.",
    tried: "The tags and builds that the container has had. The fleet takes none of them again.",
    note: "Why the leader does not look for this image, or which tags it leaves out.",
    problem: "Why the last look has failed. The higher tags in `newer` are then those of an earlier one.",
  },
);
export type ContainerUpdates = z.infer<typeof containerSchema>;

const requestedImageSchema = define(`${prefix}.RequestedImage`, "One of a container's newer images.", {
  container: requiredText,
  tag: requiredText,
  digest: requiredText,
});

const requestSchema = define(
  `${prefix}.UpdateRequest`,
  "An update that a person has chosen. The leader removes it when it is taken, or no longer offered.",
  { images: z.array(requestedImageSchema), withoutData: flag },
  { withoutData: "Take it without keeping the claims' data first." },
);
export type UpdateRequest = z.infer<typeof requestSchema>;

const keptSchema = define(
  `${prefix}.KeptApplicationData`,
  "The claims of several services that were kept before the last update.",
  { update: requiredText, claims: z.array(z.string()), from: z.array(z.string()), wasOffered: z.boolean().optional() },
  {
    update: "The ID that their entries in the trash have.",
    from: "The images that the update has replaced.",
    wasOffered: "The trash had all of them when the update was undone.",
  },
);

const dataSchema = define(
  `${prefix}.UpdateDataStatus`,
  "What updates and their undos mean for the workload's data.",
  {
    request: requestSchema.optional(),
    waits: text,
    command: text,
    unkept: text,
    undo: text,
    undoCommand: text,
    kept: keptSchema.optional(),
  },
  {
    request: "The `spec.request` that `waits` answers.",
    waits: "Why the next update is not taken yet.",
    command: "Present if the update needs a person: the command that lets it go on.",
    unkept: "The data that no board can keep before an update.",
    kept: "The data that an undo offers, if the application's other services have claims.",
    undo: "What has happened to the data when the last update was undone.",
    undoCommand: "The command that returns to the data from before that update.",
  },
);
export type DataStatus = z.infer<typeof dataSchema>;

const statusSchema = define(
  `${prefix}.ImageUpdateStatus`,
  "The result of the last look. It has no time, so that a look without news writes nothing.",
  {
    mode: text,
    problem: text,
    inputs: text,
    lookRequest: count,
    containers: z.array(containerSchema).optional(),
    data: dataSchema.optional(),
  },
  {
    mode: "`notify`, `digest`, `patch` or `minor`. With `off`, the object only keeps `tried`.",
    problem: "An invalid setting.",
    inputs: "A hash of the images and settings of the last look. The leader looks again when they change.",
    lookRequest: "The `spec.lookRequest` that the last look has answered.",
  },
);
export type ImageUpdateStatus = z.infer<typeof statusSchema>;

const imageUpdateSchema = define(
  `${prefix}.ImageUpdate`,
  "The newer images for a workload that has `bramble.io/updates`. The fleet creates and deletes these objects.",
  {
    ...typeMeta("bramble.io/v1", "ImageUpdate"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.ImageUpdateSpec`,
      "A request to the leader.",
      { lookRequest: count, request: requestSchema.optional() },
      { lookRequest: "Increase this number to make the leader look now." },
    ).default({ lookRequest: 0 }),
    status: statusSchema.default({ lookRequest: 0 }),
  },
  { spec: "A request to the leader.", status: "The result of the last look." },
);
export type ImageUpdate = z.infer<typeof imageUpdateSchema>;

export const imageUpdateResource: Resource<ImageUpdate> = defineResource<ImageUpdate>({
  ...brambleGroup,
  kind: "ImageUpdate",
  plural: "imageupdates",
  usedBy: "the leader writes them, and takes the updates that their mode allows",
  namespaced: true,
  schema: imageUpdateSchema,
  initialStatus: () => ({ lookRequest: 0 }),
  columns: [
    nameColumn,
    { name: "Mode", description: "The updates that are taken.", cell: ({ status }) => orNone(status.mode) },
    {
      name: "Newer",
      description: "The tags with newer builds.",
      cell: ({ status: { containers = [] } }) =>
        orNone(containers.flatMap(({ newer = [] }) => newer.map(({ tag }) => tag)).join(",") || undefined),
    },
    ageColumn,
  ],
});

/** Returns the key of a workload's ImageUpdate, which is named like its RolloutState: `default/daemonset.web`. */
export function imageUpdateKey({ kind, metadata: { namespace, name } }: Pick<ApiObject, "kind" | "metadata">): string {
  return `${namespace}/${rolloutStateName(kind, name)}`;
}
