import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { conditionSchema, findCondition } from "#api/meta/condition.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, flag, mapList, requiredText, text } from "#api/meta/schema.ts";
import { time } from "#api/meta/time.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { shortRevision } from "#api/rules/manifests/short-revision.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { formatSourceLocation, manifestSourceSpecSchema, validateSourceSpec } from "./manifest-source-spec.ts";

const prefix = definitionPrefix.bramble;

/** True while the fleet's objects match the manifests. Otherwise its message has the cause and the remedy. */
export const syncedCondition = "Synced";
/** The reason of `Synced` while a workload stays on the version that the fleet rolled back to. */
export const undoneReason = "Undone";

const appliedObjectSchema = define(
  `${prefix}.AppliedObject`,
  "An object that a source manages.",
  {
    apiVersion: requiredText,
    kind: requiredText,
    namespace: text,
    name: requiredText,
    uid: text,
    file: text,
    leftOver: flag,
  },
  {
    name: "The name as it is written, without the values of its variables.",
    uid: "Present if the name has variables.",
    file: "The file that the object comes from.",
    leftOver: "The object has left the manifests, and stays while a pod or a revision needs it.",
  },
);
export type AppliedObject = z.infer<typeof appliedObjectSchema>;

const appliedProjectSchema = define(
  `${prefix}.AppliedProject`,
  "A Compose project that a source has applied.",
  { name: requiredText, files: requiredText, variables: requiredText, objects: text },
  {
    files: "A digest of the project's files.",
    variables: "A digest of its variables from Secrets, and of its services' names.",
    objects: "A digest of the objects that these were converted to, if that is known.",
  },
);
export type AppliedProject = z.infer<typeof appliedProjectSchema>;

const manifestSourceSchema = define(
  `${prefix}.ManifestSource`,
  "A git repository or a folder whose manifests the leader applies, and keeps applied.",
  {
    ...typeMeta("bramble.io/v1", "ManifestSource"),
    metadata: objectMetaSchema,
    spec: manifestSourceSpecSchema,
    status: define(
      `${prefix}.ManifestSourceStatus`,
      "What has been applied.",
      {
        revision: text,
        origin: text,
        appliedTime: time,
        objects: z.array(appliedObjectSchema).optional(),
        projects: z.array(appliedProjectSchema).optional(),
        files: z.array(z.string()).optional(),
        heldRevision: text,
        syncRequest: text,
        conditions: mapList(conditionSchema, "type").optional(),
      },
      {
        revision: "The commit that was applied last; for a folder, a digest of its manifests.",
        origin: "The repository and branch of that commit, or the board and folder.",
        appliedTime: "When that revision was first applied.",
        objects: "The objects that the source has applied, and may prune.",
        projects: "The Compose projects. Each is converted again only when its files or variables change.",
        files: "The files that those objects come from. A revision in which one is no longer a manifest is held back.",
        heldRevision: "The revision that is not applied until a person accepts it with `bramble.io/accept`.",
        syncRequest: "The value that the annotation `bramble.io/sync` had when the last finished check began.",
        conditions: "`Synced`, with the file and line of a mistake.",
      },
    ).default({}),
  },
  { spec: "Where the manifests are, and whose rights apply them.", status: "What has been applied." },
);
export type ManifestSource = z.infer<typeof manifestSourceSchema>;

const findSyncedCondition = ({ status }: ManifestSource) => findCondition(status.conditions, syncedCondition);

export const manifestSourceResource: Resource<ManifestSource> = defineResource<ManifestSource>({
  ...brambleGroup,
  kind: "ManifestSource",
  plural: "manifestsources",
  usedBy: "the leader applies the manifests of their repositories and folders",
  namespaced: true,
  schema: manifestSourceSchema,
  columns: [
    nameColumn,
    {
      name: "From",
      description: "The repository or folder.",
      wide: true,
      cell: ({ spec }) => formatSourceLocation(spec),
    },
    {
      name: "Revision",
      description: "The commit that was applied last.",
      cell: ({ status }) => shortRevision(status.revision ?? "<none>"),
    },
    {
      name: "State",
      description: "The state, in one word.",
      cell: (source) => findSyncedCondition(source)?.reason ?? "Pending",
    },
    ageColumn,
    {
      name: "Message",
      description: "What was done, or what to do.",
      cell: (source) => findSyncedCondition(source)?.message ?? "",
    },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec }) => validateSourceSpec(spec),
});
