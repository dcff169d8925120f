/** The input of filters and scores: a pod to be scheduled, a board, and the pods on that board. */
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import type { NamespaceLabels } from "#api/rules/scheduling/other-pods.ts";

export interface Candidate {
  readonly node: Node;
  /** Pods bound to the board that have not finished, including those that this scheduler has just bound. */
  readonly pods: readonly Pod[];
}

/** The pod, and the volumes of its bound claims, which may be usable only on some boards. */
export interface Placement {
  readonly pod: Pod;
  readonly volumes: readonly PersistentVolume[];
  /** Absent if no volume has to be found or created for the pod. */
  readonly unbound?: UnboundClaims;
  readonly namespaceLabels: NamespaceLabels;
  /** Additional filters for this pod, such as those of the scheduler's plugins. */
  readonly filters?: readonly Filter[];
  /** Additional scores for this pod, from the scheduler's plugins. */
  readonly scores?: readonly Score[];
}

/** Claims that get their volume on the board of their first pod: an existing volume, or a new one. */
export interface UnboundClaims {
  readonly newVolumes: readonly NewVolume[];
  /** Volumes that are not bound to any claim. */
  readonly freeVolumes: readonly PersistentVolume[];
  /** The size of all volumes that Bramble has created on the disk with the board's data. */
  readonly claimedBytes: (node: string) => number;
}

export interface NewVolume {
  readonly claim: PersistentVolumeClaim;
  readonly storageClass: StorageClass;
  /** The boards that are already chosen for the claim. One of them is about to get the volume. */
  readonly chosenBoards?: readonly string[];
}

/** A rule that boards must meet. */
export interface Filter {
  readonly name: string;
  /** Whether the board meets this rule. */
  check(placement: Placement, candidate: Candidate): boolean;
  /** Why the board fails, in kubectl's words, to be shown after the number of boards. There may be several reasons. */
  explain(placement: Placement, candidate: Candidate): readonly string[];
}

/** A preference between the boards that pass all filters: from 0 to 100 for each. */
export interface Score {
  readonly name: string;
  readonly weight: number;
  rate(placement: Placement, candidate: Candidate): number;
}

/**
 * Creates a filter or score that depends on pods of other boards. It goes through these pods once for each pod to be
 * scheduled, not once for each board. `fleet` is every board with its pods. Returns undefined if the rule does not
 * concern the pod.
 */
export type FleetRule<Rule extends Filter | Score> = (
  placement: Placement,
  fleet: readonly Candidate[],
) => Rule | undefined;
