/** The `ImageStore` port on either engine. */
import type { ImageStore } from "../../images/ports.ts";
import { dockerImageStore } from "./docker-image-store.ts";
import { engineAt } from "./engine-socket.ts";

export async function openImageStore(socketPath: string): Promise<ImageStore> {
  if (engineAt(socketPath) === "docker") return dockerImageStore(socketPath);
  return (await import("../podman/podman-image-store.ts")).podmanImageStore(socketPath);
}
