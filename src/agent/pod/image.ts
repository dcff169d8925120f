/** Gets a container's image according to its pull policy. */
import type { Container } from "../../api/kinds/container.ts";
import { messageOf } from "../../lib/errors.ts";
import { InvalidImageNameError, type RegistryCredential, type Runtime } from "../ports.ts";
import { isOutOfSpace, pullFailure } from "./pull-failure.ts";
import { StepError } from "./step-error.ts";

export interface LocalImage {
  readonly id: string;
  readonly user: string;
  /** It has just come from its registry. */
  readonly isPulled?: boolean;
  /** The message of the event: `Successfully pulled image "hello:1"`. */
  readonly message: string;
}

/** Additional options of a pull. */
export interface PullOptions {
  readonly signal: AbortSignal;
  /**
   * The credentials for an image's registry, in the order in which they are tried. Called only if the image is pulled.
   */
  readonly credentials: (reference: string) => readonly RegistryCredential[];
  /** The board's architecture, `arm64`. */
  readonly arch: string;
  /** Removes unused images because there is no room for a new one. */
  readonly makeSpace: () => Promise<void>;
}

/**
 * Returns the image after it is on the board. Throws `StepError` (`ErrImageNeverPull`, `ErrImagePull`,
 * `InvalidImageName`).
 *
 * Differs from Kubernetes in one case: if the policy is Always and the registry is unreachable, a local image is used.
 * A board that starts without its network must be able to run its pods.
 */
export async function ensureImage(
  container: Pick<Container, "image" | "imagePullPolicy">,
  runtime: Runtime,
  options: PullOptions,
): Promise<LocalImage> {
  const reference = container.image ?? "";
  if (reference === "") throw new StepError("InvalidImageName", "the container names no image");
  const local = await runtime.image(reference).catch((thrown: unknown) => {
    throw invalidName(reference, thrown) ?? thrown;
  });
  const policy = container.imagePullPolicy ?? "IfNotPresent";
  if (local !== undefined && policy !== "Always") {
    return { ...local, message: `Container image "${reference}" already present on machine` };
  }
  if (policy === "Never") {
    throw new StepError("ErrImageNeverPull", `Container image "${reference}" is not present with pull policy of Never`);
  }
  try {
    await pull(reference, runtime, options);
  } catch (thrown) {
    if (local === undefined || options.signal.aborted) {
      throw new StepError("ErrImagePull", pullFailure(reference, messageOf(thrown), options.arch), { cause: thrown });
    }
    return {
      ...local,
      message: `Using the local image "${reference}", because it cannot be pulled: ${messageOf(thrown)}`,
    };
  }
  const pulled = await runtime.image(reference);
  if (pulled === undefined) throw new StepError("ErrImagePull", `Image "${reference}" is missing after its pull`);
  return { ...pulled, isPulled: true, message: `Successfully pulled image "${reference}"` };
}

/** In a kubelet's words. Undefined if the engine has refused something else than the name. */
function invalidName(reference: string, thrown: unknown): StepError | undefined {
  if (!(thrown instanceof InvalidImageNameError)) return undefined;
  // Some engines put the name before the reason.
  const why = thrown.message.split(`${reference}: `).at(-1);
  const message = `Failed to apply default image tag "${reference}": couldn't parse image name "${reference}": ${why}`;
  return new StepError("InvalidImageName", message, { cause: thrown });
}

async function pull(reference: string, runtime: Runtime, options: PullOptions): Promise<void> {
  try {
    await pullOnce(reference, runtime, options);
  } catch (thrown) {
    if (options.signal.aborted || !isOutOfSpace(messageOf(thrown))) throw thrown;
    await options.makeSpace();
    await pullOnce(reference, runtime, options);
  }
}

/** Tries each credential until one is accepted, or pulls anonymously if there are none. Throws the last refusal. */
async function pullOnce(reference: string, runtime: Runtime, { signal, credentials }: PullOptions): Promise<void> {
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
