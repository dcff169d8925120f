/** Detects the differences between engines and versions from `GET /version` and `GET /info`. */
import type Dockerode from "dockerode";
import { z } from "zod";
import type { EngineName } from "#lib/engines.ts";

/** The API versions of Docker 20.10 and Docker 29. */
const apiVersionMin = "1.41";
const apiVersionMax = "1.52";
const podmanVersionMin = "4.3";

/** Podman writes `OCI Runtime (crun)` where Docker writes `crun`. */
const componentName = z
  .string()
  .catch("")
  .transform((name) => name.replace(/^OCI Runtime \((.*)\)$/, "$1"));

const versionSchema = z.object({
  Version: z.string(),
  ApiVersion: z.string().catch(apiVersionMin),
  MinAPIVersion: z.string().catch(apiVersionMin),
  Components: z.array(z.object({ Name: componentName, Version: z.string().catch("") })).catch([]),
});
export type EngineVersion = z.infer<typeof versionSchema>;

const infoSchema = z.object({
  DockerRootDir: z.string(),
  DriverStatus: z.array(z.array(z.unknown())).catch([]),
  Containerd: z.object({ Address: z.string() }).optional().catch(undefined),
  CgroupVersion: z.string().catch("1"),
  MemoryLimit: z.boolean().catch(true),
  LiveRestoreEnabled: z.boolean().catch(false),
});
export type EngineInfo = z.infer<typeof infoSchema>;

/** Caches `/version` and `/info` until the agent reconnects, because `/info` makes the engine scan all containers. */
export class EngineTraits {
  readonly #docker: Dockerode;
  #version: EngineVersion | undefined;
  #info: Promise<EngineInfo> | undefined;

  constructor(docker: Dockerode) {
    this.#docker = docker;
  }

  /** Refreshes the cache, because the engine may have been replaced, and chooses the API version of later requests. */
  async connect(): Promise<EngineVersion> {
    this.#info = undefined;
    this.#version = undefined;
    Object.assign(this.#docker.modem, { version: undefined });
    const version = versionSchema.parse(await this.#docker.version());
    const chosen = chooseApiVersion(version);
    Object.assign(this.#docker.modem, { version: chosen && `v${chosen}` });
    this.#version = version;
    return version;
  }

  async version(): Promise<EngineVersion> {
    return this.#version ?? this.connect();
  }

  /** Docker lists containerd among its components only while it gets an answer from it. */
  async reachesContainerd(): Promise<boolean> {
    const { Components: components } = versionSchema.parse(await this.#docker.version());
    return components.some(({ Name: name }) => name === "containerd");
  }

  /** Returns the cached `/info`. Concurrent callers share one request. */
  info(): Promise<EngineInfo> {
    this.#info ??= this.currentInfo().catch((thrown: unknown) => {
      this.#info = undefined;
      throw thrown;
    });
    return this.#info;
  }

  /** Reads `/info` without the cache, for settings that change when the engine reloads. */
  async currentInfo(): Promise<EngineInfo> {
    return infoSchema.parse(await this.#docker.info());
  }
}

/**
 * Chooses the API version; undefined means the engine's default. For an engine newer than this code, picks the nearest
 * version that it still serves, so that the response format stays the same.
 */
function chooseApiVersion({ ApiVersion: newest, MinAPIVersion: oldest }: EngineVersion): string | undefined {
  if (isAtLeast(apiVersionMax, newest)) return undefined;
  return isAtLeast(apiVersionMax, oldest) ? apiVersionMax : oldest;
}

/** Returns an error message if the engine is too old or is not the `expected` one. */
export function versionProblem(answer: EngineVersion, expected: EngineName): string | undefined {
  const { Version: version, ApiVersion: api, Components: components } = answer;
  if (expected === "podman")
    return isAtLeast(version, podmanVersionMin)
      ? undefined
      : `Podman ${version} is too old, so pods may fail to start: install Podman ${podmanVersionMin} or newer`;
  if (components.some(({ Name }) => Name === "Podman Engine"))
    return `Podman answers at Docker's socket, so pods may fail to start: run "bramble engine podman", and unset DOCKER_HOST`;
  if (isAtLeast(api, apiVersionMin)) return undefined;
  return `Docker ${version} is too old, so pods may fail to start: install Docker 20.10 or newer, with "apt-get install docker.io" on a current system`;
}

/**
 * Whether the engine can mount images. Docker 28 cannot mount one twice in a container, and 29.0.0 to 29.1.3 fail on a
 * long file name (https://github.com/moby/moby/issues/51687).
 */
export function canMountImages({ Version: version }: EngineVersion): boolean {
  return isAtLeast(version, "29.1.4");
}

export function unpacksZstd({ Version: version }: EngineVersion): boolean {
  return isAtLeast(version, "23");
}

/**
 * The lowest memory limit that works with runc 1.1.15 (Debian 13), which copies itself into the container's memory
 * (https://github.com/opencontainers/runc/issues/4427).
 */
export const copyingRuncBytesMin = 16 * 1024 * 1024;

export function hasCopyingRunc({ Components: components }: EngineVersion): boolean {
  return components.some(
    ({ Name, Version }) => Name === "runc" && isAtLeast(Version, "1.1.15") && !isAtLeast(Version, "1.2"),
  );
}

/** How an OCI runtime converts CPU shares to the weights of cgroup v2. */
export type WeightScale = "linear" | "logarithmic";

const logarithmicSince: Readonly<Record<string, string>> = { runc: "1.3.2", crun: "1.23" };

export function weightScale({ Components: components }: EngineVersion): WeightScale {
  const isOlder = Object.entries(logarithmicSince).some(([runtime, since]) =>
    components.some(({ Name, Version }) => Name === runtime && !isAtLeast(Version, since)),
  );
  return isOlder ? "linear" : "logarithmic";
}

/** Whether containerd keeps the images and the containers' layers, as in new installations of Docker 29. */
export function usesContainerdStore({ DriverStatus: status }: EngineInfo): boolean {
  return status.some(
    ([name, value]) => name === "driver-type" && String(value).startsWith("io.containerd.snapshotter"),
  );
}

/** Compares versions by their leading numbers, ignoring suffixes as in `26.1.5+dfsg1` or `1.3.3-0ubuntu1`. */
function isAtLeast(version: string, minimum: string): boolean {
  const numbers = (/\d+(\.\d+)*/.exec(version)?.[0] ?? "").split(".").map(Number);
  const differences = minimum.split(".").map((part, index) => (numbers[index] ?? 0) - Number(part));
  return (differences.find((difference) => difference !== 0) ?? 0) >= 0;
}
