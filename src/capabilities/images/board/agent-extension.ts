/** Extends the agent, so that all pods of a workload run the same image build, and the board downloads it. */

import type { AgentContext } from "#agent/agent-context.ts";
import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { VoterQuestions } from "#agent/link/voter-questions.ts";
import { findBuild } from "#agent/pod/image.ts";
import type { PodPull } from "#agent/pod/pod-hooks.ts";
import type { EngineImage } from "#agent/ports/runtime.ts";
import type { ImageBuild } from "#api/rules/images/image-build.ts";
import { imageUsesOf, rolloutKeyOf } from "#api/rules/images/pod-images.ts";
import { type ImageAnswer, type ImageQuestion, imageAnswerSchema } from "#protocol/board-link.ts";
import { acceptsAnyArchitecture } from "../contract/architectures.ts";
import { restingImages } from "../contract/resting-images.ts";
import { findBuildInSlice, findLoadedImage, shouldAskVoter } from "./choose-build.ts";
import { type Download, Downloads, type DownloadsOptions } from "./downloads.ts";
import type { FetchImage, ImageRequest } from "./ports.ts";

/** Timeout for the voter's answer; a voter that still waits for a registry answers before it. */
const answerMsMax = 10_000;

export interface ImagesExtensionOptions extends Pick<DownloadsOptions, "telemetry"> {
  /** If undefined, the container engine pulls images itself. */
  readonly fetch: FetchImage | undefined;
  /** Removes the blobs that the board keeps only for other boards. */
  readonly dropCache: () => Promise<void>;
}

export function imagesExtension({ board, context }: ExtensionHost, options: ImagesExtensionOptions): AgentExtension {
  const { fetch, dropCache, telemetry } = options;
  const questions: BuildQuestions = new VoterQuestions({
    ...board,
    kind: "image",
    answerSchema: imageAnswerSchema,
    answerMsMax,
  });
  const downloads = new Downloads({ ...context, telemetry });
  return {
    dropCache,
    restingImages() {
      const node = context.slice().node(context.node);
      return (node && restingImages.read(node).value) ?? [];
    },
    buildOf: findBuildInSlice,
    isDownloading: (pod) => downloads.isUnderWay(pod),
    fingerprint: (pod, slice) =>
      imageUsesOf(pod)
        .flatMap(({ image }) => findLoadedImage(slice, image)?.builds ?? [])
        .flatMap(({ digest, holders }) => [digest, ...holders]),
    beginPull(pull) {
      const download = downloads.begin(pull.pod, pull.containerName, pull.use.image);
      const requestFor = imageRequestFactory(pull, download, context);
      return {
        chooseBuild: (named) => download.awaitRegistry(chooseBuild(pull, named, questions, context)),
        fetch:
          fetch &&
          ((build) => {
            const fetching = fetch(requestFor(build), pull.signal);
            return build?.origin === "loaded" ? fetching : download.awaitRegistry(fetching);
          }),
        [Symbol.dispose]: download[Symbol.dispose],
      };
    },
  };
}

type BuildQuestions = VoterQuestions<ImageQuestion, ImageAnswer>;

/** Chooses the build that the pod runs. `named` is the engine's current image with the requested name. */
async function chooseBuild(
  { pod, use, isRestart, ahead, signal }: PodPull,
  named: EngineImage | undefined,
  questions: BuildQuestions,
  { slice, runtime, imageHistory }: AgentContext,
): Promise<ImageBuild | undefined> {
  const known = findBuildInSlice(pod, use, slice());
  const isPulled = named !== undefined && (named.isFromRegistry === true || imageHistory.isPulled(named.id));
  // The user loaded this image into the engine by hand, so it takes precedence.
  if (named !== undefined && !isPulled && use.policy !== "Always" && known?.origin !== "loaded") return undefined;
  const hasBuild = known !== undefined && (await findBuild(use.image, known, runtime)) !== undefined;
  if (!shouldAskVoter(pod, use, slice(), { named: named && (isPulled ? "pulled" : "other"), hasBuild, isRestart }))
    return known;
  const { namespace = "", name, uid = "" } = pod.metadata;
  const announced = ahead?.nextVersion !== undefined && { nextVersion: ahead.nextVersion, rollout: rolloutKeyOf(pod) };
  let answer: ImageAnswer | undefined;
  do {
    // If no voter answers, the board uses its slice or asks the registry itself.
    answer = await questions.sendQuestion({ namespace, name, uid, ...use, ...announced }).catch(() => undefined);
  } while (answer?.isPending === true && !signal.aborted);
  return answer?.build ?? findBuildInSlice(pod, use, slice());
}

function imageRequestFactory(
  { pod, use, credentials, onBytes }: PodPull,
  download: Download,
  { slice, makeSpace }: AgentContext,
): (build: ImageBuild | undefined) => ImageRequest {
  let firstBytes: number | undefined;
  return (build) => ({
    reference: use.image,
    build,
    credentials,
    makeSpace,
    onProgress(progress) {
      download.progress(progress);
      // The first progress report includes the bytes of earlier attempts, so it does not count as new data.
      firstBytes ??= progress.bytes;
      if (progress.bytes > firstBytes) onBytes?.();
    },
    takesAnyArchitecture: acceptsAnyArchitecture(pod),
    holders: () =>
      findLoadedImage(slice(), use.image)?.builds.find(({ digest }) => digest === build?.digest)?.holders ?? [],
  });
}
