/** Parses image names, and makes the tags under which the agent stores builds in the container engine. */

const registryDefault = "docker.io";

/** The full name of an image, however it is written: `docker.io/library/nginx:latest` for `nginx`. */
export function fullImageName(reference: string): string {
  // If there is a digest, the tag is ignored.
  const [first = "", ...rest] = reference.replace(/:[^:@/]*@/, "@").split("/");
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  const named = hasRegistry && first !== "index.docker.io" ? first : registryDefault;
  const parts = hasRegistry ? rest : [first, ...rest];
  const path = [...(named === registryDefault && parts.length === 1 ? ["library"] : []), ...parts].join("/");
  const hasVersion = /[:@]/.test(path.slice(path.lastIndexOf("/") + 1));
  return `${named}/${path}${hasVersion ? "" : ":latest"}`;
}

/** The usual short form: `nginx:1` for `docker.io/library/nginx:1`. */
export function shortImageName(reference: string): string {
  return reference.replace(/^docker\.io\/(library\/(?=[^/]*$))?/, "");
}

export interface ImageName {
  /** The registry host, such as `docker.io` or `registry.home:5000`. */
  readonly registry: string;
  /** The repository path, such as `library/nginx`. */
  readonly path: string;
  /** A tag, or a digest. */
  readonly version: string;
}

export function splitImageName(reference: string): ImageName {
  const [, registry = "", path = "", version = ""] = /^([^/]*)\/([^:@]*)[:@](.*)$/.exec(fullImageName(reference)) ?? [];
  return { registry, path, version };
}

/** Removes the tag or digest: `registry.home:5000/shop:1` becomes `registry.home:5000/shop`. */
export function repositoryOf(reference: string): string {
  const { registry, path } = splitImageName(reference);
  return `${registry}/${path}`;
}

export const digestPattern = /^sha256:[0-9a-f]{64}$/;
const nameLengthMax = 255;

/** Checks the name against the grammar of the OCI Distribution Specification. */
export function isImageName(reference: string): boolean {
  const { registry, path, version } = splitImageName(reference);
  return (
    registry.length + path.length < nameLengthMax &&
    /^[a-z0-9][a-z0-9.-]*(:\d{1,5})?$/i.test(registry) &&
    path.split("/").every((part) => /^[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*$/.test(part)) &&
    (/^\w[\w.-]{0,127}$/.test(version) || digestPattern.test(version))
  );
}

/** Where an image comes from: `pulled` from a registry, or `loaded` into the fleet by a user. */
export const imageOrigins = ["pulled", "loaded"] as const;
export type ImageOrigin = (typeof imageOrigins)[number];

/** Returns a tag that encodes the digest, because Docker's classic store has digests only for images that it pulled. */
export function buildTag(reference: string, origin: ImageOrigin, digest: string): string {
  return `${shortImageName(repositoryOf(reference))}:bramble-${origin}-${digest.slice("sha256:".length)}`;
}

/** Parses a tag made by `buildTag`. Returns undefined for any other name. */
export function readBuildTag(name: string): { readonly origin: ImageOrigin; readonly digest: string } | undefined {
  const [, word, hex] = /:bramble-([a-z]+)-([0-9a-f]{64})$/.exec(name) ?? [];
  const origin = imageOrigins.find((each) => each === word);
  return origin === undefined ? undefined : { origin, digest: `sha256:${hex}` };
}

/** Returns the tag by which a digest finds an image from a board's card. Unlike a build, such an image is never removed. */
export function cardTag(reference: string, digest: string): string {
  return `${shortImageName(repositoryOf(reference))}:bramble-card-${digest.slice("sha256:".length)}`;
}

export function isCardTag(name: string): boolean {
  return /:bramble-card-[0-9a-f]{64}$/.test(name);
}

/** An image is tagged in this repository until it is complete and flushed to disk. */
export const unfinishedRepository = "bramble/unfinished";

export function isUnfinished(name: string): boolean {
  return name.split(/[:@]/)[0] === unfinishedRepository;
}

/** Replaces the tag with a digest, as in `nginx@sha256:…`. */
export function withDigest(reference: string, digest: string): string {
  return `${shortImageName(repositoryOf(reference))}@${digest}`;
}

/** The first twelve digits of the digest, for display. */
export function shortDigest(digest: string): string {
  return digest.replace(/^sha256:/, "").slice(0, 12);
}
