import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { conditionSchema, findCondition } from "#api/meta/condition.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, int32Value, int64Value, mapList, requiredText, textList } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { digestSchema } from "#api/rules/images/image-build.ts";
import { fullImageName, isImageName, shortDigest, shortImageName } from "#api/rules/images/image-name.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { type Cause, invalid } from "#api/validation/cause.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { byteText } from "#lib/byte-text.ts";
import { boardsWithLatestBuild, copiedCondition, storedBytes } from "./loaded-image-copies.ts";

const prefix = definitionPrefix.bramble;

export const defaultCopies = 2;
export const copiesMax = 1_000;

export const imageLayerSchema = define(
  `${prefix}.ImageLayer`,
  "A layer, as the boards store it.",
  { diffID: digestSchema, digest: digestSchema, size: int64Value },
  { diffID: "The digest of the layer when it is unpacked.", size: "The compressed size, in bytes." },
);

const sourceDigests = z.array(digestSchema).optional();

const platformSchema = define(
  `${prefix}.ImagePlatform`,
  "The image for one architecture.",
  { architecture: requiredText, layers: z.array(imageLayerSchema).default([]), sourceDigests },
  {
    sourceDigests: "The digests of its manifest and of the indexes above it in the archive. Pods may name any of them.",
  },
);
export type ImagePlatform = z.infer<typeof platformSchema>;

const storedBuildSchema = define(
  `${prefix}.KeptBuild`,
  "A build that boards store for the fleet.",
  { digest: digestSchema, size: int64Value, holders: textList, sourceDigests },
  {
    holders: "The boards that store the complete build.",
    sourceDigests: "The digests that the build had in its archives.",
  },
);
export type StoredBuild = z.infer<typeof storedBuildSchema>;

const loadedImageSchema = define(
  `${prefix}.LoadedImage`,
  "An image that the boards keep for each other, without a registry. `bramble image load` makes it.",
  {
    ...typeMeta("bramble.io/v1", "LoadedImage"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.LoadedImageSpec`,
      "The build that was loaded last.",
      {
        image: requiredText,
        digest: digestSchema,
        size: int64Value,
        platforms: z.array(platformSchema).default([]),
        copies: int32Value.default(defaultCopies),
        receivedBy: requiredText,
      },
      {
        image: "The full name, such as `docker.io/library/myapp:1`.",
        digest: "The digest of the index of the image's manifests.",
        size: "The size of that index, in bytes.",
        copies: `On how many boards the image is kept; ${defaultCopies} by default.`,
        receivedBy: "The board that received the image first.",
      },
    ),
    status: define(
      `${prefix}.LoadedImageStatus`,
      "Which boards keep the image.",
      {
        keepers: textList,
        builds: z.array(storedBuildSchema).optional(),
        conditions: mapList(conditionSchema, "type").optional(),
      },
      {
        keepers: "The boards that should store the image.",
        builds: "The last build, followed by earlier ones that pods still run.",
      },
    ).default({}),
  },
  { spec: "The build that was loaded last.", status: "Which boards keep the image." },
);
export type LoadedImage = z.infer<typeof loadedImageSchema>;

export const loadedImageResource: Resource<LoadedImage> = defineResource<LoadedImage>({
  ...brambleGroup,
  kind: "LoadedImage",
  plural: "loadedimages",
  usedBy: "the leader chooses boards that keep them; pods run them without a registry",
  namespaced: false,
  schema: loadedImageSchema,
  columns: [
    nameColumn,
    { name: "Image", description: "The name that pods use.", cell: ({ spec }) => shortImageName(spec.image) },
    { name: "Build", description: "The beginning of its digest.", cell: ({ spec }) => shortDigest(spec.digest) },
    {
      name: "Size",
      description: "Compressed.",
      cell: (image) => byteText(storedBytes(image)),
      values: { Bytes: storedBytes },
    },
    {
      name: "Kept on",
      description: "The boards that store the image.",
      cell: (image) => boardsWithLatestBuild(image).join(",") || "<none>",
    },
    ageColumn,
    {
      name: "Copies",
      description: "Whether enough boards store the image, or why not.",
      cell: ({ status }) => findCondition(status.conditions, copiedCondition)?.message ?? "",
    },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: validateLoadedImage,
});

function validateLoadedImage({ metadata, spec: { image, copies, size } }: LoadedImage): Cause[] {
  const causes: Cause[] = [];
  if (!isImageName(image) || image !== fullImageName(image) || image.includes("@"))
    causes.push(invalid("spec.image", image.slice(0, 300), "must be a full name with a tag"));
  else if (metadata.name !== loadedImageName(image))
    causes.push(invalid("metadata.name", metadata.name, `must be ${loadedImageName(image)} for this image`));
  if (copies < 1 || copies > copiesMax) causes.push(invalid("spec.copies", copies, `must be from 1 to ${copiesMax}`));
  if (size < 1) causes.push(invalid("spec.size", size, "must be greater than 0"));
  return causes;
}
