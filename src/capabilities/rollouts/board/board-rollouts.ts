/** A board's share of rollouts. Its code is loaded when the board first has a pod with one of their annotations. */

import type { AgentContext } from "../../../agent/agent-context.ts";
import type { KeptStore } from "../../../agent/ports/slice-store.ts";
import type { SliceObject } from "../../../protocol/board-link.ts";
import { GoingBack, type GoingBackOptions } from "./going-back.ts";
import { KeptSets } from "./kept-sets.ts";
import { NextVersions, type NextVersionsOptions } from "./next-versions.ts";

export interface BoardRollouts {
  readonly nextVersions: NextVersions;
  readonly goingBack: GoingBack;
}

export interface BoardRolloutsOptions extends NextVersionsOptions, Omit<GoingBackOptions, "keptSets"> {
  readonly sliceStore: KeptStore;
  /** As the store had them when the agent started. */
  readonly keptRecords: readonly SliceObject[];
}

export function openRollouts(context: AgentContext, options: BoardRolloutsOptions): BoardRollouts {
  const keptSets = new KeptSets(options.sliceStore, options.keptRecords);
  return {
    nextVersions: new NextVersions(context, options),
    goingBack: new GoingBack(context, { ...options, keptSets }),
  };
}
