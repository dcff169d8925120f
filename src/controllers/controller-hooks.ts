import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Service } from "#api/kinds/service.ts";
import type { Controller } from "#client/controller.ts";
import type { BoardTurns } from "./daemon-set/board-turns.ts";
import type { PodCreator } from "./pod-writer.ts";
import type { UpdateGates } from "./update-gates.ts";

/** Hooks that change the built-in controllers. Only one extension may provide each, except for `holdsEviction`. */
export interface ControllerHooks {
  readonly gates?: UpdateGates;
  /** Makes the controller of those DaemonSets that take their turns together. */
  readonly groupController?: (turns: BoardTurns) => Controller;
  /** Creates the pods of DaemonSets, ReplicaSets, ReplicationControllers and Jobs. */
  readonly podCreator?: PodCreator;
  /** Whether an offline board may be in a slow planned restart. Its pods are then evicted later. */
  readonly mayRestartSlowly?: (node: Node) => boolean;
  /** Says what to do about a board whose release is too old for the fleet; undefined for any other board. */
  readonly explainOutdated?: (node: Node) => string | undefined;
  /**
   * Whether a pod stays on a board that is unreachable or not Ready, although its toleration has ended. The question is
   * repeated every few seconds while the answer is yes.
   */
  readonly holdsEviction?: (pod: Pod) => boolean;
  /** Whether all boards of this board's site are lost. Its pods may then be evicted even while most boards are lost. */
  readonly isSiteAway?: (board: string) => boolean;
  /** Whether the LoadBalancer Service routes to the boards' own Ingress proxies. */
  readonly isProxyService?: (service: Service) => boolean;
}
