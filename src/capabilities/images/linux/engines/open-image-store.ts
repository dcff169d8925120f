/** Opens the `ImageStore` adapter for Docker or Podman. */

import { detectEngine } from "#platform/docker/engine-socket.ts";
import type { ImageStore } from "../../board/ports.ts";
import { dockerImageStore } from "./docker-image-store.ts";

export async function openImageStore(socketPath: string): Promise<ImageStore> {
  if (detectEngine(socketPath) === "docker") return dockerImageStore(socketPath);
  return (await import("./podman-image-store.ts")).podmanImageStore(socketPath);
}
