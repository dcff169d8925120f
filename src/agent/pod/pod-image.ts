/** Gets the images that a pod names, with the credentials of its pull Secrets. */
import type { Container } from "../../api/kinds/container.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import type { Secret } from "../../api/kinds/secret.ts";
import type { AgentContext } from "../agent-context.ts";
import type { ImageSource } from "../volumes/image-volume.ts";
import { imageHolderSpec } from "./container-spec.ts";
import { ensureImage, type LocalImage } from "./image.ts";
import { pullCredentials } from "./pull-credentials.ts";

/** Throws `StepError` as `ensureImage` does. */
export async function ensurePodImage(
  pod: Pod,
  image: Pick<Container, "image" | "imagePullPolicy">,
  context: AgentContext,
  signal: AbortSignal,
): Promise<LocalImage> {
  const { runtime, arch, makeSpace } = context;
  const credentials = (reference: string) => pullCredentials(reference, pullSecretsOf(pod, context));
  const local = await ensureImage(image, runtime, { signal, credentials, arch, makeSpace });
  await context.imageHistory.noteUse(local.id, local.isPulled === true);
  return local;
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
      const wanted = { image: reference, imagePullPolicy: pullPolicy };
      const { id, message } = await ensurePodImage(pod, wanted, context, signal);
      events.record(pod, "Normal", "Pulled", message);
      return id;
    },
    async *files(imageId, volume) {
      const id = await runtime.create(imageHolderSpec(pod, volume, imageId));
      try {
        yield* runtime.files(id, signal);
      } finally {
        await runtime.remove(id);
      }
    },
  };
}
