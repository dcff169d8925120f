/**
 * Finds a loaded image by a digest. Loading writes new manifests, so a build has several digests: its own, and those of the
 * indexes and manifests in the archive.
 */
import { fullImageName, splitImageName, withDigest } from "#api/rules/images/image-name.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { memoize } from "#lib/memoize.ts";
import type { ImagePlatform, LoadedImage, StoredBuild } from "./loaded-image.ts";

/** The digests that the platforms had in their archives. */
export function listSourceDigests(platforms: readonly ImagePlatform[]): string[] {
  return [...new Set(platforms.flatMap(({ sourceDigests = [] }) => sourceDigests))];
}

/** The last build, followed by the earlier ones that boards still store. */
function listBuilds({ spec, status: { builds = [] } }: LoadedImage): readonly StoredBuild[] {
  const { digest, size, platforms, receivedBy } = spec;
  const holders = builds.find((build) => build.digest === digest)?.holders ?? [];
  const sourceDigests = listSourceDigests(platforms);
  const last = { digest, size, sourceDigests, holders: holders.length === 0 ? [receivedBy] : holders };
  return [last, ...builds.filter((build) => build.digest !== digest)];
}

const listDigests = ({ digest, sourceDigests = [] }: StoredBuild) => [digest, ...sourceDigests];

/** The full names with a digest under which pods find the image, such as `docker.io/library/myapp@sha256:…`. */
export const listDigestNames = memoize((loaded: LoadedImage): readonly string[] =>
  Array.from(new Set(listBuilds(loaded).flatMap(listDigests)), (digest) =>
    fullImageName(withDigest(loaded.spec.image, digest)),
  ),
);

/**
 * Returns the image as if it had been loaded under `reference`, a name with a digest. It has only the builds and platforms
 * that the digest names. `images` are those whose `listDigestNames` include the reference. The result is never stored.
 */
export function narrowToDigest(images: readonly LoadedImage[], reference: string): LoadedImage | undefined {
  const { version: wanted } = splitImageName(reference);
  const [loaded, ...others] = images.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  if (loaded === undefined) return undefined;
  const builds = [loaded, ...others].flatMap(listBuilds).filter((build) => listDigests(build).includes(wanted));
  if (builds[0] === undefined) return undefined;
  const { digest, size } = builds[0];
  // The platforms of an earlier build are not recorded.
  const platforms = (digest === loaded.spec.digest ? loaded.spec.platforms : []).filter(
    ({ sourceDigests = [] }) => wanted === digest || sourceDigests.includes(wanted),
  );
  return {
    ...loaded,
    metadata: { ...loaded.metadata, name: loadedImageName(reference) },
    spec: { ...loaded.spec, image: fullImageName(reference), digest, size, platforms },
    status: { builds },
  };
}

/** Keeps the digests of earlier archives when the same build is loaded again, perhaps from an archive without any. */
export function mergeSourceDigests(
  { digest, platforms }: Pick<LoadedImage["spec"], "digest" | "platforms">,
  before: LoadedImage | undefined,
): ImagePlatform[] {
  const former = before?.spec.digest === digest ? before.spec.platforms : [];
  return platforms.map((platform, at) => {
    const sourceDigests = listSourceDigests([...former.slice(at, at + 1), platform]);
    return { ...platform, ...(sourceDigests.length > 0 && { sourceDigests }) };
  });
}
