import type { PodOwner } from "../../api/rules/pod-owner.ts";
import type { Attention } from "../../protocol/telemetry/news.ts";

/** A problem that has been found. The plan adds the verdicts of the applications concerned. */
export interface Trouble extends Omit<Attention, "since" | "application" | "impact"> {
  /** Set only if an object records when it began; otherwise the plan dates it. */
  readonly since?: string | undefined;
  /** The workload in `namespace` that has the problem. */
  readonly workload?: PodOwner | undefined;
}
