/** Passes a service's order to restart on to its pods in turns, as an update would go. */

import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";
import { containerOrderAnnotation, hasStopOrder } from "#api/rules/container-order.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { createSayChecks, stopRequest } from "#capabilities/rollouts/contract/not-now.ts";
import { evenIfBusyAnnotation } from "#capabilities/rollouts/contract/not-now-names.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { PodWriter } from "#controllers/pod-writer.ts";
import { runsPreviousRelease } from "#previous-release/contract/runs-previous-release.ts";
import type { ComposeServices } from "./image-volumes/compose-services.ts";
import { toComposeService, type Workload } from "./image-volumes/plan.ts";
import { planRestarts } from "./plan-restarts.ts";

const { key: orderKey } = containerOrderAnnotation;
/** Each reconcile reads all pods of the service. */
const gatherMs = 100;

const keyOf = (workload: Workload) => `${workload.kind.toLowerCase()}s ${objectKey(workload)}`;
const isAsked = (pod: Pod) => stopRequest.read(pod).value?.cause === "restart";
const canFollow = (node: Node) => isNodeReady(node) && !runsPreviousRelease(node);

/** Whether the pod gets the workload's order from this controller. To a stopped pod, a restart is a start. */
export function restartsInTurn(workload: Workload, pod: Pod): boolean {
  return containerOrderAnnotation.read(workload).value?.action === "restart" && !hasStopOrder(pod);
}

export function restartsController(context: ControllerContext, services: ComposeServices): Controller {
  const pods = context.informers.for(podResource);
  const { hasQuestion, isOverridden } = createSayChecks(pods.cache, context.informers.for(projectResource).cache);
  const nodes = context.informers.for(nodeResource);
  const writer = new PodWriter(context, new EventRecorder(context, "compose-restarts"));
  /**
   * For each service with a restart under way: the working pods that have got the order, as they were then. A new leader
   * lacks them, and so may give one round of turns early.
   */
  const underway = new Map<string, readonly Pod[]>();

  function isAway({ spec }: Pod): boolean {
    const node = nodes.cache.get(spec.nodeName ?? "");
    return node !== undefined && !canFollow(node);
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const [resource = "", name = ""] = key.split(" ");
    const workload = services.workloads.get(resource)?.cache.get(name);
    const service = workload && toComposeService(workload);
    if (workload === undefined || service === undefined) {
      underway.delete(key);
      return done;
    }
    const own = services.podsOf(service).filter((pod) => isPodActive(pod) && services.find(pod)?.workload === workload);
    const order = workload.metadata.annotations?.[orderKey] ?? null;
    const hasOrder = ({ metadata }: Pod) => metadata.annotations?.[orderKey] === order;
    const restarting = (underway.get(key) ?? []).filter((before) => {
      const pod = own.find(({ metadata }) => metadata.uid === before.metadata.uid);
      return pod !== undefined && hasOrder(pod) && !isAway(pod) && !hasRestarted(pod, before);
    });
    const pins = readBoardPins(workload);
    const waiting = own.filter((pod) => restartsInTurn(workload, pod) && !hasOrder(pod));
    const steps = planRestarts({
      waiting: waiting.toSorted((one, other) => Number(isAsked(other)) - Number(isAsked(one))),
      turns: countTurns(workload, own.length) - restarting.length,
      isLeftOut: (pod) => isAway(pod) || pins.has(pod.spec.nodeName ?? ""),
      hasSay: (pod) => hasQuestion(pod) && pod.spec.nodeName !== undefined && !isOverridden(pod, workload),
    });
    const ordered = own.filter((pod) => steps.get(pod) === "order");
    if (waiting.length > 0) underway.set(key, [...restarting, ...ordered.filter(isPodReady)]);
    else underway.delete(key);
    const changes = own.map((pod) => ({ pod, annotations: toAnnotations(pod, steps.get(pod), order) }));
    await writer.annotate(
      changes.filter(({ annotations }) => Object.keys(annotations).length > 0),
      signal,
    );
    return done;
  }

  const listKeys = (workload: Workload | undefined) =>
    workload && (underway.has(keyOf(workload)) || containerOrderAnnotation.read(workload).value?.action === "restart")
      ? [keyOf(workload)]
      : [];
  return defineController(context, {
    name: "compose-restarts",
    watches: [
      ...Array.from(services.workloads.values(), (informer) => watch(informer, ({ object }) => listKeys(object))),
      watch(
        pods,
        ({ object }) => {
          const workload = services.find(object)?.workload;
          return workload && isAsked(object) ? [keyOf(workload)] : listKeys(workload);
        },
        gatherMs,
      ),
      watch(nodes, (change) =>
        change.type === "updated" && canFollow(change.old) === canFollow(change.object) ? [] : underway.keys(),
      ),
    ],
    reconcile,
  });
}

/** An update's request stays as it is, because its answer serves as well. `null` removes an annotation. */
function toAnnotations(pod: Pod, step: "ask" | "order" | undefined, order: string | null) {
  if (step === "ask") return stopRequest.read(pod).state === "absent" ? stopRequest.entry({ cause: "restart" }) : {};
  if (!isAsked(pod)) return step === undefined ? {} : { [orderKey]: order };
  return { [stopRequest.key]: null, ...(step === "order" && { [orderKey]: order, [evenIfBusyAnnotation]: null }) };
}

function hasRestarted(pod: Pod, before: Pod): boolean {
  const counts = new Map(before.status.containerStatuses?.map(({ name, restartCount }) => [name, restartCount]));
  const isNew = pod.status.containerStatuses?.every(({ name, restartCount }) => restartCount > (counts.get(name) ?? 0));
  return isNew === true && isPodReady(pod);
}

function countTurns(workload: Workload, podCount: number): number {
  if (workload.kind === "Job") return podCount;
  const strategy = workload.kind === "DaemonSet" ? workload.spec.updateStrategy : workload.spec.strategy;
  return Math.max(1, resolvePercent(strategy.rollingUpdate?.maxUnavailable ?? 1, podCount, "down") ?? 1);
}
