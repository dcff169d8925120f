/** Implements `ImageStore` for Podman by wrapping the Docker adapter and translating image names. */
import { fullImageName } from "#api/rules/images/image-name.ts";
import { loadDockerode } from "#platform/docker/load-dockerode.ts";
import { findPodmanName, imageNamesForPods } from "#platform/podman/podman-images.ts";
import type { ImageStore } from "../../board/ports.ts";
import { dockerImageStore } from "./docker-image-store.ts";

export function podmanImageStore(socketPath: string): ImageStore {
  const store = dockerImageStore(socketPath);
  const docker = loadDockerode(socketPath);
  const toPodmanName = async (name: string) => (await findPodmanName(docker, name)) ?? fullImageName(name);
  return {
    ...store,
    names: async () => (await store.names()).flatMap(imageNamesForPods),
    listNewestFirst: async () =>
      (await store.listNewestFirst()).map((image) => ({ ...image, names: image.names.flatMap(imageNamesForPods) })),
    async *readFiles(name, signal) {
      yield* store.readFiles(await toPodmanName(name), signal);
    },
    unpacksZstd: async () => true,
    check: async (name) => store.check(await toPodmanName(name)),
    tag: async (image, name) => store.tag(await toPodmanName(image), fullImageName(name)),
    untag: async (name) => store.untag(await toPodmanName(name)),
  };
}
