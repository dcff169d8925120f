/** Gives Devices to the board's containers: checks each pod's permission, reserves devices, and handles hotplugging. */
import { join } from "node:path";
import { z } from "zod";
import type { BoardContext } from "#agent/board-context.ts";
import type { ContainerAdditions } from "#agent/pod/container-spec.ts";
import type { Problem } from "#agent/pod/container-status.ts";
import { findLatestContainer, label, type ObservedPod, type PodContainer } from "#agent/pod/observed-pod.ts";
import type { ContainerVerdict, ContainerVerdicts } from "#agent/pod/plan.ts";
import { hasFinished } from "#agent/pod/progress.ts";
import { restartPolicyOf } from "#agent/pod/restart.ts";
import { StepError } from "#agent/pod/step-error.ts";
import type { Runtime, RuntimeContainer, RuntimeDevice } from "#agent/ports/runtime.ts";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { messageOf } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { explainDeviceRefusal } from "../contract/device-access.ts";
import { checkDevicePath, devicePathAnnotation } from "../contract/device-names.ts";
import { devicesOfContainer, devicesOfPod } from "../contract/pod-devices.ts";
import { DeviceWatch } from "./device-watch.ts";
import { filesForContainer, type GivenFile } from "./match.ts";
import { type DeviceUse, planNextContainer, planRunningContainer } from "./plan.ts";
import type { DeviceFiles } from "./ports.ts";
import {
  configProblem,
  deniedMessage,
  deviceInUseProblem,
  deviceMissingProblem,
  pathConflictProblem,
  repeatedResetProblem,
  repluggedMessage,
  toEventReason,
  unpluggedMessage,
} from "./problems.ts";

/** A short grace period for stopping a container that has lost its device, because its replacement waits. */
const graceSecondsMax = 2;

/** The container label that lists the container's device files, as JSON. */
const devicesLabel = "bramble.io/devices";

const givenFileSchema = z.object({
  target: z.string(),
  path: z.string(),
  number: z.string(),
  instance: z.string(),
  group: z.number(),
});
/** The schema of the container label that records the container's device files and reset count. */
const recordSchema = z.object({ resets: z.number(), given: z.array(z.tuple([z.string(), z.array(givenFileSchema)])) });

interface PodDevicesOptions extends BoardContext {
  readonly podsDirectory: string;
  readonly runtime: Runtime;
  /** Makes the agent reconcile the pod again. */
  readonly wake: (uid: string) => void;
}

interface PodState {
  /** The Devices that are reserved for the pod. */
  readonly held: Set<string>;
  /** By container name: how many device resets in a row to record on its next container. */
  readonly resets: Map<string, number>;
  /** The last warning about each container. */
  readonly warnings: Map<string, string>;
}

export class DeviceWork {
  readonly #options: PodDevicesOptions;
  readonly #files: DeviceFiles;
  readonly #watch: DeviceWatch;
  readonly #loop: PartLoop;
  /** The state of each pod, by uid. */
  readonly #pods = new Map<string, PodState>();
  #isAdopted = false;

  constructor(options: PodDevicesOptions, files: DeviceFiles) {
    this.#options = options;
    this.#files = files;
    this.#watch = new DeviceWatch({
      clock: options.clock,
      files,
      objects: () => options.desired.slice.value.objects.filter(({ kind }) => kind === "Device"),
      isWanted: (name) => this.#pods.values().some(({ held }) => held.has(name)),
      onAmounts: (amounts) => options.reporter.node.setResources(amounts),
      onChange: () => this.#wakePods(),
    });
    this.#loop = new PartLoop(this.#watch, options);
  }

  sliceChanged(): void {
    this.#loop.wake();
  }

  stop(): Promise<void> {
    return this.#loop.stop();
  }

  /** Releases the pod's devices for other pods. Call this after the pod is completely removed. */
  forget(uid: string): void {
    if (this.#pods.delete(uid)) this.#wakePods();
  }

  async checkContainers(pod: Pod, observed: ObservedPod): Promise<ContainerVerdicts> {
    await this.#restoreReservations();
    const verdicts = new Map<string, ContainerVerdict>();
    // A pod without a sandbox may be waiting for another pod to end, which needs the device until then.
    if (hasFinished(pod, observed) || observed.sandboxes.length === 0) {
      if (observed.containers.every(({ state }) => state !== "running")) this.forget(observed.uid);
      return verdicts;
    }
    this.#ensurePodState(observed.uid);
    await this.#watch.refresh();
    const roles = [["init", pod.spec.initContainers ?? []] as const, ["app", pod.spec.containers] as const];
    for (const [role, containers] of roles)
      for (const container of containers.filter((one) => devicesOfContainer(one).length > 0)) {
        const last = findLatestContainer(observed, role, container.name);
        // Skips a container that has completed, unless the pod has started again in a new sandbox.
        const isDone =
          last?.state === "exited" && last.exitCode === 0 && restartPolicyOf(pod, container, role) !== "Always";
        if (isDone && last.sandboxId === observed.sandboxes[0]?.id) continue;
        const verdict =
          last?.state === "running"
            ? await this.#checkRunningContainer(pod, container, last)
            : this.#checkContainerStart(pod, container, last);
        if (verdict !== undefined) verdicts.set(container.name, verdict);
      }
    return verdicts;
  }

  /** Prepares the container's device files, groups and label. Throws `StepError` if a device is unavailable. */
  async prepareDevices(pod: Pod, container: Container): Promise<ContainerAdditions> {
    await this.#watch.refresh();
    const problem = this.#findStartProblem(pod, container);
    if (problem !== undefined) throw new StepError(problem.reason, problem.message);
    const uid = pod.metadata.uid ?? "";
    const given = devicesOfContainer(container).map((name) => [name, this.#listDeviceFiles(pod, name)] as const);
    const directory = join(this.#options.podsDirectory, uid, "devices");
    const devices = [] as RuntimeDevice[];
    const groups = new Set<string>();
    for (const file of given.flatMap(([, files]) => files)) {
      const copy = await this.#files.copy(file, directory).catch((thrown: unknown) => {
        this.#options.log.warn("cannot copy a device file, passing its group instead", { error: messageOf(thrown) });
      });
      if (copy === undefined && file.group !== 0) groups.add(`${file.group}`);
      devices.push({ source: copy ?? file.path, target: file.target, readOnly: false });
    }
    const resets = this.#ensurePodState(uid).resets.get(container.name) ?? 0;
    return { devices, groups: [...groups], labels: { [devicesLabel]: JSON.stringify({ resets, given }) } };
  }

  /** After a restart of the agent, reads from the engine which container has which device. */
  async #restoreReservations(): Promise<void> {
    if (this.#isAdopted) return;
    const containers = await this.#options.runtime.list(devicesLabel);
    if (this.#isAdopted) return;
    this.#isAdopted = true;
    for (const container of containers.filter(({ state }) => state === "running"))
      for (const [name] of readDevicesLabel(container).given)
        this.#ensurePodState(container.labels[label.uid] ?? "").held.add(name);
  }

  async #checkRunningContainer(
    pod: Pod,
    container: Container,
    running: PodContainer,
  ): Promise<ContainerVerdict | undefined> {
    const isRestarted = restartPolicyOf(pod, container, running.role) === "Always";
    // Kills a container that is not always restarted: a clean exit on SIGTERM would count as success.
    const fullSeconds = isRestarted ? pod.spec.terminationGracePeriodSeconds : 0;
    // Checks only the devices that the container's label records.
    for (const [name, given] of readDevicesLabel(running).given) {
      if (this.#findRefusalReason(pod, name) !== undefined)
        return { type: "stop", message: deniedMessage(container.name), graceSeconds: fullSeconds };
      const use = this.#buildDeviceUse(pod, name, running, given);
      const rivals = this.#watch.get(name)?.match.rivals ?? [];
      const isIntact = given.every((file) =>
        rivals.some((one) => one.path === file.path && one.instance === file.instance),
      );
      const decision = planRunningContainer({
        ...use,
        isIntact,
        isRestarted,
        isNumberTaken: await this.#isNumberTaken(use),
      });
      const graceSeconds = Math.min(fullSeconds, graceSecondsMax);
      if (decision === "replaced") return { type: "stop", message: unpluggedMessage(container.name), graceSeconds: 0 };
      if (decision === "unplugged") return { type: "stop", message: unpluggedMessage(container.name), graceSeconds };
      if (decision === "replugged") return { type: "stop", message: repluggedMessage(container.name), graceSeconds };
      if (decision === "giveUp") this.#warnOnce(pod, container, repeatedResetProblem(name));
    }
    return undefined;
  }

  async #isNumberTaken({ given, current }: DeviceUse): Promise<boolean> {
    const lost = given.filter(({ number }) => current.every((file) => file.number !== number));
    if (lost.length === 0 || !this.#files.isSettled()) return false;
    const contents = await Promise.all(lost.map(({ path }) => this.#files.read(path)));
    return contents.some((content, index) => content.type === "file" && content.file.number === lost[index]?.number);
  }

  #checkContainerStart(pod: Pod, container: Container, ended: PodContainer | undefined): ContainerVerdict | undefined {
    const problem = this.#findStartProblem(pod, container);
    const { resets, warnings } = this.#ensurePodState(pod.metadata.uid ?? "");
    if (problem !== undefined) {
      // Wakes the device watcher, which checks more often while a pod waits.
      if (!warnings.has(container.name)) this.#loop.wake();
      this.#warnOnce(pod, container, problem);
      return { type: "wait", problem };
    }
    warnings.delete(container.name);
    if (ended === undefined) return undefined;
    const successor = planNextContainer(
      readDevicesLabel(ended).given.map(([name, given]) => this.#buildDeviceUse(pod, name, ended, given)),
    );
    resets.set(container.name, successor.resets);
    return successor.isAtOnce ? { type: "startAtOnce" } : undefined;
  }

  #findStartProblem(pod: Pod, container: Container): Problem | undefined {
    const refusal = devicesOfPod(pod.spec)
      .map((name) => this.#findRefusalReason(pod, name))
      .find(Boolean);
    if (refusal !== undefined) return configProblem(refusal);
    const busy = this.#reserveDevices(pod);
    if (busy !== undefined) return busy;
    const names = devicesOfContainer(container);
    for (const name of names) {
      const device = this.#watch.get(name);
      if (device?.match.files.size === 0)
        return deviceMissingProblem(name, device.spec, device.match, this.#options.node);
    }
    const targets = names.flatMap((name) => this.#listDeviceFiles(pod, name).map(({ target }) => target));
    const twice = targets.find((target, index) => targets.indexOf(target) !== index);
    return twice === undefined ? undefined : pathConflictProblem(twice);
  }

  #findRefusalReason({ metadata: { namespace = "", annotations } }: Pod, name: string): string | undefined {
    const spec = this.#watch.get(name)?.spec;
    if (spec === undefined)
      return `the board ${this.#options.node} has no Device ${name}: see "bramble devices" for the Devices and their boards, and "bramble devices name" to add one`;
    const path = ownValue(annotations, devicePathAnnotation(name));
    const wrong = path === undefined ? undefined : checkDevicePath(path);
    return (
      explainDeviceRefusal(name, spec, namespace) ?? (wrong && `the annotation ${devicePathAnnotation(name)} ${wrong}`)
    );
  }

  /** Reserves all Devices of the pod or none, so that two pods never wait for each other. */
  #reserveDevices(pod: Pod): Problem | undefined {
    const own = this.#ensurePodState(pod.metadata.uid ?? "");
    const names = devicesOfPod(pod.spec);
    const isBusy = (name: string) =>
      !own.held.has(name) &&
      !this.#watch.get(name)?.spec.shared &&
      this.#pods.values().some(({ held }) => held.has(name));
    const busy = names.find(isBusy);
    if (busy !== undefined) return deviceInUseProblem(busy, this.#options.node);
    for (const name of names) own.held.add(name);
    return undefined;
  }

  #listDeviceFiles({ metadata }: Pod, name: string): readonly GivenFile[] {
    const device = this.#watch.get(name);
    return device === undefined
      ? []
      : filesForContainer(device.match, ownValue(metadata.annotations, devicePathAnnotation(name)));
  }

  #buildDeviceUse(pod: Pod, name: string, container: PodContainer, given: readonly GivenFile[]): DeviceUse {
    const device = this.#watch.get(name);
    return {
      given,
      current: this.#listDeviceFiles(pod, name),
      departure: device && this.#watch.lastDeparture(device),
      startedAtMs: container.startedAtMs ?? container.createdAtMs,
      resets: readDevicesLabel(container).resets,
    };
  }

  #warnOnce(pod: Pod, { name }: Container, problem: Problem): void {
    const { message } = problem;
    const { warnings } = this.#ensurePodState(pod.metadata.uid ?? "");
    if (warnings.get(name) === message) return;
    warnings.set(name, message);
    this.#options.reporter.events.record(pod, "Warning", toEventReason(problem), message, name);
  }

  #ensurePodState(uid: string): PodState {
    return this.#pods.getOrInsertComputed(uid, () => ({ held: new Set(), resets: new Map(), warnings: new Map() }));
  }

  #wakePods(): void {
    for (const uid of this.#pods.keys()) this.#options.wake(uid);
  }
}

function readDevicesLabel({ labels }: RuntimeContainer): z.infer<typeof recordSchema> {
  return jsonAs(recordSchema, labels[devicesLabel]) ?? { resets: 0, given: [] };
}
