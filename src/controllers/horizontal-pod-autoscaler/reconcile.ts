/**
 * Scales workloads by the metrics of their autoscalers every 15 seconds. Only boards that run pods of an autoscaler are
 * asked for their usage, so a fleet without autoscalers measures and sends nothing.
 */
import { ApiError } from "#api/api-error.ts";
import { autoscalerResource, type HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { type LabelRequirement, matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { type FoundScale, findScale, replaceScale } from "#client/find-scale.ts";
import type { Change } from "#client/informer.ts";
import { isConflict } from "#client/refusal.ts";
import { epochMs } from "#lib/dates.ts";
import { indexByNamespace } from "../indexes.ts";
import { StatusWriter } from "../status-writer.ts";
import { measureMetrics } from "./measure.ts";
import { type AutoscalerSnapshot, needsMetrics, planAfterFailedRescale, planAutoscaler, type Target } from "./plan.ts";
import { noHistory, type ScalingHistory } from "./scaling-limits.ts";

const periodMs = 15_000;

/** The state of an autoscaler between two periods. A new leader starts without it. */
interface Memory {
  readonly uid: string | undefined;
  readonly selects: readonly LabelRequirement[] | undefined;
  readonly history: ScalingHistory;
}

export function horizontalPodAutoscalerController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const autoscalers = informers.for(autoscalerResource);
  const podsByNamespace = informers.for(podResource).cache.indexBy(indexByNamespace);
  const autoscalersByNamespace = autoscalers.cache.indexBy(indexByNamespace);
  const recorder = new EventRecorder(context, "horizontal-pod-autoscaler");
  const statusWriter = new StatusWriter(context, autoscalerResource);
  const memories = new Map<string, Memory>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const autoscaler = autoscalers.cache.get(key);
    if (autoscaler === undefined || autoscaler.metadata.deletionTimestamp !== undefined) {
      memories.delete(key);
      return done;
    }
    const { uid, namespace = "" } = autoscaler.metadata;
    const { apiVersion = "v1", kind, name } = autoscaler.spec.scaleTargetRef;
    const found = await findScale(client, namespace, { apiVersion, kind, name }, signal);
    const target = toScaleTarget(found, autoscaler);
    const selects = parseTargetSelector(target);
    const known = memories.get(key);
    const history = known !== undefined && known.uid === uid ? known.history : noHistory;
    memories.set(key, { uid, selects, history });
    const pods =
      selects === undefined
        ? []
        : podsByNamespace.get(namespace).filter(({ metadata }) => matchesRequirements(selects, metadata.labels));
    const competing = findCompetingAutoscalers(namespace, `${kind}/${name}`, pods);
    const isMeasured = competing.length === 1 && needsMetrics(autoscaler, target);
    const selector = isMeasured && target.type === "found" ? target.selector : undefined;
    const snapshot: AutoscalerSnapshot = {
      autoscaler,
      target,
      pods,
      history,
      autoscalers: competing,
      readings: selector === undefined ? [] : await measureMetrics(client, autoscaler, { namespace, selector }, signal),
      nowMs: epochMs(clock.now()),
      monotonicMs: clock.monotonicMs(),
    };
    const plan = await planAndScale(snapshot, found, signal);
    memories.set(key, { uid, selects, history: plan.history });
    for (const event of plan.events) recorder.record(autoscaler, event);
    return statusWriter.write(autoscaler, plan.status, periodMs, signal);
  }

  async function planAndScale(snapshot: AutoscalerSnapshot, found: FoundScale, signal: AbortSignal) {
    const plan = planAutoscaler(snapshot);
    if (plan.scaleTo === undefined || found.type !== "found") return plan;
    try {
      await replaceScale(client, found, plan.scaleTo, signal);
      return plan;
    } catch (error) {
      if (signal.aborted || !(error instanceof ApiError) || isConflict(error)) throw error;
      return planAfterFailedRescale(snapshot, plan, error.message);
    }
  }

  /** All autoscalers that scale `target`, or whose selectors match any of `pods`. */
  function findCompetingAutoscalers(namespace: string, target: string, pods: readonly Pod[]): readonly string[] {
    return autoscalersByNamespace.get(namespace).flatMap(({ metadata, spec: { scaleTargetRef } }) => {
      const key = `${namespace}/${metadata.name}`;
      const selects = memories.get(key)?.selects;
      const competes =
        `${scaleTargetRef.kind}/${scaleTargetRef.name}` === target ||
        (selects !== undefined && pods.some((pod) => matchesRequirements(selects, pod.metadata.labels)));
      return competes ? [key] : [];
    });
  }

  return defineController(context, {
    name: "horizontal-pod-autoscaler",
    concurrency: 4,
    watches: [watch(autoscalers, keyIfSpecChanged)],
    reconcile,
  });
}

/** Returns the autoscaler's key unless only its status changed: its own status writes must not wake it in a loop. */
function keyIfSpecChanged(change: Change<HorizontalPodAutoscaler>): readonly string[] {
  const hasNewSpec = change.type !== "updated" || change.old.metadata.generation !== change.object.metadata.generation;
  return hasNewSpec ? [change.key] : [];
}

function toScaleTarget(found: FoundScale, { spec: { scaleTargetRef } }: HorizontalPodAutoscaler): Target {
  if (found.type === "found") {
    const { spec, status } = found.scale;
    return { type: "found", desired: spec.replicas, observed: status.replicas, selector: status.selector };
  }
  const advice =
    found.type === "unscalable"
      ? "; autoscale a kind that has one, such as a Deployment"
      : scaleTargetRef.apiVersion === undefined
        ? "; set the apiVersion of spec.scaleTargetRef, such as apps/v1"
        : "; create it, or change spec.scaleTargetRef";
  return { type: "missing", why: `${found.why}${advice}` };
}

function parseTargetSelector(target: Target): readonly LabelRequirement[] | undefined {
  if (target.type === "missing" || target.selector === undefined) return undefined;
  const parsed = parseLabelSelector(target.selector);
  return parsed.ok ? parsed.requirements : undefined;
}
