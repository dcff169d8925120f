/** Moves pods into a new revision without a restart if it changes nothing for them, as a value for another board does. */
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import { canonicalTemplateText } from "#api/rules/deployment/template-text.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { inParallel } from "#lib/in-parallel.ts";
import {
  podStampAnnotation,
  resolveStamp,
  stampAnnotation,
  type ValuesRecord,
} from "../../../contract/values/stamped-copies.ts";
import type { RevisionPins } from "../../stages/revision-pins.ts";
import type { Workload, WorkloadView } from "../../stages/workload.ts";
import type { FleetValues } from "../fleet-values.ts";
import { createPodValuesReader } from "../restart/pod-values.ts";
import { withStamp } from "./choose-values.ts";

const writesMax = 32;

export type MovePods = (
  workload: Workload,
  view: WorkloadView,
  record: ValuesRecord,
  signal: AbortSignal,
) => Promise<void>;

/** Returns the function that moves them. It must run while the workload's controller still waits for the new state. */
export function createPodMover(context: ControllerContext, values: FleetValues, pins: RevisionPins): MovePods {
  const pods = context.informers.for(podResource);
  const valuesOf = createPodValuesReader(values);
  return async (workload, view, record, signal) => {
    const { template } = workload.spec;
    const revision = workload.kind === "StatefulSet" ? `${workload.metadata.name}-${view.version}` : view.version;
    const stamp = template.metadata.annotations?.[stampAnnotation];
    const podStamp = resolveStamp(template, record);
    const moved: Pod[] = [];
    for (const pod of listCandidates(template, view)) {
      const labels = { ...pod.metadata.labels, [hashLabel]: revision };
      const next = { ...pod, metadata: { ...pod.metadata, labels, annotations: { [podStampAnnotation]: podStamp } } };
      if (valuesOf(pod).digest === valuesOf(next).digest && (await pins.carryOver(pod, next, signal))) moved.push(pod);
    }
    const annotations = { [stampAnnotation]: stamp ?? null, [podStampAnnotation]: podStamp };
    await inParallel(moved, writesMax, async ({ metadata }) => {
      const patch = { metadata: { uid: metadata.uid, labels: { [hashLabel]: revision }, annotations } };
      const written = await context.client.mergePatch(podResource, metadata, patch, signal);
      await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
    });
  };
}

/** Lists the working pods whose template differs only in its stamp. A Deployment's pods belong to their ReplicaSet. */
function listCandidates(template: PodTemplateSpec, view: WorkloadView): readonly Pod[] {
  if (view.layout.type === "replicas") return [];
  const toText = (each: PodTemplateSpec) => canonicalTemplateText(withStamp(each, undefined));
  const alike = view.revisions.filter((revision) => toText(revision.template()) === toText(template));
  return view
    .membersFor(view.version, undefined)
    .flatMap(({ pod, old }) => (pod === undefined && old !== undefined ? old : []))
    .filter((pod) => isPodActive(pod) && isConditionTrue(pod.status.conditions, "ContainersReady"))
    .filter((pod) => alike.some(({ version }) => version === view.versionOf(pod)));
}
