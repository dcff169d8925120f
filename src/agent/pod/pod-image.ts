/** Gets the images that a pod names, with the credentials of its pull Secrets. */
import type { Container } from "../../api/kinds/container.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import type { Secret } from "../../api/kinds/secret.ts";
import type { ImageBuild } from "../../api/rules/images/image-build.ts";
import { fullImageName } from "../../api/rules/images/image-name.ts";
import type { ImageUse } from "../../api/rules/images/pod-images.ts";
import { asksVoter, buildInSlice } from "../../capabilities/images/board/choose-build.ts";
import type { ImageRequest } from "../../capabilities/images/board/ports.ts";
import { takesAnyArchitecture } from "../../capabilities/images/contract/architectures.ts";
import type { AgentContext } from "../agent-context.ts";
import type { EngineImage } from "../ports/runtime.ts";
import type { ImageSource } from "../volumes/image-volume.ts";
import { imageHolderSpec } from "./container-spec.ts";
import { ensureImage, findBuild, type LocalImage } from "./image.ts";
import { pullCredentials } from "./pull-credentials.ts";

export interface ImageOccasion {
  /** The container has run in this pod before. */
  readonly isRestart: boolean;
  /** Called whenever new bytes have arrived. */
  readonly onBytes?: () => void;
  /** The pod has not begun, and its images are fetched ahead. */
  readonly ahead?: {
    /** Of a pod that is only announced. */
    readonly nextVersion: string | undefined;
    /** May throw to prevent the pull. */
    beforePull(): void;
  };
}

/** Throws `StepError` as `ensureImage` does. */
export async function ensurePodImage(
  pod: Pod,
  container: Pick<Container, "name" | "image" | "imagePullPolicy">,
  occasion: ImageOccasion,
  context: AgentContext,
  signal: AbortSignal,
): Promise<LocalImage> {
  const { runtime, arch, makeSpace, fetchImage, log } = context;
  const { image: reference = "", imagePullPolicy: policy = "IfNotPresent" } = container;
  const { isRestart, ahead } = occasion;
  const kept = context.keptImage?.(reference);
  const found = kept && (await runtime.image(kept.id));
  if (found)
    return { ...found, ...kept, name: found.id, message: `Container image "${reference}" already present on machine` };
  let secrets: readonly Secret[] | undefined;
  const credentials = (name: string) => {
    secrets ??= pullSecretsOf(pod, context);
    return pullCredentials(name, secrets);
  };
  using download = context.downloads.begin(pod, container.name, reference);
  let firstBytes: number | undefined;
  const requestFor = (build: ImageBuild | undefined): ImageRequest => ({
    reference,
    build,
    credentials,
    makeSpace,
    onProgress(progress) {
      download.progress(progress);
      // The first report counts what earlier attempts have left.
      firstBytes ??= progress.bytes;
      if (progress.bytes > firstBytes) occasion.onBytes?.();
    },
    takesAnyArchitecture: takesAnyArchitecture(pod),
    holders() {
      const builds = context.slice().loadedImages.get(fullImageName(reference))?.builds ?? [];
      return builds.find(({ digest }) => digest === build?.digest)?.holders ?? [];
    },
  });
  const local = await ensureImage(container, runtime, {
    signal,
    credentials,
    arch,
    isRestart,
    makeSpace: () => makeSpace(0),
    chooseBuild: (named) => chooseBuild(pod, { image: reference, policy }, { named, ...occasion }, context),
    beforePullAhead: ahead?.beforePull,
    fetch: fetchImage && ((build) => fetchImage(requestFor(build), signal)),
    onFallback: (why) => log.debug("the engine pulls this image", { image: reference, why }),
  });
  await context.imageHistory.noteUse(local.id, local.isPulled === true);
  if (local.isPulled === true) context.onImagePulled();
  return local;
}

async function chooseBuild(
  pod: Pod,
  use: ImageUse,
  { named, isRestart, ahead }: ImageOccasion & { readonly named: EngineImage | undefined },
  { slice, runtime, imageHistory, imageQuestions }: AgentContext,
): Promise<ImageBuild | undefined> {
  const known = buildInSlice(pod, use, slice());
  const isPulled = named !== undefined && (named.isFromRegistry === true || imageHistory.isPulled(named.id));
  // A person has put this one into the engine, to be used.
  if (named !== undefined && !isPulled && use.policy !== "Always" && known?.origin !== "loaded") return undefined;
  const hasBuild = known !== undefined && (await findBuild(use.image, known, runtime)) !== undefined;
  if (!asksVoter(pod, use, slice(), { named: named && (isPulled ? "pulled" : "other"), hasBuild, isRestart }))
    return known;
  const { namespace = "", name, uid = "" } = pod.metadata;
  const announced = ahead?.nextVersion !== undefined && { nextVersion: ahead.nextVersion };
  // Without an answer, the board goes by its slice or asks the registry itself.
  const answer = await imageQuestions.ask({ namespace, name, uid, ...use, ...announced }).catch(() => undefined);
  return answer?.build ?? buildInSlice(pod, use, slice());
}

/**
 * Records an event if a pull Secret is missing. The image is pulled anyway, because the registry may need no login.
 */
function pullSecretsOf(pod: Pod, context: AgentContext): readonly Secret[] {
  const { namespace = "" } = pod.metadata;
  const names = (pod.spec.imagePullSecrets ?? []).map(({ name }) => name ?? "");
  const missing = names.filter((name) => context.slice().secret(namespace, name) === undefined);
  if (missing.length > 0) {
    const message = `Unable to retrieve some image pull secrets (${missing.join(", ")}); attempting to pull the image may not succeed.`;
    context.events.record(pod, "Warning", "FailedToRetrieveImagePullSecret", message);
  }
  return names.flatMap((name) => context.slice().secret(namespace, name) ?? []);
}

/** The images of the pod's volumes. */
export function podImages(pod: Pod, context: AgentContext, signal: AbortSignal): ImageSource {
  const { runtime, archiver, events } = context;
  return {
    archiver,
    canMount: () => runtime.mountsImages(),
    has: async (imageId) => (await runtime.image(imageId)) !== undefined,
    async ensure({ reference, pullPolicy }) {
      const wanted = { name: "", image: reference, imagePullPolicy: pullPolicy };
      const { id, message } = await ensurePodImage(pod, wanted, { isRestart: false }, context, signal);
      events.record(pod, "Normal", "Pulled", message);
      return id;
    },
    async *files(imageId, volume, directory) {
      const id = await runtime.create(imageHolderSpec(pod, volume, imageId));
      try {
        yield* runtime.files(id, signal, directory);
      } finally {
        await runtime.remove(id);
      }
    },
  };
}
