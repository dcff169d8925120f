/** The images in the engine's store: finds, lists and removes them. */
import type Dockerode from "dockerode";
import { z } from "zod";
import { type EngineImage, InvalidImageNameError, type StoredImage } from "#agent/ports/runtime.ts";
import { kernelDate } from "#lib/dates.ts";
import { callIgnoringStatuses, httpStatusOf, translateError } from "./docker-errors.ts";
import { type EngineInfo, usesContainerdStore } from "./engine-traits.ts";
import { parseHealthCheck } from "./image-health-check.ts";

const listedImage = z.object({
  Id: z.string(),
  Size: z.number().catch(0),
  /** Seconds since 1970. */
  Created: z.number().catch(0),
  RepoTags: z.array(z.string()).catch([]),
  RepoDigests: z.array(z.string()).catch([]),
});
const inspected = z.object({
  Id: z.string(),
  RepoDigests: z.array(z.string()).catch([]),
  Config: z.looseObject({ User: z.string().nullish(), Volumes: z.record(z.string(), z.unknown()).nullish() }).nullish(),
  Metadata: z.object({ LastTagTime: z.string() }).catch({ LastTagTime: "" }),
});
const usedImages = z.array(z.object({ ImageID: z.string().catch("") }));

/** The placeholder that engines list for a missing tag or digest. */
const noName = "<none>";
/** The HTTP statuses for an image that is gone (404) or used by a container (409). */
const goneOrUsed = [404, 409];

/** Looks up an image; undefined if the engine lacks it. Throws `InvalidImageNameError` for an invalid name. */
export async function findImage(
  docker: Dockerode,
  reference: string,
  info: () => Promise<EngineInfo>,
): Promise<EngineImage | undefined> {
  try {
    const { Id: id, Config: config, RepoDigests } = inspected.parse(await docker.getImage(reference).inspect());
    const healthCheck = parseHealthCheck(config);
    const isFromRegistry = RepoDigests.length > 0 && !usesContainerdStore(await info());
    const volumes = Object.keys(config?.Volumes ?? {});
    return {
      id,
      user: config?.User ?? "",
      ...(volumes.length > 0 && { volumes }),
      ...(healthCheck !== undefined && { healthCheck }),
      ...(isFromRegistry && { isFromRegistry }),
    };
  } catch (thrown) {
    if (httpStatusOf(thrown) === 404) return undefined;
    const refusal = translateError(thrown);
    throw httpStatusOf(thrown) === 400 ? new InvalidImageNameError(refusal.message, { cause: thrown }) : refusal;
  }
}

export async function storedImages(docker: Dockerode, info: EngineInfo): Promise<readonly StoredImage[]> {
  const images = z.array(listedImage).parse(await docker.listImages());
  const containers = usedImages.parse(await docker.listContainers({ all: true }));
  const used = new Set(containers.map(({ ImageID }) => ImageID));
  const about = async (image: z.infer<typeof listedImage>): Promise<StoredImage | undefined> => {
    const [tags = [], digests = []] = [image.RepoTags, image.RepoDigests].map((all) =>
      all.filter((name) => !name.includes(noName)),
    );
    const found = await callIgnoringStatuses(goneOrUsed, () => docker.getImage(image.Id).inspect());
    if (found === undefined) return undefined;
    return {
      id: image.Id,
      names: [...new Set([...tags, ...digests])],
      sizeBytes: image.Size,
      isUsed: used.has(image.Id),
      // The containerd store also gives digests to images that were loaded or built.
      isFromRegistry: digests.length > 0 && !usesContainerdStore(info),
      // Docker's classic image store reports year 1 for pulled images, which becomes 0 here.
      taggedAtMs: kernelDate(Math.max(0, Date.parse(inspected.parse(found).Metadata.LastTagTime) || 0)),
      builtAtMs: image.Created * 1_000,
    };
  };
  return (await Promise.all(images.map(about))).filter((image) => image !== undefined);
}

/** Removes an image unless it is in use. Removes each name first: engines refuse to remove an image with several. */
export async function removeStoredImage(docker: Dockerode, { id, names }: StoredImage): Promise<void> {
  for (const name of [...names, id]) await callIgnoringStatuses(goneOrUsed, () => docker.getImage(name).remove());
}
