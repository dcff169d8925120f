/** Decides which containers of a global service wait for their board's copies of other services. Pure. */

import { findLatestContainer } from "#agent/pod/observed-pod.ts";
import { type ContainerVerdict, type ContainerVerdicts, liveSandbox } from "#agent/pod/plan.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { dependencyWaitReason } from "#api/rules/pod-health.ts";
import { readStartDependencies } from "../../contract/annotations.ts";
import {
  type AwaitedSibling,
  type DependencyState,
  describeState,
  findContainerLifecycle,
  lifecycleAnnotation,
  listAwaitedSiblings,
} from "../../contract/lifecycle.ts";
import { findFinalExitCode, type LifecycleView } from "./plan.ts";

/** For each state, whether a container has it, may still reach it, or has failed to. */
export type Progress = Readonly<Record<DependencyState, "reached" | "pending" | "failed">>;
/** `absent`: the board has no pod of the service. `stopped`: a user has stopped it. */
export type Standing = Progress[DependencyState] | "absent" | "stopped";

export interface Siblings {
  findStanding(sibling: AwaitedSibling): Standing;
  /** The sibling's pod, if its container has completed, or is awaited for that. */
  findScript(sibling: AwaitedSibling): Pod | undefined;
}

export function describeProgress(view: LifecycleView, name: string): Progress {
  const latest = findLatestContainer(view.observed, "app", name);
  const { id = "", state, exitCode } = latest ?? {};
  const final = findFinalExitCode(view, name);
  const hasRun = hasRunInSandbox(view, name);
  const hasCrashed = hasRun && state === "exited" && exitCode !== 0;
  const isUnhealthy = final !== undefined || hasCrashed || view.probes.failing.has(id);
  const isHealthy = hasRun && state === "running" && !view.probes.unready.has(id);
  return {
    started: hasRun || final !== undefined ? "reached" : "pending",
    healthy: isHealthy ? "reached" : isUnhealthy ? "failed" : "pending",
    completed: final === 0 ? "reached" : final !== undefined || hasCrashed ? "failed" : "pending",
  };
}

/** A boot, and a restart of the engine, give a pod another sandbox. A crash does not. A run that a user has stopped, or wants repeated, does not count. */
function hasRunInSandbox({ observed, due }: LifecycleView, name: string): boolean {
  const latest = findLatestContainer(observed, "app", name);
  if (latest === undefined || latest.wasStopped === true || due.some(({ id }) => id === latest.id)) return false;
  return latest.state !== "created" && latest.sandboxId === liveSandbox(observed)?.id;
}

/** A script does not run again at a boot, so it passes its own waits on. */
function listWaits(pod: Pod, name: string, siblings: Siblings, path: readonly Pod[] = []): AwaitedSibling[] {
  // During an update, an old pod gets the new annotation, which may name services that it has never needed.
  const needed = readStartDependencies(pod.metadata).map(({ app }) => app);
  const own = listAwaitedSiblings(findContainerLifecycle(lifecycleAnnotation.read(pod).value, name));
  return own
    .filter(({ app }) => needed.includes(app))
    .flatMap((sibling) => {
      const script = siblings.findScript(sibling);
      if (script === undefined || path.includes(script)) return sibling;
      const passed = listWaits(script, sibling.container, siblings, [...path, script]);
      return [sibling, ...passed.map((each) => ({ ...each, isOptional: each.isOptional || sibling.isOptional }))];
    });
}

/**
 * As with Docker, a container that has crashed starts again without waiting. `mayArrive`: an absent service's pod, or
 * the order that starts a stopped one, may still be on its way to the board.
 */
export function planSiblingWaits(view: LifecycleView, siblings: Siblings, mayArrive: boolean): ContainerVerdicts {
  const verdicts = new Map<string, ContainerVerdict>();
  for (const { name } of view.pod.spec.containers) {
    if (hasRunInSandbox(view, name)) continue;
    const hasRunBefore = findLatestContainer(view.observed, "app", name)?.startedAtMs !== undefined;
    const unmet = listWaits(view.pod, name, siblings)
      .map((sibling) => ({ ...sibling, standing: siblings.findStanding(sibling) }))
      .filter(({ standing, state, isOptional }) => {
        if (standing === "reached" || standing === "pending") return standing === "pending";
        // The migration of this version has completed once. A later one that fails must not keep it down after a boot.
        if (state === "completed" && hasRunBefore) return false;
        return !isOptional || (standing !== "failed" && mayArrive);
      });
    const first = unmet.find(({ standing }) => standing === "failed") ?? unmet[0];
    if (first === undefined) continue;
    const message = `waiting until ${describeState(first.container, first.state)}${causes[first.standing]}`;
    verdicts.set(name, { type: "wait", problem: { reason: dependencyWaitReason, message } });
  }
  return verdicts;
}

const causes: Readonly<Record<Standing, string>> = {
  reached: "",
  pending: "",
  absent: ", but this board has no pod of it",
  stopped: ", but it is stopped: start it with `bramble compose start`",
  failed: ", but it has failed on this board: read its log",
};
