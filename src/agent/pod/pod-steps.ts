/** Carries out the steps that `planPod` has decided on. Each step can be interrupted and repeated. */

import { constants } from "node:fs";
import { open, readFile, rm } from "node:fs/promises";
import { join, relative } from "node:path";
import type { Container } from "#api/kinds/container.ts";
import { hostPortsOf } from "#api/kinds/host-ports.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { messageOf } from "#lib/errors.ts";
import type { AgentContext } from "../agent-context.ts";
import { ensurePauseImage } from "../pause-image/pause-image.ts";
import { pauseImage } from "../pause-image/pause-name.ts";
import type { NetworkPod } from "../ports/network.ts";
import { engineIdOf, type Runtime, type RuntimeMount, RuntimeUnavailableError } from "../ports/runtime.ts";
import { makeDirectories } from "../volumes/make-path.ts";
import { prepareVolume } from "../volumes/prepare-volume.ts";
import { removeSubPathMountPoints } from "../volumes/sub-path.ts";
import { applyFsGroup } from "../volumes/volume-group.ts";
import { containerLimits, podLimits } from "./container-limits.ts";
import { localSeccompProfile } from "./container-security.ts";
import { type ContainerAdditions, type ContainerContext, containerSpec, sandboxSpec } from "./container-spec.ts";
import { createAndStart, startAgainOrNew, withFailureReason } from "./create-and-start.ts";
import { buildEnvironment } from "./environment.ts";
import type { LocalImage } from "./image.ts";
import { label, type PodContainer } from "./observed-pod.ts";
import type { PodStep } from "./plan.ts";
import {
  describeOmittedEntries,
  hasOwnHostname,
  hasOwnHosts,
  hostsFile,
  podHostname,
  resolvConf,
} from "./pod-files.ts";
import type { StartingContainer } from "./pod-hooks.ts";
import { ensurePodImage } from "./pod-image.ts";
import { devicesOf, podDirectory, podFieldValues, prepareMounts, volumeContext } from "./pod-mounts.ts";
import { runHook } from "./run-hook.ts";
import { configError, StepError } from "./step-error.ts";

type Step<Type extends PodStep["type"]> = Extract<PodStep, { readonly type: Type }>;

/** Creates or updates the pod's directory, its `resolv.conf` and its volumes. Throws `StepError` (`FailedMount`). */
export async function prepareFiles(pod: Pod, context: AgentContext, signal?: AbortSignal): Promise<void> {
  const directory = podDirectory(pod.metadata.uid ?? "", context);
  // Only root may enter, because the volumes below may hold secrets.
  await makeDirectories(context.podsDirectory, 0o700);
  await makeDirectories(join(directory, "volumes"));
  await writeIfChanged(join(directory, "resolv.conf"), resolvConf(applyNameHooks(pod, context), context.board()));
  for (const hooks of context.hooks) await hooks.checkVolumes?.(pod);
  for (const volume of pod.spec.volumes ?? [])
    await prepareVolume(
      pod,
      findLatestByName(findLatestPod(pod, context).spec.volumes ?? [], volume),
      context.slice(),
      podFieldValues(pod, context),
      volumeContext(pod, context, signal),
    ).catch((thrown: unknown) => {
      const isOther = thrown instanceof StepError && thrown.reason !== "FailedMount";
      if (isOther || thrown instanceof RuntimeUnavailableError || signal?.aborted === true) throw thrown;
      // The same message as a kubelet's.
      const message = `MountVolume.SetUp failed for volume "${volume.name}" : ${messageOf(thrown)}`;
      const facts = thrown instanceof StepError && { isPassing: thrown.isPassing, needs: thrown.needs };
      throw new StepError("FailedMount", message, { cause: thrown, ...facts });
    });
}

/**
 * Returns the pod as the slice has it now. A voter may rename the ConfigMaps and Secrets of a pod during a step, and the
 * slice then has them only under their new names.
 */
function findLatestPod(pod: Pod, context: AgentContext): Pod {
  return context.slice().pods.get(pod.metadata.uid ?? "") ?? pod;
}

function findLatestByName<T extends { readonly name: string }>(latest: readonly T[], earlier: T): T {
  return latest.find(({ name }) => name === earlier.name) ?? earlier;
}

interface SandboxStart {
  /** The sandbox to start again. */
  readonly ended: PodContainer | undefined;
  readonly attempt: number;
  /** How often in a row the step has failed. */
  readonly failures: number;
}

/** Assigns the pod's address and starts the sandbox, which holds the pod's namespaces. Returns its id. */
export async function createSandbox(pod: Pod, start: SandboxStart, context: AgentContext): Promise<string> {
  const { ended, attempt, failures } = start;
  const uid = pod.metadata.uid ?? "";
  const address = pod.spec.hostNetwork === true ? undefined : assignAddress(uid, context);
  for (const message of describeOmittedEntries(pod)) context.events.record(pod, "Warning", "DNSConfigForming", message);
  await writeHostsFile(pod, context);
  await applyFsGroup(pod, context.slice(), volumeContext(pod, context), (volume, reason) =>
    context.log.warn("cannot set the pod's fsGroup on a volume", { pod: uid, volume, reason }),
  );
  const { runtime, arch, starts } = context;
  const spec = sandboxSpec(applyNameHooks(pod, context), address, attempt);
  // The doctor's pods run the pause image, and a bare sandbox would not restore it.
  if (pod.spec.containers.some(({ image }) => image === pauseImage)) await ensurePauseImage(runtime, arch);
  const startNew = async () => {
    const id = await runtime.create(spec).catch(async () => {
      // Restore the pause image and retry, because a user may have pruned it with the other unused images.
      await ensurePauseImage(runtime, arch);
      return runtime.create(spec);
    });
    await runtime.start(id);
    return id;
  };
  if (ended === undefined) return starts.run(startNew);
  // A sandbox that was restarted by hand still runs, and the pod's rules may still lead to the former namespace.
  await context.network.detach(uid);
  if (ended.state === "running") await runtime.stop(ended.id, 0);
  // The shim was chosen when the sandbox was created.
  const { [label.shim]: _, ...labels } = spec.labels;
  return starts.run(() => startAgainOrNew({ ...spec, labels, continues: ended.id }, failures, startNew, runtime));
}

/** Writes the pod's `/etc/hosts`. A pod with its own network must have its address already. */
export async function writeHostsFile(pod: Pod, context: AgentContext): Promise<void> {
  const named = applyNameHooks(pod, context);
  if (!hasOwnHosts(named)) return;
  const uid = pod.metadata.uid ?? "";
  const boardHosts = pod.spec.hostNetwork === true ? await readFile("/etc/hosts", "utf8").catch(() => "") : "";
  const text = hostsFile(named, context.addresses.addressOf(uid), boardHosts);
  await writeIfChanged(join(podDirectory(uid, context), "hosts"), text);
}

function applyNameHooks(pod: Pod, { hooks }: AgentContext): Pod {
  return hooks.reduce((changed, each) => each.changeNames?.(changed) ?? changed, pod);
}

function assignAddress(uid: string, context: AgentContext): string {
  const podCidr = context.slice().node(context.node)?.spec.podCIDR;
  if (podCidr === undefined) throw new StepError("NetworkNotReady", "this board has no range of pod addresses yet");
  const address = context.addresses.assign(uid, podCidr);
  if (address === undefined) throw new StepError("NetworkNotReady", `all addresses of ${podCidr} are in use`);
  return address;
}

export async function attachNetwork(pod: Pod, sandbox: PodContainer, context: AgentContext): Promise<void> {
  if (sandbox.address === undefined) throw new StepError("NetworkNotReady", "the sandbox has no address");
  context.onPodAddressed();
  const networkPod = toNetworkPod(pod, sandbox, sandbox.address);
  const kept = await context.network.attach(networkPod);
  for (const hooks of context.hooks) await hooks.networkAttached?.(pod, networkPod);
  if (kept.length === 0) return;
  const message = `these host ports are reserved for the board and are not routed to the pod: ${kept.join(", ")}`;
  context.events.record(pod, "Warning", "HostPortNotLed", message);
}

/** Keeps the packet rules of a pod that is still connected after a restart of the agent. */
export function adoptNetwork(pod: Pod, sandbox: PodContainer | undefined, { network }: AgentContext): void {
  if (sandbox?.address === undefined || !network.isAttached(pod.metadata.uid ?? "")) return;
  network.adopt(toNetworkPod(pod, sandbox, sandbox.address));
}

function toNetworkPod(pod: Pod, sandbox: PodContainer, address: string): NetworkPod {
  const { uid = "", namespace } = pod.metadata;
  return { uid, namespace, netns: sandbox.networkPath ?? sandbox.pid, address, hostPorts: hostPortsOf(pod) };
}

/** Starts one container and returns its id. Throws `StepError` with the reason for the pod's status. */
export async function startContainer(
  pod: Pod,
  step: Step<"startContainer"> & { readonly failures: number },
  context: AgentContext,
  signal: AbortSignal,
  onBytes: () => void,
): Promise<string> {
  const { runtime, events } = context;
  const { container } = step;
  const image =
    (await findLastingImage(step, runtime)) ??
    (await ensurePodImage(pod, container, { isRestart: step.attempt > 0, onBytes }, context, signal));
  events.record(pod, "Normal", "Pulled", image.message, container.name);
  const { initContainers = [], containers } = findLatestPod(pod, context).spec;
  const latest = findLatestByName<typeof container>([...initContainers, ...containers], container);
  const variables = buildEnvironment(pod, latest, context.slice(), podFieldValues(pod, context), context.services());
  // Write the hostname file here, because a running sandbox may lack it.
  if (hasOwnHostname(pod)) {
    const hostname = podHostname(applyNameHooks(pod, context));
    await writeIfChanged(join(podDirectory(pod.metadata.uid ?? "", context), "hostname"), `${hostname}\n`);
  }
  const start = { pod, container, role: step.role, image, context, signal };
  const { mounts, additions } = await prepareContainer(start, step, variables);
  const spec = containerSpec(pod, step, {
    variables,
    mounts,
    additions,
    devices: await devicesOf(pod, container, context),
    image,
    seccompProfile: await readSeccompProfile(localSeccompProfile(pod, container), context),
    boardMemoryBytes: context.board().memoryBytes,
    group: await ensurePodCgroup(pod, step.sandbox, context),
    bootId: context.board().bootId,
    logFileBytesMax: context.board().logFileBytesMax,
  });
  await reportIgnoredLimit(pod, container, context);
  // Containers start before other pods' sandboxes, so that the first pods are Ready long before the last ones.
  const begin = async () => {
    const { runs } = step;
    if (runs === undefined) return createAndStart(spec, runtime);
    const ownVariables = buildEnvironment(pod, latest, context.slice(), podFieldValues(pod, context), []);
    const { startLastingContainer } = await import("./lasting-container.ts");
    return startLastingContainer(pod, spec, { ...step, runs, ownVariables }, context);
  };
  const id = await context.starts.run(begin, { isUrgent: true });
  if (engineIdOf(id) === id)
    events.record(pod, "Normal", "Created", `Created container ${container.name}`, container.name);
  await runPostStartHook(pod, container, id, context, signal);
  events.record(pod, "Normal", "Started", `Started container ${container.name}`, container.name);
  return id;
}

/** Prepares the container's mounts, and collects the additions of the extensions. */
async function prepareContainer(
  start: StartingContainer<AgentContext>,
  step: Step<"startContainer">,
  variables: ContainerContext["variables"],
): Promise<{ readonly mounts: readonly RuntimeMount[]; readonly additions: readonly ContainerAdditions[] }> {
  const { pod, context } = start;
  for (const hooks of context.hooks) await hooks.checkVolumes?.(pod);
  let { container } = start;
  const addedMounts: RuntimeMount[] = [];
  for (const hooks of context.hooks) {
    const changed = await hooks.changeMounts?.({ ...start, container });
    container = changed?.container ?? container;
    addedMounts.push(...(changed?.mounts ?? []));
  }
  // On the host network, the pod may have got its first alias after its sandbox was created.
  const named = pod.spec.hostNetwork === true ? applyNameHooks(pod, context) : pod;
  if (!hasOwnHosts(pod)) await writeHostsFile(pod, context);
  const ownMounts = await prepareMounts(named, { ...step, container }, variables, context);
  const mounts = [
    ...ownMounts.filter(({ target }) => !addedMounts.some((added) => added.target === target)),
    ...addedMounts,
  ];
  const additions: ContainerAdditions[] = [];
  for (const hooks of context.hooks) additions.push((await hooks.prepareContainer?.({ ...start, container })) ?? {});
  return { mounts, additions };
}

/** Records an event if the container has a memory limit that this board cannot enforce. It runs nevertheless. */
export async function reportIgnoredLimit(pod: Pod, container: Container, context: AgentContext): Promise<void> {
  const { memoryBytes } = containerLimits(pod, container, context.board().memoryBytes);
  if (memoryBytes === undefined || (await context.runtime.limitsMemory())) return;
  const message =
    `The memory limit of container ${container.name} has no effect, because the memory cgroup of ${context.node} is off. ` +
    `Run "bramble doctor --fix" on that board, and reboot it`;
  context.events.record(pod, "Warning", "MemoryLimitNotEnforced", message, container.name);
}

/** Creates or updates the cgroup that limits the whole pod. Returns undefined if the pod has no pod-level resources. */
async function ensurePodCgroup(pod: Pod, sandbox: PodContainer, context: AgentContext): Promise<string | undefined> {
  const limits = podLimits(pod);
  if (limits === undefined) return undefined;
  return withFailureReason("CreateContainerError", () =>
    context.runtime.limitTogether(pod.metadata.uid ?? "", sandbox.pid, limits),
  );
}

async function readSeccompProfile(name: string | undefined, context: AgentContext): Promise<string | undefined> {
  if (name === undefined) return undefined;
  const path = join(context.seccompDirectory, name);
  try {
    if (relative(context.seccompDirectory, path).startsWith("..")) throw new Error("it points outside that directory");
    return await readFile(path, "utf8");
  } catch (thrown) {
    const isMissing = thrown instanceof Error && "code" in thrown && thrown.code === "ENOENT";
    const why = isMissing ? "there is no such file" : messageOf(thrown);
    throw configError(`cannot load the seccomp profile ${path} on this board: ${why}`, thrown);
  }
}

/** A lasting container keeps its image, so no registry is asked. */
async function findLastingImage(step: Step<"startContainer">, runtime: Runtime): Promise<LocalImage | undefined> {
  const [ended] = step.runs ?? [];
  // Another build may repair a container that has never run.
  if (ended?.startedAtMs === undefined || ended.image !== step.container.image) return undefined;
  const image = await runtime.image(ended.imageId);
  const digest = ended.labels[label.imageDigest];
  const message = `Container image "${ended.image}" already present on machine`;
  return image && { ...image, name: image.id, message, ...(digest !== undefined && { digest }) };
}

/**
 * Runs the `postStart` hook, with no time limit unless the pod is deleted. If the hook fails, the container is stopped,
 * as in Kubernetes, and the restart policy applies.
 */
async function runPostStartHook(
  pod: Pod,
  container: Container,
  containerId: string,
  context: AgentContext,
  signal: AbortSignal,
): Promise<void> {
  const limits = { timeoutMs: Number.POSITIVE_INFINITY, signal };
  const { ok, message } = await runHook("postStart", pod, { container, containerId }, limits, context);
  if (ok) return;
  for (const hooks of context.hooks) await hooks.beforeStop?.(pod, { id: containerId, name: container.name });
  await context.runtime.stop(containerId, pod.spec.terminationGracePeriodSeconds);
  throw new StepError("PostStartHookError", message);
}

export async function removeContainers(containers: readonly PodContainer[], context: AgentContext): Promise<void> {
  // The oldest goes first, because the latest run of a lasting container takes the log of the earlier one with it.
  for (const { id } of containers.toReversed()) await context.runtime.remove(id);
  const groups = new Set(containers.flatMap(({ labels }) => labels[label.group] ?? []));
  for (const group of groups) await context.runtime.removeGroup(group);
}

/** Removes sandbox containers. If `isLast`, no other sandbox uses the pod's address, so its network is removed too. */
export async function removeSandboxes(
  uid: string,
  sandboxes: readonly PodContainer[],
  isLast: boolean,
  context: AgentContext,
): Promise<void> {
  if (isLast) await context.network.detach(uid);
  await removeContainers(sandboxes, context);
}

export async function removeFiles(uid: string, context: AgentContext): Promise<void> {
  const directory = podDirectory(uid, context);
  await context.mounts.unmountBelow(directory);
  await removeSubPathMountPoints(directory);
  await rm(directory, { recursive: true, force: true });
}

/**
 * Writes in place, because running containers have mounted this file and would not see one that replaces it. The file
 * is shortened after the new text is written, so that it is never empty.
 */
async function writeIfChanged(path: string, text: string): Promise<void> {
  if ((await readFile(path, "utf8").catch(() => undefined)) === text) return;
  await using file = await open(path, constants.O_RDWR | constants.O_CREAT);
  await file.chmod(0o644);
  const { bytesWritten } = await file.write(text, 0);
  await file.truncate(bytesWritten);
}
