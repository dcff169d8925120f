/** The `ImageStore` port on Podman: Docker's, with Podman's names. */
import { fullImageName } from "../../api/rules/images/image-name.ts";
import type { ImageStore } from "../../images/ports.ts";
import { dockerImageStore } from "../docker/docker-image-store.ts";
import { loadDockerode } from "../docker/load-dockerode.ts";
import { findPodmanName, podNames } from "./podman-images.ts";

export function podmanImageStore(socketPath: string): ImageStore {
  const store = dockerImageStore(socketPath);
  const docker = loadDockerode(socketPath);
  const named = async (name: string) => (await findPodmanName(docker, name)) ?? fullImageName(name);
  return {
    ...store,
    names: async () => (await store.names()).flatMap(podNames),
    unpacksZstd: async () => true,
    check: async (name) => store.check(await named(name)),
    tag: async (image, name) => store.tag(await named(image), fullImageName(name)),
    untag: async (name) => store.untag(await named(name)),
  };
}
