/** The hooks of an `AgentExtension` on one pod: on its images, its containers and its status. */

import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodCondition, PodStatus } from "#api/kinds/pod-status.ts";
import type { ImageBuild } from "#api/rules/images/image-build.ts";
import type { ImageUse } from "#api/rules/images/pod-images.ts";
import type { Credentials } from "../ports/images.ts";
import type { NetworkPod } from "../ports/network.ts";
import type { EngineImage, ExecSettings, RuntimeMount } from "../ports/runtime.ts";
import type { HealthCheck } from "../probes/pod-probes.ts";
import type { SliceView } from "../slice/slice-view.ts";
import type { ContainerAdditions } from "./container-spec.ts";
import type { Problem } from "./container-status.ts";
import type { ImageRequest, PullOptions } from "./image.ts";
import type { ContainerRole, ObservedPod } from "./observed-pod.ts";
import type { ContainerVerdict, ContainerVerdicts, ProbeResults } from "./plan.ts";

/** Hooks on one pod. `Context` is always `AgentContext`, a type parameter because that type contains the hooks. */
export interface PodHooks<Context> {
  /** The pod is planned again when one of the returned strings changes. */
  fingerprint?(pod: Pod, slice: SliceView): readonly string[];
  /** The build of an image that the slice assigns to the pod. */
  buildOf?(pod: Pod, use: ImageUse, slice: SliceView): ImageBuild | undefined;
  /** Chooses and fetches the build of an image. Without this hook, the engine pulls the image by its name. */
  beginPull?(pull: PodPull): Pick<PullOptions, "chooseBuild" | "fetch"> & Disposable;
  isDownloading?(pod: Pod): boolean;

  /** Returns the pod with the `hostAliases` and DNS settings from which its files in /etc are written. */
  changeNames?(pod: Pod): Pod | undefined;
  /** Called each time a sandbox has been connected, also after a restart of the agent. It must not reject. */
  networkAttached?(pod: Pod, network: NetworkPod): Promise<void>;

  /** Whether the pod's ended containers start again with their files, instead of being replaced by new ones. */
  hasLastingContainers?(pod: Pod): boolean;
  /** Corrects the engine's view of the pod. Called before each plan. */
  adjustObserved?(pod: Pod, observed: ObservedPod): Promise<ObservedPod> | undefined;
  /** Decides which containers wait, stop or start at once. Called before each plan, unless the pod is terminating. */
  judge?(pod: Pod, observed: ObservedPod, probes: ProbeResults): Promise<ContainerVerdicts> | undefined;
  /** Returns the checks that replace readiness probes, by container id. Called before `judge`. */
  listHealthChecks?(pod: Pod, observed: ObservedPod): Promise<ReadonlyMap<string, HealthCheck>> | undefined;
  /** Called before the pod's volumes are created, and again before each container starts. Throws `StepError`. */
  checkVolumes?(pod: Pod): Promise<void>;
  /** Returns the container with changed `volumeMounts`, and mounts to add or replace. Throws `StepError`. */
  changeMounts?(start: StartingContainer<Context>): Promise<ChangedMounts | undefined>;
  /** Called when the container's volumes exist, just before it is created. Throws `StepError`. */
  prepareContainer?(start: StartingContainer<Context>): Promise<ContainerAdditions | undefined>;

  /** Returns the commands that replace the `exec` of a container's hook. They run one after another. */
  listHookCommands?(pod: Pod, container: Container, hook: HookName): readonly HookCommand[] | undefined;
  /** Returns the names of the containers that stop only after the pod's other containers. */
  listLastToStop?(pod: Pod): readonly string[];
  /** Called before the agent stops a container. It must not reject. */
  beforeStop?(pod: Pod, container: { readonly id: string; readonly name: string }): Promise<void> | undefined;

  /** Called before each computation of the pod's status. */
  podObserved?(pod: Pod, observed: ObservedPod): Promise<void>;
  /** The reason why all containers of the pod wait. It replaces their own problems in the status. */
  waitReason?(uid: string): Problem | undefined;
  readonly conditions?: readonly AddedCondition[];
  /** Called just before the new status is reported. */
  statusChanged?(pod: Pod, status: PodStatus, before: PodStatus): void;
}

export type HookName = "postStart" | "preStop";

export interface HookCommand extends ExecSettings {
  readonly command: readonly string[];
}

export interface PodPull extends ImageRequest {
  readonly pod: Pod;
  /** Empty unless the image belongs to a container. */
  readonly containerName: string;
  readonly use: ImageUse;
  readonly credentials: Credentials;
  readonly signal: AbortSignal;
}

export interface StartingContainer<Context> {
  readonly pod: Pod;
  readonly container: Container;
  readonly role: ContainerRole;
  readonly image: EngineImage;
  /** The context of the pod's worker. */
  readonly context: Context;
  readonly signal: AbortSignal;
}

export interface ChangedMounts {
  readonly container: Container;
  readonly mounts: readonly RuntimeMount[];
}

/** A condition that an extension maintains in the status of pods. */
export interface AddedCondition {
  readonly type: string;
  /** Whether a reported condition stays in the status when `of` returns undefined. */
  readonly isLasting: boolean;
  of(pod: Pod): PodCondition | undefined;
}

/** If several extensions decide about one container, the verdict that comes last in this list wins. */
const verdictOrder: readonly ContainerVerdict["type"][] = ["startAtOnce", "wait", "ended", "stop"];

export function mergeVerdicts(all: readonly (ContainerVerdicts | undefined)[]): ContainerVerdicts {
  const entries = all.flatMap((verdicts) => [...(verdicts ?? [])]);
  return new Map(
    entries.sort(([, one], [, other]) => verdictOrder.indexOf(one.type) - verdictOrder.indexOf(other.type)),
  );
}

/** Calls the hooks in order, and returns the first result. */
export function firstHookResult<Hooks, Answer>(
  all: readonly Hooks[],
  ask: (hooks: Hooks) => Answer | undefined,
): Answer | undefined {
  for (const hooks of all) {
    const answer = ask(hooks);
    if (answer !== undefined) return answer;
  }
  return undefined;
}
