/** The operations on claims that the commands of other capabilities use to replace a claim's data. */
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../../api/kinds/persistent-volume-claim.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { controllerOf } from "../../../api/meta/owner.ts";
import { UsageError } from "../../../lib/errors.ts";

export interface VolumeFlags {
  /** Also stops pods that no controller starts again, and pods of offline boards. */
  readonly force: boolean;
}

export interface HoldReason {
  /** The text that tells users why the claim's pods wait. */
  readonly why: string;
  /** More annotations to write on the claim, together with the one that blocks its pods. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Where the pods will run. */
  readonly board?: string;
  /** If true, the pods stay blocked afterwards, until other code fills the volume and releases the claim. */
  readonly outlasts?: boolean;
}

/** Operations on claims. Each throws `UsageError` for a problem that the user can solve. */
export interface ClaimOperations {
  /** The volume that serves the claim. */
  volumeOf(claim: PersistentVolumeClaim): Promise<PersistentVolume>;
  podsOf(claim: PersistentVolumeClaim): Promise<readonly Pod[]>;
  /** Stops the pods of these claims, which are of one namespace, while `action` runs. */
  withoutPods<T>(
    claims: readonly PersistentVolumeClaim[],
    reason: HoldReason,
    flags: VolumeFlags,
    action: () => Promise<T>,
  ): Promise<T>;
  /** Lets pods use the claim again. */
  release(claim: PersistentVolumeClaim): Promise<void>;
  /** Gives the volume to another board, without its data. */
  assign(volume: PersistentVolume, board: string): Promise<void>;
}

/** Throws `UsageError` for a pod that would not start again. */
export function requireMovable(pod: Pod, { board }: HoldReason, { force }: VolumeFlags): void {
  const { name } = pod.metadata;
  if (controllerOf(pod) === undefined && !force) {
    throw new UsageError(`pod ${name} has no controller that would start it again: delete it first, or use --force`);
  }
  const chosen = pod.spec.nodeSelector?.["kubernetes.io/hostname"];
  if (board !== undefined && chosen !== undefined && chosen !== board) {
    throw new UsageError(`pod ${name} runs only on ${chosen}: change the nodeSelector of its controller first`);
  }
}
