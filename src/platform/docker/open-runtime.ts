/** Opens the `Runtime` for either engine. The Podman code is loaded only if Podman is the engine. */
import type { Runtime } from "#agent/ports/runtime.ts";
import type { PodmanOptions } from "../podman/podman-runtime.ts";
import { dockerRuntime } from "./docker-runtime.ts";
import { detectEngine } from "./engine-socket.ts";

/** Opens the `Runtime` for the engine at `socketPath`, which need not run yet. */
export async function openRuntime(socketPath: string, options?: PodmanOptions): Promise<Runtime> {
  if (detectEngine(socketPath) === "docker") return dockerRuntime(socketPath);
  return (await import("../podman/podman-runtime.ts")).podmanRuntime(socketPath, options);
}
