/** Restarts the containers that began before a change of the board's own values, and watches how their successors do. */

import type { AgentContext } from "#agent/agent-context.ts";
import type { ObservedPod, PodContainer } from "#agent/pod/observed-pod.ts";
import { type ContainerVerdict, type ContainerVerdicts, liveSandbox } from "#agent/pod/plan.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isSidecar } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { dependencyWaitReason } from "#api/rules/pod-health.ts";
import { ownValue } from "#lib/own-value.ts";
import { crashesMax } from "../../contract/trial.ts";
import { mayAffectNetwork } from "../plan.ts";
import { valueSerials } from "./lay-over.ts";
import type { Health } from "./plan.ts";

/** On a container in the engine: the number of the last change of its board's own values that it has got. */
const serialLabel = "bramble.io/value-serial";

/** A value is good when its service has been Ready with it for this long. */
export const steadyMs = 60_000;
const unreadyMsMax = 300_000;
/** A container that stays ended, or cannot be created, for this long does not start by itself. */
const stuckMsMax = 15_000;
/** Shorter than `linkAwayMs`, so that a value is taken back before a version is suspected. */
const linkAwayMsMax = 40_000;

const startErrors: readonly unknown[] = ["CreateContainerConfigError", "ContainerCreating"];

const readSerial = (pod: Pod, name: string) => ownValue(valueSerials.read(pod).value, name);

export function labelsForRun(pod: Pod, name: string): Record<string, string> {
  const serial = readSerial(pod, name);
  return serial === undefined ? {} : { [serialLabel]: `${serial}` };
}

/** Lists the latest run of each container that reads a value which has ever changed. */
function listMarkedRuns(pod: Pod, { containers }: ObservedPod): readonly PodContainer[] {
  const latest = containers.filter((run) => containers.find(({ name }) => name === run.name) === run);
  return latest.filter(({ name }) => readSerial(pod, name) !== undefined);
}

function isOutdated(pod: Pod, { name, labels }: PodContainer): boolean {
  return labels[serialLabel] !== `${readSerial(pod, name)}`;
}

export class ValueRuns {
  readonly #context: AgentContext;
  readonly #seen = new Map<string | undefined, { readonly pod: Pod; readonly runs: readonly PodContainer[] }>();
  readonly #statuses = new Map<string | undefined, PodStatus>();
  /** When each timed condition of a pod began, by the pod's uid. */
  readonly #sinceMs = new Map<string | undefined, ReadonlyMap<string, number>>();

  constructor(context: AgentContext) {
    this.#context = context;
  }

  /** What a container did with other values says nothing about its version, so its crashes count from zero again. */
  async adjustObserved(pod: Pod, observed: ObservedPod): Promise<ObservedPod> {
    const outdated = listMarkedRuns(pod, observed).filter((run) => isOutdated(pod, run));
    // Without this record, a service that has used up its restarts would stay ended.
    for (const run of outdated.filter(({ state, exitCode }) => state === "exited" && exitCode !== 0))
      for (const hooks of this.#context.hooks) await hooks.beforeStop?.(pod, run);
    const containers = observed.containers.map((run) =>
      run.state === "exited" && outdated.includes(run) ? { ...run, wasStopped: true, boardRestarts: run.attempt } : run,
    );
    // A pod whose sandbox has ended starts again with its init containers.
    const live = liveSandbox(observed);
    const isInit = ({ name }: PodContainer) =>
      pod.spec.initContainers?.some((each) => each.name === name && !isSidecar(each));
    const mustInit = outdated.some((run) => run.sandboxId === live?.id && isInit(run));
    const sandboxes = observed.sandboxes.map((each) =>
      each === live && mustInit ? { ...each, finishedAtMs: each.createdAtMs } : each,
    );
    return { ...observed, containers, sandboxes };
  }

  judge(pod: Pod, observed: ObservedPod): ContainerVerdicts {
    const runs = listMarkedRuns(pod, observed);
    this.#seen.set(pod.metadata.uid, { pod, runs });
    const graceSeconds = pod.spec.terminationGracePeriodSeconds;
    const stop: ContainerVerdict = { type: "stop", message: "The values of this board have changed", graceSeconds };
    const outdated = runs.filter((run) => isOutdated(pod, run));
    return new Map(outdated.map(({ name, state }) => [name, state === "running" ? stop : { type: "startAtOnce" }]));
  }

  podSeen({ metadata }: Pod, status: PodStatus | undefined): void {
    if (status !== undefined) this.#statuses.set(metadata.uid, status);
  }

  forget(uid: string): void {
    for (const map of [this.#seen, this.#statuses, this.#sinceMs]) map.delete(uid);
  }

  /** Lists the containers that still run with earlier values. */
  listOutdated(pod: Pod): readonly string[] {
    const runs = this.#seen.get(pod.metadata.uid)?.runs ?? [];
    return runs.filter((run) => run.state === "running" && isOutdated(pod, run)).map(({ name }) => name);
  }

  /** Judges the containers that read a change from `firstSerial` on. Call it regularly, because it measures the times. */
  findHealth(pod: Pod, firstSerial: number, isLinked: boolean): Health {
    const { uid } = pod.metadata;
    const serials = Object.entries(valueSerials.read(pod).value ?? {}).filter(([, serial]) => serial >= firstSerial);
    const names = serials.map(([name]) => name);
    if (names.length === 0) return { type: "steady" };
    const nowMs = this.#context.clock.monotonicMs();
    const earlier = this.#sinceMs.get(uid);
    const sinceMs = new Map<string, number>();
    this.#sinceMs.set(uid, sinceMs);
    const hasLasted = (condition: string, applies: boolean, limitMs: number) => {
      const key = `${serials} ${condition}`;
      if (applies) sinceMs.set(key, earlier?.get(key) ?? nowMs);
      return nowMs - (sinceMs.get(key) ?? nowMs) >= limitMs;
    };
    const seen = this.#seen.get(uid);
    const isSeen = seen !== undefined && serials.every(([name, serial]) => readSerial(seen.pod, name) === serial);
    if (!isSeen || hasStopOrder(pod) || this.listOutdated(pod).length > 0) return { type: "starting" };
    const runs = seen.runs.filter((run) => names.includes(run.name) && !isOutdated(pod, run));
    const { conditions, initContainerStatuses = [], containerStatuses = [] } = this.#statuses.get(uid) ?? {};
    const fails = (cause: string) => ({ type: "fails", cause }) as const;
    const isReady = isConditionTrue(conditions, "ContainersReady");
    const held = containerStatuses
      .filter(({ state }) => state.waiting?.reason === dependencyWaitReason)
      .map(({ name }) => name);
    for (const { name, role, state, attempt, boardRestarts, exitCode, wasStopped } of isReady ? [] : runs) {
      // After a power cut, an ended container may only wait for its dependency.
      const hasEnded = state === "exited" && !wasStopped && !held.includes(name);
      const hasCrashed = hasEnded && (role === "app" || exitCode !== 0);
      // One crash fewer than a rollout allows, so that the value is taken back first.
      const isLoop = attempt - boardRestarts + Number(hasCrashed) >= crashesMax - 1;
      if (hasCrashed && (isLoop || hasLasted(`${name} ${attempt}`, exitCode !== 0, stuckMsMax)))
        return fails(`the container ${name} crashed with exit code ${exitCode}`);
    }
    // A container that has run before waits neither for a download nor for its volumes.
    const hasRun = (name: string) => names.includes(name) && seen.runs.some((run) => run.name === name);
    const unfit = [...initContainerStatuses, ...containerStatuses].find(
      ({ name, state: { waiting } }) =>
        hasRun(name) && waiting?.message !== undefined && startErrors.includes(waiting.reason),
    );
    if (hasLasted("unfit", unfit !== undefined, stuckMsMax))
      return fails(`the container ${unfit?.name} could not be started`);
    const isRunning = runs.some(({ state }) => state === "running");
    // A trial must end, because the rollout's deadline rests meanwhile.
    if (hasLasted("unready", (isRunning || held.length > 0) && !isReady, unreadyMsMax))
      return fails(`the pod was not Ready after ${unreadyMsMax / 1_000} s`);
    const isCutOff = !isLinked && mayAffectNetwork(pod);
    if (hasLasted("away", isRunning && isCutOff, linkAwayMsMax))
      return { ...fails("the board lost its link"), isOfLink: true };
    if (!isReady || isCutOff) return { type: "starting" };
    return { type: hasLasted(runs.map(({ id }) => id).join(), true, steadyMs) ? "steady" : "works" };
  }
}
