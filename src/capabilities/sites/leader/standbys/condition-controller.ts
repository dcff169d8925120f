/** Keeps the conditions about standbys in the status of Deployments or StatefulSets. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { formatTime } from "#api/meta/time.ts";
import type { Resource } from "#api/resource.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { standbyResource } from "../../contract/standby.ts";
import { wantsStandby } from "../../contract/standby-annotation.ts";
import type { HeldPods } from "./held-pods.ts";
import { isStandbyCondition, withStandbyConditions } from "./workload-conditions.ts";
import type { Workload, Workloads } from "./workloads.ts";

/** Delay after changes of Standbys: those of one site change together. */
const gatherMs = 200;

export function conditionController<T extends Workload>(
  context: ControllerContext,
  resource: Resource<T>,
  name: string,
  { held, workloads }: { readonly held: HeldPods; readonly workloads: Workloads },
): Controller {
  const { informers, clock } = context;
  const owners = informers.for(resource);
  const writer = new StatusWriter(context, resource);
  const isConcerned = (workload: T) => wantsStandby(workload) || workload.status.conditions?.some(isStandbyCondition);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const workload = owners.cache.get(key);
    if (workload === undefined || !isConcerned(workload)) return done;
    const { conditions: known = [] } = workload.status;
    const orders = workloads
      .listPods(workload)
      .flatMap((pod) => (isTerminating(pod) ? [] : (held.findOrder(pod) ?? [])));
    const conditions = wantsStandby(workload)
      ? withStandbyConditions(known, orders, formatTime(clock.now()))
      : known.filter((condition) => !isStandbyCondition(condition));
    return writer.write(workload, { ...workload.status, conditions }, undefined, signal);
  }

  const ownerKeys = (pod: Pod | undefined) => {
    const workload = pod && workloads.findWanting(pod);
    return workload?.kind === resource.kind ? [objectKey(workload)] : [];
  };
  return defineController(context, {
    name,
    watches: [
      watch(owners, ({ key, object }) => (isConcerned(object) ? [key] : []), gatherMs),
      watch(informers.for(podResource), ({ object }) => ownerKeys(object), gatherMs),
      watch(informers.for(standbyResource), ({ object }) => ownerKeys(held.findPod(object)), gatherMs),
    ],
    reconcile,
  });
}
