/** Implements `Runtime` for Podman. It reuses the Docker runtime except where Podman behaves differently. */

import { existsSync, readFileSync } from "node:fs";
import { mkdtempDisposable, readlink, rm, stat, symlink, writeFile } from "node:fs/promises";
import { hostname, tmpdir, uptime } from "node:os";
import { dirname, join } from "node:path";
import type Dockerode from "dockerode";
import { z } from "zod";
import type { DiskUse } from "#agent/ports/machine.ts";
import {
  type ContainerChange,
  InvalidImageNameError,
  type Runtime,
  type RuntimeContainer,
  type RuntimeContainerSpec,
  RuntimeUnavailableError,
} from "#agent/ports/runtime.ts";
import { digestPattern, fullImageName, isImageName } from "#api/rules/images/image-name.ts";
import { kernelDate } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { readAsideLog, setLogAside } from "../docker/aside-log.ts";
import { dial } from "../docker/dial.ts";
import { callEngine, callIgnoringStatuses, httpStatusOf } from "../docker/docker-errors.ts";
import { followEvents } from "../docker/docker-events.ts";
import { boardAbilities, dockerRuntime, listInspected, requireWithinLimit } from "../docker/docker-runtime.ts";
import { linkTarget } from "../docker/engine-socket.ts";
import { loadDockerode } from "../docker/load-dockerode.ts";
import { OomKills } from "../docker/oom-kills.ts";
import { findListeners, listensWithoutClients } from "../host/frozen-process.ts";
import { findProgramFile } from "../host/run-command.ts";
import { directoryUse } from "../host/volumes/directory-use.ts";
import { BareSandboxes, isBareSandbox } from "./bare-sandboxes.ts";
import { freeze, isFrozen, thaw } from "./container-freezer.ts";
import { logBytesLabel, previousLogFile, rotateFullLog } from "./log-rotation.ts";
import { OciCommands } from "./oci-commands.ts";
import { findOciContainer, hasPlainRuntime } from "./oci-container.ts";
import { runnerSuffix } from "./on-demand-script.ts";
import {
  type CreateContext,
  interruptedState,
  type JoinedContainer,
  joinedIds,
  joinsLabel,
  namespacesLink,
  noteFiles,
  type PodmanContainer,
  parsePodmanContainer,
  toResources,
  toSpecGenerator,
  toSysctls,
} from "./podman-container.ts";
import { readPodmanDirectory } from "./podman-directory.ts";
import { changingEvents, PodmanEventLog } from "./podman-event-log.ts";
import { eventLogLink } from "./podman-files.ts";
import { createHealthCheckReader } from "./podman-health-check.ts";
import { findPodmanName, imageNamesForPods, podmanNames } from "./podman-images.ts";
import { readPodmanLog } from "./podman-logs.ts";
import { RememberedLists } from "./remembered-lists.ts";

const createdSchema = z.object({ Id: z.string() });
const conmonSchema = z.object({ State: z.object({ ConmonPid: z.int().optional() }) });
const joinsSchema = z.record(z.string(), z.int());
const callsMax = 4;
const serviceStartMsMax = 10_000;

export interface PodmanOptions {
  /** Reports the removal of a damaged sandbox. Without it, none is removed. */
  readonly onDamage?: (damage: string) => void;
  /** Gets all faults of the commands in containers, whenever they may have changed. */
  readonly onCommandFaults?: (faults: readonly Fault[]) => void;
}

/** The runtime for Podman at `socketPath`, which need not be running yet. */
export function podmanRuntime(
  socketPath: string,
  { onDamage, onCommandFaults = () => {} }: PodmanOptions = {},
): Runtime {
  const oomKills = new OomKills();
  const runtime = dockerRuntime(socketPath, oomKills);
  const docker = loadDockerode(socketPath);
  const readHealthCheck = createHealthCheckReader(docker);
  const abilities = boardAbilities();
  const processLimits = abilities.isProtective ? [] : ownProcessLimits();
  const bootMs = kernelDate(Math.round(Date.now() / 1_000 - uptime()) * 1_000);

  const ownSocketPath = () => linkTarget(socketPath);
  const hasNoClients = () => listensWithoutClients(ownSocketPath());
  const sandboxes = new BareSandboxes(
    {
      records: async () => join(await runtime.dataRoot(), "bramble-sandboxes"),
      mounts: () => join(dirname(ownSocketPath()), "bramble-sandboxes"),
    },
    onDamage,
  );
  const isUnchanged = ({ id, state, pid }: RuntimeContainer) => {
    if (state !== "running") return state === "exited";
    return isBareSandbox(id) ? sandboxes.isRunning(id) : hasProcess(pid);
  };
  const eventLogPath = () => eventLogLink(ownSocketPath());
  const lists = new RememberedLists<PodmanContainer>({ eventLogPath, isQuiet: hasNoClients, isUnchanged });
  const commands = new OciCommands(() => `${ownSocketPath()}${runnerSuffix}`, onCommandFaults);
  /** The first process of each running container, by its id. */
  const pids = new Map<string, number>();
  /** The containers that this process has frozen itself, and that Podman therefore takes for running. */
  const frozen = new Set<string>();
  /** The logs of the running containers, by their ids. */
  const logs = new Map<string, { readonly file: string; readonly bytesMax: number }>();
  /** Ends the event stream if Podman was upgraded, so that the agent connects to the new version. */
  let noticeUpgrade = () => {};

  const forget = (id: string) => {
    pids.delete(id);
    frozen.delete(id);
    logs.delete(id);
    commands.forget(id);
  };
  const rememberLog = ({ id, state, logFile: file, labels }: PodmanContainer) => {
    const bytesMax = Number(labels[logBytesLabel]);
    if (state === "running" && file !== undefined && bytesMax > 0) logs.set(id, { file, bytesMax });
  };

  const inspectOnce = (id: string) =>
    callIgnoringStatuses([404], async () =>
      oomKills.withOomFlag(parsePodmanContainer(await docker.getContainer(id).inspect(), readNote, bootMs)),
    );
  const lacksConmon = (id: string) =>
    callIgnoringStatuses([404], async () => {
      const { ConmonPid } = conmonSchema.parse(await callLibpodApi(docker, "GET", `containers/${id}/json?`, {})).State;
      return ConmonPid !== undefined && !hasProcess(ConmonPid);
    });
  /** Podman learns of a container's end from its conmon. If both were killed, it calls the container running for ever. */
  const inspectInPodman = (id: string) =>
    retryOnRemoval(async () => {
      const container = await inspectOnce(id);
      if (container?.state !== "running" || hasProcess(container.pid) || !(await lacksConmon(id))) return container;
      // conmon may have recorded the end since the first answer.
      const latest = await inspectOnce(id);
      if (latest?.state !== "running" || hasProcess(latest.pid)) return latest;
      return { ...latest, ...interruptedState(latest, bootMs) };
    });
  const withFreezer = (container: PodmanContainer): PodmanContainer =>
    container.state === "running" && isFrozen(container) ? { ...container, isPaused: true } : container;
  const inspectAndRemember = async (id: string) => {
    const container = await inspectInPodman(id);
    if (container?.state === "running") pids.set(container.id, container.pid);
    else forget(id);
    if (container !== undefined) rememberLog(container);
    return container;
  };
  const inspect = (id: string) => inspectAndRemember(id).then((container) => container && withFreezer(container));
  const inspectAny = (id: string) => (isBareSandbox(id) ? sandboxes.inspect(id) : inspect(id));

  /** Asks Podman only about a container that was not seen running, or has ended since. */
  const findRunning = async (id: string) => {
    const find = () => findOciContainer(id, pids.get(id) ?? 0);
    return find() ?? inspectAndRemember(id).then(find);
  };

  const resume = async (id: string) => {
    // A person may have paused it through Podman.
    if (!frozen.has(id)) await runtime.resume(id);
    const container = await findRunning(id);
    if (container !== undefined) await thaw(container);
    frozen.delete(id);
  };

  /** Replaces Podman's generic error with Docker's familiar message if the container is not running. */
  const whileRunning = async <Result>(id: string, attempt: Promise<Result>): Promise<Result> => {
    try {
      return await attempt;
    } catch (thrown) {
      const isRefusal = thrown instanceof Error && httpStatusOf(thrown.cause) !== undefined;
      const container = isRefusal ? await inspect(id) : undefined;
      if (container === undefined || container.state === "running") throw thrown;
      throw new Error("the container is not running", { cause: thrown });
    }
  };

  const prepareJoin = async (id: string, pid?: number): Promise<JoinedContainer> => {
    const container = await inspectAny(id);
    if (container?.state !== "running" || container.pid !== (pid || container.pid))
      throw new Error("cannot join the namespaces of a container that is not running");
    if (container.pid !== 0) await linkNamespaces(container);
    return container;
  };

  const create = async (spec: RuntimeContainerSpec, seccompFile: string | undefined) => {
    const image = await findPodmanName(docker, spec.image);
    if (image === undefined) throw new Error(`No such image: ${spec.image}`);
    const joined = new Map(await Promise.all(joinedIds(spec).map(async (id) => [id, await prepareJoin(id)] as const)));
    const context = { ...abilities, image, joined, seccompFile, processLimits, boardHostname: hostname() };
    try {
      return createdSchema.parse(
        await callLibpodApi(docker, "POST", "containers/create", toSpecGenerator(spec, context)),
      ).Id;
    } catch (thrown) {
      // Podman reports a name conflict with a generic error status.
      const existing = httpStatusOf(thrown) === undefined ? undefined : await inspect(spec.name);
      if (existing === undefined) throw thrown;
      return existing.id;
    }
  };

  return {
    ...runtime,

    // Each container runs under its own conmon, and outlives the service.
    keepsContainers: async () => true,

    // A ping would keep the service running. Without clients, it does not matter whether the service is frozen.
    async ping(signal) {
      noticeUpgrade();
      // The agent pings regularly. A failure is repeated then, and conmon's own limit still protects the disk.
      for (const { file, bytesMax } of logs.values()) void rotateFullLog(file, bytesMax).catch(() => {});
      if (!hasNoClients()) await runtime.ping(signal);
    },

    isUnchanged,

    async list(label) {
      const ask = () => retryOnRemoval(() => listInspected(docker, { label: [label] }, inspectAndRemember));
      const containers = await lists.list(label, ask);
      containers.forEach(rememberLog);
      return [...containers.map(withFreezer), ...(await sandboxes.list(label))];
    },

    usage: (id) => retryOnRemoval(() => runtime.usage(id)),

    inspect: inspectAny,

    async create(spec) {
      if (spec.mayBeBare === true && (await sandboxes.isPermitted()))
        return sandboxes.create(spec, spec.hostname ?? hostname(), toSysctls(spec, abilities));
      return callEngine(() => withSeccompFile(spec.security.seccomp, (file) => create(spec, file)));
    },

    async start(id) {
      if (isBareSandbox(id)) return sandboxes.start(id);
      const container = await inspect(id);
      if (container?.state === "running") return;
      // Check that the joined containers still run: namespaces are joined by process id, which may have been reused.
      const joins = joinsSchema.parse(JSON.parse(container?.labels[joinsLabel] ?? "{}"));
      for (const [joined, pid] of Object.entries(joins)) await prepareJoin(joined, pid);
      if (container?.startedAtMs !== undefined) {
        await writeNote(join(container.directory, noteFiles.earlierEnd), container.recordedEnd);
        // Podman starts nothing while it takes a container whose conmon was killed for running.
        if ((await inspectOnce(id))?.state === "running") await runtime.stop(id, 0).catch(() => {});
      }
      forget(id);
      try {
        await runtime.start(id);
      } catch (thrown) {
        if (container !== undefined)
          await writeNote(join(container.directory, noteFiles.startError), messageOf(thrown));
        throw thrown;
      }
    },

    async setLogAside(id) {
      const logFile = (await inspectAny(id))?.logFile;
      if (logFile !== undefined) await setLogAside(logFile);
    },

    async resize(id, resources) {
      if (await runtime.limitsMemory()) requireWithinLimit(await runtime.usage(id), resources.memoryBytes);
      await callEngine(() => callLibpodApi(docker, "POST", `containers/${id}/update`, toResources(resources)));
    },

    async stop(id, graceSeconds) {
      if (isBareSandbox(id)) return sandboxes.stop(id);
      const container = await inspect(id);
      if (container?.state !== "running") return;
      if (container.isPaused === true) await resume(id);
      await runtime.stop(id, graceSeconds);
    },

    async pause(id) {
      const container = await findRunning(id);
      if (container !== undefined && isFrozen(container)) return;
      if (container !== undefined && hasPlainRuntime(container) && (await freeze(container))) frozen.add(id);
      else await runtime.pause(id);
    },

    resume,

    async remove(id) {
      if (isBareSandbox(id)) return sandboxes.remove(id);
      const remove = () =>
        callLibpodApi(docker, "DELETE", `containers/${id}?`, { force: true, volumes: true, timeout: 0 });
      await retryOnRemoval(() => callIgnoringStatuses([404], remove));
      forget(id);
      lists.forget(id);
    },

    async exec(id, command, timeoutMs, signal, settings = {}) {
      // Only a hook at a container's start or end has no time limit or another user, and Podman runs then anyway.
      const isPlain = Number.isFinite(timeoutMs) && settings.user === undefined;
      const container = isPlain ? await findRunning(id) : undefined;
      const result = container && (await commands.run(container, { ...settings, command, timeoutMs }, signal));
      if (result !== undefined) return result;
      // Starts the service first, so that its start does not count towards the command's time. The command reports failures.
      if (hasNoClients()) await runtime.ping(AbortSignal.timeout(serviceStartMsMax)).catch(() => {});
      return whileRunning(id, runtime.exec(id, command, timeoutMs, signal, settings));
    },

    openExec: (id, command, options) => whileRunning(id, runtime.openExec(id, command, options)),

    async *logs(id, options, signal) {
      const container = await inspect(id);
      if (container === undefined) throw new Error("No such container");
      const hasEnded = async () => !hasProcess(container.pid) && (await inspect(id))?.state !== "running";
      if (container.logFile === undefined) return;
      if (options.isAside === true) yield* readAsideLog(container.logFile, options);
      else yield* readPodmanLog(container.logFile, options, hasEnded, signal);
    },

    // Podman also gives digests to images that were loaded or built, so none is known to be from a registry.
    async image(reference) {
      if (!isImageName(reference) && !digestPattern.test(reference))
        throw new InvalidImageNameError("invalid reference format");
      for (const name of podmanNames(reference)) {
        const image = await runtime.image(name);
        if (image === undefined) continue;
        const { isFromRegistry: _, ...known } = image;
        const healthCheck = await readHealthCheck(image.id);
        return { ...known, ...(healthCheck !== undefined && { healthCheck }) };
      }
      return undefined;
    },

    images: async () =>
      (await runtime.images()).map((image) => ({
        ...image,
        names: image.names.flatMap(imageNamesForPods),
        isFromRegistry: false,
      })),

    async removeImage(image) {
      // Omits the short forms of `localhost` names, which may belong to other images.
      const names = image.names.filter((name) => !name.includes("@") && !image.names.includes(`localhost/${name}`));
      try {
        await runtime.removeImage({ ...image, names: names.map(fullImageName) });
      } catch (thrown) {
        // An image that has gained another name is not removed. Podman 5 reports this as an internal error.
        const left = (await runtime.images()).find(({ id }) => id === image.id)?.names.flatMap(imageNamesForPods) ?? [];
        if (left.every((name) => image.names.includes(name))) throw thrown;
      }
    },

    pull: (reference, signal, credential) => runtime.pull(fullImageName(reference), signal, credential),

    mountsImages: async () => false,

    files: (id, signal, directory) =>
      directory === undefined ? runtime.files(id, signal) : readPodmanDirectory(docker, id, directory, signal),

    async diskUse(ids) {
      const containers = await listInspected(docker, ids === undefined ? {} : { id: [...ids] }, inspect);
      return new Map(await Promise.all(containers.map(async (each) => [each.id, await measureDiskUse(each)] as const)));
    },

    async events(label, onOpen, onChange, signal) {
      // Filters by label here, because Podman 4.3 can match a label only together with its value.
      const onEvent = (change: ContainerChange) => Object.hasOwn(change.labels, label) && onChange(change);
      using log = PodmanEventLog.open(eventLogPath());
      if (log === undefined)
        return callEngine(() => followEvents(docker, { event: changingEvents }, onOpen, onEvent, signal));
      const upgraded = new AbortController();
      const installed = findProgramFile("podman")?.ino;
      noticeUpgrade = () => {
        // A service that still runs has the earlier version.
        if (findProgramFile("podman")?.ino !== installed && findListeners("podman", ownSocketPath()).length === 0)
          upgraded.abort(new RuntimeUnavailableError("Podman was replaced"));
      };
      onOpen();
      await log.follow(onEvent, AbortSignal.any([signal, upgraded.signal]));
      upgraded.signal.throwIfAborted();
    },
  };
}

function hasProcess(pid: number): boolean {
  return existsSync(`/proc/${pid}`);
}

/** A request to Podman's own API, in the oldest version that is supported. `options` are its query if `path` ends with `?`. */
function callLibpodApi(
  docker: Dockerode,
  method: "GET" | "POST" | "DELETE",
  path: string,
  options: object,
): Promise<unknown> {
  const statusCodes = { 200: true, 201: true, 204: true };
  return dial(docker, { path: `/v4.3.0/libpod/${path}`, method, statusCodes, options });
}

/** Points the container's link at its present process. */
async function linkNamespaces(container: JoinedContainer): Promise<void> {
  const link = namespacesLink(container);
  if ((await readlink(link).catch(() => undefined)) === container.namespaces) return;
  await rm(link, { force: true });
  await symlink(container.namespaces, link);
}

function writeNote(path: string, text: string): Promise<void> {
  // A full disk must not prevent a start. Without its note, a container only shows less about its end.
  return writeFile(path, text, { flush: true }).catch(() => {});
}

function readNote(path: string): string {
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

/** Runs `work` with the seccomp profile in a temporary file, which Podman reads while it creates the container. */
async function withSeccompFile<T>(profile: string | undefined, work: (file?: string) => Promise<T>): Promise<T> {
  if (profile === undefined || profile === "unconfined") return work();
  await using directory = await mkdtempDisposable(join(tmpdir(), "bramble-seccomp-"));
  await writeFile(join(directory.path, "profile.json"), profile);
  return await work(join(directory.path, "profile.json"));
}

async function measureDiskUse({ layer, logFile }: PodmanContainer): Promise<DiskUse> {
  const own = layer === undefined ? { bytes: 0, inodes: 0 } : await directoryUse(layer);
  const paths = logFile === undefined ? [] : [logFile, previousLogFile(logFile)];
  const files = (await Promise.all(paths.map((path) => stat(path).catch(() => [])))).flat();
  return { bytes: files.reduce((sum, { size }) => sum + size, own.bytes), inodes: own.inodes + files.length };
}

/** This process's hard limits for open files and processes. Podman lowers its process limit to the kernel's maximum. */
function ownProcessLimits(): CreateContext["processLimits"] {
  const table = readFileSync("/proc/self/limits", "utf8");
  const own = (row: string) => Number(new RegExp(`^Max ${row} +\\S+ +(\\d+)`, "m").exec(table)?.[1] ?? "Infinity");
  const nproc = Math.min(own("processes"), Number(readFileSync("/proc/sys/kernel/pid_max", "utf8")));
  return Object.entries({ nofile: own("open files"), nproc }).map(([type, hard]) => ({ type, soft: hard, hard }));
}

/**
 * Retries a call after status 500. Podman returns that if a container is removed during a read, and at the first attempt to
 * remove one whose conmon was killed.
 */
async function retryOnRemoval<Answer>(call: () => Promise<Answer>): Promise<Answer> {
  for (let calls = 1; ; calls += 1) {
    try {
      return await call();
    } catch (thrown) {
      if (calls === callsMax || !(thrown instanceof Error) || httpStatusOf(thrown.cause) !== 500) throw thrown;
    }
  }
}
