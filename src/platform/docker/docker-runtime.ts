/** The `Runtime` port on a Docker engine behind its Unix socket. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import type { UsageReading } from "../../agent/ports/machine.ts";
import type {
  ContainerChange,
  Runtime,
  RuntimeContainer,
  RuntimeContainerSpec,
  RuntimeLogOptions,
} from "../../agent/ports/runtime.ts";
import { NoSuchPathError } from "../../agent/ports/runtime.ts";
import { readDiskSpace } from "../host/measurements/disk-space.ts";
import { groupUsage } from "../host/measurements/process-group-usage.ts";
import { type EngineAbilities, parseInspected, toCreateOptions, toLimits } from "./docker-container.ts";
import { asking, engineMissing, statusOf, unlessStatus } from "./docker-errors.ts";
import { followEvents } from "./docker-events.ts";
import { runInside } from "./docker-exec.ts";
import { findImage, removeStoredImage, storedImages } from "./docker-images.ts";
import { openLogs } from "./docker-logs.ts";
import { finishProgress } from "./docker-progress.ts";
import { attach, openExec } from "./docker-session.ts";
import { containersDiskUse, imageDirectory } from "./engine-disk.ts";
import { EnginePulse } from "./engine-pulse.ts";
import { engineAt } from "./engine-socket.ts";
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
    throw engineMissing(socketPath, thrown);
  }
}

/** The directory for logs of removed containers. Hard links need it on the file system of the engine's logs. */
export async function keptLogsDirectory(socketPath: string): Promise<string> {
  const { DockerRootDir: dataRoot } = await asking(() => new EngineTraits(loadDockerode(socketPath)).info());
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
  const found = await asking(() => docker.listContainers({ all: true, filters }));
  return (await Promise.all(found.map(({ Id }) => inspect(Id)))).filter((container) => container !== undefined);
}

/** The engine at `socketPath`, which need not run yet. Boards use `openRuntime`, which also supports Podman. */
export function dockerRuntime(socketPath: string, oomKills: OomKills = new OomKills()): Runtime {
  const docker = loadDockerode(socketPath);
  const traits = new EngineTraits(docker);
  const starts = new ExecStarts(docker);
  const engine = engineAt(socketPath);
  const pulse = new EnginePulse(socketPath, engine);
  const abilities = boardAbilities();

  const inspect = (id: string): Promise<RuntimeContainer | undefined> =>
    unlessStatus([404], async () => oomKills.marked(parseInspected(await docker.getContainer(id).inspect())));

  const usage = async (id: string) => {
    const container = await inspect(id);
    return container && groupUsage(container.pid, undefined, container.id);
  };

  /** Engines refuse a redundant pause or resume with different statuses, so the container's state decides. */
  const setPaused = async (id: string, isPaused: boolean) => {
    try {
      if (isPaused) await asking(() => starts.settled(id));
      await asking(() => (isPaused ? docker.getContainer(id).pause() : docker.getContainer(id).unpause()));
    } catch (thrown) {
      const container = await inspect(id);
      if (container?.state === "running" && (container.isPaused ?? false) !== isPaused) throw thrown;
    }
  };

  /** Raises a memory limit that is too low for any container to start. */
  const startable = async (resources: RuntimeContainerSpec["resources"]) => {
    if ((resources.memoryBytes ?? Number.POSITIVE_INFINITY) >= copyingRuncBytesMin) return resources;
    const isRaised = hasCopyingRunc(await asking(() => traits.version()));
    return isRaised ? { ...resources, memoryBytes: copyingRuncBytesMin } : resources;
  };

  return {
    engine,

    version: () =>
      asking(async () => {
        const version = await traits.connect();
        return { name: engine, version: version.Version, problem: versionProblem(version, engine) };
      }),

    ping: (signal) => asking(() => pulse.ping(signal)),

    revive: (silentMs) => pulse.revive(silentMs),

    keepsContainers: () => asking(async () => (await traits.currentInfo()).LiveRestoreEnabled),

    limitsMemory: () => asking(async () => (await traits.info()).MemoryLimit),

    list: (label) => listInspected(docker, { label: [label] }, inspect),

    inspect,

    create: (spec) =>
      asking(async () => {
        const options = toCreateOptions({ ...spec, resources: await startable(spec.resources) }, abilities);
        try {
          return (await docker.createContainer(options)).id;
        } catch (thrown) {
          const existing = statusOf(thrown) === 409 ? await inspect(spec.name) : undefined;
          if (existing === undefined) throw thrown;
          return existing.id;
        }
      }),

    start: async (id) => {
      await unlessStatus([304], () => docker.getContainer(id).start());
    },

    limitTogether: async (podUid, sandboxPid, resources) =>
      limitPodGroup(podUid, sandboxPid, await startable(resources), weightScale(await asking(() => traits.version()))),

    removeGroup: removePodGroup,

    resize: async (id, resources) => {
      const limits = toLimits(await startable(resources));
      const { CgroupVersion: groups, MemoryLimit: isLimited } = await asking(() => traits.info());
      if (groups !== "1" && isLimited) requireWithinLimit(await usage(id), limits.Memory);
      await asking(() => docker.getContainer(id).update(limits));
    },

    stop: async (id, graceSeconds) => {
      await unlessStatus([304, 404], () => docker.getContainer(id).stop({ t: Math.ceil(graceSeconds) }));
    },

    pause: (id) => setPaused(id, true),

    resume: (id) => setPaused(id, false),

    remove: async (id) => {
      // 409: someone else is removing it right now.
      await unlessStatus([404, 409], () => docker.getContainer(id).remove({ force: true, v: true }));
    },

    exec: (id, command, timeoutMs, signal) => asking(() => runInside(starts, id, command, timeoutMs, signal)),

    openExec: (id, command, options) => asking(() => openExec(starts, id, command, options)),

    attach: (id, options) => asking(() => attach(docker, id, options)),

    logs: (id, options, signal) => readLogs(docker, id, options, signal),

    usage,

    image: (reference) => findImage(docker, reference, () => asking(() => traits.info())),

    pull: (reference, abortSignal, credential) =>
      asking(async () => {
        const authconfig = credential === undefined ? {} : { authconfig: { ...credential } };
        return finishProgress(await docker.pull(withTag(reference), { abortSignal, ...authconfig }));
      }),

    mountsImages: () => asking(async () => canMountImages(await traits.version())),

    files: (id, signal, directory) => readFiles(docker, id, signal, directory),

    images: () => asking(async () => storedImages(docker, await traits.info())),

    removeImage: (image) => asking(() => removeStoredImage(docker, image)),

    imageSpace: () => asking(async () => readDiskSpace(await imageDirectory(await traits.info()))),

    diskUse: (ids) => asking(async () => containersDiskUse(docker, await traits.info(), ids)),

    load: (archive) => asking(async () => finishProgress(await docker.loadImage(Readable.from([archive])))),

    events(label, onOpen, onChange, signal) {
      const onEvent = (change: ContainerChange, action: string) => {
        if (action === "oom") oomKills.note(change.id);
        onChange(change);
      };
      const filters = { label: [label], event: ["start", "die", "oom", "destroy"] };
      return asking(() => followEvents(docker, filters, onOpen, onEvent, signal));
    },
  };
}

/** cgroup v1 refuses a memory limit below what is in use. cgroup v2 accepts it, and kills the container. */
export function requireWithinLimit(usage: UsageReading | undefined, limitBytes: number | undefined): void {
  if (usage === undefined || limitBytes === undefined || usage.memoryBytes <= limitBytes) return;
  throw new Error(
    `the container uses more memory than its new limit of ${limitBytes} bytes: raise the limit, or wait until it uses less`,
  );
}

/** A reference without tag or digest means `latest`; the engine would pull every tag of it. */
function withTag(reference: string): string {
  const name = reference.slice(reference.lastIndexOf("/") + 1);
  return name.includes(":") || name.includes("@") ? reference : `${reference}:latest`;
}

async function* buffersOf(stream: NodeJS.ReadableStream): AsyncGenerator<Buffer> {
  for await (const chunk of stream) yield Buffer.from(chunk);
}

async function* readLogs(
  docker: Dockerode,
  id: string,
  options: RuntimeLogOptions,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  yield* await asking(() => openLogs(docker, id, options, signal));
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
      ? await asking(() => container.export({ abortSignal: signal }))
      : await unlessStatus([400, 404], () => container.getArchive({ path: `${directory}/.`, abortSignal: signal }));
  if (archive === undefined) throw new NoSuchPathError(`the image has no directory ${directory}`);
  yield* buffersOf(archive);
}
