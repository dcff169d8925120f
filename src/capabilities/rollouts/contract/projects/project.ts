/** The kind Project: a Compose project as one application, whose revisions reach each board whole (`docs/design/projects.md`). */

import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { daemonSetStatusSchema } from "#api/kinds/apps/daemon-set-spec.ts";
import { podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import { intOrStringSchema } from "#api/meta/int-or-string.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { atomic, define, definitionPrefix, int32, int64Value, requiredText, text } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { pinnedBoards } from "#api/rules/daemon-set/board-pins.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";

const prefix = definitionPrefix.bramble;

const serviceSchema = define(
  `${prefix}.ProjectService`,
  "A workload of the project.",
  { kind: z.enum(["DaemonSet", "Deployment"]), name: requiredText, digest: requiredText },
  { digest: "The workload's annotation `bramble.io/applied` once this apply has reached it." },
);
export type ProjectService = z.infer<typeof serviceSchema>;

const currentSchema = define(
  `${prefix}.ProjectRevision`,
  "The revision that the boards should get.",
  {
    revision: int64Value,
    template: podTemplateSpecSchema,
    maxUnavailable: intOrStringSchema.optional(),
    minReadySeconds: int32,
  },
  {
    revision: "Its number.",
    template: "A summary of its global services: their versions, images and boards. No pod is made from it.",
    maxUnavailable: "The lowest limit of the global services.",
    minReadySeconds: "The longest wait of the global services.",
  },
);
export type CurrentRevision = z.infer<typeof currentSchema>;

export const appliedShape = { services: z.array(serviceSchema).default([]), description: text, files: text };

const specSchema = define(
  `${prefix}.ProjectSpec`,
  "What was last applied.",
  { ...appliedShape, current: atomic(currentSchema).optional() },
  {
    services: "The workloads. No revision is made until each has its digest, so an interrupted apply changes no board.",
    description: "Describes the apply, such as the git commit of the project's folder.",
    files: "The Secret that keeps the applied files.",
    current: "Written by the fleet.",
  },
);

const statusSchema = define(
  `${prefix}.ProjectStatus`,
  "The state of the boards. A board counts once, and is ready when all its services are.",
  {
    ...daemonSetStatusSchema.shape,
    brokenServices: z
      .array(
        define(
          `${prefix}.BrokenServices`,
          "The services of one board that do not work, through no fault of an update.",
          {
            board: requiredText,
            services: z.array(z.string()),
          },
        ),
      )
      .optional(),
  },
  { brokenServices: "Their failures there say nothing against a revision." },
);

const projectSchema = define(
  `${prefix}.Project`,
  "An application of several services. Its annotations steer the rollouts of its revisions, like those of a DaemonSet.",
  {
    ...typeMeta("bramble.io/v1", "Project"),
    metadata: objectMetaSchema,
    spec: specSchema.prefault({}),
    status: statusSchema.prefault({}),
  },
  { spec: "What was last applied.", status: "Current state; written by the fleet." },
);
export type Project = z.infer<typeof projectSchema>;

export function emptyProjectStatus(): Project["status"] {
  return statusSchema.parse({});
}

export const projectResource: Resource<Project> = defineResource<Project>({
  ...brambleGroup,
  kind: "Project",
  plural: "projects",
  usedBy: "the leader makes its revisions, and rolls each out as a whole",
  namespaced: true,
  schema: projectSchema,
  columns: [
    nameColumn,
    {
      name: "Revision",
      description: "The current one.",
      cell: ({ spec }) => orNone(spec.current?.revision.toString()),
    },
    {
      name: "Up-to-date",
      description: "How many of the online boards run it.",
      cell: ({ status }) => `${status.updatedNumberScheduled ?? 0}/${status.desiredNumberScheduled}`,
      values: {
        "Up-to-date": ({ status }) => status.updatedNumberScheduled ?? 0,
        Desired: ({ status }) => status.desiredNumberScheduled,
      },
    },
    ageColumn,
    { name: "Description", description: "Of the last apply.", cell: ({ spec }) => spec.description ?? "" },
  ],
  desired: ({ metadata, spec }) => [spec, metadata.annotations?.[pinnedBoards.key]],
  initialStatus: emptyProjectStatus,
  restore: (next, { spec: { current } }) => ({ ...next, spec: { ...(current && { current }), ...next.spec } }),
});
