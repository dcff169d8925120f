/** Keeps pods from starting on older data, and counts the start of each writer. */
import { isRunPod } from "#agent/slice/run-pods.ts";
import type { ClaimVolume } from "#agent/volumes/claim-driver.ts";
import { failedMountError } from "#agent/volumes/volume-files.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodClaim } from "#api/pod-claims.ts";
import { boardLabel } from "#api/volume-names.ts";
import { type Clock, endsWithin } from "#lib/clock.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { behindReasons } from "../../contract/data-instances.ts";
import type { Behind } from "../../contract/volume-report.ts";
import type { DataPositions, KnownVolume } from "./data-positions.ts";

/** How long the first pod after a boot waits for the keepers, which have seen later steps than the fleet. */
const answersMsMax = 4_000;

export interface StartGateOptions {
  readonly positions: DataPositions;
  readonly clock: Clock;
  /** Whether a voter has confirmed the slice. */
  readonly isInStep: () => boolean;
}

export function toKnownVolume(volume: PersistentVolume): KnownVolume {
  return { remembered: volume.status.position, keepers: getCopyPlan(volume)?.keepers ?? [] };
}

/** Tells how the directory is behind, if it is. Call this before anything begins to write to it. */
export async function judgeBeforeUse(
  { positions, clock }: Pick<StartGateOptions, "positions" | "clock">,
  directory: string,
  volume: PersistentVolume,
): Promise<Behind | undefined> {
  const known = toKnownVolume(volume);
  const first = await positions.judge(directory, known);
  if (first.behind === undefined)
    await endsWithin(clock, answersMsMax, positions.whenAnswered(directory, known.keepers));
  return (await positions.judge(directory, known)).behind;
}

export class StartGate {
  readonly #options: StartGateOptions;
  /** The directories that each pod has started with, by its uid. Such a pod goes on, whatever turns up later. */
  readonly #admitted = new Map<string, Set<string>>();

  constructor(options: StartGateOptions) {
    this.#options = options;
  }

  /** Returns `claimed` with a `prepare` that throws `StepError` (`FailedMount`) while the volume is behind. */
  guard(claimed: ClaimVolume, volume: PersistentVolume, pod: Pod, claim: PodClaim): ClaimVolume {
    const directory = claimed.ownDirectory;
    // A second directory of another board's volume is not the volume, and has no position.
    const isHere = volume.metadata.labels?.[boardLabel] === pod.spec.nodeName || getCopyPlan(volume) !== undefined;
    if (directory === undefined || !isHere) return claimed;
    return {
      ...claimed,
      prepare: async (place, signal) => {
        const path = await claimed.prepare(place, signal);
        await this.#admit(directory, volume, pod, claim);
        return path;
      },
    };
  }

  podGone(uid: string): void {
    this.#admitted.delete(uid);
  }

  async #admit(directory: string, volume: PersistentVolume, pod: Pod, claim: PodClaim): Promise<void> {
    const { positions, isInStep } = this.#options;
    const { uid = "", namespace } = pod.metadata;
    const admitted = this.#admitted.get(uid) ?? new Set();
    if (admitted.has(directory)) return;
    const behind = await judgeBeforeUse(this.#options, directory, volume);
    // Without a link nobody could decide, so only data that is known to be behind keeps a pod waiting.
    if (behind !== undefined && (behind !== "unknown" || isInStep()))
      throw failedMountError(
        `${directory} may lack the claim's newest data (${behindReasons[behind]}), and the pod does not begin with it: see \`bramble describe pvc ${claim.name} -n ${namespace}\``,
      );
    // Each milestone costs the voters a write, and a BoardJob may run every minute.
    if (!claim.readOnly) await positions.step(directory, { isMilestone: !isRunPod(pod) });
    this.#admitted.set(uid, admitted.add(directory));
  }
}
