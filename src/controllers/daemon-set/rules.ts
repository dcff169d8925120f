import type { Pod } from "../../api/kinds/pod.ts";
import type { BoardView } from "./board-view.ts";
import type { VersionRule } from "./targets.ts";

/** The rules with which a staged rollout limits the replacement of a DaemonSet's pods. Pure. */
export interface DaemonSetRules extends VersionRule {
  /** Whether the old pods of this outdated board may be replaced now. */
  mayReplace(board: BoardView): boolean;
  /** Whether a pod that has ended must stay for now. */
  keepsFinished(board: BoardView, pod: Pod): boolean;
}
