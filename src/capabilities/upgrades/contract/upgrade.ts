import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { count, define, definitionPrefix, flag, int64Value, requiredText, text, textList } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { digestSchema } from "#api/rules/images/image-build.ts";
import { type Cause, forbidden, invalid, required, tooLong } from "#api/validation/cause.ts";
import { imageLayerSchema } from "#capabilities/images/contract/loaded-image.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { sameJson } from "#lib/same-json.ts";
import { checkName, signedTextBytesMax, upgradeName, upgradeTargets } from "./orders.ts";
import { countDoneBoards, formatDoneCount, upgradeStatusSchema } from "./upgrade-status.ts";

const prefix = definitionPrefix.bramble;

const fileSchema = define(
  `${prefix}.UpgradeFile`,
  "A file of the release. It travels as the only layer of an image.",
  {
    name: requiredText,
    architecture: requiredText,
    digest: digestSchema,
    size: int64Value,
    layer: imageLayerSchema,
  },
  {
    name: "As in the release's list.",
    digest: "Of the image's manifest.",
    size: "The size of that manifest, in bytes.",
  },
);
export type UpgradeFile = z.infer<typeof fileSchema>;

const specSchema = define(
  `${prefix}.UpgradeSpec`,
  "The release, and how it reaches the boards.",
  {
    version: requiredText,
    target: z.enum(upgradeTargets).default("program"),
    list: requiredText,
    signature: requiredText,
    files: z.array(fileSchema).optional(),
    receivedBy: text,
    policy: text,
    skip: textList,
    evenIfBusy: textList,
    approved: textList,
    paused: flag,
    attempt: count,
    back: flag,
  },
  {
    target: "Whether the boards replace Bramble's program, or the whole system of a board image.",
    list: "The text of `release.json`.",
    signature: "The text of `release.json.minisig`. Each board checks it with the keys that it keeps.",
    files: "The files that were sent to the fleet.",
    receivedBy: "The board that received the files.",
    policy: "The RolloutPolicy with stages and hours.",
    skip: "Boards that stay as they are. A board that is taken off this list follows.",
    evenIfBusy: "Boards that restart without asking their containers.",
    approved: "Stages with `approval` that may begin.",
    paused: "No further board begins.",
    attempt: "A higher number tries again after a refusal or a failure.",
    back: "Boards with this version return to their previous one. Cannot be taken back.",
  },
);

const upgradeSchema = define(
  `${prefix}.Upgrade`,
  `An upgrade of the boards. \`bramble upgrade\` makes it. A fleet has one, named ${upgradeName}; one named ${checkName} only checks.`,
  {
    ...typeMeta("bramble.io/v1", "Upgrade"),
    metadata: objectMetaSchema,
    spec: specSchema,
    status: upgradeStatusSchema.default({}),
  },
  { spec: "The release, and how it reaches the boards.", status: "The progress of the upgrade." },
);
export type Upgrade = z.infer<typeof upgradeSchema>;

export const upgradeResource: Resource<Upgrade> = defineResource<Upgrade>({
  ...brambleGroup,
  kind: "Upgrade",
  plural: "upgrades",
  usedBy: "the leader orders the boards' turns; each board checks, installs and confirms",
  namespaced: false,
  schema: upgradeSchema,
  columns: [
    nameColumn,
    { name: "Version", description: "Of the release.", cell: ({ spec }) => spec.version },
    { name: "Target", description: "The program or the system.", cell: ({ spec }) => spec.target },
    { name: "Phase", description: "How far it is.", cell: ({ status }) => status.phase ?? "Checking" },
    {
      name: "Done",
      description: "Boards that have finished.",
      cell: ({ status }) => formatDoneCount(status),
      values: {
        Done: ({ status }) => countDoneBoards(status).done,
        Boards: ({ status }) => countDoneBoards(status).total,
      },
    },
    ageColumn,
    { name: "Message", description: "What it waits for.", cell: ({ status }) => status.message ?? "" },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: validateUpgrade,
  validateUpdate: ({ spec: next }, { spec: current }) => [
    ...(["version", "target", "list", "signature", "files", "receivedBy", "policy"] as const)
      .filter((field) => !sameJson(next[field], current[field]))
      .map((field) => forbidden(`spec.${field}`, "cannot change: start another upgrade when this one has ended")),
    ...(current.back && !next.back ? [forbidden("spec.back", "cannot be taken back: start the upgrade again")] : []),
    ...(next.attempt < current.attempt ? [invalid("spec.attempt", next.attempt, "must not decrease")] : []),
  ],
});

function validateUpgrade({ metadata: { name }, spec }: Upgrade): Cause[] {
  const isNamed = name === upgradeName || name === checkName;
  return [
    ...(isNamed ? [] : [invalid("metadata.name", name, `must be ${upgradeName}: a fleet has one upgrade at a time`)]),
    ...(["version", "list", "signature"] as const)
      .filter((field) => spec[field].length > signedTextBytesMax)
      .map((field) => tooLong(`spec.${field}`, signedTextBytesMax)),
    ...(spec.files?.length && spec.receivedBy === undefined ? [required("spec.receivedBy")] : []),
  ];
}
