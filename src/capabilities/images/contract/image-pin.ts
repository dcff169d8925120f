import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, int64Value, requiredText, text, textList } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { digestSchema } from "#api/rules/images/image-build.ts";
import { imageOrigins, shortDigest, shortImageName } from "#api/rules/images/image-name.ts";
import { invalid } from "#api/validation/cause.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";

const prefix = definitionPrefix.bramble;

const imagePinSchema = define(
  `${prefix}.ImagePin`,
  "The build that a tag stands for, so that all boards run the same one. The fleet creates and deletes these objects.",
  {
    ...typeMeta("bramble.io/v1", "ImagePin"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.ImagePinSpec`,
      "The tag and its build.",
      {
        image: requiredText,
        origin: z.enum(imageOrigins),
        digest: digestSchema,
        size: int64Value,
        architectures: textList,
        podUID: text,
        heldBy: textList,
      },
      {
        image: "The full name, such as `docker.io/library/nginx:1`.",
        origin: "`pulled` from a registry, or `loaded` into the fleet.",
        digest: "The digest of the image's manifest, or of the index of its manifests.",
        size: "The size of that manifest or index, in bytes.",
        architectures: "The architectures for which there is a build; absent if they are unknown.",
        podUID: "The first pod that needed the image; absent while boards only fetch it ahead of a rollout.",
        heldBy: "The uids of the DaemonSets that have a board pinned to this build. It then stays, also without a pod.",
      },
    ),
  },
  { spec: "The tag and its build." },
);
export type ImagePin = z.infer<typeof imagePinSchema>;

export const imagePinResource: Resource<ImagePin> = defineResource<ImagePin>({
  ...brambleGroup,
  kind: "ImagePin",
  plural: "imagepins",
  usedBy: "the voters write them; boards run the builds that they name",
  namespaced: true,
  schema: imagePinSchema,
  columns: [
    nameColumn,
    { name: "Image", description: "The name that pods use.", cell: ({ spec }) => shortImageName(spec.image) },
    { name: "Build", description: "The beginning of its digest.", cell: ({ spec }) => shortDigest(spec.digest) },
    { name: "Origin", description: "Pulled or loaded.", cell: ({ spec }) => spec.origin },
    {
      name: "Architectures",
      description: "The architectures for which there is a build.",
      cell: ({ spec }) => spec.architectures?.join(",") ?? "<unknown>",
    },
    ageColumn,
  ],
  validate: ({ spec: { size } }) => (size < 1 ? [invalid("spec.size", size, "must be greater than 0")] : []),
});
