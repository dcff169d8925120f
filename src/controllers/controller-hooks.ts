import type { Node } from "../api/kinds/node.ts";
import type { Service } from "../api/kinds/service.ts";
import type { PodCreator } from "./pod-writer.ts";
import type { UpdateGates } from "./update-gates.ts";

/** Changes to Kubernetes' own controllers. Only one extension may give each hook. */
export interface ControllerHooks {
  readonly gates?: UpdateGates;
  /** Applies to DaemonSets, ReplicaSets, ReplicationControllers and Jobs. */
  readonly podCreator?: PodCreator;
  /** Whether a lost board may be in a planned restart that takes long. Its pods then stay for longer. */
  readonly mayRestartSlowly?: (node: Node) => boolean;
  /** Whether the LoadBalancer Service leads to the boards' own Ingress proxies. */
  readonly isProxyService?: (service: Service) => boolean;
}
