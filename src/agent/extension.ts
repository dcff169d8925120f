/** A capability extends the agent with one `AgentExtension`, which its part adds to `agentExtensionList`. */

import type { Pod } from "#api/kinds/pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import type { AgentContext } from "./agent-context.ts";
import type { BoardContext } from "./board-context.ts";
import type { PodHooks } from "./pod/pod-hooks.ts";
import type { RuntimeContainer } from "./ports/runtime.ts";
import type { BoardEndpoint } from "./services/board-endpoint.ts";
import type { NeighbourPod } from "./services/neighbour-pod.ts";
import type { SliceView } from "./slice/slice-view.ts";

export type OpenExtension = (host: ExtensionHost) => AgentExtension;

/** The agent's interface for its extensions. */
export interface ExtensionHost {
  readonly board: BoardContext;
  readonly context: AgentContext;
  /** Makes the pod's worker plan its next step again. */
  readonly wake: (uid: string) => void;
  /** Whether the pod has a worker that has not finished removing it. */
  readonly isOnBoard: (uid: string) => boolean;
  /** Call it when the result of `adjustSlice` would change. */
  readonly readSliceAgain: () => void;
  /**
   * Disconnects the pod and ends its containers within seconds, whatever its worker is doing, and without its hooks and
   * its grace period. The pod starts again when `mayStart` allows it.
   */
  readonly haltPod: (uid: string) => Promise<void>;
  /** Lays these pods over the fleet's endpoints and policy peers, in place of those of the last call. */
  readonly setNeighbourPods: (pods: readonly NeighbourPod[]) => void;
  /** Leads these Services, by `<namespace>/<name>`, to servers of this board, in place of those of the last call. */
  readonly setBoardEndpoints: (endpoints: ReadonlyMap<string, BoardEndpoint>) => void;
}

/** Hooks for the board's whole set of pods and for each pod. Extensions are called in their registration order. */
export interface AgentExtension extends PodHooks<AgentContext> {
  /** The agent waits for this before it starts or removes any pod. */
  start?(): Promise<void>;
  /** Adds pods to the slice, or changes or hides some. */
  adjustSlice?(view: SliceView): SliceView;
  /** Whether `adjustSlice` has added the pod. Such a pod skips admission, and reserves no resources. */
  hasAdded?(uid: string): boolean;
  /** A context for the worker of this pod, instead of the usual one. */
  contextFor?(uid: string): AgentContext | undefined;
  /** Whether `pod` must not start until `other`, a pod of its namespace, is gone. */
  mustWait?(pod: PodOnBoard, other: PodOnBoard): boolean;
  /**
   * Whether a pod that another board could run may start here. A result replaces the agent's wait for a voter. A pod that
   * runs is not affected.
   */
  mayStart?(pod: Pod): boolean | undefined;
  /** Names or ids of images that the disk's clean-up must keep. */
  neededImages?(): readonly string[];
  /** Names of images that no pod needs now, but a workload will. The clean-up removes them last. */
  restingImages?(): readonly string[];
  /** Frees disk space before unused images are removed. */
  dropCache?(): Promise<void>;
  sliceChanged?(view: SliceView): void;
  /** Called when the engine connects or reconnects, once each pod on the board has a worker. */
  engineReady?(containers: readonly RuntimeContainer[]): void;
  /** Called after a worker has compared its pod with the engine's state. `status` is undefined if no container runs. */
  podSeen?(pod: Pod, status: PodStatus | undefined): void;
  /** Called when the pod has been completely removed from the board. */
  podGone?(uid: string): void;
  /** Called when the board shuts down. Pods are terminated only after this has resolved. */
  beforeShutDown?(): Promise<void>;
  /** Called when the agent stops and leaves the pods running. */
  stop?(): Promise<void>;
}

export interface PodOnBoard {
  readonly uid: string;
  /** The pod's workload, such as `daemonsets/sensor`. */
  readonly workload: string | undefined;
  readonly isEnding: boolean;
}
