/** Moves pods into a new revision without a restart if it changes nothing for them, as a value for another group does. */

import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { writesMax } from "#controllers/pod-writer.ts";
import { inParallel } from "#lib/in-parallel.ts";
import {
  type FindValues,
  listStampedUses,
  podStampAnnotation,
  readStampedFamily,
  resolvePodStamp,
  resolveStamp,
  stampAnnotation,
  type ValuesRecord,
} from "../../../contract/values/stamped-copies.ts";
import { namesBoards } from "../../../contract/values/variant.ts";
import { patchMetadata } from "../../cached-writes.ts";
import { RevisionPins } from "../../stages/revision-pins.ts";
import type { Workload, WorkloadView } from "../../stages/workload.ts";
import { FleetValues } from "../fleet-values.ts";
import { digestAnnotation, recordedValuesDigest } from "../restart/plan.ts";
import { createPodValuesReader } from "../restart/pod-values.ts";
import { differsOnlyInStamp, withStamp } from "./choose-values.ts";
import { isSameOnBoard } from "./compare.ts";

export class UnchangedPods {
  readonly #context: ControllerContext;
  readonly #values: FleetValues;
  readonly #valuesOf;
  readonly #pins: RevisionPins;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#values = new FleetValues(context.informers);
    this.#valuesOf = createPodValuesReader(this.#values);
    this.#pins = new RevisionPins(context);
  }

  /** Returns the check whether a board gets the same pod from both templates. */
  compare(
    namespace: string,
    record: ValuesRecord,
    one: PodTemplateSpec,
    other: PodTemplateSpec,
  ): (board: string) => boolean {
    if (!differsOnlyInStamp(one, other)) return () => false;
    const values = this.#values;
    const find: FindValues = (kind, name) => values.findStored(kind, namespace, name);
    const uses = listStampedUses(one, record).map((use) => ({
      use,
      families: [one, other].map((template) => readStampedFamily(resolveStamp(template, record), use, find)),
    }));
    return (board) =>
      uses.every(({ use, families }) => {
        const own = values.variantsOn(board, use.kind, namespace, use.name).filter(namesBoards);
        return isSameOnBoard(use, families, values.board(board), own);
      });
  }

  /** Gives the pod's builds to the revision, and returns the patch that moves the pod there. `hasBuilds`: the revision has no others. */
  async prepareMove(
    pod: Pod,
    template: PodTemplateSpec,
    revision: string,
    record: ValuesRecord | undefined,
    signal: AbortSignal,
  ) {
    const labels = { [hashLabel]: revision };
    const stamped = withStamp(pod, template.metadata.annotations?.[stampAnnotation]).metadata.annotations;
    const podStamp = resolvePodStamp({ metadata: { annotations: stamped } }, record);
    const metadata = {
      ...pod.metadata,
      labels: { ...pod.metadata.labels, ...labels },
      annotations: { ...stamped, [podStampAnnotation]: podStamp ?? "" },
    };
    const next = { ...pod, metadata };
    const annotations = {
      [stampAnnotation]: stamped?.[stampAnnotation] ?? null,
      [podStampAnnotation]: podStamp ?? null,
      // The digest covers the own values that the stamped copies contain, which may be other ones by now.
      ...(recordedValuesDigest(pod) === this.#valuesOf(pod).digest && {
        [digestAnnotation]: this.#valuesOf(next).digest,
      }),
    };
    return { hasBuilds: await this.#pins.carryOver(pod, next, signal), labels, annotations };
  }

  /** Moves the working pods of a workload. It must run while the workload's controller still waits for the new state. */
  async moveAll(workload: Workload, view: WorkloadView, record: ValuesRecord, signal: AbortSignal): Promise<void> {
    // A Deployment's pods belong to their ReplicaSet.
    if (view.layout.type === "replicas") return;
    const { template } = workload.spec;
    const { name, namespace = "" } = workload.metadata;
    const revision = workload.kind === "StatefulSet" ? `${name}-${view.version}` : view.version;
    const checks = new Map(
      view.revisions.map((each) => [each.version, this.compare(namespace, record, each.template(), template)]),
    );
    const pods = view
      .membersFor(view.version, undefined)
      .flatMap(({ pod, old }) => (pod === undefined && old !== undefined ? old : []))
      .filter((pod) => isPodActive(pod) && isConditionTrue(pod.status.conditions, "ContainersReady"))
      .filter((pod) => checks.get(view.versionOf(pod) ?? "")?.(pod.spec.nodeName ?? ""));
    const moves = [];
    for (const pod of pods) moves.push({ pod, ...(await this.prepareMove(pod, template, revision, record, signal)) });
    await inParallel(
      moves.filter(({ hasBuilds }) => hasBuilds),
      writesMax,
      ({ pod, labels, annotations }) =>
        patchMetadata(this.#context, podResource, pod, { uid: pod.metadata.uid, labels, annotations }, signal),
    );
  }
}
