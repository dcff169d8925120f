/** Starts a lasting container again. If that is impossible, it starts a new one, and reports the loss of the files. */

import { rm, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Pod } from "#api/kinds/pod.ts";
import { contentVersion } from "#lib/content-version.ts";
import { toOneLine } from "#lib/one-line.ts";
import { findObstacleWithoutHash } from "#migrations/contract/container-labels.ts";
import type { AgentContext } from "../agent-context.ts";
import { engineIdOf, type RuntimeContainerSpec, type RuntimeDevice } from "../ports/runtime.ts";
import { makeDirectories } from "../volumes/make-path.ts";
import { pathExists } from "../volumes/path-exists.ts";
import type { ContainerStart } from "./container-spec.ts";
import { createAndStart, startAgainOrNew } from "./create-and-start.ts";
import { describeLostFiles } from "./lost-files.ts";
import { label, type PodContainer } from "./observed-pod.ts";
import { podDirectory } from "./pod-mounts.ts";
import { shareTerminationMessage } from "./termination-messages.ts";

interface LastingStart extends ContainerStart {
  /** The latest one first. */
  readonly runs: readonly PodContainer[];
  /** The container's variables without those of Services, which come and go. */
  readonly ownVariables: ReadonlyMap<string, string>;
  /** How often in a row the step has failed. */
  readonly failures: number;
}

/** `given` describes a new container, whose mounts are prepared. Returns the id of the run. Throws `StepError`. */
export async function startLastingContainer(
  pod: Pod,
  given: RuntimeContainerSpec,
  start: LastingStart,
  context: AgentContext,
): Promise<string> {
  const { runtime } = context;
  const { name } = start.container;
  const directory = join(podDirectory(pod.metadata.uid ?? "", context), "lasting", name);
  await makeDirectories(directory, 0o700);
  const linked = runtime.engine === "docker" ? await linkDevices(given, directory) : given;
  const spec = withLabel(linked, label.settings, await hashSettings(linked, start, context));
  const ended = start.runs.find(({ startedAtMs }) => startedAtMs !== undefined);
  const mark = join(directory, "has-run");

  async function startNew(why: string | undefined): Promise<string> {
    const id = await createAndStart(why === undefined ? spec : withLabel(spec, label.replacedBecause, why), runtime);
    if (why !== undefined) {
      context.events.record(pod, "Warning", "ContainerReplaced", describeLostFiles(name, why), name);
      context.log.warn("replaced a container, and lost its files", { pod: pod.metadata.name, container: name, why });
    }
    return id;
  }

  async function tryNew(refusal: string): Promise<string> {
    try {
      return await startNew(`the engine could not start the former one again (${toOneLine(refusal, 300)})`);
    } catch (thrown) {
      // A container whose program is missing stays in the engine, and would take the place of the one with the files.
      const all = await runtime.list(`${label.uid}=${pod.metadata.uid}`);
      for (const { id, labels } of all)
        if (labels[label.container] === name && labels[label.attempt] === `${start.attempt}`) await runtime.remove(id);
      throw thrown;
    }
  }

  async function startRun(): Promise<string> {
    // A container that has never run has no files. If it was a replacement, its successor reports the same loss.
    const [latest] = start.runs;
    if (ended === undefined && latest !== undefined) return startNew(latest.labels[label.replacedBecause]);
    if (ended === undefined) {
      const wasReported = pod.status.containerStatuses?.some((each) => each.name === name && each.state.running);
      return startNew(wasReported || (await pathExists(mark)) ? removed : undefined);
    }
    const obstacle = (await runtime.inspect(ended.id)) === undefined ? removed : findObstacle(ended, spec, start);
    if (obstacle !== undefined) return startNew(obstacle);
    // An engine keeps one log aside, so the run before must go now.
    for (const { id, attempt } of start.runs) if (attempt < ended.attempt) await runtime.remove(id);
    const firstAttempt = ended.labels[label.firstAttempt] ?? `${ended.attempt}`;
    await shareTerminationMessage(podDirectory(pod.metadata.uid ?? "", context), name, start.attempt, firstAttempt);
    const again = { ...withLabel(spec, label.firstAttempt, firstAttempt), continues: ended.id };
    return startAgainOrNew(again, start.failures, tryNew, runtime);
  }

  const id = await startRun();
  // The mark shows later that somebody has removed the container. Its absence only costs that report.
  await writeFile(mark, "", { flag: "a" }).catch(() => {});
  return id;
}

const removed = "the former one was removed from the engine, as by `docker system prune`";

/** Says why the ended container must not run again; undefined if it may. Pure. */
function findObstacle(ended: PodContainer, spec: RuntimeContainerSpec, start: LastingStart): string | undefined {
  if (ended.image !== spec.labels[label.image]) return "its image has changed";
  if (engineIdOf(ended.sandboxId) !== engineIdOf(start.sandbox.id))
    return "the pod's sandbox was removed from the engine, or could not be started again";
  if (engineIdOf(ended.labels[label.networkSandbox] ?? "") !== engineIdOf(spec.labels[label.networkSandbox] ?? ""))
    return "the pod whose network it uses was replaced";
  const settings = ended.labels[label.settings];
  if (settings === undefined) return findObstacleWithoutHash(start.container, spec.devices !== undefined);
  return settings === spec.labels[label.settings]
    ? undefined
    : "its variables, limits, devices or the places of its volumes have changed";
}

/** Leaves out what the agent adds by default, so that a later release replaces no container. */
async function hashSettings(spec: RuntimeContainerSpec, start: LastingStart, context: AgentContext): Promise<string> {
  const targets = (start.container.volumeMounts ?? []).map(({ mountPath }) => join("/", mountPath));
  const volumes = spec.mounts.filter(({ target }) => targets.includes(join("/", target)));
  // Podman stores the numbers of a device when it creates the container.
  const describeDevice = async ({ source, target }: RuntimeDevice) =>
    context.runtime.engine === "docker" ? target : `${target} ${(await stat(source).catch(() => undefined))?.rdev}`;
  return contentVersion([
    Object.fromEntries(start.ownVariables),
    spec.labels[label.limits],
    volumes.map(({ source, target }) => `${source} ${target}`).sort(),
    await Promise.all((spec.devices ?? []).map(describeDevice)),
  ]);
}

/** Docker follows the link to a device at each start, so the container lasts when the device gets another number. */
async function linkDevices(spec: RuntimeContainerSpec, directory: string): Promise<RuntimeContainerSpec> {
  if (spec.devices === undefined) return spec;
  const devices: RuntimeDevice[] = [];
  for (const [index, device] of spec.devices.entries()) {
    const source = join(directory, `device-${index}`);
    await rm(source, { force: true });
    await symlink(device.source, source);
    devices.push({ ...device, source });
  }
  return { ...spec, devices };
}

function withLabel(spec: RuntimeContainerSpec, key: string, value: string): RuntimeContainerSpec {
  return { ...spec, labels: { ...spec.labels, [key]: value } };
}
