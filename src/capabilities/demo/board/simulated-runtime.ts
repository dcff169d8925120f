/**
 * A `Runtime` without containers that follows the rules of a real engine, so that a thousand boards fit into one
 * process.
 */

import type { DiskSpace, DiskUse, UsageReading } from "#agent/ports/machine.ts";
import {
  type ContainerChange,
  type EngineImage,
  type Runtime,
  type RuntimeContainer,
  type RuntimeContainerSpec,
  type RuntimeLogOptions,
  type RuntimeSessionOptions,
  RuntimeUnavailableError,
  type StoredImage,
} from "#agent/ports/runtime.ts";
import { type Clock, kernelNow } from "#lib/clock.ts";
import { type KernelDate, kernelDate, kernelMs } from "#lib/dates.ts";
import { SimulatedLog, SimulatedSession } from "./simulated-output.ts";

interface Simulated {
  spec: RuntimeContainerSpec;
  log: SimulatedLog;
  logAside?: SimulatedLog;
  seen: RuntimeContainer;
}

interface Listener {
  readonly label: string;
  readonly onChange: (change: ContainerChange) => void;
  readonly fail: (reason: Error) => void;
}

interface ExecEnd {
  readonly exitCode: number;
  readonly output: string;
}

export interface SimulatedRuntimeOptions {
  readonly clock: Clock;
  /** Images that exist from the start. `pull` adds others, unless `registry` refuses. */
  readonly images?: readonly string[];
  readonly describeImage?: (name: string) => Partial<EngineImage>;
  readonly registry?: (reference: string) => boolean;
  /** The exit code of a stopped container; 143 by default, as after SIGTERM. */
  readonly endsWith?: (spec: RuntimeContainerSpec) => number;
  /** The exit code of a container that ends right after its start; undefined for one that runs until it is stopped. */
  readonly endsAtOnce?: (spec: RuntimeContainerSpec) => number | undefined;
  /** Whether the image has the container's program; true by default. */
  readonly hasProgram?: (spec: RuntimeContainerSpec) => boolean;
  /** Memory, and disk space besides the image, that a container uses; next to nothing by default. */
  readonly uses?: (container: RuntimeContainer) => { readonly memoryBytes: number; readonly diskBytes: number };
  /** By default each image takes a tenth of the disk, and containers nothing. */
  readonly disk?: {
    readonly sizeBytes: number;
    readonly otherBytes: () => number;
    readonly imageBytes: (name: string) => number;
  };
  readonly mountsImages?: boolean;
  /** True by default. */
  readonly limitsMemory?: boolean;
  /** False for an engine that cannot tell pulled images from loaded ones. */
  readonly recordsOrigins?: boolean;
  readonly exec?: (spec: RuntimeContainerSpec, command: readonly string[]) => ExecEnd | Promise<ExecEnd>;
}

export class SimulatedRuntime implements Runtime {
  readonly engine = "docker";
  readonly #options: SimulatedRuntimeOptions;
  /** With the time of their pull. */
  readonly #images: Map<string, KernelDate>;
  readonly #containers = new Map<string, Simulated>();
  readonly #listeners = new Set<Listener>();
  /** All interactive sessions, in order. */
  readonly sessions: SimulatedSession[] = [];
  /** The limits of pods as a whole. */
  readonly groups = new Map<string, RuntimeContainerSpec["resources"]>();
  #isDown = false;
  #count = 0;

  constructor(options: SimulatedRuntimeOptions) {
    this.#options = options;
    this.#images = new Map(options.images?.map((name) => [name, kernelDate(0)]));
  }

  /** Ends a running container as if its process had exited. */
  exit(id: string, exitCode: number): void {
    const container = this.#containers.get(id);
    if (container?.seen.state !== "running") return;
    container.seen = {
      ...container.seen,
      state: "exited",
      ...(container.seen.isPaused && { isPaused: false }),
      pid: 0,
      exitCode,
      finishedAtMs: kernelNow(this.#options.clock),
    };
    container.log.end();
    this.#tell(container);
  }

  /** Simulates a power loss: all containers have exited, and the engine does not answer. */
  losePower(): void {
    this.goDown();
    for (const [id, { seen }] of this.#containers) if (seen.state === "running") this.exit(id, 255);
  }

  /** The engine stops answering, but the containers keep running. */
  goDown(): void {
    this.#isDown = true;
    for (const { fail } of this.#listeners) fail(new RuntimeUnavailableError("the engine is down"));
    this.#listeners.clear();
  }

  comeBack(): void {
    this.#isDown = false;
  }

  loseImage(reference: string): void {
    this.#images.delete(reference);
  }

  specOf(id: string): RuntimeContainerSpec {
    return this.#find(id).spec;
  }

  get containers(): readonly RuntimeContainer[] {
    return Array.from(this.#containers.values(), ({ seen }) => seen);
  }

  /** Set by a test: the engine keeps its connections open and answers no ping. */
  isFrozen = false;

  async ping(): Promise<void> {
    this.#check();
    if (this.isFrozen) await new Promise(() => {});
  }

  /** The `silentMs` of each call of `revive`. */
  readonly revivals: number[] = [];

  revive(silentMs: number): void {
    this.revivals.push(silentMs);
  }

  async version() {
    this.#check();
    return { name: "simulated", version: "1" };
  }

  async limitsMemory(): Promise<boolean> {
    return this.#options.limitsMemory !== false;
  }

  async limitTogether(podUid: string, _: number, resources: RuntimeContainerSpec["resources"]): Promise<string> {
    this.#check();
    this.groups.set(podUid, resources);
    return podUid;
  }

  async removeGroup(group: string): Promise<void> {
    const isUsed = [...this.#containers.values()].some(({ spec, seen }) => spec.group === group && seen.pid > 0);
    if (!isUsed) this.groups.delete(group);
  }

  async keepsContainers(): Promise<boolean> {
    this.#check();
    return false;
  }

  async list(label: string): Promise<readonly RuntimeContainer[]> {
    this.#check();
    return this.containers.filter(({ labels }) => matches(labels, label));
  }

  async inspect(id: string): Promise<RuntimeContainer | undefined> {
    this.#check();
    return this.#containers.get(id)?.seen;
  }

  async create(spec: RuntimeContainerSpec): Promise<string> {
    this.#check();
    for (const [id, known] of this.#containers) if (known.spec.name === spec.name) return id;
    const image = spec.image.replace(/^sha256:/, "");
    if (!this.#images.has(image)) throw new Error(`No such image: ${spec.image}`);
    this.#count += 1;
    const id = this.#count.toString(16).padStart(64, "0");
    const seen: RuntimeContainer = {
      id,
      labels: spec.labels,
      state: "created",
      pid: 0,
      exitCode: 0,
      outOfMemory: false,
      error: "",
      imageId: `sha256:${image}`,
      createdAtMs: kernelNow(this.#options.clock),
      startedAtMs: undefined,
      finishedAtMs: undefined,
    };
    this.#containers.set(id, { spec, seen, log: new SimulatedLog() });
    return id;
  }

  async start(id: string): Promise<void> {
    const container = this.#find(id);
    if (container.seen.state === "running") return;
    for (const namespace of [container.spec.network, container.spec.ipc, container.spec.pid]) {
      if (typeof namespace === "object" && this.#containers.get(namespace.sandbox)?.seen.state !== "running") {
        throw new Error(`cannot join container ${namespace.sandbox}: it is not running`);
      }
    }
    const startedAtMs = kernelNow(this.#options.clock);
    if (this.#options.hasProgram?.(container.spec) === false) {
      const error = "exec: executable file not found in $PATH";
      const { finishedAtMs = startedAtMs } = container.seen;
      container.seen = { ...container.seen, state: "exited", exitCode: 127, error, finishedAtMs };
      throw new Error(error);
    }
    const earlierMs = kernelMs(container.seen.startedAtMs ?? kernelDate(-1));
    container.seen = {
      ...container.seen,
      state: "running",
      pid: 1000 + this.#count,
      exitCode: 0,
      error: "",
      // Two starts never have the same time, even if a test's clock stands still.
      startedAtMs:
        earlierMs >= kernelMs(startedAtMs) && earlierMs - kernelMs(startedAtMs) < 1
          ? kernelDate(earlierMs + 0.01)
          : startedAtMs,
    };
    container.log.begin();
    this.#tell(container, true);
    const exitCode = this.#options.endsAtOnce?.(container.spec);
    if (exitCode !== undefined) this.exit(id, exitCode);
  }

  async setLogAside(id: string): Promise<void> {
    const container = this.#find(id);
    container.logAside = container.log;
    container.log = new SimulatedLog();
  }

  async resize(id: string, resources: RuntimeContainerSpec["resources"]): Promise<void> {
    const container = this.#find(id);
    container.spec = { ...container.spec, resources: { ...container.spec.resources, ...resources } };
  }

  async stop(id: string, graceSeconds: number): Promise<void> {
    this.#check();
    const container = this.#containers.get(id);
    const asked = (container && this.#options.endsWith?.(container.spec)) ?? 143;
    this.exit(id, graceSeconds > 0 ? asked : 137);
  }

  async pause(id: string): Promise<void> {
    this.#setPaused(id, true);
  }

  async resume(id: string): Promise<void> {
    this.#setPaused(id, false);
  }

  #setPaused(id: string, isPaused: boolean): void {
    this.#check();
    const container = this.#containers.get(id);
    if (container?.seen.state === "running") container.seen = { ...container.seen, isPaused };
  }

  async remove(id: string): Promise<void> {
    this.#check();
    const container = this.#containers.get(id);
    if (container === undefined) return;
    this.#containers.delete(id);
    this.#tell(container);
  }

  /** Tests handle time limits themselves. */
  async exec(id: string, command: readonly string[], _timeoutMs?: number, signal?: AbortSignal): Promise<ExecEnd> {
    const { seen, spec } = this.#find(id);
    if (seen.state !== "running") throw new Error(`Container ${id} is not running`);
    if (seen.isPaused) throw new Error(`Container ${id} is paused`);
    const end = Promise.resolve(this.#options.exec?.(spec, command) ?? { exitCode: 0, output: "" });
    if (signal === undefined) return end;
    signal.throwIfAborted();
    const given = Promise.withResolvers<never>();
    signal.addEventListener("abort", () => given.reject(signal.reason), { once: true });
    return Promise.race([end, given.promise]);
  }

  async openExec(id: string, command: readonly string[], { stdin }: RuntimeSessionOptions): Promise<SimulatedSession> {
    const { output, exitCode } = await this.exec(id, command);
    return this.#sit(new SimulatedSession(output, exitCode, stdin));
  }

  async attach(id: string, { stdin }: RuntimeSessionOptions): Promise<SimulatedSession> {
    if (this.#find(id).seen.state !== "running") throw new Error(`Container ${id} is not running`);
    return this.#sit(new SimulatedSession("", 0, stdin));
  }

  #sit(session: SimulatedSession): SimulatedSession {
    this.sessions.push(session);
    return session;
  }

  /** Lets a container print a line. */
  print(id: string, line: string): void {
    this.#find(id).log.print(line, kernelMs(kernelNow(this.#options.clock)));
  }

  async *logs(id: string, options: RuntimeLogOptions, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const { log, logAside } = this.#find(id);
    yield* (options.isAside === true ? logAside : log)?.read(options, signal) ?? [];
  }

  /** Simulated processes use no CPU time. */
  async usage(id: string): Promise<UsageReading | undefined> {
    this.#check();
    const running = this.#containers.get(id)?.seen.state === "running";
    const container = this.#containers.get(id);
    if (!running || container === undefined) return undefined;
    return { cpuNs: 0, memoryBytes: this.#options.uses?.(container.seen).memoryBytes ?? 1_048_576 };
  }

  async image(reference: string): Promise<EngineImage | undefined> {
    this.#check();
    const name = reference.replace(/^sha256:/, "");
    return this.#images.has(name)
      ? { id: `sha256:${name}`, user: "", ...this.#options.describeImage?.(name) }
      : undefined;
  }

  async pull(reference: string): Promise<void> {
    this.#check();
    if (this.#options.registry?.(reference) === false) throw new Error(`manifest for ${reference} not found`);
    const bytes = this.#options.disk?.imageBytes(reference) ?? 0;
    if (bytes > 0 && (await this.imageSpace()).freeBytes < bytes)
      throw new Error(`failed to register layer: write /layer: no space left on device`);
    this.#images.set(reference, kernelNow(this.#options.clock));
  }

  async mountsImages(): Promise<boolean> {
    return this.#options.mountsImages === true;
  }

  /** The image's name. Real engines return an archive. */
  async *files(id: string): AsyncGenerator<Uint8Array> {
    yield new TextEncoder().encode(this.#find(id).spec.image);
  }

  async images(): Promise<readonly StoredImage[]> {
    this.#check();
    const used = new Set(this.containers.map(({ imageId }) => imageId));
    const isFromRegistry = this.#options.recordsOrigins !== false;
    return Array.from(this.#images, ([name, taggedAtMs]) => {
      const id = `sha256:${name}`;
      const sizeBytes = this.#options.disk?.imageBytes(name) ?? 0;
      return { id, names: [name], sizeBytes, isUsed: used.has(id), isFromRegistry, taggedAtMs };
    });
  }

  async removeImage({ names }: StoredImage): Promise<void> {
    this.#check();
    for (const name of names) this.#images.delete(name);
  }

  async imageSpace(): Promise<DiskSpace> {
    this.#check();
    const { disk } = this.#options;
    if (disk !== undefined) {
      const written = sumOf(Array.from((await this.diskUse()).values(), ({ bytes }) => bytes));
      const usedBytes = disk.otherBytes() + written + sumOf(Array.from(this.#images.keys(), disk.imageBytes));
      return { sizeBytes: disk.sizeBytes, freeBytes: disk.sizeBytes - usedBytes };
    }
    return { sizeBytes: 10, freeBytes: Math.max(0, 10 - this.#images.size) };
  }

  async diskUse(ids?: readonly string[]): Promise<ReadonlyMap<string, DiskUse>> {
    this.#check();
    const { uses } = this.#options;
    const counted = this.containers.filter(({ id }) => ids === undefined || ids.includes(id));
    return new Map(counted.map((one) => [one.id, { bytes: uses?.(one).diskBytes ?? 0, inodes: 0 }]));
  }

  /** An archive is identified by the tag in its manifest. */
  async load(archive: Uint8Array): Promise<void> {
    this.#check();
    const tag = /"RepoTags":\["([^"]+)"\]/.exec(new TextDecoder().decode(archive))?.[1];
    if (tag === undefined) throw new Error("invalid archive: does not contain a manifest");
    this.#images.set(tag, kernelDate(0));
  }

  events(
    label: string,
    onOpen: () => void,
    onChange: (change: ContainerChange) => void,
    signal: AbortSignal,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#isDown) return reject(new RuntimeUnavailableError("the engine is down"));
      const listener: Listener = { label, onChange, fail: reject };
      this.#listeners.add(listener);
      signal.addEventListener("abort", () => {
        this.#listeners.delete(listener);
        resolve();
      });
      onOpen();
    });
  }

  #check(): void {
    if (this.#isDown) throw new RuntimeUnavailableError("the engine is down");
  }

  #find(id: string): Simulated {
    this.#check();
    const container = this.#containers.get(id);
    if (container === undefined) throw new Error(`No such container: ${id}`);
    return container;
  }

  #tell({ seen: { id, labels } }: Simulated, hasStarted = false): void {
    for (const { label, onChange } of this.#listeners) if (matches(labels, label)) onChange({ id, labels, hasStarted });
  }
}

function sumOf(amounts: readonly number[]): number {
  return amounts.reduce((sum, amount) => sum + amount, 0);
}

function matches(labels: Readonly<Record<string, string>>, label: string): boolean {
  const [name = "", ...value] = label.split("=");
  return value.length === 0 ? labels[name] !== undefined : labels[name] === value.join("=");
}
