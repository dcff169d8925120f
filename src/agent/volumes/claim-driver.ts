/** The agent's port for PersistentVolumeClaims. Without a driver, pods with claims do not start. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { claimOfVolume, type PodClaim } from "#api/pod-claims.ts";
import type { PausedContainers } from "../pod/paused-containers.ts";
import type { PodHooks } from "../pod/pod-hooks.ts";
import type { Runtime, RuntimeContainer } from "../ports/runtime.ts";
import type { SliceView } from "../slice/slice-view.ts";

export interface ClaimDriver {
  /** Tell the driver when containers start and end. */
  readonly hooks: Pick<PodHooks<unknown>, "prepareContainer" | "beforeStop" | "podObserved">;
  /** Called once, before all other methods. */
  attach(pods: BoardPods): void;
  /** Returns the claim's volume. Throws `StepError` (`FailedMount`) while there is none that the pod may use. */
  volumeOf(pod: Pod, claim: PodClaim, slice: SliceView): ClaimVolume;
  /** Whether a claim of the pod may have gone to another board while this one was off. The pod then waits for a voter. */
  mayHaveMoved(pod: Pod): boolean;
  /** Whether the fleet may know newer data for a claim of the pod. The pod then waits briefly for a voter. */
  mayBeBehind(pod: Pod): boolean;
  /** Called with the engine's containers when the engine connects. */
  engineReady(containers: readonly RuntimeContainer[]): void;
  /**
   * Called when the board's pods change, when a voter confirms them, and every few minutes. `pods` omits those that
   * have left the board. `areAllKnown` is false while the board also has a pod with unknown volumes.
   */
  podsChanged(pods: readonly Pod[], areAllKnown: boolean): void;
  /** Called after a worker has compared its pod with the engine's state. */
  podSeen(pod: Pod, isReady: boolean): void;
  /** Called when the pod has been completely removed from the board. */
  podGone(uid: string): void;
  /** The agent is stopping. Resolves when the driver has resumed the containers that it has paused. */
  releasePods(): Promise<void>;
  /** Resolves when the driver's work on the disk has ended. */
  whenIdle(): Promise<void>;
}

/** The agent's interface for the driver. */
export interface BoardPods {
  readonly runtime: Runtime;
  readonly paused: PausedContainers;
  /** The slice, including static pods. */
  readonly slice: () => SliceView;
  /** Whether another board may run the pod, so that it does not start here. */
  readonly mayBeReplaced: (pod: Pod) => boolean;
  /** All pods that may have containers, also those that have left the slice. */
  readonly knownPods: () => readonly Pod[];
}

/** The volume of one pod's claim. Its functions throw `StepError` (`FailedMount`). */
export interface ClaimVolume {
  readonly spec: PersistentVolume["spec"];
  /** Whether containers get the volume as a block device. */
  readonly isDevice: boolean;
  /** The volume's directory, if the driver creates it; undefined for a manually prepared volume. */
  readonly ownDirectory: string | undefined;
  /** Returns the volume's path on the board. `place` is a per-pod path where it may be mounted. Idempotent. */
  prepare(place: string, signal?: AbortSignal): Promise<string>;
  /** The path of the device of a volume with `volumeMode: Block`. */
  findDevice(): Promise<string>;
}

/** Returns the volume of a pod's claim; undefined if it is not a claim or there is no driver. Throws like `volumeOf`. */
export function claimVolumeOf(
  pod: Pod,
  volume: Volume,
  slice: SliceView,
  claims: Pick<ClaimDriver, "volumeOf"> | undefined,
): ClaimVolume | undefined {
  const claim = claimOfVolume(pod, volume);
  return claim && claims?.volumeOf(pod, claim, slice);
}
