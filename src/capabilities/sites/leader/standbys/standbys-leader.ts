/** The leader's work for standbys (`docs/design/sites.md`). */
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { SchedulerExtension, SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";
import { standbyResource } from "../../contract/standby.ts";
import { createFactCollector } from "./choice-facts.ts";
import { conditionController } from "./condition-controller.ts";
import { HeldPods } from "./held-pods.ts";
import { standbyController } from "./reconcile.ts";
import { reservedCapacityFilter } from "./reserved-capacity.ts";
import { Workloads } from "./workloads.ts";

export function standbysLeader(context: ControllerContext): ControllerExtension & SchedulerExtension {
  const { informers } = context;
  const orders = informers.for(standbyResource);
  const held = new HeldPods(informers);
  const workloads = new Workloads(informers);
  let otherPlugins: readonly SchedulerPlugin[] = [];
  const collectFacts = createFactCollector(informers, held, workloads, (pod) =>
    otherPlugins.flatMap((plugin) => plugin.filterFor?.(pod) ?? []),
  );
  return {
    controllers: [
      standbyController(context, held, workloads, collectFacts),
      conditionController(context, deploymentResource, "deployment-standby", { held, workloads }),
      conditionController(context, statefulSetResource, "stateful-set-standby", { held, workloads }),
    ],
    hooks: { holdsEviction: (pod) => held.mayRunOnStandby(pod) },
    scheduling: {
      retriesOn: [standbyResource],
      filterFor: (pod) => (orders.cache.size === 0 ? undefined : reservedCapacityFilter(pod, held, workloads)),
      setOtherPlugins(plugins) {
        otherPlugins = plugins;
      },
    },
  };
}
