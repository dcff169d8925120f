/** Has the boards ask their containers before an update stops them (`docs/design/rollouts.md`). */

import { projectResource } from "../../contract/projects/project.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Informer } from "#client/informer.ts";
import { PodWriter } from "#controllers/pod-writer.ts";
import type { PlannedStops, StopChecks, UpdatedWorkload } from "#controllers/stop-checks.ts";
import type { SuccessorWaits } from "#controllers/successors.ts";
import { stopRequestAnnotation } from "../../contract/busy/annotations.ts";
import { createSayChecks, type SayChecks, type StopRequest, stopRequest } from "../../contract/busy/stop-request.ts";
import { podProjectLabel } from "../../contract/projects/membership.ts";
import { planStops } from "./plan.ts";
import type { IsUndone } from "./undone-pods.ts";

interface Stops extends PlannedStops {
  /** By default, the template has changed. */
  readonly cause?: StopRequest["cause"];
  /** Whether a pod that is not due keeps its request. By default none does. */
  readonly isWaiting?: (pod: Pod) => boolean;
  /** Whether a pod is stopped without being asked. By default, those of a version that is being undone. */
  readonly isExempt?: (pod: Pod) => boolean;
}

export class BusyPods implements StopChecks {
  readonly isUndone: IsUndone;
  readonly #checks: SayChecks;
  readonly #nodes: Informer<Node>;
  readonly #writer: PodWriter;

  constructor(context: ControllerContext, isUndone: IsUndone) {
    this.isUndone = isUndone;
    this.#checks = createSayChecks(context.informers.for(podResource).cache, context.informers.for(projectResource).cache);
    this.#nodes = context.informers.for(nodeResource);
    this.#writer = new PodWriter(context, new EventRecorder(context, "rollout-controller"));
  }

  readonly isInQuestion = (pod: Pod): boolean => this.#checks.hasQuestion(pod) || stopRequest.read(pod).state !== "absent";

  async ask(workload: UpdatedWorkload, stops: Stops, signal: AbortSignal): Promise<SuccessorWaits> {
    const pods = stops.pods.filter(this.isInQuestion);
    if (pods.length === 0) return new Map();
    const { cause = "template", isWaiting = () => false, isChosen = () => true } = stops;
    const { isExempt = (pod) => this.isUndone(workload, pod) } = stops;
    const due = new Set(stops.due.map(({ metadata }) => metadata.uid));
    const isDue = (pod: Pod) => due.has(pod.metadata.uid);
    const { requests, waits } = planStops({
      cause,
      // A Deployment or StatefulSet counts a deleted pod as gone, so only a DaemonSet can give it another turn.
      // A Project does that only for its revisions.
      passesTurn:
        workload.kind === "DaemonSet" &&
        workload.spec.updateStrategy.type === "RollingUpdate" &&
        (cause === "template" || !pods.some(({ metadata }) => metadata.labels?.[podProjectLabel])),
      pods,
      isAsked: (pod) =>
        (isDue(pod) || stopRequest.read(pod).state !== "absent") && this.hasSay(workload, pod) && !isExempt(pod),
      isDue,
      isWaiting,
      isAway: (pod) => {
        const node = this.#boardOf(pod);
        return node === undefined || !isNodeReady(node);
      },
      isChosen,
    });
    const changes = Array.from(requests, ([pod, request]) => ({
      pod,
      annotations: { [stopRequestAnnotation]: request === undefined ? null : stopRequest.text(request) },
    }));
    await this.#writer.annotate(changes, signal);
    return waits;
  }

  /** Whether the pod or a sibling has a question that its board can ask, and that nobody has overridden. */
  hasSay(workload: UpdatedWorkload, pod: Pod): boolean {
    const isOverridden = this.#checks.isOverridden(pod, workload);
    return this.#checks.hasQuestion(pod) && this.#boardOf(pod) !== undefined && !isOverridden && !isPodFinished(pod);
  }

  rankForDeletion(pod: Pod): number {
    const request = stopRequest.read(pod).value;
    return request === undefined ? 0 : request.turn === undefined ? 1 : -1;
  }

  #boardOf({ spec }: Pod): Node | undefined {
    return this.#nodes.cache.get(spec.nodeName ?? "");
  }
}
