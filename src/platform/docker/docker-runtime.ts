/** Implements the `Runtime` interface with a Docker engine, through its Unix socket. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import type { UsageReading } from "#agent/ports/machine.ts";
import type { ContainerChange, Runtime, RuntimeContainer, RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { NoSuchPathError } from "#agent/ports/runtime.ts";
import { readDiskSpace } from "../host/measurements/disk-space.ts";
import { groupUsage } from "../host/measurements/process-group-usage.ts";
import { type EngineAbilities, parseInspected, toCreateOptions, toLimits } from "./docker-container.ts";
import { callEngine, callIgnoringStatuses, engineUnreachableError, httpStatusOf } from "./docker-errors.ts";
import { followEvents } from "./docker-events.ts";
import { runInContainer } from "./docker-exec.ts";
import { findImage, removeStoredImage, storedImages } from "./docker-images.ts";
import { openLogs } from "./docker-logs.ts";
import { finishProgress } from "./docker-progress.ts";
import { attach, openExec } from "./docker-session.ts";
import { containersDiskUse, imageDirectory } from "./engine-disk.ts";
import { EnginePulse } from "./engine-pulse.ts";
import { detectEngine } from "./engine-socket.ts";
import {
  canMountImages,
  copyingRuncBytesMin,
  EngineTraits,
  hasCopyingRunc,
  versionProblem,
  weightScale,
} from "./engine-traits.ts";
import { ExecStarts } from "./exec-starts.ts";
import { loadDockerode } from "./load-dockerode.ts";
import { OomKills } from "./oom-kills.ts";
import { mayProtectFromOom } from "./oom-protection.ts";
import { limitPodGroup, removePodGroup } from "./pod-group.ts";

/** Resolves when the engine at `socketPath` answers; throws a `UsageError` that says what to install or start. */
export async function requireEngine(socketPath: string): Promise<void> {
  try {
    await loadDockerode(socketPath).ping();
  } catch (thrown) {
    throw engineUnreachableError(socketPath, thrown);
  }
}

/** The directory for logs of removed containers. Hard links need it on the file system of the engine's logs. */
export async function keptLogsDirectory(socketPath: string): Promise<string> {
  const { DockerRootDir: dataRoot } = await callEngine(() => new EngineTraits(loadDockerode(socketPath)).info());
  return join(dataRoot, "bramble-logs");
}

export function boardAbilities(): EngineAbilities {
  return { isProtective: mayProtectFromOom(), hasIpv6: existsSync("/proc/sys/net/ipv6") };
}

/** Lists and inspects the containers in any state that match `filters`. Skips those that are removed meanwhile. */
export async function listInspected<Container>(
  docker: Dockerode,
  filters: Readonly<Record<string, string[]>>,
  inspect: (id: string) => Promise<Container | undefined>,
): Promise<Container[]> {
  const found = await callEngine(() => docker.listContainers({ all: true, filters }));
  return (await Promise.all(found.map(({ Id }) => inspect(Id)))).filter((container) => container !== undefined);
}

export interface DockerRuntime extends Runtime {
  /** The directory of the engine's containers. */
  dataRoot(): Promise<string>;
}

/** Creates the Docker `Runtime`; the engine need not run yet. Boards use `openRuntime`, which also supports Podman. */
export function dockerRuntime(socketPath: string, oomKills: OomKills = new OomKills()): DockerRuntime {
  const docker = loadDockerode(socketPath);
  const traits = new EngineTraits(docker);
  const starts = new ExecStarts(docker);
  const engine = detectEngine(socketPath);
  const pulse = new EnginePulse(socketPath, engine, () => traits.reachesContainerd());
  const abilities = boardAbilities();

  const inspect = (id: string): Promise<RuntimeContainer | undefined> =>
    callIgnoringStatuses([404], async () =>
      oomKills.withOomFlag(parseInspected(await docker.getContainer(id).inspect())),
    );

  const usage = async (id: string) => {
    const container = await inspect(id);
    return container && groupUsage(container.pid, undefined, container.id);
  };

  /** Pauses or resumes. Errors are ignored if the container is in that state already; engines' statuses differ. */
  const setPaused = async (id: string, isPaused: boolean) => {
    try {
      if (isPaused) await callEngine(() => starts.whenStarted(id));
      await callEngine(() => (isPaused ? docker.getContainer(id).pause() : docker.getContainer(id).unpause()));
    } catch (thrown) {
      const container = await inspect(id);
      if (container?.state === "running" && (container.isPaused ?? false) !== isPaused) throw thrown;
    }
  };

  /** Raises a memory limit that is too low for any container to start. */
  const withUsableMemory = async (resources: RuntimeContainerSpec["resources"]) => {
    if ((resources.memoryBytes ?? Number.POSITIVE_INFINITY) >= copyingRuncBytesMin) return resources;
    const isRaised = hasCopyingRunc(await callEngine(() => traits.version()));
    return isRaised ? { ...resources, memoryBytes: copyingRuncBytesMin } : resources;
  };

  return {
    engine,

    version: () =>
      callEngine(async () => {
        const version = await traits.connect();
        return { name: engine, version: version.Version, problem: versionProblem(version, engine) };
      }),

    ping: (signal) => callEngine(() => pulse.ping(signal)),

    revive: (silentMs) => pulse.resumeOrKill(silentMs),

    keepsContainers: () => callEngine(async () => (await traits.currentInfo()).LiveRestoreEnabled),

    dataRoot: () => callEngine(async () => (await traits.info()).DockerRootDir),

    limitsMemory: () => callEngine(async () => (await traits.info()).MemoryLimit),

    list: (label) => listInspected(docker, { label: [label] }, inspect),

    inspect,

    create: (spec) =>
      callEngine(async () => {
        const options = toCreateOptions({ ...spec, resources: await withUsableMemory(spec.resources) }, abilities);
        try {
          return (await docker.createContainer(options)).id;
        } catch (thrown) {
          const existing = httpStatusOf(thrown) === 409 ? await inspect(spec.name) : undefined;
          if (existing === undefined) throw thrown;
          return existing.id;
        }
      }),

    start: async (id) => {
      oomKills.forget(id);
      await callIgnoringStatuses([304], () => docker.getContainer(id).start());
    },

    async setLogAside(id) {
      const logFile = (await inspect(id))?.logFile;
      if (logFile !== undefined) await (await import("./aside-log.ts")).setLogAside(logFile);
    },

    limitTogether: async (podUid, sandboxPid, resources) =>
      limitPodGroup(
        podUid,
        sandboxPid,
        await withUsableMemory(resources),
        weightScale(await callEngine(() => traits.version())),
      ),

    removeGroup: removePodGroup,

    resize: async (id, resources) => {
      const limits = toLimits(await withUsableMemory(resources));
      const { CgroupVersion: groups, MemoryLimit: isLimited } = await callEngine(() => traits.info());
      if (groups !== "1" && isLimited) requireWithinLimit(await usage(id), limits.Memory);
      await callEngine(() => docker.getContainer(id).update(limits));
    },

    stop: async (id, graceSeconds) => {
      await callIgnoringStatuses([304, 404], () => docker.getContainer(id).stop({ t: Math.ceil(graceSeconds) }));
    },

    pause: (id) => setPaused(id, true),

    resume: (id) => setPaused(id, false),

    remove: async (id) => {
      // 409: someone else is removing it right now.
      await callIgnoringStatuses([404, 409], () => docker.getContainer(id).remove({ force: true, v: true }));
    },

    exec: (id, ...request) => callEngine(() => runInContainer(starts, docker.getContainer(id), ...request)),

    openExec: (id, command, options) => callEngine(() => openExec(starts, engine, id, command, options)),

    attach: (id, options) => callEngine(() => attach(docker, id, options)),

    async *logs(id, options, signal) {
      const logFile = options.isAside === true ? (await inspect(id))?.logFile : undefined;
      if (logFile === undefined) yield* await callEngine(() => openLogs(docker, id, options, signal));
      else yield* (await import("./aside-log.ts")).readAsideLog(logFile, options);
    },

    usage,

    image: (reference) => findImage(docker, reference, () => callEngine(() => traits.info())),

    pull: (reference, abortSignal, credential) =>
      callEngine(async () => {
        const authconfig = credential === undefined ? {} : { authconfig: { ...credential } };
        return finishProgress(await docker.pull(withDefaultTag(reference), { abortSignal, ...authconfig }));
      }),

    mountsImages: () => callEngine(async () => canMountImages(await traits.version())),

    files: (id, signal, directory) => readFiles(docker, id, signal, directory),

    images: () => callEngine(async () => storedImages(docker, await traits.info())),

    removeImage: (image) => callEngine(() => removeStoredImage(docker, image)),

    imageSpace: () => callEngine(async () => readDiskSpace(await imageDirectory(await traits.info()))),

    diskUse: (ids) => callEngine(async () => containersDiskUse(docker, await traits.info(), ids)),

    load: (archive) => callEngine(async () => finishProgress(await docker.loadImage(Readable.from([archive])))),

    events(label, onOpen, onChange, signal) {
      const onEvent = (change: ContainerChange, action: string) => {
        if (action === "oom") oomKills.recordKill(change.id);
        onChange(change);
      };
      const filters = { label: [label], event: ["start", "die", "oom", "destroy"] };
      return callEngine(() => followEvents(docker, filters, onOpen, onEvent, signal));
    },
  };
}

/** Throws if memory use exceeds the new limit. cgroup v1 rejects such a limit, but v2 would kill the container. */
export function requireWithinLimit(usage: UsageReading | undefined, limitBytes: number | undefined): void {
  if (usage === undefined || limitBytes === undefined || usage.memoryBytes <= limitBytes) return;
  throw new Error(
    `the container uses more memory than its new limit of ${limitBytes} bytes: raise the limit, or wait until it uses less`,
  );
}

/** Adds `:latest` to a reference without tag or digest; otherwise the engine would pull every tag. */
function withDefaultTag(reference: string): string {
  const name = reference.slice(reference.lastIndexOf("/") + 1);
  return name.includes(":") || name.includes("@") ? reference : `${reference}:latest`;
}

async function* toBuffers(stream: NodeJS.ReadableStream): AsyncGenerator<Buffer> {
  for await (const chunk of stream) yield Buffer.from(chunk);
}

async function* readFiles(
  docker: Dockerode,
  id: string,
  signal: AbortSignal,
  directory: string | undefined,
): AsyncGenerator<Uint8Array> {
  const container = docker.getContainer(id);
  const archive =
    directory === undefined
      ? await callEngine(() => container.export({ abortSignal: signal }))
      : await callIgnoringStatuses([400, 404], () =>
          container.getArchive({ path: `${directory}/.`, abortSignal: signal }),
        );
  if (archive === undefined) throw new NoSuchPathError(`the image has no directory ${directory}`);
  yield* toBuffers(archive);
}
