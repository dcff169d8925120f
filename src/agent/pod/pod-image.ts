/** Gets the images that a pod names, with the credentials of its pull Secrets. */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Secret } from "#api/kinds/secret.ts";
import type { ImageBuild } from "#api/rules/images/image-build.ts";
import { type ImageUse, imageUsesOf } from "#api/rules/images/pod-images.ts";
import type { AgentContext } from "../agent-context.ts";
import type { ImageSource } from "../volumes/image-volume.ts";
import { imageHolderSpec } from "./container-spec.ts";
import { ensureImage, type ImageRequest, type LocalImage, namesOfBuild } from "./image.ts";
import { firstHookResult } from "./pod-hooks.ts";
import { pullCredentials } from "./pull-credentials.ts";

/** Makes sure that a container's image is on the board. Throws `StepError` like `ensureImage`. */
export async function ensurePodImage(
  pod: Pod,
  container: Pick<Container, "name" | "image" | "imagePullPolicy">,
  occasion: ImageRequest,
  context: AgentContext,
  signal: AbortSignal,
): Promise<LocalImage> {
  const { runtime, arch, makeSpace, log } = context;
  const { image: reference = "", imagePullPolicy: policy = "IfNotPresent" } = container;
  const { isRestart, ahead } = occasion;
  const saved = context.savedImage?.(reference);
  const found = saved && (await runtime.image(saved.id));
  if (found)
    return { ...found, ...saved, name: found.id, message: `Container image "${reference}" already present on machine` };
  let secrets: readonly Secret[] | undefined;
  const credentials = (name: string) => {
    secrets ??= pullSecretsOf(pod, context);
    return pullCredentials(name, secrets);
  };
  const use = { image: reference, policy };
  const request = { ...occasion, pod, containerName: container.name, use, credentials, signal };
  using pull = firstHookResult(context.hooks, (hooks) => hooks.beginPull?.(request));
  const local = await ensureImage(container, runtime, {
    signal,
    credentials,
    arch,
    // A static pod has no account.
    pod: pod.spec.serviceAccountName ? pod : undefined,
    isRestart,
    makeSpace: () => makeSpace(0),
    chooseBuild: pull?.chooseBuild,
    beforePullAhead: ahead?.beforePull,
    fetch: pull?.fetch,
    onFallback: (why) => log.debug("the engine pulls this image", { image: reference, why }),
  });
  await context.imageHistory.noteUse(local.id, local.isPulled === true);
  if (local.isPulled === true) context.onImagePulled();
  return local;
}

/** Returns the image build that the pod is assigned to run, if any. */
export function assignedBuild(pod: Pod, use: ImageUse, context: AgentContext): ImageBuild | undefined {
  return firstHookResult(context.hooks, (hooks) => hooks.buildOf?.(pod, use, context.slice()));
}

/** The names under which the engine may have the builds that the pod is to run. */
export function namesOfBuilds(pod: Pod, context: AgentContext): readonly string[] {
  return imageUsesOf(pod).flatMap((use) => {
    const build = assignedBuild(pod, use, context);
    return build === undefined ? [] : namesOfBuild(use.image, build);
  });
}

/** Returns the pod's pull Secrets. A missing one only causes an event, because the registry may need no login. */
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

/** Returns functions to pull and read the images of the pod's image volumes. */
export function volumeImageSource(pod: Pod, context: AgentContext, signal: AbortSignal): ImageSource {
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
