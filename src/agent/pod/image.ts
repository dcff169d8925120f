/** Gets a container's image according to its pull policy. */
import type { Container } from "#api/kinds/container.ts";
import type { ImageBuild } from "#api/rules/images/image-build.ts";
import {
  buildTag,
  cardTag,
  imageOrigins,
  isImageName,
  splitImageName,
  withDigest,
} from "#api/rules/images/image-name.ts";
import { byteText } from "#lib/byte-text.ts";
import { messageOf } from "#lib/errors.ts";
import { type Credentials, FetchError, type FetchedImage, ImageRefusedError } from "../ports/images.ts";
import { type EngineImage, InvalidImageNameError, type Runtime } from "../ports/runtime.ts";
import { chooseFailure, describePullFailure, isOutOfSpace, type Puller } from "./pull-failure.ts";
import { StepError } from "./step-error.ts";

export interface FoundImage extends EngineImage {
  /** The image name used to create containers. */
  readonly name: string;
  /** The digest of the image's build, if known. */
  readonly digest?: string;
}

export interface LocalImage extends FoundImage {
  /** True if the image was just pulled from its registry or from other boards. */
  readonly isPulled?: boolean;
  /** The message of the event: `Successfully pulled image "hello:1"`. */
  readonly message: string;
}

export interface ImageRequest {
  /** The container has run in this pod before. */
  readonly isRestart: boolean;
  /** Called whenever new bytes have arrived. */
  readonly onBytes?: () => void;
  /** Set if the images are pulled in advance, before the pod starts. */
  readonly ahead?: {
    /** The version of the pod that a rollout will create next. */
    readonly nextVersion: string | undefined;
    /** May throw to prevent the pull. */
    beforePull(): void;
  };
}

export interface PullOptions extends Puller {
  readonly signal: AbortSignal;
  /** Called only if the image is pulled. */
  readonly credentials: Credentials;
  /** Removes unused images to free disk space for a new one. */
  readonly makeSpace: () => Promise<void>;
  /** The container has run in this pod before. */
  readonly isRestart?: boolean;
  /** Returns the image build that the pod should run, if any. `named` is the local image with the same name. */
  readonly chooseBuild?: ((named: EngineImage | undefined) => Promise<ImageBuild | undefined>) | undefined;
  /** The agent's own pull. If it is absent or cannot handle the image, the engine pulls. */
  readonly fetch?: ((build: ImageBuild | undefined) => Promise<FetchedImage>) | undefined;
  /** Set when pulling for a pod that does not exist yet. Called before the pull; may throw to prevent it. */
  readonly beforePullAhead?: (() => void) | undefined;
  /** Called with the reason when the agent leaves the pull to the container engine. */
  readonly onFallback?: (why: string) => void;
}

const digestRemedy =
  "no loaded image of this name has this digest. Load an OCI archive that has it with bramble image load, also if the image was loaded before";

/**
 * Returns the image after it is on the board. Throws `StepError` (`ErrImageNeverPull`, `ErrImagePull`,
 * `InvalidImageName`).
 *
 * Differs from Kubernetes in that a local image is used if a pull fails: a board that starts without its network must
 * be able to run its pods. Only a new pod waits for a build that was loaded, because a person has just asked for that
 * one. An announced pod waits for any build, because the old pod runs meanwhile.
 */
export async function ensureImage(
  container: Pick<Container, "image" | "imagePullPolicy">,
  runtime: Runtime,
  options: PullOptions,
): Promise<LocalImage> {
  const { image: reference = "", imagePullPolicy: policy = "IfNotPresent" } = container;
  const { isRestart = false, signal } = options;
  if (reference === "") throw new StepError("InvalidImageName", "the container has no image: set its field image");
  const local = await findImageByName(reference, runtime);
  const build = await options.chooseBuild?.(local);
  const isLoaded = build?.origin === "loaded";
  const isLocalEnough = policy !== "Always" && (build === undefined || isRestart);
  const present = (build && (await findBuild(reference, build, runtime))) ?? (isLocalEnough ? local : undefined);
  if (present !== undefined)
    return { ...present, message: `Container image "${reference}" already present on machine` };
  if (policy === "Never" && !isLoaded) {
    const message = `Container image "${reference}" is not present with pull policy of Never`;
    throw new StepError("ErrImageNeverPull", reference.includes("@") ? `${message}: ${digestRemedy}` : message);
  }
  options.beforePullAhead?.();
  try {
    const { sources, ...pulled } = await pullImage(reference, build, runtime, options);
    const image = await runtime.image(pulled.name);
    if (image === undefined) throw new Error("the image is missing although it was just pulled");
    return { ...image, ...pulled, isPulled: true, message: `Successfully pulled image "${reference}"${sources}` };
  } catch (thrown) {
    const waitsForBuild = (isLoaded && !isRestart) || (build !== undefined && options.beforePullAhead !== undefined);
    if (local === undefined || signal.aborted || waitsForBuild) {
      throw new StepError("ErrImagePull", describePullFailure(reference, thrown, options, isLoaded), {
        cause: thrown,
      });
    }
    return {
      ...local,
      message: `Using the local image "${reference}", because it cannot be pulled: ${messageOf(thrown)}`,
    };
  }
}

async function findImageByName(reference: string, runtime: Runtime): Promise<FoundImage | undefined> {
  const named = await runtime.image(reference).catch((thrown: unknown) => {
    throw toInvalidNameError(reference, thrown) ?? thrown;
  });
  if (named !== undefined) return { ...named, name: reference };
  if (!reference.includes("@")) return undefined;
  const digest = splitImageName(reference).version;
  const names = [
    ...imageOrigins.flatMap((origin) => namesOfBuild(reference, { origin, digest })),
    cardTag(reference, digest),
  ];
  return findFirstImage(names.filter(isImageName), digest, runtime);
}

/** The names that a build may have in the engine, after a pull by the agent or by the engine. */
export function namesOfBuild(reference: string, { origin, digest }: Omit<ImageBuild, "size">): readonly string[] {
  // A loaded build is tagged with the digest in the reference, so that it is still found after the fleet has dropped it.
  const named = origin === "loaded" && reference.includes("@") ? splitImageName(reference).version : digest;
  const names = [buildTag(reference, origin, named), ...(origin === "pulled" ? [withDigest(reference, digest)] : [])];
  return names.filter(isImageName);
}

export function findBuild(
  reference: string,
  build: Omit<ImageBuild, "size">,
  runtime: Runtime,
): Promise<FoundImage | undefined> {
  return findFirstImage(namesOfBuild(reference, build), build.digest, runtime);
}

async function findFirstImage(
  names: readonly string[],
  digest: string,
  runtime: Runtime,
): Promise<FoundImage | undefined> {
  for (const name of names) {
    const image = await runtime.image(name);
    if (image !== undefined) return { ...image, name, digest };
  }
  return undefined;
}

async function pullImage(
  reference: string,
  build: ImageBuild | undefined,
  runtime: Runtime,
  options: PullOptions,
): Promise<Pick<FoundImage, "name" | "digest"> & { readonly sources: string }> {
  const { fetch } = options;
  let ownFailure: unknown;
  try {
    if (fetch !== undefined && isImageName(reference)) {
      const { tag, digest, bytesFrom } = await pullWithSpaceRetry(() => fetch(build), options);
      return { name: tag, digest, sources: formatSources(bytesFrom) };
    }
  } catch (thrown) {
    const mayHelp =
      thrown instanceof ImageRefusedError ||
      (thrown instanceof FetchError && (thrown.failure === "unsupported" || thrown.failure === "missing"));
    if (!mayHelp || build?.origin === "loaded") throw thrown;
    options.onFallback?.(messageOf(thrown));
    ownFailure = thrown;
  }
  const name = build === undefined ? reference : withDigest(reference, build.digest);
  await pullWithSpaceRetry(() => pullWithCredentials(name, runtime, options), options).catch((thrown: unknown) => {
    throw chooseFailure(ownFailure, thrown);
  });
  return { name, ...(build !== undefined && { digest: build.digest }), sources: "" };
}

/** Formats the sources as `: 12 MB from docker.io, 40.1 MB from shed`. */
function formatSources(bytesFrom: FetchedImage["bytesFrom"]): string {
  const largest = [...bytesFrom].sort(([, one], [, other]) => other - one).slice(0, 3);
  return largest.map(([source, bytes], at) => `${at === 0 ? ":" : ","} ${byteText(bytes)} from ${source}`).join("");
}

/** Converts an invalid-name error of the engine to a `StepError` with a kubelet's message. Undefined for other errors. */
function toInvalidNameError(reference: string, thrown: unknown): StepError | undefined {
  if (!(thrown instanceof InvalidImageNameError)) return undefined;
  // Some engines put the name before the reason.
  const why = thrown.message.split(`${reference}: `).at(-1);
  const message = `Failed to apply default image tag "${reference}": couldn't parse image name "${reference}": ${why}`;
  return new StepError("InvalidImageName", message, { cause: thrown });
}

async function pullWithSpaceRetry<T>(pull: () => Promise<T>, { signal, makeSpace }: PullOptions): Promise<T> {
  try {
    return await pull();
  } catch (thrown) {
    if (signal.aborted || !isOutOfSpace(messageOf(thrown))) throw thrown;
    await makeSpace();
    return pull();
  }
}

/** Tries each credential until one is accepted, or pulls anonymously if there are none. Throws the last refusal. */
async function pullWithCredentials(
  reference: string,
  runtime: Runtime,
  { signal, credentials }: PullOptions,
): Promise<void> {
  const known = credentials(reference);
  let refusal: unknown;
  for (const credential of known.length === 0 ? [undefined] : known) {
    try {
      return await runtime.pull(reference, signal, credential);
    } catch (thrown) {
      refusal = thrown;
      if (signal.aborted) break;
    }
  }
  throw refusal;
}
