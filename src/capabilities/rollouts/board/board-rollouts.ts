/** The board's side of rollouts. Loaded when the board first has a pod with a rollout annotation. */

import type { ExtensionHost } from "#agent/extension.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { LocalRollback } from "./going-back.ts";
import { type LocalTime, NextVersions } from "./next-versions.ts";
import { StopRequests } from "./not-now.ts";
import { SavedSets } from "./saved-sets.ts";

export interface BoardRollouts {
  readonly nextVersions: NextVersions;
  readonly stopRequests: StopRequests;
  readonly localRollback: LocalRollback;
}

export interface RolloutsOptions {
  readonly localTime: LocalTime;
  /** Whether the board is a voter that has no Raft leader, and so is cut off from the fleet. */
  readonly lacksLeader: () => boolean;
}

/** Creates the rollout services of a board. `savedRecords` are the records that were on disk at the start. */
export function openRollouts(
  host: ExtensionHost,
  options: RolloutsOptions,
  savedRecords: readonly SliceObject[],
): BoardRollouts {
  const { desired, sliceStore } = host.board;
  const isLinked = () => desired.isInStep.value && !options.lacksLeader();
  return {
    nextVersions: new NextVersions(host, options.localTime),
    stopRequests: new StopRequests(host),
    localRollback: new LocalRollback(host, new SavedSets(sliceStore, savedRecords), isLinked),
  };
}
