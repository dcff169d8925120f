/** The context for creating the leader's controllers, and the extension point for capabilities. */

import type { KindTable } from "#api/kind-table.ts";
import type { ServiceRange } from "#api/services/service-range.ts";
import type { Controller } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerHooks } from "./controller-hooks.ts";
import type { ApiServersSource } from "./kubernetes-service/reconcile.ts";
import type { PresenceSource } from "./node-lifecycle/reconcile.ts";

/** The controller context, plus the leader's settings and state that are not stored in API objects. */
export interface LeaderContext extends ControllerContext {
  readonly kinds: KindTable;
  readonly presence: PresenceSource;
  /** The address range for pods, such as `10.42.0.0/16`. */
  readonly podCidr: string;
  readonly serviceRange: ServiceRange;
  /** Reserved ports: a board never forwards these from its own address to a Service. */
  readonly keptPorts: readonly number[];
  /** The certificate of the fleet's CA. */
  readonly caPem: string;
  /** After a rekey, the fleet's first CA. It still identifies the fleet, and pods still trust it. */
  readonly foundingCaPem?: string | undefined;
  /** The voters, which are the endpoints of the `kubernetes` Service. */
  readonly apiServers: ApiServersSource;
  /** The current time for schedules; undefined while the clock may be wrong. */
  readonly timeMs: () => number | undefined;
}

/** The controllers and hooks of one capability. Created once in each term, before the informers start. */
export interface ControllerExtension {
  readonly controllers: readonly Controller[];
  readonly hooks?: ControllerHooks;
}
