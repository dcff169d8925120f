/** The scheduler's extension point for capabilities. The scheduler calls its plugins in their order. */

import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { AnyResource } from "#api/resource.ts";
import type { Watch } from "#client/define-controller.ts";
import type { Candidate, Filter, Score } from "./candidate.ts";

export interface SchedulerPlugin {
  /** A change of these kinds makes the scheduler try all waiting pods again. */
  readonly retriesOn?: readonly AnyResource[];
  /** Watches that wake the scheduler for single pods. */
  readonly watches?: readonly Watch[];
  /** Starts work that the decision needs. The scheduler waits for it, and goes on even if it fails. */
  prepare?(pod: Pod, signal: AbortSignal): readonly Promise<unknown>[];
  /** Returns why the pod cannot be scheduled on any board for now. Such a pod preempts no other. */
  whyWaits?(pod: Pod): string | undefined;
  /** Whether this claim is filled only once its pod has a board, so that the pod must not wait for the data. */
  isFilledOnBoard?(claim: PersistentVolumeClaim): boolean;
  /** An additional filter that the pod's board must pass. */
  filterFor?(pod: Pod): Filter | undefined;
  /** An additional preference between the boards that fit. */
  scoreFor?(pod: Pod): Score | undefined;
  /** Receives the other plugins once, for a capability that places something by the scheduler's rules. */
  setOtherPlugins?(plugins: readonly SchedulerPlugin[]): void;
  /** Sentences to add to the message that no board fits. */
  advice?(pod: Pod, fleet: readonly Candidate[]): readonly string[];
}

export interface SchedulerExtension {
  readonly scheduling?: SchedulerPlugin;
}
