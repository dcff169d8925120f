/** The ways in which a capability takes part in placing pods. The scheduler asks its plugins in their order. */

import type { PersistentVolumeClaim } from "../api/kinds/persistent-volume-claim.ts";
import type { Pod } from "../api/kinds/pod.ts";
import type { AnyResource } from "../api/resource.ts";
import type { Watch } from "../client/define-controller.ts";
import type { Candidate, Filter } from "./candidate.ts";

export interface SchedulerPlugin {
  /** A change of these kinds makes the scheduler try all waiting pods again. */
  readonly retriesOn?: readonly AnyResource[];
  /** Wake the scheduler with the keys of single pods. */
  readonly watches?: readonly Watch[];
  /** Starts work that the decision needs. The scheduler waits for it, and goes on even if it fails. */
  prepare?(pod: Pod, signal: AbortSignal): readonly Promise<unknown>[];
  /** Why the pod gets no board at all for now. Such a pod preempts no other. */
  whyWaits?(pod: Pod): string | undefined;
  /** Whether this claim is filled only once its pod has a board, so that the pod must not wait for the data. */
  isFilledOnBoard?(claim: PersistentVolumeClaim): boolean;
  /** A further rule that the pod's board must meet. */
  filterFor?(pod: Pod): Filter | undefined;
  /** Sentences to add to the message that no board fits. */
  advice?(pod: Pod, fleet: readonly Candidate[]): readonly string[];
}

export interface SchedulerExtension {
  readonly scheduling?: SchedulerPlugin;
}
