import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, flag, requiredText, text, textList } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { required } from "#api/validation/cause.ts";
import { validateLabelSelector } from "#api/validation/label-selector.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";

const prefix = definitionPrefix.bramble;

const boardSchema = define(
  `${prefix}.RebootBoard`,
  "The progress of one board.",
  {
    name: requiredText,
    bootID: text,
    state: z.enum(["Waiting", "Rebooting", "Done", "Skipped", "Failed", "Missing"]),
    ordered: flag,
    busy: flag,
    wasNotReady: flag,
    message: text,
  },
  {
    bootID: "The board's boot ID before the reboot.",
    state: "`Missing`: the board has not come back, and the others wait until it does.",
    ordered: "The board may reboot now.",
    wasNotReady: "The board was not Ready before its reboot, so the others wait only until it is connected again.",
    busy: 'A container says "not now", so the board has passed its turn on.',
  },
);
export type RebootBoard = z.infer<typeof boardSchema>;

const rebootSchema = define(
  `${prefix}.Reboot`,
  "Reboots boards, one at a time. `bramble reboot` makes it.",
  {
    ...typeMeta("bramble.io/v1", "Reboot"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.RebootSpec`,
      "Which boards, and when.",
      {
        nodeNames: textList,
        nodeSelector: labelSelectorSchema.optional(),
        whenRequired: flag,
        policy: text,
        evenIfBusy: textList,
      },
      {
        nodeNames: "These boards.",
        nodeSelector: "Boards with these labels; all if it is empty.",
        whenRequired: "Reboot a board whenever it has the file /run/reboot-required.",
        policy: "Boards reboot only during the switch hours of this RolloutPolicy.",
        evenIfBusy: "The boot IDs of boards that reboot without asking their containers. Each counts for one reboot.",
      },
    ),
    status: define(
      `${prefix}.RebootStatus`,
      "The progress of the reboots.",
      {
        phase: z.enum(["Watching", "Running", "Stopped", "Complete"]).optional(),
        message: text,
        boards: z.array(boardSchema).optional(),
      },
      { phase: "`Watching`: no board requires a reboot. `Stopped`: a board is missing." },
    ).default({}),
  },
  { spec: "Which boards, and when.", status: "The progress of the reboots." },
);
export type Reboot = z.infer<typeof rebootSchema>;

export const rebootResource: Resource<Reboot> = defineResource<Reboot>({
  ...brambleGroup,
  kind: "Reboot",
  plural: "reboots",
  usedBy: "the leader lets their boards reboot, one at a time",
  namespaced: false,
  schema: rebootSchema,
  columns: [
    nameColumn,
    { name: "Phase", description: "How far it is.", cell: ({ status }) => status.phase ?? "" },
    ageColumn,
    { name: "Message", description: "What it waits for.", cell: ({ status }) => status.message ?? "" },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec: { nodeNames = [], nodeSelector } }) =>
    nodeSelector === undefined && nodeNames.length === 0
      ? [required("spec.nodeNames", "name boards, or give spec.nodeSelector; {} selects all")]
      : validateLabelSelector(nodeSelector, "spec.nodeSelector"),
});
