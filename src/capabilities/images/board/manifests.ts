/** Reads and writes the documents of the OCI Image Format, and Docker's older ones of the same shape. Pure. */
import { z } from "zod";
import { FetchError, NoBuildError } from "#agent/ports/images.ts";
import { digestSchema } from "#api/rules/images/image-build.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { runnableArchitectures } from "../contract/architectures.ts";
import { imageBytesMax } from "../contract/image-upload.ts";
import type { Blob } from "./ports.ts";

export const mediaTypes = {
  index: "application/vnd.oci.image.index.v1+json",
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  gzipLayer: "application/vnd.oci.image.layer.v1.tar+gzip",
  dockerIndex: "application/vnd.docker.distribution.manifest.list.v2+json",
  dockerManifest: "application/vnd.docker.distribution.manifest.v2+json",
} as const;

/** The manifest size limit that registries apply. */
export const documentBytesMax = 4 * 2 ** 20;
/** Engines mount fewer than 128 layers, so no usable image reaches this limit. */
const layersMax = 256;

const platformSchema = z.object({ os: z.string(), architecture: z.string(), variant: z.string().optional() });
export type Platform = z.infer<typeof platformSchema>;

const descriptorSchema = z.object({
  digest: digestSchema,
  size: z.int().min(0).max(imageBytesMax),
  mediaType: z.string().optional(),
  platform: platformSchema.optional().catch(undefined),
  annotations: z.record(z.string(), z.string()).optional().catch(undefined),
});
export type Descriptor = z.infer<typeof descriptorSchema>;

const manifestSchema = z.object({
  mediaType: z.string().default(mediaTypes.manifest),
  config: descriptorSchema,
  layers: z.array(descriptorSchema).max(layersMax),
});
export type Manifest = z.infer<typeof manifestSchema>;

const indexSchema = z.object({ manifests: z.array(descriptorSchema).max(1_000) });
const configSchema = platformSchema.extend({ rootfs: z.object({ diff_ids: z.array(digestSchema).max(layersMax) }) });
export type ImageConfig = z.infer<typeof configSchema>;

/** Parses a manifest or an index. Throws `FetchError`, as `parseConfig` does. */
export function parseManifest(bytes: Uint8Array): Manifest | z.infer<typeof indexSchema> {
  return parseDocument(z.union([manifestSchema, indexSchema]), bytes, "manifest");
}

export function parseConfig(bytes: Uint8Array): ImageConfig {
  return parseDocument(configSchema, bytes, "configuration");
}

const contentsSchema = z.object({
  architecture: z.string().optional(),
  rootfs: z.object({ diff_ids: z.array(digestSchema) }),
});

/** Reads what any configuration says of its layers. That of a release's file may say nothing. */
export function readLayerContents(bytes: Uint8Array) {
  const contents = jsonAs(contentsSchema, bytes);
  return { architecture: contents?.architecture, diffIDs: contents?.rootfs.diff_ids ?? [] };
}

function parseDocument<T>(schema: z.ZodType<T>, bytes: Uint8Array, what: string): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (cause) {
    throw new FetchError("unsupported", `the image's ${what} has an unknown format`, { cause });
  }
}

/** Whether the platform is Linux. Indexes also list signatures and attestations, with the platform `unknown`. */
export function isForLinux(platform: Platform | undefined): platform is Platform {
  return platform?.os === "linux";
}

export function linuxArchitectures(manifests: readonly Descriptor[]): string[] {
  const platforms = manifests.map(({ platform }) => platform).filter(isForLinux);
  return [...new Set(platforms.map(({ architecture }) => architecture))].sort();
}

/** The variants that every board of an architecture runs, the best first. */
const variants = ["v8", "v7", "v1", "", "v6", "v5"];

/** Chooses the entry for a board's architecture; undefined if there is none. */
export function chooseForArchitecture<T extends { readonly platform?: Platform | undefined }>(
  architecture: string,
  choices: readonly T[],
): T | undefined {
  const rank = ({ platform }: T) => (variants.indexOf(platform?.variant ?? "") + 100) % 100;
  return runnableArchitectures(architecture)
    .flatMap((wanted) =>
      choices
        .filter(({ platform }) => isForLinux(platform) && platform.architecture === wanted)
        .toSorted((a, b) => rank(a) - rank(b)),
    )
    .at(0);
}

export function noBuildError(architecture: string, built: readonly string[]): FetchError {
  const others = built.length === 0 ? "" : `, only for ${built.join(" and ")}`;
  return new NoBuildError("final", `the image has no build for this board's architecture, ${architecture}${others}`);
}

export function serializeManifest(config: Blob, layers: readonly Blob[]): string {
  const listed = ({ mediaType = mediaTypes.gzipLayer, digest, size }: Blob) => ({ mediaType, digest, size });
  return JSON.stringify({
    schemaVersion: 2,
    mediaType: mediaTypes.manifest,
    config: listed({ ...config, mediaType: mediaTypes.config }),
    layers: layers.map(listed),
  });
}

export function serializeIndex(manifests: readonly Descriptor[]): string {
  return JSON.stringify({ schemaVersion: 2, mediaType: mediaTypes.index, manifests });
}
