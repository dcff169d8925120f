/** The board's side of rollouts. Loaded when the board first has a pod with a rollout annotation. */

import type { ExtensionHost } from "../../../agent/extension.ts";
import type { SliceObject } from "../../../protocol/board-link.ts";
import { LocalRollback } from "./going-back.ts";
import { KeptSets } from "./kept-sets.ts";
import { type LocalTime, NextVersions } from "./next-versions.ts";

export interface BoardRollouts {
  readonly nextVersions: NextVersions;
  readonly localRollback: LocalRollback;
}

export interface RolloutsOptions {
  readonly localTime: LocalTime;
  /** Whether the board is a voter without a leader. Its link to itself then does not reach the fleet. */
  readonly lacksLeader: () => boolean;
}

/** `keptRecords`: the contents of the board's `KeptStore` when the agent started. */
export function openRollouts(
  host: ExtensionHost,
  options: RolloutsOptions,
  keptRecords: readonly SliceObject[],
): BoardRollouts {
  const { desired, sliceStore } = host.board;
  const isLinked = () => desired.isInStep.value && !options.lacksLeader();
  return {
    nextVersions: new NextVersions(host, options.localTime),
    localRollback: new LocalRollback(host, new KeptSets(sliceStore, keptRecords), isLinked),
  };
}
