import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int32, pointerText, requiredText, stringMap, text } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { required } from "../../validation/cause.ts";
import { validateText } from "../../validation/checks.ts";
import { dnsSubdomain, driverName } from "../../validation/names.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";
import { persistentVolumeSpecSchema } from "../persistent-volume-spec.ts";

const prefix = definitionPrefix.storage;

const volumeErrorSchema = define(`${prefix}.VolumeError`, "Why a step has failed.", {
  time,
  message: text,
  errorCode: int32,
});

const attachmentSchema = define(`${prefix}.VolumeAttachment`, "Asks a driver to attach a volume to a node.", {
  ...typeMeta("storage.k8s.io/v1", "VolumeAttachment"),
  metadata: objectMetaSchema,
  spec: define(`${prefix}.VolumeAttachmentSpec`, "The volume, the node, and the driver that attaches it.", {
    attacher: requiredText,
    source: define(`${prefix}.VolumeAttachmentSource`, "The volume; exactly one of its fields.", {
      persistentVolumeName: pointerText,
      inlineVolumeSpec: persistentVolumeSpecSchema.optional(),
    }),
    nodeName: requiredText,
  }),
  status: define(`${prefix}.VolumeAttachmentStatus`, "What the driver has done.", {
    attached: z.boolean().default(false),
    attachmentMetadata: stringMap,
    attachError: volumeErrorSchema.optional(),
    detachError: volumeErrorSchema.optional(),
  }).prefault({}),
});
type VolumeAttachment = z.infer<typeof attachmentSchema>;

export const volumeAttachmentResource: Resource<VolumeAttachment> = defineResource<VolumeAttachment>({
  group: "storage.k8s.io",
  version: "v1",
  kind: "VolumeAttachment",
  plural: "volumeattachments",
  namespaced: false,
  schema: attachmentSchema,
  columns: [
    nameColumn,
    { name: "Attacher", description: "The driver.", cell: ({ spec }) => spec.attacher },
    { name: "PV", description: "The volume.", cell: ({ spec }) => spec.source.persistentVolumeName ?? "" },
    { name: "Node", description: "The node.", cell: ({ spec }) => spec.nodeName },
    { name: "Attached", type: "boolean", description: "Whether it is done.", cell: ({ status }) => status.attached },
    ageColumn,
  ],
  initialStatus: () => ({ attached: false }),
  answersWithDeleted: true,
  validate: ({ spec: { attacher, nodeName, source } }) => [
    ...validateText(attacher, driverName, "spec.attacher"),
    ...validateText(nodeName, dnsSubdomain, "spec.nodeName"),
    ...((source.persistentVolumeName === undefined) === (source.inlineVolumeSpec === undefined)
      ? [required("spec.source", "must specify exactly one of inlineVolumeSpec and persistentVolumeName")]
      : []),
  ],
  validateUpdate: (next, current) => validateUnchanged("spec", next.spec, current.spec),
});
